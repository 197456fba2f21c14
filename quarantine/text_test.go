package quarantine

import (
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"
)

func TestShown(t *testing.T) {
	for text, want := range map[string]string{
		"Offer for the spring fair":                       "Offer for the spring fair",
		" two\r\n lines\tand\u2028 a half ":               "two lines and a half",
		"\u202egnp.exe\u202c \u2066x\u2069\u200b\x00\x1b": "gnp.exe x",
		"caf\xe9 cr\xc3\xa8me":                            "caf crème",
		"<script>alert(1)</script>":                       "<script>alert(1)</script>", // whoever shows it escapes
		// A link shows where it leads, and no more.
		"Win at https://ann:pw@evil.test:8080/a/b?ann@school.test now": "Win at evil.test:8080 now",
		"Look: www.evil.test/login#x!":                                 "Look: www.evil.test",
		`hxxp:\\evil.test\a and HTTPS://EVIL.test`:                     "evil.test and EVIL.test",
		"Re: ratio 1/2, and/or":                                        "Re: ratio 1/2, and/or",
		// Emoji of several, and languages that need marks, stay whole.
		"\U0001F469\u200d\U0001F52C नमस्ते می\u200cخواهم": "\U0001F469\u200d\U0001F52C नमस्ते می\u200cخواهم",
		"Z" + strings.Repeat("\u0300", 300) + "o":         "Z\u0300\u0300\u0300\u0300o",
		strings.Repeat("é", 81):                           strings.Repeat("é", 79) + "…",
		strings.Repeat("é", 80):                           strings.Repeat("é", 80),
		strings.Repeat("ab ", 1<<20):                      strings.TrimSpace(strings.Repeat("ab ", 26)) + " a…",
	} {
		if got := shown(text, 80); got != want {
			t.Errorf("%.60q: %q, want %q", text, got, want)
		}
	}
}

func TestAuthor(t *testing.T) {
	for from, want := range map[string][2]string{
		"Partner Ltd <info@partner.test>":       {"Partner Ltd", "info@partner.test"},
		`"Vogt, Lena" <photos@vogt.test>`:       {"Vogt, Lena", "photos@vogt.test"},
		"info@partner.test":                     {"", "info@partner.test"},
		"<info@partner.test>":                   {"", "info@partner.test"},
		"Boss <Head Office>":                    {"Boss <Head Office>", ""},
		"a@old.test (Old Style)":                {"Old Style", "a@old.test"},
		"Partner Ltd":                           {"Partner Ltd", ""},
		"it@school.test <x@evil.test>":          {"it@school.test", "x@evil.test"},
		"a <b@c.test> <x@evil.test>":            {"a <b@c.test>", "x@evil.test"},
		"":                                      {"", ""},
		strings.Repeat("x", 1<<20) + " <a@b.c>": {strings.Repeat("x", 39) + "…", ""},
	} {
		if name, address := author(from); name != want[0] || address != want[1] {
			t.Errorf("%.60q: %q, %q, want %q", from, name, address, want)
		}
	}
}

func FuzzShown(f *testing.F) {
	f.Add("Win at https://ann:pw@evil.test/a \u202egnp", uint8(80))
	f.Add("www.\xff\u0300\r\n", uint8(0))
	f.Fuzz(func(t *testing.T, text string, size uint8) {
		most := int(size) + 1
		got := shown(text, most)
		if !utf8.ValidString(got) || utf8.RuneCountInString(got) > most {
			t.Errorf("%q", got)
		}
		for _, r := range got {
			if unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r) {
				t.Errorf("%q has %U", got, r)
			}
		}
		author(text)
	})
}
