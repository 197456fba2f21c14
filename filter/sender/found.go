package sender

import (
	"bytes"
	"context"
	"net/netip"
	"slices"

	"sluice/filter"
	"sluice/filter/sites"
	"sluice/policy"
	"sluice/policy/catalog"
	"sluice/stream/mime"
)

// Found has one event for each message, after DKIM and DMARC. There is none if the module that
// authenticates has failed.
var Found = filter.NewKeptTopic[Sender]()

// stated has the sender as far as the header shows him. It stands in if Found has no event.
var stated = filter.NewKeptTopic[Sender]()

// OfRun returns the sender of a message after Run.Finish. If nothing has authenticated the message,
// only Author and Client are set.
func OfRun(r *filter.Run) Sender {
	s, ok := Found.LastOfRun(r)
	if !ok {
		s, _ = stated.LastOfRun(r)
	}
	return s
}

// Of returns the sender of a message that has ended. If Found had no event, as for a transaction
// without data, it returns what the identities and the header show.
func Of(o filter.Outcome) Sender {
	if s, ok := Found.LastOfOutcome(o); ok {
		return s
	}
	seen, _ := stated.LastOfOutcome(o)
	f := Facts{Identities: o.Identities, Client: seen.Client}
	if seen.Author != "" {
		f.From = [][]byte{[]byte(seen.Author)}
		return Identify(f)
	}
	for _, i := range o.Identities {
		if i.Method == "dmarc" {
			return f.identify("", i.Domain)
		}
	}
	return f.identify("", "")
}

// Rules of the Module.
var Rules = catalog.Export[filter.Rules](catalog.Sender)

// A Module reads a message's author and client from its header, so that they are known even if
// nothing authenticates it. It needs filter.Content in the chain. It also publishes on Placed and the
// warnings, and tells Known how messages have ended.
type Module struct {
	Exempt []netip.Prefix // relays that are trusted
	// Alone reports that no other module publishes on Found, so that this one must.
	Alone bool
	// Noted is what had authenticated a stored message when it came. It needs Alone.
	Noted []filter.Identity
	Known *Known      // nil: nobody is known
	Sites *sites.List // nil: sites.Default
}

var (
	_ filter.ContentModule   = Module{}
	_ filter.OutcomeObserver = Module{}
	_ filter.FieldScanner    = (*scanner)(nil)
	_ filter.Previewer       = (*scanner)(nil)
)

func (Module) Name() string { return "sender" }

// Entry returns the module's entry in a chain. Its failures do not hold up mail.
func (m Module) Entry() filter.Entry { return filter.Entry{Module: m, OnFailure: policy.Open} }

func (m Module) Open(s *filter.Session, e *filter.Envelope, ch *filter.Channel) filter.Scanner {
	sc := &scanner{module: m, channel: ch, envelope: e, peer: s.Address(), relayed: filter.Within(m.Exempt, s.Address())}
	present.Subscribe(ch, func(struct{}) {})
	filter.Identities.Subscribe(ch, func(i filter.Identity) {
		if i.Method == "spf" {
			sc.spf[0] = i
		}
		if i.Result == "temperror" {
			sc.silent = append(sc.silent, filter.RegisteredDomain(i.Domain))
		}
	})
	Doubted.Subscribe(ch, func(struct{}) { sc.doubted = true })
	return sc
}

// A scanner collects the fields of one message that say who sent it.
type scanner struct {
	module   Module
	channel  *filter.Channel
	envelope *filter.Envelope
	peer     netip.Addr
	relayed  bool
	doubted  bool
	from     Reader
	header   Header
	spf      [1]filter.Identity
	silent   []string // registered domains whose name servers have failed
	received [][]byte
}

func (s *scanner) Field(p *filter.Part, f mime.Field) {
	switch {
	case p.Parent != nil:
	case s.from.Take(p, f) != nil:
		read.Publish(s.channel, s.from.From)
	case s.relayed && len(s.received) < mostHops && bytes.EqualFold(f.Name, []byte("Received")):
		s.received = append(s.received, bytes.Clone(f.Value))
	default:
		s.header.Take(f, s.envelope)
	}
}

// place returns the placing of a sender, with who is behind him, as Module.place does.
func (s *scanner) place(found Sender, newTo tenants) (Placing, tenants) {
	f := Facts{Read: &s.from.From, Envelope: s.envelope, Identities: s.spf[:], Sites: s.module.Sites}
	found, claimed := f.attribute(found, &s.header)
	return s.module.place(found, claimed, s.envelope, newTo)
}

// IsPlaced reports whether the Module is earlier in ch's chain, so that Placed has an event. Call it in Open.
func IsPlaced(ch *filter.Channel) bool { return present.Wanted(ch) }

// present has no events. The Module subscribes to it.
var present = filter.NewTopic[struct{}]()

// Finish subscribes only now, so that all other modules have heard of the sender before it is placed.
func (s *scanner) Finish(context.Context) error {
	Found.Subscribe(s.channel, s.publishPlacing)
	if s.module.Alone {
		for _, i := range s.module.Noted {
			filter.Identities.Publish(s.channel, i)
		}
		Found.Publish(s.channel, s.identifyByHeader())
	}
	return nil
}

func (s *scanner) publishPlacing(found Sender) {
	var room [1]string // a transaction has one tenant, unless its domains have none
	placing, newTo := s.place(found, room[:0])
	if s.doubted {
		placing.applyDoubt()
	}
	if found.Name == "" && slices.Contains(s.silent, filter.RegisteredDomain(policy.DomainOf(found.Author))) {
		claimed, _ := s.module.place(Sender{Name: NameOf(found.Author, s.module.Sites)}, claim{}, s.envelope, nil)
		placing.MayBeKnown = claimed.MayBeKnown
	}
	warn(found, newTo, s.envelope, s.channel)
	Placed.Publish(s.channel, placing)
}

func (s *scanner) identifyByHeader() Sender {
	return Identify(Facts{Read: &s.from.From, Identities: s.module.Noted, Sites: s.module.Sites, Client: Client(s.peer, s.module.Exempt, s.received)})
}

// IsReady returns false if the scanner publishes on Found, which must follow the Finish of those that read content.
// It states the author first, as the time for scanning may be over before that Finish.
func (s *scanner) IsReady() bool {
	stated.Publish(s.channel, s.identifyByHeader())
	return !s.module.Alone
}

func (*scanner) Write([]byte)                  {}
func (*scanner) OpenPart(*filter.Part)         {}
func (*scanner) PartData(*filter.Part, []byte) {}
func (*scanner) ClosePart(*filter.Part)        {}
func (*scanner) Close()                        {}
