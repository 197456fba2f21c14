package learned

import (
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"
)

func TestFold(t *testing.T) {
	r, gaps := rand.New(rand.NewPCG(1, 2)), regexp.MustCompile(`[\x00- ]+`)
	bits := []string{" ", "\r\n", "\x00", "a", "Word", "é", strings.Repeat(" ", 60), strings.Repeat("Z", 60)}
	for range 2000 {
		before, text, limit := []string{"", "a", "a "}[r.IntN(3)], "", r.IntN(300)
		for range r.IntN(30) {
			text += bits[r.IntN(len(bits))]
		}
		want := gaps.ReplaceAllString(strings.ToLower(before+text), " ")
		want = want[:min(len(want), len(before)+limit)]
		if got := fold([]byte(before), []byte(text), limit); string(got) != want {
			t.Fatalf("%d octets of %q after %q: %q, want %q", limit, text, before, got, want)
		}
	}
}
