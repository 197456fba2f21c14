package headerline

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestIsField(t *testing.T) {
	for line, want := range map[string]bool{
		"A: b\r\n": true, "A:": true, "X-Loop \t: b\r\n": true, strings.Repeat("A", Longest-1) + ": b": true,
		"": false, ": b": false, " A: b": false, "A b: c": false, "word\r\nA: b": false, "Neu\u00a0ab: b": false, "A\x00: b": false,
		strings.Repeat("A", Longest) + ": b": false,
	} {
		if IsField([]byte(line)) != want {
			t.Errorf("%.40q: got %t", line, !want)
		}
	}
}

func TestPassOn(t *testing.T) {
	a := func(n int) string { return strings.Repeat("a", n) }
	for _, c := range []struct {
		name, field string
		want        []string
	}{
		{"the longest line", "A:" + a(996) + "\r\n " + a(997) + "\r\n", nil},
		{"an octet more", "A:" + a(996) + "b\r\n", []string{a(996) + "\r\n b\r\n"}},
		{"the added blank counts", "A:" + a(996+997) + "b", []string{a(996) + "\r\n " + a(997) + "\r\n b"}},
		{"blanks before the colon", "A :" + a(996) + "b", []string{a(996) + "\r\n b", a(995) + "\r\n ab"}},
		{"a NUL", "A:b\x00c\r\n d\r\n", []string{"b\r\n d\r\n", "b?c\r\n d\r\n"}},
		{"a NUL that begins a line", "A:b\r\n\x00 c\x00\r\n", nil},
		{"a line of blanks is left", "A:b\r\n \x00\r\n c", []string{"b\r\n \r\n c", "b\r\n", "b\r\n ?\r\n c"}},
	} {
		var got []string
		for _, value := range PassOn([]byte(c.field)) {
			got = append(got, string(value))
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
	}
	if got := PassOn([]byte("A:b\x00" + a(postfixRecord-4) + "c")); string(got[0]) != "bc" {
		t.Errorf("what follows a record with a NUL: %q", got[0])
	}
}

// checkPassOn checks that a field has other values only if it is changed, and that Postfix has nothing left to change.
func checkPassOn(t interface{ Fatalf(string, ...any) }, value []byte) {
	field := slices.Concat([]byte("A:"), value)
	if values := PassOn(field); IsChanged(field) != (len(values) > 0) {
		t.Fatalf("%q: %d values", field, len(values))
	}
	head, _, _ := bytes.Cut(field, []byte("\n\x00"))
	if passed := fold(storeAsPostfix(head)); IsChanged(passed) {
		t.Fatalf("%q is passed on as %q", field, passed)
	}
}

func TestPassOnOfNoise(t *testing.T) {
	pieces := rapid.SampledFrom([]string{"a", " ", ":", "\x00", "\r\n ", "\n", strings.Repeat("a", 995), strings.Repeat(" ", 1000)})
	rapid.Check(t, func(t *rapid.T) {
		checkPassOn(t, []byte(strings.Join(rapid.SliceOf(pieces).Draw(t, "pieces"), "")))
	})
}

func FuzzPassOn(f *testing.F) {
	f.Add([]byte("b\x00c\r\n " + strings.Repeat("d", 1000)))
	f.Fuzz(func(t *testing.T, value []byte) { checkPassOn(t, value) })
}
