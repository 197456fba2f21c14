package starter

import (
	"bytes"
	"math/rand/v2"
	"strings"
	"testing"
	"unicode/utf8"

	"sluice/filter"
)

func TestExcerpt(t *testing.T) {
	for message, want := range map[string]string{
		"Subject: Re: AW:[list] Order 1742\n\nSee  YOU\nat 9.\n":                           "order 0000 see you at 0. ",
		"Subject: =?utf-8?q?GR=C3=9CSSE?=\n\nＦＲＥＥ 𝐜𝐚𝐬𝐡\n":                                  "grüsse free cash ",
		"Subject: Note: a\n\nwrite <ann@x.test>, see https://x.test/a or www.x.test now\n": "note: a write see or now ",
		"Subject:\n\n詳細はhttps://x.test/aをご覧ください\n":                                         "詳細はをご覧ください ",
		"Content-Type: text/html; charset=utf-8\n\n<meta charset=latin1>Yоur саfé":         "your café ",
		"X-Spam: yes\nFrom: Ann <a@x.test>\n\ncode " + strings.Repeat("x", 31) + " ends\n": "code ends ",
	} {
		got := ""
		if pass(t, []filter.Module{Reader{func(text []byte) { got = string(text) }}}, message); got != want {
			t.Errorf("%q: got %q, want %q", message, got, want)
		}
	}
}

// checkCuts checks that words are valid text within the limit, and the same however valid input is cut.
func checkCuts(t *testing.T, text []byte, step int) {
	var whole, cut words
	whole.Collect(text)
	for at := 0; at < len(text); at += step {
		cut.Collect(text[at:min(at+step, len(text))])
	}
	whole.EndWord()
	cut.EndWord()
	first := func(w words) []byte { return w.text[:min(len(w.text), excerptSize)] }
	if utf8.Valid(text) && !bytes.Equal(first(whole), first(cut)) || !utf8.Valid(cut.text) || len(cut.text) > excerptSize+3*longestWord {
		t.Fatalf("%q in pieces of %d:\n%q\n%q", text, step, whole.text, cut.text)
	}
}

func TestCutsDoNotMatter(t *testing.T) {
	parts := []string{"Word", " ", "\r\n", "   ", "www.", "http://", "@", "é", "語", "𝐜", "\u200b", "\u00a0", "\x1e", "7", "/", ":",
		" of ", " a 10 ", "wWw", ".", "\x7f", "\x00", "fifteen-letters"}
	random := rand.New(rand.NewPCG(1, 0))
	for range 300 {
		var text []byte
		for range random.IntN(1200) {
			text = append(text, parts[random.IntN(len(parts))]...)
		}
		checkCuts(t, text, 1+random.IntN(9))
	}
}

func FuzzExcerpt(f *testing.F) {
	f.Add([]byte("Hello ann@x.test 語\xff https://x.test/ 𝐜"), byte(2))
	f.Fuzz(func(t *testing.T, text []byte, step byte) {
		checkCuts(t, text, 1+int(step))
		shipped().Knows(text)
		_, _ = Parse(File[:len(magic)+1<<16] + string(text))
	})
}

func TestCollapsedTextOnlyAddsPoints(t *testing.T) {
	padding := strings.Repeat(letter, 8)
	for page, want := range map[string]float64{
		"<details>" + padding + "</details>" + scam:                                 5,
		"<details><summary>" + scam + "</summary>" + padding:                        5,
		"<details><summary></summary><summary>" + padding + "</details>" + scam:     5,
		"<details><details><summary>" + padding + "</details></details>" + scam:     5,
		"Hello<details><summary>More</summary>" + scam:                              5,
		letter + "<details><summary>Log</summary>make: *** [all] Error 2</details>": 0,
	} {
		if got := score(t, stranger, "Content-Type: text/html\n\n"+page+"\n"); got != want {
			t.Errorf("%.60q: %v points, want %v", page, got, want)
		}
	}
}
