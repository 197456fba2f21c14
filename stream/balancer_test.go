package stream

import (
	"fmt"
	"log/slog"
	"net/netip"
	"strings"
	"testing"
	"time"

	"sluice/test/smtptest"
)

// If nearly all sessions come from a few private addresses, these hide the clients.
func TestBalancers(t *testing.T) {
	for name, tt := range map[string]struct {
		from func(i int) string // where the i-th session comes from
		want string             // an address that hides senders; empty: none does
	}{
		"one":        {func(int) string { return "10.0.0.5" }, "10.0.0.5"},
		"loopback":   {func(int) string { return "127.0.0.1" }, "127.0.0.1"},
		"IPv6":       {func(int) string { return "fd00::5" }, "fd00::5"},
		"nodes":      {func(i int) string { return fmt.Sprintf("100.64.%d.1", i%12) }, "100.64.7.1"},
		"nearly all": {func(i int) string { return [...]string{"10.0.0.5", "198.51.100.7"}[i%7/6] }, "10.0.0.5"},

		"80 of 100":     {func(i int) string { return [...]string{"10.0.0.5", "198.51.100.7"}[i%5/4] }, ""},
		"one public":    {func(int) string { return "198.51.100.7" }, ""},
		"many inside":   {func(i int) string { return fmt.Sprintf("10.0.0.%d", i%50) }, ""},
		"flood of them": {func(i int) string { return fmt.Sprintf("10.0.%d.%d", i/200, i%200) }, ""},
	} {
		var b balancers
		for i := range 5000 {
			if i == judgedAfter-1 && b.found.Load() != nil {
				t.Errorf("%s: known after %d sessions", name, i)
			}
			b.count(netip.MustParseAddr(tt.from(i)), slog.New(slog.DiscardHandler))
		}
		if hidden := b.found.Load() != nil; hidden != (tt.want != "") || hidden && !b.hide(netip.MustParseAddr(tt.want)) {
			t.Errorf("%s: %v", name, hidden)
		}
		if b.hide(netip.MustParseAddr("198.51.100.7")) || b.hide(netip.MustParseAddr("10.9.9.9")) || b.hide(netip.Addr{}) {
			t.Errorf("%s: an address with little mail, or none", name)
		}
		if len(b.from) > mostPrivate {
			t.Errorf("%s: %d addresses are counted", name, len(b.from))
		}
	}
}

// Clients no longer count as hidden once the balancer passes on their addresses, but not just
// because of a burst of mail.
func TestBalancerIsRepaired(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		var b balancers
		var log strings.Builder
		count := func(n int, from string) {
			for range n {
				b.count(netip.MustParseAddr(from), slog.New(slog.NewTextHandler(&log, nil)))
			}
		}
		want := func(hidden bool, lines int) {
			t.Helper()
			if b.hide(netip.MustParseAddr("10.0.0.5")) != hidden || strings.Count(log.String(), "\n") != lines {
				t.Errorf("hidden: %v, log: %s", !hidden, log.String())
			}
		}
		count(100, "10.0.0.5")
		want(true, 1)
		count(500, "198.51.100.7")
		want(true, 1)
		time.Sleep(balancerPeriod)
		count(100, "198.51.100.7")
		want(false, 2)
		count(100, "10.0.0.5")
		want(true, 3)
		time.Sleep(balancerPeriod)
		count(100, "10.0.0.5")
		want(true, 3)
		time.Sleep(balancerPeriod)
		count(99, "198.51.100.7") // too few to decide
		want(true, 3)
		count(1, "198.51.100.7")
		want(false, 4)
	})
}
