package bodytext

import (
	"math/rand/v2"
	"strings"
	"testing"
	"unicode/utf8"
)

// A text that is added in runs must be the one that is added character by character.
func TestTextInRuns(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	parts := []string{"a", "word", "two words", "~", " ", " ", "  ", "\t", "\n", "\r\n", "\x00", "\x7f", "é", "\u00a0", "\u0085", "\u2003", "\xff"}
	for round := range 2000 {
		var whole, single Text
		for range 3 {
			var s string
			for range random.IntN(12) {
				s += parts[random.IntN(len(parts))]
			}
			if round%100 == 0 {
				s = strings.Repeat(s, 1000) // beyond Max
			}
			whole.Add([]byte(s))
			for _, c := range strings.Split(s, "") {
				single.Add([]byte(c))
			}
		}
		if got, want := whole.String(), single.String(); got != want || !utf8.ValidString(got) || len(whole.octets) > Max+8 {
			t.Fatalf("round %d: got %.200q of %d octets, want %.200q", round, got, len(whole.octets), want)
		}
	}
}
