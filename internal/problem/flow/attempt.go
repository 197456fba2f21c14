package flow

import (
	"cmp"
	"hash/maphash"
	"slices"
	"strings"
	"time"

	"sluice/filter/antivirus"
	"sluice/internal/filter/catalog"
	"sluice/internal/mail/bounce"
	"sluice/policy"
	"sluice/stream"
	"sluice/stream/wire"
)

// firstRetry is the least time after which senders try again: 4 minutes. What comes sooner is taken for another message.
const firstRetry = 4 * time.Minute

// An attempt is what one transaction says about the flow of mail.
type attempt struct {
	place
	failure failure // zero: the message was delivered
	// isSuspect is set for probable spam. Its delivery shows that the server works, but its failure shows nothing.
	isSuspect bool
	// sender and mailbox stand for the sender with the recipient, and for the recipient alone. For mail that leaves by
	// MX records, mailbox stands for the recipient's domain: one of them may well be dead.
	sender, mailbox uint64
}

// A failure is why a message was not delivered.
type failure struct {
	reply     string // fit to be quoted; if isOwn, the rule
	weight    int
	isOwn     bool // a part of Sluice has failed
	isFinal   bool
	isOfOne   bool // it may be about one mailbox, or one domain of outgoing mail
	isSpooled bool
}

// readAttempt returns false for a record that says nothing: Sluice's own verdicts, its own mail, and unknown recipients.
func readAttempt(r *stream.Record, p *policy.Snapshot, seed maphash.Seed, hasDNS func() bool) (a attempt, ok bool) {
	to := findRecipient(r)
	if to == nil || r.Direction == policy.OwnMail || r.Duplicate {
		return a, false
	}
	a.place = place{Route: r.Route, Tenant: r.Tenant, Outgoing: r.Direction == policy.Outgoing}
	rt := p.RouteNamed(r.Route)
	if a.Outgoing {
		rt = p.RelayRoute(r.Tenant, to.To.Domain())
	}
	if rt == nil || a.Outgoing && r.Relay == "" {
		return a, false
	}
	a.Server, a.isSuspect = NameServer(rt), r.Tagged || r.Threshold > 0 || r.Forecast.Action != policy.Deliver
	a.mailbox = maphash.Comparable(seed, [2]string{to.To.Local(), to.To.Domain()})
	a.sender = a.mailbox ^ maphash.Comparable(seed, [3]string{r.From.Local(), r.From.Domain()})
	if a.Outgoing && rt.MX {
		a.mailbox = maphash.String(seed, to.To.Domain())
	}
	switch r.Verdict {
	case stream.Delivered:
		return a, true
	case stream.Spooled:
		a.failure = failure{reply: bounce.FormatReply(wire.ReplySpooled), weight: plainWeight, isSpooled: true}
	case stream.Deferred:
		a.failure = readOwnFailure(r)
	case stream.DeferredByServer, stream.RefusedByServer:
		a.failure = readReply(r, to)
		// A rejection by policy is rather about us, as when our address is on a block list.
		if a.Outgoing && rt.MX && !strings.Contains(a.failure.reply, " 5.7.") {
			a.failure.isOfOne = hasDNS()
		}
	}
	return a, a.failure.weight > 0 && !a.isSuspect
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
		return failure{reply: cmp.Or(r.Rule, findOwnReply(r)), weight: plainWeight, isOwn: true}
	case r.Code != 421 && strings.HasPrefix(r.Enhanced, "4.4."): // of a server to which a rule has sent it
		return failure{reply: findOwnReply(r), weight: plainWeight}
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
