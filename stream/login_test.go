package stream

import (
	"net/netip"
	"testing"
	"time"

	"sluice/filter"
	"sluice/policy"
)

func TestGuessingIsSlow(t *testing.T) {
	var g guesses
	guesser, other, start := netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("192.0.2.2"), time.Now()
	for i, c := range []struct {
		from     netip.Addr
		right    bool
		at, wait int // seconds; a wait of -1: not heard
	}{
		{guesser, true, 0, 0},
		// Many connections at once gain nothing, not even by the time of a right one's reply.
		{guesser, false, 0, 1}, {guesser, false, 0, 3}, {guesser, false, 0, 7}, {guesser, true, 0, 7}, {guesser, false, 0, 15},
		{guesser, false, 0, 23}, {guesser, false, 0, -1}, {guesser, true, 0, -1},
		{other, true, 0, 0},
		{guesser, true, 23, 0}, {guesser, false, 23, 8}, // a right password forgives nothing
		{guesser, false, 1000, 1},
	} {
		wait, heard := g.try(c.from, c.right, start.Add(time.Duration(c.at)*time.Second))
		if heard != (c.wait >= 0) || heard && wait != time.Duration(c.wait)*time.Second {
			t.Errorf("%d: waits %v, heard %t; want %d s", i, wait, heard, c.wait)
		}
	}
}

// Behind a balancer that hides them, all strangers come from the operator's own network.
func TestHiddenAddressProvesNothing(t *testing.T) {
	peer := netip.MustParseAddrPort("10.0.0.7:1")
	s := &session{server: new(Server), relay: new(relaySession), info: filter.Session{Peer: peer}}
	wide := &policy.RelayClient{Networks: []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")}}
	exact := &policy.RelayClient{Networks: []netip.Prefix{netip.MustParsePrefix("10.0.0.7/32")}}
	before := s.hasAddressOf(wide)
	s.server.balancers.found.Store(&map[netip.Addr]int{peer.Addr(): 100})
	if !before || s.hasAddressOf(wide) || !s.hasAddressOf(exact) {
		t.Errorf("the network counts before: %t, after: %t; the address itself: %t", before, s.hasAddressOf(wide), s.hasAddressOf(exact))
	}
}
