package wire

import (
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"
)

func TestOneLine(t *testing.T) {
	for _, c := range []struct{ in, want string }{
		{"Offer for the spring fair", "Offer for the spring fair"},
		{" Offer  for\r\n\tspring ", "Offer for spring"},
		{"<b>markup</b> stays text", "<b>markup</b> stays text"},
		{"fdp.\u202eexe\u202c \u2067x\u2069", "fdp.exe x"},
		{"\x1b[2J\x00bell\x07", "[2J bell"},
		{"no \xff UTF-8", "no UTF-8"},
		{"two\u2028lines", "two lines"},
		{"می\u200cخواهم", "می\u200cخواهم"},
		{strings.Repeat("ü", 1<<20), strings.Repeat("ü", 199) + "…"},
		{strings.Repeat("ü", 200) + " \n", strings.Repeat("ü", 200)},
		{"", ""},
	} {
		if got := OneLine(c.in, 200); got != c.want {
			t.Errorf("%.40q became %.60q, want %.60q", c.in, got, c.want)
		}
	}
}

// FuzzOneLine checks that the result has only visible text on one line.
func FuzzOneLine(f *testing.F) {
	f.Add("Offer\u202e\r\n for \xff", uint8(200))
	f.Fuzz(func(t *testing.T, text string, size uint8) {
		got := OneLine(text, int(size)+1)
		odd := func(r rune) bool { return unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r) }
		if !utf8.ValidString(got) || utf8.RuneCountInString(got) > int(size)+1 || strings.ContainsFunc(got, odd) {
			t.Errorf("%q became %q", text, got)
		}
	})
}
