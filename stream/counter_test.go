package stream

import (
	"net/netip"
	"testing"

	"sluice/filter"
	"sluice/mail/wire"
)

// admitted is the zero Reply: no refusal.
var admitted wire.Reply

// Sessions are counted for each IPv4 address and each IPv6 /64, but not for a whole /24.
func TestSessionsPerAddress(t *testing.T) {
	c := counter{perAddress: map[netip.Addr]int{}}
	l := Limits{Sessions: 10, SessionsPerAddress: 1}
	enter := func(a string, want wire.Reply) {
		t.Helper()
		if got := c.enter(&l, countedAs(netip.MustParseAddr(a)), false); got != want {
			t.Errorf("%s: %v, want %v", a, got, want)
		}
	}
	enter("192.0.2.1", admitted)
	enter("192.0.2.2", admitted)
	enter("::ffff:192.0.2.1", wire.ReplyTooMuch)
	enter("2001:db8::1", admitted)
	enter("2001:db8::2", wire.ReplyTooMuch)
	enter("2001:db8:0:1::2", admitted)
	c.leave(countedAs(netip.MustParseAddr("192.0.2.1")), false)
	enter("192.0.2.1", admitted)
	l.Sessions = c.all
	enter("192.0.2.3", wire.ReplyCrowded)
}

func TestCounter(t *testing.T) {
	c := counter{perAddress: map[netip.Addr]int{}}
	l := &Limits{Sessions: 5, SessionsPerAddress: 2}
	one, two := netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("198.51.100.1")
	for i, step := range []struct {
		from   netip.Addr
		exempt bool
		want   wire.Reply
	}{
		{one, false, admitted}, {one, false, admitted}, {one, false, wire.ReplyTooMuch},
		{one, true, admitted}, {two, false, admitted}, {two, false, admitted}, {two, false, wire.ReplyCrowded},
	} {
		if got := c.enter(l, step.from, step.exempt); got != step.want {
			t.Errorf("step %d: %v, want %v", i, got, step.want)
		}
		if strained := c.strained(); strained != (c.all > 4) {
			t.Errorf("strained with %d of 5: %v", c.all, strained)
		}
	}
	c.leave(one, true)
	c.leave(one, false)
	if c.enter(l, one, false) != admitted || c.enter(l, two, false) != wire.ReplyTooMuch {
		t.Error("after some have left")
	}
	for _, n := range []netip.Addr{one, one, two, two} {
		c.leave(n, false)
	}
	if c.all != 0 || len(c.perAddress) != 0 {
		t.Errorf("%d sessions, %d addresses left", c.all, len(c.perAddress))
	}
}

func TestExempt(t *testing.T) {
	for a, want := range map[string]bool{"127.0.0.1": true, "::ffff:127.0.0.1": true, "::1": true, "192.0.2.1": false, "::2": false} {
		if filter.Within(loopback, netip.MustParseAddr(a)) != want {
			t.Error(a)
		}
	}
}
