// Package reputation scores senders by their earlier mail.
//
//	connect     CheckSession     a score for the client's address
//	RCPT        CheckRecipient   defers clients that mostly name unknown recipients
//	content     Open             a score for the sender, as far as it exceeds that of the client
//	the end     ObserveOutcome   counts the message as good or bad
//
// subject.go has the senders that are counted, outcome.go what is counted, and score.go how counts
// become a score. asn.go looks up the provider of an address. A Memory has the counts of all pods,
// which decay; prefetch.go reads several from Redis at once.
package reputation

import (
	"context"
	"math"
	"net/netip"
	"strings"
	"time"

	"sluice/filter"
	"sluice/filter/internal/stage"
	"sluice/filter/sender"
	"sluice/filter/sites"
	"sluice/internal/pace"
	"sluice/policy"
	"sluice/policy/catalog"
)

// A Memory has the counts of all pods. A *cluster.Peer is one.
type Memory interface {
	// Count adds good messages, bad messages and unknown recipients to the counts of a subject.
	// Counts decay.
	Count(subject []byte, good, bad, unknown float32)
	// Reputation returns the counts of a subject, and Forget removes them.
	Reputation(subject []byte) (good, bad, unknown float32)
	Forget(subject []byte)
	// FirstSeen returns the age of a triplet, and whether it was known. It records a new one.
	FirstSeen(ctx context.Context, triplet []byte) (age time.Duration, known bool)
}

const (
	module      = "reputation"
	ruleGood    = module + ".good"
	ruleBad     = module + ".bad"
	ruleUnknown = module + ".unknown"
)

// Rules of the module.
var Rules = catalog.Export[filter.Rules](catalog.Reputation)

// A Module scores senders by their earlier mail. It serves all sessions at once.
type Module struct {
	Memory Memory // required
	// Exempt are networks that are not counted: one's own, and servers that forward mail.
	Exempt []netip.Prefix
	// Providers looks up the provider of an address. Nil: providers are not counted.
	Providers *Providers
	// Sites has the domains at which anybody gets an address. Nil: sites.Default.
	Sites *sites.List
	// OnlyKnown lets only mail of known senders earn and get a good score. It needs the program's own
	// modules in the chain, which say who is known.
	OnlyKnown bool
}

var (
	_ filter.SessionChecker   = Module{}
	_ filter.RecipientChecker = Module{}
	_ filter.ContentModule    = Module{}
	_ filter.OutcomeObserver  = Module{}
)

func (Module) Name() string { return module }

// deadline is 2 s, ample for Memory, which takes 0.25 s if another pod does not answer.
const deadline = 2 * time.Second

// Entry returns the module's entry in a chain. Its failures do not hold up mail.
func (m Module) Entry() filter.Entry {
	return filter.Entry{Module: staged{m}, Deadline: pace.Limit(deadline), OnFailure: policy.Open}
}

// IsPrompt reports whether there is nothing to look up about a session.
func (m Module) IsPrompt(s *filter.Session) bool { return m.exempts(s.Address()) }

// A staged is a Module that tells the chain at which stages it asks nobody else.
type staged struct{ Module }

func (m staged) IsPromptAt(at stage.Stage, s *filter.Session, ch *filter.Channel) bool {
	switch {
	case m.IsPrompt(s):
		return true
	case at == stage.Rcpt:
		return !isCollector(ch)
	}
	memory, known := m.Memory.(remoteMemory)
	return s.Helo != "" || known && !memory.IsRemote()
}

// isCollector reports whether the check at connect has found that the client collects addresses.
func isCollector(ch *filter.Channel) (collects bool) {
	clients.Subscribe(ch, func(p past) { collects = p.collects })
	return collects
}

// clients passes the past of a client to later checks, unless there is nothing to say.
var clients = filter.NewTopic[past]()

// CheckSession publishes the score of the client's address.
func (m Module) CheckSession(_ context.Context, s *filter.Session, ch *filter.Channel) {
	if s.Helo != "" {
		return // published at connect
	}
	past := m.pastOf(m.clientSubjects(s.Address()))
	m.publish(ch, m.early(past.Score), 0, "address")
	if past.Score != 0 || past.collects {
		clients.Publish(ch, past)
	}
}

// early returns the part of a client's score that is published before the sender is known.
func (m Module) early(score float64) float64 {
	if m.OnlyKnown {
		return max(score, 0)
	}
	return score
}

