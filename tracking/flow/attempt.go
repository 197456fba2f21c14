package flow

import (
	"cmp"
	"hash/crc32"
	"hash/maphash"
	"strings"

	"sluice/filter/antivirus"
	"sluice/mail/bounce"
	"sluice/mail/dedup"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/policy/catalog"
	"sluice/stream"
)

// An attempt is what one recipient of a transaction says about the flow of mail.
type attempt struct {
	place
	failure        // zero: the message was delivered
	first   string // the route's first server, which stands for all where none has answered
	// isSuspect is set for probable spam. Its delivery shows that the server works, but its failure shows nothing.
	isSuspect bool
	// isRepeat is set if the message has counted already, for another recipient or at an earlier attempt.
	isRepeat        bool
	isKnown         bool // the mailbox has lately taken mail
	to              policy.Mailbox
	name            string // see nameMailbox
	key             uint32 // stands for the mailbox, on all pods
	message         uint64 // stands for the sender with the mailbox
	sender, mailbox uint16 // for a sample
}

// A failure is why a message was not delivered.
type failure struct {
	symptom
	reply string // for inSluice, the rule
	blame blame
	// leastMailboxes must fail like that, however few a place has.
	leastMailboxes int
}

func checksum(text string) uint16 { return uint16(crc32.ChecksumIEEE([]byte(text))) }

// readAttempt returns false for a record that says nothing: Sluice's own verdicts, its own mail, and spooled mail.
func readAttempt(r *stream.Record, to *stream.RecordRecipient, p *policy.Snapshot, seed maphash.Seed, hasDNS func() bool) (a attempt, ok bool) {
	if r.Direction == policy.OwnMail || r.Duplicate || to.Earlier {
		return a, false
	}
	a.place = place{Route: r.Route, Tenant: r.Tenant, Domain: otherDomains, Outgoing: r.Direction == policy.Outgoing}
	rt := p.RouteNamed(r.Route)
	if a.Outgoing {
		rt = p.RelayRoute(r.Tenant, to.To.Domain())
	} else if p.Route(to.To.Domain()) == rt && p.TenantOf(to.To.Domain()) == r.Tenant {
		a.Domain = to.To.Domain()
	}
	if rt == nil || a.Outgoing && r.Relay == "" {
		return a, false
	}
	a.first, a.isSuspect = NameServer(rt), r.Tagged || r.Threshold > 0 || r.Forecast.Action != policy.Deliver
	a.to, a.name = policy.Mailbox{Local: to.To.Local(), Domain: to.To.Domain()}, nameMailbox(to.To)
	a.message, a.key = maphash.Comparable(seed, [3]string{a.name, dedup.Sender(r.From).Local(), r.From.Domain()}), crc32.ChecksumIEEE([]byte(a.name))
	answered, _ := rt.Named(r.Host)
	a.Server, a.mailbox = cmp.Or(answered.Address, a.first), uint16(a.key)
	switch cmp.Or(to.Verdict, r.Verdict) {
	case stream.Delivered:
		return a, true
	case stream.Deferred:
		a.failure = readOwnFailure(r)
	case stream.DeferredByServer, stream.RefusedByServer:
		a.failure = readReply(r, to)
	}
	if !a.isReply() {
		a.Server = a.first
	}
	switch {
	case a.Outgoing: // each message counts, as one account may send all of a site's mail
		a.sender = checksum(r.ID)
	case a.IsFault:
		a.sender = checksum(r.From.Local() + "@" + r.From.Domain() + a.name)
	default: // a list has another address for each message
		a.sender = checksum(r.From.Domain())
	}
	// One remote domain may well be dead. A rejection by policy is rather about us, as when our address is on a block list.
	if a.Outgoing && rt.MX && a.Stage != inSluice && !strings.HasPrefix(a.Enhanced, "5.7.") && hasDNS() {
		a.mailbox, a.leastMailboxes = checksum(to.To.Domain()), several
	}
	return a, a.Stage != "" && !a.isSuspect
}

// readOwnFailure tells Sluice's faults from what it defers on purpose.
func readOwnFailure(r *stream.Record) failure {
	switch {
	case r.Verdict != stream.Deferred: // its rule and its reply are about another recipient
	case r.Rule == antivirus.RuleQuorum, catalog.Find(r.Rule).Has(catalog.Failure), r.Code != 421 && strings.HasPrefix(r.Enhanced, "4.3."):
		return failure{symptom: symptom{Stage: inSluice, IsFault: true}, reply: cmp.Or(r.Rule, findOwnReply(r))}
	case r.Code != 421 && strings.HasPrefix(r.Enhanced, "4.4."): // of a server to which a rule has sent it
		return failure{symptom: symptom{atConnect, r.Code, r.Enhanced, true}, reply: findOwnReply(r)}
	}
	return failure{}
}

// findOwnReply returns the reply of a record in which no server has spoken.
func findOwnReply(r *stream.Record) string {
	for _, own := range wire.OwnReplies {
		if own.Code == r.Code && own.Enhanced == r.Enhanced && !strings.Contains(own.Text, "<") {
			return bounce.FormatReply(own.Reply)
		}
	}
	return bounce.FormatReply(wire.Reply{Code: r.Code, Enhanced: r.Enhanced})
}

// NameServer returns what a route's servers are known by where none has answered.
func NameServer(rt *policy.Route) string {
	if len(rt.Servers) == 0 {
		return "the route " + rt.Name
	}
	return rt.Servers[0].Address
}

// route returns the place of all mail of a's route and tenant.
func (a attempt) route() place { return place{a.Outgoing, a.first, a.Route, a.Tenant, ""} }
