package reports

import (
	"context"
	"slices"
	"sync"

	"sluice/filter"
	"sluice/filter/reports/origin"
	"sluice/filter/reports/reported"
	"sluice/filter/sender"
	"sluice/filter/sites"
	"sluice/filter/visible"
	"sluice/fingerprint"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/policy/catalog"
	"sluice/policy/mailaddr"
	"sluice/stream/mime"
)

// A Module tags mail for those who have reported its like, adds a receipt to each message, and learns from the
// outcomes of messages. The module that makes their sketches calls Sketched.
type Module struct {
	Desk *Desk // required
	// Receipts enables receipts, for reports by mail.
	Receipts bool
	// Authenticates is true if another module publishes which domains authenticate a message.
	Authenticates bool
	// Shared reports whether anybody can get an address in a domain that Sites lacks. May be nil.
	Shared func(domain string) bool
	// Sites has the domains that many people share. Nil: sites.Default.
	Sites *sites.List
	// Traps are addresses that nobody writes to, as in Addresses.
	Traps []string

	open sync.Map // *filter.Envelope -> *scanner
}

var (
	_ filter.ContentModule   = (*Module)(nil)
	_ filter.OutcomeObserver = (*Module)(nil)
)

// Rules of the module.
var Rules = catalog.Export[filter.Rules](catalog.Reports)

func (*Module) Name() string { return "reports" }

// Entry returns the module's entry in a chain. Its failures do not hold up mail.
func (m *Module) Entry() filter.Entry { return filter.Entry{Module: m, OnFailure: policy.Open} }

// Open returns the scanner of a message, which collects the identities of the sender.
func (m *Module) Open(_ *filter.Session, e *filter.Envelope, ch *filter.Channel) filter.Scanner {
	s := &scanner{module: m, envelope: e, channel: ch, identified: !m.Authenticates && !sender.IsPlaced(ch)}
	m.open.Store(e, s)
	reported.Matched.Subscribe(ch, func(all []fingerprint.Match) { s.matches = all })
	if visible.IsWantedEarly(ch) {
		reported.Welcomes.Publish(ch, s.isWelcome)
	}
	if sender.IsPlaced(ch) {
		sender.Placed.Subscribe(ch, func(p sender.Placing) {
			s.placed, s.identified, s.isKnown = p.Sender, true, p.Standing == sender.Familiar
			s.noteDemotion(p)
			s.conclude()
		})
		return s
	}
	s.header = new(sender.Header)
	filter.Identities.Subscribe(ch, func(i filter.Identity) { s.identities = append(s.identities, i) })
	filter.SignaturesVerified.Subscribe(ch, func(struct{}) { s.identified = true; s.conclude() })
	return s
}

// Sketched receives the sketch of a message.
func (m *Module) Sketched(_ *filter.Session, e *filter.Envelope, sketch *fingerprint.Sketch) {
	if s, ok := m.open.Load(e); ok {
		s := s.(*scanner)
		s.sketch = sketch
		sketched.Publish(s.channel, s)
		s.conclude()
	}
}

// sketched has the scanner of a complete message. That of a refused one is closed before its outcome is known.
var sketched = filter.NewKeptTopic[*scanner]()

// A scanner collects the data about one message.
type scanner struct {
	module     *Module
	envelope   *filter.Envelope
	channel    *filter.Channel
	identified bool // placed, or else identities, is complete
	placed     sender.Sender
	isKnown    bool // placed is a known sender
	sketch     *fingerprint.Sketch
	matches    []fingerprint.Match

	// Only a chain without sender.Module needs these. Otherwise header is nil.
	header     *sender.Header
	from       sender.Reader
	identities []filter.Identity
}

// conclude applies reports and adds the receipt, as soon as both the sketch and the sender are known.
func (s *scanner) conclude() {
	if s.sketch == nil || !s.identified {
		return
	}
	from := s.identify(s.identities)
	s.applyReports(from)
	s.tagDisguised(from)
	if s.module.Receipts && s.sketch.ID() != 0 {
		s.seal(from)
	}
}

