// Package greylist defers mail of new senders until it comes again. Mail servers try again, but few
// programs that send spam do.
//
// Policy decides which mail is greylisted: all, or only doubtful mail (policy.Greylist). The module
// determines whether the sender is new:
//
//	Greylist         checks whether this mail, or enough other mail of the sender, has come again
//	ObserveOutcome   records the sender when such mail is delivered
//
// subject.go decides which messages count as the same mail. A Memory is shared by all pods;
// prefetch.go asks one in Redis about all recipients at once.
package greylist

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"sluice/filter"
	identify "sluice/filter/sender"
	"sluice/internal/pace"
	"sluice/policy"
	"sluice/policy/catalog"
)

// A Memory records triplets for all pods. A *cluster.Peer is one.
type Memory interface {
	// FirstSeen returns the age of a triplet, and whether it was known. It records a new one.
	FirstSeen(ctx context.Context, triplet []byte) (age time.Duration, known bool)
	// Passed records that a triplet came again, from a net, with mail of domain.
	Passed(triplet []byte, net netip.Prefix, domain string)
	// Known reports whether a subject is known: a triplet that came again, or a net (written as by
	// String) or domain of which enough triplets came again.
	Known(subject []byte) bool
	// Remembers returns the age of the oldest records.
	Remembers() time.Duration
}

const (
	ruleNew    = "greylist.new"
	rulePassed = "greylist.passed"
)

// Rules of the module.
var Rules = catalog.Export[filter.Rules](catalog.Greylist)

// A Module recognises new senders. It serves all sessions at once.
type Module struct {
	Memory Memory // required
	// Exempt are networks whose mail never waits: one's own, and servers that forward mail, as
	// these always try again.
	Exempt []netip.Prefix
	// Recipients may expect a message, which then does not wait. Nil: nobody does.
	Recipients Recipients
}

// Recipients knows whom recipients have written to.
type Recipients interface {
	// Expects reports for each of to whether the message is from a correspondent. It gets the arguments of Greylist.
	Expects(e *filter.Envelope, to []filter.Waiting, ch *filter.Channel) []bool
}

var (
	_ filter.Greylister      = Module{}
	_ filter.OutcomeObserver = Module{}
)

func (Module) Name() string { return "greylist" }

// deadline is 2 s, ample for Memory, which takes 0.25 s if another pod does not answer.
const deadline = 2 * time.Second

// Entry returns the module's entry in a chain. Its failures do not hold up mail.
func (m Module) Entry() filter.Entry {
	return filter.Entry{Module: m, Deadline: pace.Limit(deadline), OnFailure: policy.Open}
}

// young is the age below which a memory lacks most regular senders: 1 day. Until then only doubtful
// mail is greylisted. Otherwise everybody would have to wait after a restart.
const young = 24 * time.Hour

// Greylist publishes, for each recipient, whether the mail must wait or has come again.
func (m Module) Greylist(ctx context.Context, s *filter.Session, e *filter.Envelope, to []filter.Waiting, ch *filter.Channel) {
	var known []filter.Identity
	filter.Identities.Subscribe(ch, func(i filter.Identity) { known = append(known, i) })
	var found identify.Sender
	identify.Found.Subscribe(ch, func(one identify.Sender) { found = one })
	from := m.senderOf(s, e, known, found)
	if len(from.names) == 0 {
		return
	}
	m.Memory = m.prefetchKnown(from, to)
	if m.knows(from) {
		return
	}
	waits := make([]time.Duration, len(to)) // time until the mail is accepted
	again := make([]bool, len(to))          // it was greylisted and came again
	enough := time.Duration(-1)             // the longest delay of recipients whose mail need not wait
	var expected []bool
	if m.Recipients != nil {
		expected = m.Recipients.Expects(e, to, ch)
	}
	m.prefetchAges(ctx, from, to, expected)
	for i, one := range to {
		delay := one.Scope.GreylistDelay()
		triplets := from.triplets(one.To)
		if m.mayWait(one, expected != nil && expected[i], triplets) {
			age := m.firstSeen(ctx, triplets)
			waits[i], again[i] = max(0, delay-age), age >= delay
		}
		if waits[i] == 0 {
			enough = max(enough, delay)
		}
	}
	for i, wait := range waits {
		switch {
		case again[i]:
			ch.PublishAbout(i, Rules.Finding(rulePassed, ""))
		case wait > 0 && (e.Recipients == nil || to[i].Scope.GreylistDelay() > enough):
			// At the end of data all recipients share one reply. If the mail need not wait for one
			// of them, it does not wait for others with the same or a shorter delay.
			f := Rules.Finding(ruleNew, "")
			f.Text = "Try again in " + inWords(wait)
			ch.PublishAbout(i, f)
		}
	}
}

// firstSeen returns the age of the oldest of some triplets, and records new ones.
func (m Module) firstSeen(ctx context.Context, triplets [][]byte) (age time.Duration) {
	for _, t := range triplets {
		one, _ := m.Memory.FirstSeen(ctx, t)
		age = max(age, one)
	}
	return age
}

// knows reports whether enough mail of the sender has come again.
func (m Module) knows(from sender) bool {
	return from.net.IsValid() && m.Memory.Known([]byte(from.net.String())) || from.confirmed && m.Memory.Known([]byte(from.domain))
}

// ObserveOutcome records senders whose mail came again and was accepted.
func (m Module) ObserveOutcome(s *filter.Session, e *filter.Envelope, o filter.Outcome) {
	if !slices.ContainsFunc(o.Findings, func(f policy.Finding) bool { return f.Rule == rulePassed }) {
		return
	}
	found, _ := identify.Found.LastOfOutcome(o)
	from := m.senderOf(s, e, o.Identities, found)
	for _, to := range o.Recipients {
		switch to.Verdict {
		case "delivered", "diverted", "quarantined", "held": // held mail comes again for days
			net, domain := from.net, from.domain // count it once
			for _, t := range from.triplets(to.To) {
				m.Memory.Passed(t, net, domain)
				net, domain = netip.Prefix{}, ""
			}
		}
	}
}

// spfOf returns the identity by SPF, or the zero value.
func spfOf(all []filter.Identity) filter.Identity {
	i := slices.IndexFunc(all, func(i filter.Identity) bool { return i.Method == "spf" })
	if i < 0 {
		return filter.Identity{}
	}
	return all[i]
}

// inWords returns a time in words, rounded up, so that a sender who waits that long is accepted.
func inWords(d time.Duration) string {
	n, unit := (d+time.Second-1)/time.Second, "second"
	if d >= time.Minute {
		n, unit = (d+time.Minute-1)/time.Minute, "minute"
	}
	if n != 1 {
		unit += "s"
	}
	return fmt.Sprintf("%d %s", n, unit)
}
