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

// setUntilEnd sets a variable until a test ends. The test must not be parallel.
func setUntilEnd(t testing.TB, variable *time.Duration, d time.Duration) {
	before := *variable
	*variable = d
	t.Cleanup(func() { *variable = before })
}

// SetListPatience sets how long look-ups wait for DNS lists, by setUntilEnd.
func SetListPatience(t testing.TB, d time.Duration) { setUntilEnd(t, &listPatience, d) }

// ShortenUnknownDelay has unknown recipients delay the replies only a little, by setUntilEnd.
func ShortenUnknownDelay(t testing.TB) { setUntilEnd(t, &unknownDelay, time.Millisecond) }

// DoubtSooner has a slow server's reply in doubt after a 20th of the usual time, by setUntilEnd.
func DoubtSooner(t testing.TB) { setUntilEnd(t, &impatience, 20*impatience) }

// AwaitLateReplies waits until the late replies of servers have been noted. No session may be open.
func (s *Server) AwaitLateReplies() { s.late.Wait() }

// SetNewSilence sets how long a new session may be silent in a shutdown, by setUntilEnd.
func SetNewSilence(t testing.TB, d time.Duration) { setUntilEnd(t, &newSilence, d) }