// seal adds the receipt to the message.
func (s *scanner) seal(from sender.Sender) {
	r := receipt{Writer: from.Writer(), told: true}
	r.Domain, r.Relayed = nameOf(from)
	r.Sketch, _ = s.module.Desk.catalogue.ReportedFrom(s.sketch, from.Proven()).AppendBinary(nil) // never fails
	var to []string
	for _, one := range s.envelope.Recipients {
		to = append(to, addressOf(one.To))
		r.Tenant = one.Tenant()
	}
	s.channel.AddField(ReceiptField, s.module.Desk.receipts.seal(s.envelope.ID, r, to))
}

var (
	_ filter.FieldScanner = (*scanner)(nil)
	_ filter.Ready        = (*scanner)(nil)
)

func (s *scanner) Field(p *filter.Part, f mime.Field) {
	if s.header != nil && p.Parent == nil && s.from.Take(p, f) == nil {
		s.header.Take(f, s.envelope)
	}
}

// identify returns the sender as he was placed or, if nothing does that, as identities show him.
func (s *scanner) identify(identities []filter.Identity) sender.Sender {
	if s.header == nil {
		return s.placed
	}
	f := sender.Facts{Read: &s.from.From, Envelope: s.envelope, Identities: identities, Sites: s.module.Sites, Shared: s.module.Shared}
	return f.Attribute(sender.Identify(f), s.header)
}

// Another module reads the content and makes the sketch.
func (s *scanner) Write([]byte)                  {}
func (s *scanner) OpenPart(*filter.Part)         {}
func (s *scanner) PartData(*filter.Part, []byte) {}
func (s *scanner) ClosePart(*filter.Part)        {}
func (s *scanner) Finish(context.Context) error  { return nil }
func (s *scanner) IsReady() bool                 { return true }
func (s *scanner) Close()                        { s.module.open.Delete(s.envelope) }

// addressOf returns a path as an address in lower case. Its domain may have U-labels.
func addressOf(p wire.Path) string { return mailaddr.Lower(p.Local() + "@" + p.Domain()) }

// reportable are the verdicts of messages that are remembered for a report. After the others the
// message comes again, or was never for anybody here.
var reportable = []string{"delivered", "diverted", "quarantined", "held", "spooled", "rejected", "discarded"}

// ObserveOutcome learns from strangers' messages to traps. A known sender's may be a newsletter to an old address.
func (m *Module) ObserveOutcome(session *filter.Session, e *filter.Envelope, o filter.Outcome) {
	s, ok := sketched.LastOfOutcome(o)
	if !ok {
		return
	}
	from := s.identify(o.Identities)
	if slices.Contains(reportable, o.Verdict) {
		known := origin.Origin{ID: e.ID, Author: from.Writer()}
		known.Name, known.Other = from.Answerable()
		m.Desk.origins.Add(known, m.Desk.catalogue.ReportedFrom(s.sketch, from.Proven()), s.sketch)
		s.countHits(&o)
	}
	// Mail that the session has given up is no evidence: its fingerprint would be stored, though nobody has reported it.
	if _, isOpen := m.open.Load(e); !isOpen || s.sketch.ID() == 0 {
		return
	}
	if p, _ := sender.Placed.LastOfOutcome(o); p.MayBeKnown || !m.trapped(e, &o) {
		return
	}
	found := &evidence{network: filter.CustomerNet(session.Address()).String(), sketch: s.sketch}
	found.domain, _ = nameOf(from)
	m.Desk.teachEvidence(e.ID)
	select {
	case m.Desk.queue <- found:
	default: // a flood: the rest is dropped
	}
}

// trapped reports whether a message went to a trap. Bounces and automatic replies do not count, as
// they follow from mail forged in the trap's name.
func (m *Module) trapped(e *filter.Envelope, o *filter.Outcome) bool {
	return !e.From.IsNull() && slices.ContainsFunc(o.Recipients, func(r filter.RecipientOutcome) bool {
		return isAmong(addressOf(r.To), m.Traps...)
	})
}
