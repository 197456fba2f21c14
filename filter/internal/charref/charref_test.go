package charref

import (
	"fmt"
	"html"
	"strings"
	"testing"
)

func TestDecodeUsualAgreesWithHTML(t *testing.T) {
	all := strings.Fields("&amp; &nbsp; &zwnj; &quot; &lt; &gt; &shy; &rsquo; &#x27; & &; &#; &#00; &#123 &#1a; &#x41; &a12; &euro;")
	for n := range 100_001 {
		all = append(all, fmt.Sprintf("&#%d;", n))
	}
	decoded := 0
	for _, e := range all {
		if r := DecodeUsual([]byte(e)); r != 0 {
			if decoded++; string(r) != html.UnescapeString(e) {
				t.Errorf("%s: %q, want %q", e, r, html.UnescapeString(e))
			}
		}
	}
	if want := 9 + 100_000 - 10 - 32; decoded != want { // without one digit, and without those of windows-1252
		t.Errorf("%d are decoded, want %d", decoded, want)
	}
}
