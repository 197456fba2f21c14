package process

import (
	"net/netip"
	"testing"
)

func TestMatchesAddress(t *testing.T) {
	for _, c := range []struct {
		served, written string
		want            bool
	}{
		{"[::]:25", ":25", true},
		{"[::]:25", "0.0.0.0:25", true},
		{"0.0.0.0:25", "[::]:25", true},
		{"[::ffff:127.0.0.1]:4000", "127.0.0.1:0", true},
		{"[::1]:25", "localhost:25", true},
		{"192.0.2.1:25", "mx.test:25", true},
		{"[::]:25", ":2525", false},
		{"[::]:443", "127.0.0.1:443", false},
		{"[::]:25", "mx.test:25", false},
		{"192.0.2.1:25", "localhost:25", false},
		{"192.0.2.1:25", ":25", false},
		{"192.0.2.1:25", "192.0.2.2:25", false},
	} {
		if got := MatchesAddress(netip.MustParseAddrPort(c.served), c.written); got != c.want {
			t.Errorf("%s for %s: %v", c.served, c.written, got)
		}
	}
}

func TestFindOtherAddress(t *testing.T) {
	var open []*Socket
	for range 2 {
		s, err := Listen(t.Context(), "smtp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		s.Address = "" // as from systemd
		open = append(open, s)
	}
	first, second := open[0].Addr().String(), open[1].Addr().String()
	for _, c := range []struct{ name, written, want string }{
		{"smtp", ":25", first + " and " + second},
		{"smtp", second, ""},
		{"console", ":443", ""},
	} {
		if got := FindOtherAddress(open, c.name, c.written); got != c.want {
			t.Errorf("%s at %s: %q, want %q", c.name, c.written, got, c.want)
		}
	}
}
