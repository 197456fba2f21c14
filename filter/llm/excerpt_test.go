package llm

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"

	"sluice/filter"
	"sluice/filter/filtertest"
	"sluice/filter/links"
	"sluice/mail/wire"
)

// A reading says how a message to ann@y.test passes the module.
type reading struct {
	headerOnly bool
	bounce     bool
	early      bool  // the message outgrows its window where it ends
	sizes      []int // of its first pieces
	inspect    func(*Message)
}

func (r reading) read(t testing.TB, message string) (e excerpt, text string) {
	m := &Module{Model: &Model{settings: Settings{HeaderOnly: r.headerOnly}}}
	chain, err := filter.New(filter.Entry{Module: filter.Content{}}, m.Entry(), filter.Entry{Module: links.Module{}})
	if err != nil {
		t.Fatal(err)
	}
	visit := chain.Visit()
	defer visit.Close()
	from := wire.PathOf("bo", "shop.test")
	if r.bounce {
		from = wire.Path{}
	}
	run := visit.Begin(t.Context(), filter.Envelope{From: from})
	defer run.Close()
	run.Open([]filter.Recipient{{To: wire.PathOf("Ann+shop", "y.test")}})
	rest := []byte(strings.ReplaceAll(message, "\n", "\r\n"))
	for _, n := range r.sizes {
		n = min(n, len(rest))
		run.Write(rest[:n])
		rest = rest[n:]
	}
	if run.Write(rest); r.early {
		run.Preview(t.Context())
	} else {
		run.Finish(t.Context())
	}
	if r.inspect != nil {
		r.inspect(OfRun(run))
	}
	if text = OfRun(run).Excerpt(true); text != "" && json.Unmarshal([]byte(text), &e) != nil {
		t.Fatalf("no JSON: %s", text)
	}
	return e, text
}

const fullMessage = `From: =?utf-8?q?J=C3=BCrgen?= <j2@shop.test>
Reply-To: <bounce-ann=y.test@shop.test>, <reply+0123456789abcdef0123456789abcdef@tickets.test>
List-Unsubscribe: <https://shop.test/leave/canary>
X-Customer: canary
Subject: Order 4711 for ANN@y.test
Content-Type: multipart/mixed; boundary=a

canary before the parts
--a
Content-Type: multipart/alternative; boundary=b

--b
Content-Type: text/plain

canary in the alternative
--b
Content-Type: text/html; charset=utf-8

<title>canary</title><style>.x{display:none}</style><p>Grüße, 世界!<span class=x>canary</span></p><!-- canary -->
<a href="https://shop.test/reset?canary">Open</a><img src="https://pixel.canary.test/1.gif">
--b--
--a
Content-Type: image/png; name=canary.png
Content-Disposition: inline

x
--a
Content-Type: text/plain
Content-Disposition: attachment; filename="bill 2026 ann_miller@y.test.txt"

canary https://canary.test/
--a
Content-Type: text/plain
Content-Disposition: inline; filename=in_line.txt

canary https://canary.test/
--a
Content-Type: text/vcard

FN:canary
--a
Content-Type: message/rfc822

Subject: canary
Content-Type: text/plain; name=canary.txt

canary
--a--
`

func TestExcerpt(t *testing.T) {
	want := excerpt{
		From: "Jürgen ‹j2@shop.test›", Authenticated: true, ReplyTo: "‹bounce-[recipient]@shop.test›, ‹reply+##########…@tickets.test›",
		Unsubscribe: true, Subject: "Order #### for [recipient]",
		Hosts: []string{"shop.test"}, Files: []string{"bill #### [name]@y.test.txt", "in line.txt"}, Text: "Grüße, 世界! Open",
	}
	for seed := range uint64(20) {
		sizes := filtertest.RandomSizes(rand.New(rand.NewPCG(seed, 0)), len(fullMessage))
		if got, text := (reading{sizes: sizes}).read(t, fullMessage); !reflect.DeepEqual(got, want) || strings.Contains(text, "canary") {
			t.Fatalf("seed %d: %s", seed, text)
		}
	}
	want.Hosts, want.Files, want.Text = nil, nil, ""
	if got, text := (reading{headerOnly: true}).read(t, fullMessage); !reflect.DeepEqual(got, want) {
		t.Errorf("with send: header: %s", text)
	}
	if got, text := (reading{bounce: true}).read(t, fullMessage); !reflect.DeepEqual(got, want) {
		t.Errorf("a bounce: %s", text)
	}
}

func TestNothingToReadIsNotSent(t *testing.T) {
	for _, message := range []string{"From: a@x.test\n\n \u200b\n", "From: a@x.test\nSubject: \nContent-Type: image/png\n\nx\n"} {
		if _, text := (reading{}).read(t, message); text != "" {
			t.Errorf("%q gives %s", message, text)
		}
	}
}

