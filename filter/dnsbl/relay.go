package dnsbl

import (
	"bytes"
	"cmp"
	"context"

	"sluice/filter"
	"sluice/filter/sender"
	"sluice/policy"
	"sluice/policy/tally"
	"sluice/stream/mime"
)

const (
	// mostBehindRelay is the most that all lists together give to a client behind a relay, in points:
	// 6, at which mail is tagged by default. A refusal would make the relay write a bounce, mostly to
	// somebody whose address was forged.
	mostBehindRelay = 6
	// mostReceived is the largest number of Received fields that are kept: 20, as many as
	// sender.FirstHop reads.
	mostReceived = 20
)

// exempts reports whether a session's client is one's own, or a relay.
func (m *Module) exempts(s *filter.Session) bool {
	return filter.Within(m.settings.Exempt, s.Address())
}

// A relay has what a scanner knows about the client of an exempt server.
type relay struct {
	received [][]byte
	about    []subject // of that client
	asked    bool
}

func (r *relay) note(f mime.Field) {
	if len(r.received) < mostReceived && bytes.EqualFold(f.Name, []byte("Received")) {
		r.received = append(r.received, bytes.Clone(f.Value))
	}
}

// Preview publishes the answers about the first client behind exempt servers, once.
func (s *scanner) Preview(ctx context.Context) {
	m, r := s.module, s.relay
	if r == nil || r.asked {
		return
	}
	r.asked = true
	hop, ok := sender.FirstHop(s.session.Address(), m.settings.Exempt, r.received)
	if !ok {
		return
	}
	ctx, cancel := m.limited(ctx)
	defer cancel()
	r.about = []subject{{IP, hop.Addr.String()}, {Helo, hop.Helo}}
	asked := m.ask(ctx, m.lists, r.about)
	if m.asks(PTR) { // last, as the client's name server may be slow
		name, _ := m.settings.Resolver.HostName(ctx, hop.Addr)
		r.about = append(r.about, subject{PTR, name})
		asked = append(asked, m.ask(ctx, m.lists, []subject{{PTR, name}})...)
	}
	room := float64(mostBehindRelay)
	for _, f := range m.score(ctx, asked, func() []subject { return pathSubjects(s.envelope) }) {
		if f.Score > 0 {
			if f.Score >= room {
				f.Force, f.Class = policy.Tag, policy.Sender // whatever speaks for the message
			}
			if f.Score > room {
				f.Score, f.Note = room, cmp.Or(f.Note, tally.Note{Given: f.Score, Why: tally.RelayCap})
			}
			room -= f.Score
		}
		f.Detail += " behind a relay"
		s.channel.Publish(f)
	}
}
