package wire

import (
	"bytes"
	"testing"
)

// TestNULDotsExhaustive puts every string of up to seven relevant octets after a text, so that scan
// only looks at the octets around a NUL. Each is cut in one place.
func TestNULDotsExhaustive(t *testing.T) {
	const text = "text\r\ntext"
	for n := 1; n <= 7; n++ {
		eachString(n, framerAlphabet, func(s []byte) {
			p := append([]byte(text), s...)
			want := referenceNULDot(p) != 0
			for cut := len(text) - 1; cut < len(p); cut++ {
				var d nulDots
				first := d.scan(p[:cut], bytes.IndexByte(p[:cut], 0) >= 0)
				if got := d.scan(p[cut:], bytes.IndexByte(p, 0) >= 0) || first; got != want {
					t.Fatalf("%q cut at %d: %v", p, cut, got)
				}
			}
		})
	}
}