// publish publishes a score, unless it is 0.
func (m Module) publish(ch *filter.Channel, score, leeway float64, detail string) {
	if score == 0 {
		return
	}
	f := Rules.Finding(ruleBad, detail)
	f.Score, f.Leeway = score, leeway
	if score < 0 {
		f.Rule = ruleGood
	}
	ch.Publish(f)
}

// unknownDelay is the time for which each recipient is deferred if the client mostly names
// unknown ones: 10 minutes. Programs that collect addresses do not wait; a server with an old
// list does, and its mail arrives.
const unknownDelay = 10 * time.Minute

// CheckRecipient defers a recipient for unknownDelay if the client mostly names unknown ones.
func (m Module) CheckRecipient(ctx context.Context, s *filter.Session, _ *filter.Envelope, to filter.Recipient, ch *filter.Channel) {
	if !isCollector(ch) {
		return
	}
	net := filter.CustomerNet(s.Address()).String()
	triplet := strings.Join([]string{ruleUnknown, net, strings.ToLower(to.To.Local()) + "@" + to.To.Domain()}, "\x00")
	if age, _ := m.Memory.FirstSeen(ctx, []byte(triplet)); age < unknownDelay {
		f := Rules.Finding(ruleUnknown, "")
		f.Text = "Too many unknown recipients from " + net + ", try again in 10 minutes"
		ch.Publish(f)
	}
}

// Open publishes the score of the message's sender, as soon as he is identified.
func (m Module) Open(s *filter.Session, e *filter.Envelope, ch *filter.Channel) filter.Scanner {
	var identities []filter.Identity // all come from one goroutine
	var ofClient float64
	filter.Identities.Subscribe(ch, func(i filter.Identity) { identities = append(identities, i) })
	clients.Subscribe(ch, func(p past) { ofClient = p.Score })
	judge := func(from sender.Placing) {
		if m.exempts(s.Address()) { // nothing was published at connect
			ofClient = m.pastOf(m.clientSubjects(from.Client)).Score
			m.publish(ch, m.early(ofClient), 0, "address")
		}
		m.publishRest(ch, e, from, ofClient, identities)
	}
	if m.OnlyKnown {
		sender.Placed.Subscribe(ch, judge)
	} else {
		filter.SignaturesVerified.Subscribe(ch, func(struct{}) { judge(m.placeByIdentities(e, identities)) })
	}
	return listener{}
}

// publishRest publishes the scores of the sender and the client, less the early part. What reports have added to them,
// or taken from a good one, is leeway.
func (m Module) publishRest(ch *filter.Channel, e *filter.Envelope, from sender.Placing, ofClient float64, identities []filter.Identity) {
	unreported := m.scoreOfSender(m.senderSubjects(from.Sender, identities))
	ofSender := unreported
	if from.Standing == sender.Reported {
		for _, name := range namesOf(from.Sender) {
			ofSender = max(ofSender, m.scoreOfReported(name, m.countReports(e, name)))
		}
	} else if from.Name == "" || !m.OnlyKnown { // no standing says whether he was reported
		ofSender = m.addReports(ofSender, from.Proven(), m.countReports(e, from.Proven()))
	}
	address, domain := m.combine(ofClient, ofSender, from.Standing)
	addressBefore, domainBefore := m.combine(ofClient, unreported, from.Unreported)
	m.publish(ch, address, 0, "address")
	m.publish(ch, domain, rounded(max(0, domain-max(0, domainBefore))), "domain")
	if good := min(0, addressBefore) + min(0, domainBefore); good < 0 && from.IsDemoted() {
		ch.Publish(sender.Withheld(policy.Finding{Rule: ruleGood, Score: good}))
	}
}

// combine returns the points for the client, less the early part, and those for the sender. Both have counted the same
// messages. So if they agree, only the stronger one has an effect.
func (m Module) combine(ofClient, ofSender float64, standing sender.Standing) (address, domain float64) {
	if m.OnlyKnown && standing != sender.Familiar {
		ofClient, ofSender = max(ofClient, 0), max(ofSender, 0)
	}
	switch published := m.early(ofClient); {
	case ofClient*ofSender <= 0:
		return ofClient - published, ofSender
	case math.Abs(ofSender) > math.Abs(ofClient):
		return 0, rounded(ofSender - published)
	default:
		return ofClient - published, 0
	}
}

// A listener ignores the content.
type listener struct{}

var _ filter.Ready = listener{}

func (listener) Write([]byte)                 {}
func (listener) Finish(context.Context) error { return nil }
func (listener) IsReady() bool                { return true }
func (listener) Close()                       {}
