package policy

import (
	"math/rand/v2"
	"strings"
	"testing"
)

func TestPlainTextsParseAsOthersDo(t *testing.T) {
	pieces := []string{"a", "b", "test", "Z", "1", "10.1", ".", ".", ".", "@", "@y.test", ".test", "-", "_", "+", "=", "xn--", "*", " ", ":", "ü", `"`, strings.Repeat("x", 250)}
	chance, entries, addresses := rand.New(rand.NewPCG(1, 2)), 0, 0
	for range 100_000 {
		var s string
		for range 1 + chance.IntN(6) {
			s += pieces[chance.IntN(len(pieces))]
		}
		if isPlainEntry(s) {
			entries++
			if sender, networks, err := parseAnyEntry(s); sender != s || networks != nil || err != nil {
				t.Fatalf("the entry %q is %q %v, %v", s, sender, networks, err)
			}
		}
		if m, _, ok := cutPlainAddress(s); ok {
			addresses++
			if want, err := parseAnyMailbox(s); m != want || err != nil {
				t.Fatalf("the address %q is %q at %q, %v", s, want.Local, want.Domain, err)
			}
		}
	}
	if entries < 1000 || addresses < 1000 {
		t.Errorf("only %d entries and %d addresses are plain", entries, addresses)
	}
}
