package indicator

import (
	"slices"
	"testing"
)

// A text is either refused whole, or names something that can be searched for, within the limit.
func FuzzRead(f *testing.F) {
	f.Add("- hxxps://evil[.]test/x,b(dot)test; MD5: 0123456789abcdef0123456789abcdef")
	f.Add("https://www.google.com/url?q=https://evil.test/")
	f.Fuzz(func(t *testing.T, text string) {
		l, ok := Read(text)
		if n := len(l.Hosts) + len(l.Hashes); ok != (n > 0) || n > Most || slices.Contains(l.Hosts, "") {
			t.Errorf("%q: %+v, %v", text, l, ok)
		}
	})
}
