package sender

import (
	"bytes"
	"context"
	"net/netip"

	"sluice/filter"
	"sluice/internal/filter/catalog"
	"sluice/policy"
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
	Known *Known // nil: nobody is known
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
	Found.Subscribe(ch, func(found Sender) {
		var room [1]string // a transaction has one tenant, unless its domains have none
		placing, newTo := m.place(found, e, room[:0])
		warn(found, newTo, e, ch)
		Placed.Publish(ch, m.vet(placing, e, ch))
	})
	return &scanner{module: m, channel: ch, envelope: e, peer: s.Address(), relayed: filter.Within(m.Exempt, s.Address())}
}

// A scanner collects the fields of one message that say who sent it.
type scanner struct {
	module   Module
	channel  *filter.Channel
	envelope *filter.Envelope
	peer     netip.Addr
	relayed  bool
	from     Reader
	received [][]byte
}

func (s *scanner) Field(p *filter.Part, f mime.Field) {
	switch {
	case p.Parent != nil:
	case s.from.Take(p, f) != nil:
		read.Publish(s.channel, s.from.From)
	case s.relayed && len(s.received) < mostHops && bytes.EqualFold(f.Name, []byte("Received")):
		s.received = append(s.received, bytes.Clone(f.Value))
	}
}

func (s *scanner) Finish(context.Context) error {
	topic := stated
	if s.module.Alone {
		topic = Found
	}
	topic.Publish(s.channel, s.identifyByHeader())
	return nil
}

func (s *scanner) identifyByHeader() Sender {
	return Identify(Facts{Read: &s.from.From, Client: Client(s.peer, s.module.Exempt, s.received)})
}

func (*scanner) IsReady() bool                 { return true }
func (*scanner) Write([]byte)                  {}
func (*scanner) OpenPart(*filter.Part)         {}
func (*scanner) PartData(*filter.Part, []byte) {}
func (*scanner) ClosePart(*filter.Part)        {}
func (*scanner) Close()                        {}
