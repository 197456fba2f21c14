package stream

import (
	"encoding/binary"
	"net/netip"
	"testing"
	"time"

	"sluice/filter"
	"sluice/policy"
)

// FillNotes uses up the room that a client's network has for detours or for turns.
func (s *Server) FillNotes(kind byte, client string) {
	s.init() // the server may be in it
	net := filter.CustomerNet(netip.MustParseAddr(client)).String()
	for i := range retryNotesOfNet {
		var subject Subject
		binary.BigEndian.PutUint32(subject[:], uint32(i))
		if kind == detourNote {
			s.detours.remember(subject, net, detour{action: policy.Tag})
		} else {
			s.turns.remember(subject, net, wait{turn: 1})
		}
	}
}

// SetListPatience sets how long look-ups wait for DNS lists, until a test ends. The test must not be parallel.
func SetListPatience(t testing.TB, d time.Duration) {
	before := listPatience
	listPatience = d
	t.Cleanup(func() { listPatience = before })
}
