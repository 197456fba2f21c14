package podcheck

import (
	"strings"
	"testing"

	"sluice/bench/internal/nameserver"
)

// The reply to a sender that is greylisted for the first time differs from that to a retry.
func TestStrangers(t *testing.T) {
	for text, want := range map[string][2]bool{
		"4.7.1 [greylist.new] Try again in 10 seconds": {true, true},
		"4.7.1 [greylist.new] Try again in 7 seconds":  {true, false},
		"4.4.1 Recipient's server not reachable":       {false, false},
	} {
		if got := [2]bool{greylisted(451, text), isNew(text)}; got != want {
			t.Errorf("%s: %v", text, got)
		}
	}
	if a, b := (stranger{number: 0}), (stranger{number: perSession - 1}); a.header() != b.header() {
		t.Errorf("one session has two addresses: %s%s", a.header(), b.header())
	}
	if h := (stranger{number: 1 << 30}).header(); !strings.HasPrefix(h, "PROXY TCP4 198.1") {
		t.Errorf("outside of %s: %s", nameserver.Strangers, h)
	}
}
