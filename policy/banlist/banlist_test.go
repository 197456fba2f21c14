package banlist

import (
	"math/rand/v2"
	"strings"
	"testing"
	"unicode"
)

var links = map[string]string{
	"Evil.TEST.": "evil.test", "*.evil.test": "evil.test", "hxxps://www.evil[.]test:8443/a?b#c": "www.evil.test", "<hxxp[://]evil[dot]test>": "evil.test",
	"https://good.test@evil.test/a@b.test": "evil.test", "evil.test/pay": "evil.test", "Bücher.test": "xn--bcher-kva.test", "me.github.io": "me.github.io",
	"http://192.0.2.1:80/": "192.0.2.1", "http://[2001:DB8::1]:80/": "2001:db8::1", "2001:db8::1": "2001:db8::1",
	"": "", "com": "", "co.uk": "", "*.github.io": "", "a@evil.test": "", "a.test/x b.test": "", "192.0.2.0/24": "", "2.1": "", "ev*l.test": "", "a..test": "",
}

var phrases = map[string]string{
	" gift\r\n\tcards\u00a0": "gift cards", "gi\u00adft": "gift", "<b>=1+1</b>": "<b>=1+1</b>", strings.Repeat("é", 200): strings.Repeat("é", 200),
	"a": "", "***": "", strings.Repeat("a", 201): "", "ab\xff": "",
}

func TestNormal(t *testing.T) {
	for k, cases := range []map[string]string{Word: phrases, Link: links} {
		for text, want := range cases {
			if got, err := Kinds[k].Normal(text); got != want || (err != nil) != (want == "") {
				t.Errorf("%q: %q, %v; want %q", text, got, err, want)
			}
		}
	}
}

func TestLinesAsPeopleWriteThem(t *testing.T) {
	for line, want := range map[string]string{
		`"gift cards"`: "gift cards", "gift cards,": "gift cards", "„gift cards“;;": "gift cards", "• 'gift cards'": "gift cards", "\tgift cards\t": "gift cards",
		`"act now, ""friend""",`: `act now, "friend"`, "1,000,000 dollars": "1,000,000 dollars", "[SPAM] 100%": "[SPAM] 100%", "don't wait?": "don't wait?",
		"and/or 24/7": "and/or 24/7", `"word"`: "word", "$$$ win": "$$$ win", `"a"`: `"a"`,
	} {
		if got, doubt, err := ReadWord(line); got != want || doubt != "" || err != nil {
			t.Errorf("%q: %q, %q, %v; want %q", line, got, doubt, err, want)
		}
	}
	for want, lines := range map[string][]string{
		Pattern: {"viagr*", `"*casino*"`, `/\sroulette\s/i`, "/casino/ REJECT", "body CASINO /casino/i", `\bcasino\b`, "^casino", "v[i1]agra", "(gift|bank) card", "%casino%", "v?agra"},
		Several: {"gift cards,2026-12-01", "100,2026-12-01", "casino, lottery", `"a b","c d"`, "casino\t5", "casino|lottery", "casino # by Ann", "casino REJECT", "casino BAD_WORD:5.0", "2. casino", "赌场、彩票"},
		Heading: {"Keyword", "Banned words", "sep=;"},
	} {
		for _, line := range lines {
			if entry, doubt, err := ReadWord(line); entry == "" || doubt != want || err != nil {
				t.Errorf("%q: %q, %q, %v; want %q", line, entry, doubt, err, want)
			}
		}
	}
	for line, want := range map[string]string{"https://evil.test/a,b;c": "", "evil.test/a,": "", "https://evil.test/a,hxxps://b[.]test": Several, "evil.test/a;b.test": Several} {
		if entry, doubt, err := ReadLink(line); entry != "evil.test" || doubt != want || err != nil {
			t.Errorf("%q: %q, %q, %v; want %q", line, entry, doubt, err, want)
		}
	}
}

// checkNormal checks that an entry is one line, and its own normal form: records are removed by it.
func checkNormal(t *testing.T, text string) {
	for _, kind := range Kinds {
		entry, err := kind.Normal(text)
		read, _, readErr := kind.Read(text)
		if again, _ := kind.Normal(read); again != read || err == nil && readErr != nil {
			t.Errorf("%s: %q is read as %q, which becomes %q: %v", kind.Key, text, read, again, readErr)
		}
		if again, _ := kind.Normal(entry); err == nil && (again != entry || strings.ContainsFunc(entry, unicode.IsControl)) {
			t.Errorf("%s: %q became %q, and then %q", kind.Key, text, entry, again)
		}
	}
}

func TestNormalIsFinal(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 5))
	pieces := strings.Split("a|B|test|.|[.]|:|/|//|@|*|1|ü|。| |\n|\x00|\u200d|\u00ad|\u061c|\xd8|\x80|क|[|]|-|xn--", "|")
	for range 20_000 {
		text := ""
		for range random.IntN(9) {
			text += pieces[random.IntN(len(pieces))]
		}
		checkNormal(t, text)
	}
}

func FuzzNormal(f *testing.F) {
	for text := range links {
		f.Add(text)
	}
	f.Fuzz(checkNormal)
}

func TestDetailOutlastsChanges(t *testing.T) {
	detail := NewList(Word, "tenant", []string{"one", "two"}).Detail(1)
	if !strings.HasPrefix(detail, "tenant, entry 2, #") {
		t.Errorf("the detail is %q", detail)
	}
	for _, c := range []struct{ level, entries, want string }{
		{"tenant", "one two", "two"}, {"tenant", "two", "two"}, {"tenant", "one new two", "two"}, {"tenant", "one three", ""}, {"domain", "one two", ""},
	} {
		if got, _ := FindEntry([]*List{NewList(Word, c.level, strings.Fields(c.entries))}, "banned.word", detail); got != c.want {
			t.Errorf("%+v: %q", c, got)
		}
	}
}
