package unixuser

import "testing"

func TestMatches(t *testing.T) {
	for _, c := range []struct {
		id    ID
		entry string
		want  bool
	}{
		{"0", "root", true},
		{"0", "0", true},
		{"0", "@root", true},
		{"54321", "54321", true},
		{"54321", "root", false},
		{"54321", "@root", false},
		{"0", "Root", false},
		{"0", "*", false},
		{"0", "@", false},
		{"0", "@no-such-group", false},
		{"0", "4294967296", false},
		// A client that is not known is nobody's.
		{"", "", false},
		{"", "no-such-account", false},
		{"", "@root", false},
	} {
		if got := c.id.Matches(c.entry); got != c.want {
			t.Errorf("account %q and entry %q: got %t", c.id, c.entry, got)
		}
	}
	if root, other := ID("0").Name(), ID("54321").Name(); root != "root" || other != "54321" {
		t.Errorf("names: %q and %q", root, other)
	}
}
