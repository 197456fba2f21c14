package dkim

import (
	"crypto/sha256"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// The relaxed form is that of RFC 6376 section 3.4.4, wherever the body is cut and a length ends.
func TestRelaxedBody(t *testing.T) {
	r, runs := rand.New(rand.NewPCG(1, 2)), regexp.MustCompile("[ \t]+")
	bits := []string{" ", " ", "\t", "\r\n", "\r\n", "\r", "\n", "a", strings.Repeat("some words ", 9), strings.Repeat("x", pendingSize*2/3)}
	for range 500 {
		var text string
		for range r.IntN(40) {
			text += bits[r.IntN(len(bits))]
		}
		text += "\r\n"
		want := strings.ReplaceAll(runs.ReplaceAllString(text, " "), " \r\n", "\r\n")
		for strings.HasSuffix(want, "\r\n\r\n") || want == "\r\n" {
			want = want[:len(want)-2]
		}
		var b body
		length := r.IntN(len(want) + 1)
		b.want(relaxed, int64(length))
		for piece := range slices.Chunk([]byte(text), 1<<r.IntN(14)) {
			b.write(piece)
		}
		b.close()
		if cut, ok := b.sumOf(int64(length)); !ok || cut != sha256.Sum256([]byte(want[:length])) || b.sum != sha256.Sum256([]byte(want)) {
			t.Fatalf("%q with length %d has not the hashes of %q", text, length, want)
		}
	}
}
