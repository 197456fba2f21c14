package flow

import (
	"cmp"
	"hash/crc32"
	"hash/maphash"
	"slices"
	"strings"

	"sluice/filter/antivirus"
	"sluice/internal/filter/catalog"
	"sluice/internal/mail/bounce"
	"sluice/policy"
	"sluice/stream"
	"sluice/stream/wire"
)

// An attempt is what one transaction says about the flow of mail.
type attempt struct {
	place
	failure // zero: the message was delivered
	// isSuspect is set for probable spam. Its delivery shows that the server works, but its failure shows nothing.
	isSuspect bool
	// isRole is set for an address that a server accepts even without its users, and that anybody knows.
	isRole          bool
	name            string // see nameMailbox
	message         uint64 // stands for the sender with the mailbox
	sender, mailbox uint16 // for a sample
}

// A failure is why a message was not delivered.
type failure struct {
	symptom
	reply string // for inSluice, the rule
	// blamesMailbox is what the reply's words say. They are believed of a mailbox that is not known to take mail.
	blamesMailbox bool
	// leastMailboxes must fail like that, however few a place has.
	leastMailboxes int
}

var roles = []string{"postmaster", "abuse", "root", "mailer-daemon"}

func checksum(text string) uint16 { return uint16(crc32.ChecksumIEEE([]byte(text))) }

// readAttempt returns false for a record that says nothing: Sluice's own verdicts, its own mail, and spooled mail.
func readAttempt(r *stream.Record, p *policy.Snapshot, seed maphash.Seed, hasDNS func() bool) (a attempt, ok bool) {
	to := findRecipient(r)
	if to == nil || r.Direction == policy.OwnMail || r.Duplicate {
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
	a.Server, a.isSuspect = NameServer(rt), r.Tagged || r.Threshold > 0 || r.Forecast.Action != policy.Deliver
	a.name, a.isRole = nameMailbox(to.To), slices.Contains(roles, strings.ToLower(to.To.Local()))
	a.message, a.mailbox = maphash.Comparable(seed, [3]string{a.name, r.From.Local(), r.From.Domain()}), checksum(a.name)
	switch r.Verdict {
	case stream.Delivered:
		return a, true
	case stream.Deferred:
		a.failure = readOwnFailure(r)
	case stream.DeferredByServer, stream.RefusedByServer:
		a.failure = readReply(r, to)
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

// findRecipient returns the last recipient who has the transaction's verdict, as the record has the reply to that one.
func findRecipient(r *stream.Record) *stream.RecordRecipient {
	for i := range slices.Backward(r.Recipients) {
		if to := &r.Recipients[i]; cmp.Or(to.Verdict, r.Verdict) == r.Verdict {
			return to
		}
	}
	return nil
}

// readOwnFailure tells Sluice's faults from what it defers on purpose.
func readOwnFailure(r *stream.Record) failure {
	switch {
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

// NameServer returns what a route's servers are known by. Routes with the same first server fail together.
func NameServer(rt *policy.Route) string {
	if len(rt.Servers) == 0 {
		return "the route " + rt.Name
	}
	return rt.Servers[0].Address
}
