package indicator

import (
	"slices"
	"strings"
	"testing"
)

func TestReadLists(t *testing.T) {
	for _, text := range []string{
		"a.test,b.test", "a.test ; b.test;", "https://a.test/x,https://b.test/y", "hxxp://a[.]test/x;b[.]test", "a.test/x|URL:b.test",
		`"a.test/x","b.test"`, "- a.test\n- URL: b.test", "•a.test\n• b.test", "* a.test\n* *.b.test", "1. a.test\n2) b.test",
		// These separators belong to a link.
		"https://a.test/1,2;id=3,b.test", "https://bank.test,x@a.test/ b.test", "https://urldefense.com/v3/__https://a.test/x__;!!abc$,b.test",
	} {
		if l, ok := Read(text); !ok || !slices.Equal(l.Hosts, []string{"a.test", "b.test"}) {
			t.Errorf("%q: got %q, %v", text, l.Hosts, ok)
		}
	}
	for _, text := range []string{",", "- ", "a.test,yesterday", strings.Repeat("a.test/x,", Most+1)} {
		if l, ok := Read(text); ok {
			t.Errorf("%q: got %q", text, l.Hosts)
		}
	}
}
