package learning

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"sluice/filter"
	"sluice/filter/learning/background"
	"sluice/filter/sender"
	"sluice/filter/sites"
	"sluice/policy"
	"sluice/policy/catalog"
)

// The module has the name and the rules of the one that scores by a model from a file.
const (
	moduleName = "learned"
	ruleScore  = moduleName + ".score"
	ruleGood   = moduleName + ".good"
)

// A Module scores messages by the Learner's model, and gives it their examples. It needs filter/links
// and sender.Module before it in the chain.
type Module struct {
	Learner *Learner    // required
	Sites   *sites.List // has the shared providers; nil: sites.Default
	// Skips reports whether a message is neither scored nor learned from. It may be nil.
	Skips func(*filter.Session, *filter.Envelope) bool
}

var (
	_ filter.ContentModule   = Module{}
	_ filter.OutcomeObserver = Module{}
)

func (Module) Name() string { return moduleName }

// Entry returns the module's entry in a chain. Its failures do not hold up mail.
func (m Module) Entry() filter.Entry { return filter.Entry{Module: m, OnFailure: policy.Open} }

// judging is the part of a scanner that scores its message.
type judging struct {
	panel   panel // nil: none counts
	second  Second
	reading *reading // nil: the features are not complete yet
}

// A reading is what was read of a message, for its outcome.
type reading struct {
	features
	text    uint64
	sums    []float64 // by the models of the panel
	guess   float64   // the greater of the two opinions' points
	channel *filter.Channel
}

var readings = filter.NewKeptTopic[*reading]()

func (m Module) Open(session *filter.Session, e *filter.Envelope, ch *filter.Channel) filter.Scanner {
	if m.Skips != nil && m.Skips(session, e) {
		return nil
	}
	s := openScanner(m.Learner.key, ch)
	s.panel = m.Learner.choosePanel(e)
	sender.Found.Subscribe(ch, s.read)
	sender.Placed.Subscribe(ch, s.judge)
	return s
}

// choosePanel returns the panel for a message, or nil if it does not count. Domains without a tenant can share a
// message, which then has the models of all.
func (l *Learner) choosePanel(e *filter.Envelope) (all panel) {
	shared := l.model.Load()
	for i := range e.Recipients {
		name := e.Recipients[i].Tenant()
		if i > 0 && name == e.Recipients[i-1].Tenant() {
			continue
		}
		p := shared.choosePanel(l.key.hash(ofTenant, strings.ToLower(name)))
		if !p.counts() {
			return nil
		}
		if i == 0 {
			all = slices.Clip(p)
		}
		for _, m := range p {
			if !slices.Contains(all, m) {
				all = append(all, m)
			}
		}
	}
	return all
}

// read completes the features and sums them up. It doubts a message that all models would give more than a known
// sender's points.
func (s *scanner) read(from sender.Sender) {
	s.reading = &reading{features: s.complete(&from, true), text: s.text, channel: s.channel}
	doubted := s.panel != nil
	for _, m := range s.panel {
		sum := m.weights.sum(&s.reading.features)
		s.reading.sums = append(s.reading.sums, sum)
		doubted = doubted && sum > m.start+knownPoints
	}
	if doubted {
		sender.Doubted.Publish(s.channel, struct{}{})
	}
}

// judge publishes the message's finding.
func (s *scanner) judge(from sender.Placing) {
	readings.Publish(s.channel, s.reading)
	f := policy.Finding{Rule: ruleScore, Mild: true}
	for i, m := range s.panel {
		if points := s.countPoints(m, s.reading.sums[i], &from); i == 0 || points < f.Score {
			f.Score = points
		}
	}
	s.reading.guess = max(f.Score, s.second.Points)
	if f.Score == 0 {
		return
	}
	if f.Score < 0 {
		f.Rule = ruleGood
	}
	if f.Score < 0 && from.IsDemoted() {
		f = sender.Withheld(f)
	}
	s.channel.Publish(f)
}

// countPoints returns one model's points for the message, by its sender's standing. A stranger gains nothing by a low
// sum, which every new kind of spam has.
func (s *scanner) countPoints(m *model, sum float64, from *sender.Placing) float64 {
	switch known := from.Standing == sender.Familiar; {
	case (known || from.IsDemoted()) && sum <= m.median:
		return goodPoints
	case known && from.Introduced:
		return min(m.countPoints(sum, s.second), knownPoints)
	}
	return m.countPoints(sum, s.second)
}