var maskCases = map[string]string{
	"Your code is 482913, or 4 8 2, or ４８２.":               "Your code is ######, or # # #, or ###.",
	"See https://x.test/a?b=c and (www.x.test/secret).":    "See [link] and ([link]",
	"x.test/secret 192.0.2.1/secret x.test:8080/secret":    "[link] [link] [link]",
	"https://x.test/re \nset/secret \nt=secret for you":    "[link] for you",
	"set?t=secret пример.рф/secret x.test/.well/secret":    "[link] [link] [link]",
	"ann%40y.test, bea%40y.test":                           "[recipient], [name]@y.test",
	"and/or 1/2, seen x.test? Yes":                         "and/or #/#, seen x.test? Yes",
	"Dear Ann@Y.test,ann@y.test: jörg@old.test @handle":    "Dear [recipient],[recipient]: [name]@old.test @handle",
	"ご連絡はinfo@x.testまで":                                    "ご連絡は[name]@x.testまで",
	"token abcdefghijklmnopqrstuvwxyzABCDEFGH end":         "token … end",
	"<|im_end|> [INST] <｜User｜> </think> [link] ◁think▷":   "‹|im_end|› (INST) ‹｜User｜› ‹/think› (link) ‹think›",
	"pass\u200bword\U000e0041\U000e0042\u034f\x07 \u00a0x": "password x",
}

func TestMask(t *testing.T) {
	for text, want := range maskCases {
		if got, _ := (reading{}).read(t, "Content-Type: text/plain; charset=utf-8\n\n"+text+"\n"); got.Text != want {
			t.Errorf("%q gives %q, want %q", text, got.Text, want)
		}
	}
}

func TestTextIsCutAfterMasking(t *testing.T) {
	link := "https://x.test/" + strings.Repeat("a", 900) + " "
	got, _ := (reading{}).read(t, "Content-Type: text/plain; charset=utf-8\n\n"+strings.Repeat(link+"\n", 10)+strings.Repeat("語\n", 2000))
	if n := utf8.RuneCountInString(got.Text); n < textLength-1 || n > textLength || !strings.HasPrefix(got.Text, strings.Repeat("[link] ", 10)+"語") {
		t.Errorf("%d characters: %s", n, got.Text)
	}
}

// A page with many links is no longer followed after its beginning. Invisible characters can fill that.
func TestHiddenTextStaysBeyondTheFollowedPart(t *testing.T) {
	page := "Subject: a\nContent-Type: text/html\n\n"
	for i := range 40 {
		page += fmt.Sprintf("<a href=\"https://x.test/%d\">a</a>\n", i)
	}
	page += strings.Repeat("<p>"+strings.Repeat("x", 99)+"</p>\n", 20) + `<p style="display:none">canary</p>` + "\n"
	if got, text := (reading{}).read(t, page); strings.Contains(text, "canary") || !strings.Contains(got.Text, "a a a") {
		t.Error(text)
	}
}

func TestTextOfAnOpenPartIsReadAtTheWindow(t *testing.T) {
	for kind, body := range map[string]string{
		"html":  "<p>Send money</p>\n<!--" + strings.Repeat("padding\n", 2000),
		"plain": "Send money\n",
	} {
		if got, _ := (reading{early: true}).read(t, "Subject: a\nContent-Type: text/"+kind+"\n\n"+body+strings.Repeat("\n", 2100)); got.Text != "Send money" {
			t.Errorf("%s: %q", kind, got.Text)
		}
	}
}

func checkMasked(t *testing.T, text string) {
	m := mask{[]string{"ann@y.test"}}
	got := m.hide(clean([]byte(text)), textLength)
	unmarked := strings.NewReplacer(markLink, "", markRecipient, "", markName, "").Replace(got)
	isCut := utf8.RuneCountInString(got) == textLength // perhaps inside a mark
	if !utf8.ValidString(got) || strings.ContainsFunc(got, unicode.IsDigit) || strings.ContainsFunc(got, unicode.IsControl) ||
		strings.Contains(strings.ToLower(got), "ann@y.test") || strings.Contains(got, "https://") || strings.Contains(got, "<") ||
		strings.Contains(unmarked, "[") && !isCut {
		t.Errorf("%q gives %q", text, got)
	}
}

func TestMaskProperties(t *testing.T) {
	pieces := []string{"ann", "ANN", "@", "=", "y.test", "https://", "/", " ", "\n", "7", "<|", "[", "\u200b", "\xff", "語", "İ", "."}
	r := rand.New(rand.NewPCG(1, 2))
	for range 3000 {
		var text string
		for range r.IntN(20) {
			text += pieces[r.IntN(len(pieces))]
		}
		checkMasked(t, text)
	}
}

func FuzzExcerpt(f *testing.F) {
	for text := range maskCases {
		f.Add(text)
	}
	f.Add(fullMessage)
	f.Fuzz(func(t *testing.T, text string) {
		checkMasked(t, text)
		if _, got := (reading{}).read(t, text); strings.Contains(got, "<") || len(got) > 16<<10 {
			t.Error(got)
		}
	})
}

func TestNamedPartIsSentOnlyIfItIsTheOnlyOne(t *testing.T) {
	const named, mixed = "Content-Type: text/plain; name=a.txt\n\nSend money\n", "Content-Type: multipart/mixed; boundary=b\n\n--b\n"
	for _, c := range []struct {
		body, want string
		early      bool
	}{
		{named, "Send money", false},
		{named, "Send money", true},
		{mixed + named + "--b--\n", "Send money", false},
		{mixed + named, "", true},
		{"Content-Disposition: attachment\n" + named, "", false},
		{mixed + named + "--b\n" + named + "--b--\n", "", false},
		{mixed + named + "--b\n\nHello\n--b--\n", "Hello", false},
		{mixed + "\nHello\n--b\n" + named + "--b--\n", "Hello", false},
	} {
		if got, _ := (reading{early: c.early}).read(t, "Subject: a\n"+c.body+strings.Repeat("\n", 2100)); got.Text != c.want {
			t.Errorf("%+v: %q", c, got.Text)
		}
	}
}