// ObserveOutcome makes an example of a message that was judged, with the label that follows.
func (m Module) ObserveOutcome(_ *filter.Session, e *filter.Envelope, o filter.Outcome) {
	r, ok := readings.LastOfOutcome(o)
	stopped := isStopped(&o)
	// What was deferred comes again. Mail to a trap ends as if a server had refused it, and Convict needs its example.
	if !ok || !stopped && o.Verdict != "delivered" && o.Verdict != "refused_by_server" {
		return
	}
	placing, _ := sender.Placed.LastOfOutcome(o)
	k := m.Learner.key
	x := example{features: r.features}
	x.Message, x.Text, x.Sender = k.hash(ofMessage, e.ID), r.text, k.hashSender(&placing.Sender, m.Sites)
	points := sumRules(r.channel)
	doubtful := !placing.Introduced && (placing.Doubted || points+r.guess >= sender.DoubtfulScore)
	x.Arrived, x.Known = time.Now().UnixNano(), placing.Standing == sender.Familiar && !doubtful
	x.Tenant = k.hashTenant(e)
	x.ID = x.makeID()
	suspect := points >= tagScore
	_, disliked := sender.Disliked.LastOfOutcome(o) // one tenant's reports must not count twice, and beyond their share
	switch {
	case sender.IsSwayed(&o), sender.IsReleased(&o):
		suspect = true // so it does not become good mail when its sender becomes known
	case x.Known && !suspect && o.Verdict == "delivered":
		x.label = label{Source: byStanding}
	case !x.Known && suspect && !disliked && reachesTag(&o, stopped) && (o.Common == nil || reachesTag(o.Common, isStopped(o.Common))):
		x.label = label{Source: byScore, Spam: true}
	}
	x.Labelled = x.Arrived
	m.Learner.waiting.add(x, !suspect && !doubtful && o.Verdict == "delivered")
}

// hashTenant returns the hash of the one tenant of a message's recipients, or 0 if there are none.
func (k *key) hashTenant(e *filter.Envelope) uint64 {
	if len(e.Recipients) == 0 {
		return 0
	}
	return k.hash(ofTenant, strings.ToLower(e.Recipients[0].Tenant()))
}

// hashSender returns the hash by which a message's sender is counted. What nothing proves has other
// hashes, so that a forgery says nothing about the real sender.
func (k *key) hashSender(s *sender.Sender, shared *sites.List) uint64 {
	switch {
	case s.Name != "":
		return k.hash(ofSender, s.Name)
	case s.Author != "":
		return k.hash(ofStranger, sender.NameOf(s.Author, shared))
	}
	return k.hash(ofStranger, cmp.Or(s.Other, filter.CustomerNet(s.Client).String()))
}

// tagScore is the least score of other modules that labels a message as spam: 6, the default of
// thresholds.tag. All tenants share the model, so the stricter settings of one must not teach it.
const tagScore = 6

func isStopped(o *filter.Outcome) bool {
	return o.Tagged || o.Verdict == "rejected" || o.Verdict == "quarantined" || o.Verdict == "held" || o.Verdict == "discarded" ||
		o.Shadow != policy.Deliver && o.Shadow != policy.Defer
}

// reachesTag reports whether a message would have been tagged, or worse, without any model.
func reachesTag(o *filter.Outcome, stopped bool) bool {
	own := 0.0
	for _, f := range o.Findings {
		if f.Rule == policy.RuleAllow {
			return false
		}
		if f.Mild {
			own += f.Score
		}
	}
	return (stopped || own < 0) && o.Score-own >= max(tagScore, o.Threshold)
}

// A Sample is a message that was read from a file, for a report.
type Sample struct {
	features
	text          uint64
	atOnce        uint64 // see hashTextAtOnce
	sender        uint64
	claimed       uint64 // the sender that it would have if From were proven
	circumstances        // by the modules for content
}

// A Sampler is a module that reads a reported message as Module would have. The chain needs the
// modules for content before it, with Authenticates if the message is Traced, and its SenderEntry.
type Sampler struct {
	Learner *Learner
	Sites   *sites.List
	// Traced reports that it is known who sent the message. Then Proven and Other are the Name and
	// Other of its sender.Sender.
	Traced        bool
	Proven, Other string
	// Noted has the results of authentication, if more is known of them than those names.
	Noted []filter.Identity
	// Envelope is that with which to pass the message, as far as it is known.
	Envelope filter.Envelope

	Sample   *Sample          // the result; nil: the message could not be read
	Unhashed *background.Mail // gets what a background needs of it; may be nil
}

func (*Sampler) Name() string { return moduleName }

// SenderEntry returns the module that stands in for authentication, so that the rules find what they did when the
// message arrived.
func (m *Sampler) SenderEntry() filter.Entry {
	noted := m.Noted
	if name := cmp.Or(m.Proven, m.Other); noted == nil && name != "" {
		noted = []filter.Identity{{Method: "dkim", Domain: name[strings.LastIndexByte(name, '@')+1:], Authenticates: true}}
	}
	return sender.Module{Alone: true, Noted: noted, Sites: m.Sites}.Entry()
}

func (m *Sampler) Open(_ *filter.Session, _ *filter.Envelope, ch *filter.Channel) filter.Scanner {
	k := m.Learner.key
	s := openScanner(k, ch)
	s.unhashed, s.stored = m.Unhashed, true
	sender.Placed.Subscribe(ch, func(p sender.Placing) {
		from := p.Sender
		from.Name, from.Other = m.Proven, m.Other
		m.Sample = &Sample{features: s.complete(&from, m.Traced), text: s.text, atOnce: s.atOnce, sender: k.hashSender(&from, m.Sites)}
		m.Sample.circumstances = circumstances{sumRules(ch), s.second}
		if m.Proven != "" { // the chain has no module that authenticates
			m.Sample.points += catalog.Find("auth.author").Score
		}
		if !m.Traced {
			m.Sample.claimed = k.hash(ofSender, sender.NameOf(from.Author, m.Sites))
		}
	})
	return s
}
