package starter

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"runtime"
	"strings"
	"testing"

	"sluice/filter"
	"sluice/filter/headers"
	"sluice/filter/links"
	"sluice/filter/sender"
	"sluice/mail/wire"
	"sluice/policy"
)

// No example has these texts.
const (
	scam = "Dear beloved, I am the widow of a late gold merchant, and I wish to transfer my fund of six million dollars to you for charity. " +
		"Kindly get back to me with your full name and address, so that my bank can release the money to your account."
	letter = "Hi Tom, the minutes of Tuesday's meeting are in the usual folder. I moved the review to next week, since half of the team is away. " +
		"Could you bring the drawings, and ask Mia whether the room on the second floor is free? "
)

// A placer stands for the modules that find out who sent a message.
type placer struct {
	sender.Placing
	channel *filter.Channel
}

func (placer) Name() string { return "sender" }
func (placer) Write([]byte) {}
func (placer) Close()       {}

func (p placer) Open(_ *filter.Session, _ *filter.Envelope, ch *filter.Channel) filter.Scanner {
	p.channel = ch
	return p
}

func (p placer) Finish(context.Context) error {
	sender.Placed.Publish(p.channel, p.Placing)
	return nil
}

// pass passes the pieces of a message through a chain with these modules, and returns the findings.
func pass(t testing.TB, modules []filter.Module, pieces ...string) []policy.Finding {
	entries := []filter.Entry{{Module: filter.Content{}}, {Module: headers.Module{}}, {Module: links.Module{}}}
	for _, m := range modules {
		entries = append(entries, filter.Entry{Module: m})
	}
	chain, err := filter.New(entries...)
	if err != nil {
		t.Fatal(err)
	}
	to, err := wire.ParsePath("bob@y.test")
	if err != nil {
		t.Fatal(err)
	}
	visit := chain.Visit()
	defer visit.Close()
	run := visit.Begin(t.Context(), filter.Envelope{})
	defer run.Close()
	run.Open([]filter.Recipient{{To: to}})
	for _, piece := range pieces {
		run.Write([]byte(strings.ReplaceAll(piece, "\n", "\r\n")))
	}
	return run.Finish(t.Context())
}

func score(t testing.TB, from sender.Placing, pieces ...string) (points float64) {
	for _, f := range pass(t, []filter.Module{Module{}, placer{Placing: from}}, pieces...) {
		if f.Module == moduleName {
			if points += f.Score; f.Rule != "learned.starter" || !f.Mild {
				t.Errorf("%+v", f)
			}
		}
	}
	return points
}

var stranger = sender.Placing{Sender: sender.Sender{Outside: true}}

func TestPoints(t *testing.T) {
	const leave = "List-Unsubscribe: <mailto:leave@x.test>\n"
	proven := sender.Placing{Sender: sender.Sender{Outside: true, Name: "x.test"}}
	for name, c := range map[string]struct {
		from         sender.Placing
		header, text string
		want         float64
	}{
		"a scam":                        {stranger, "", scam, 5},
		"a letter":                      {stranger, "", letter, 0},
		"a known sender":                {sender.Placing{Standing: sender.Familiar}, "", scam, 0},
		"one whom the site doubts":      {sender.Placing{Doubted: true}, "", scam, 0},
		"a reply":                       {stranger, "In-Reply-To: <1@y.test>\n", scam + "\n> Yes?", 2.5},
		"a reply that quotes nothing":   {stranger, "In-Reply-To: <1@y.test>\n", scam, 5},
		"bulk mail":                     {proven, leave, scam, 2.5},
		"for which nobody answers":      {stranger, leave, scam, 5},
		"two sites":                     {stranger, "", scam + " https://a.test/ https://www.a.test/ https://b.test/", 5},
		"three sites":                   {stranger, "", scam + " https://a.test/ https://b.test/ https://c.test/", 2.5},
		"a link to the sender":          {proven, "From: a@x.test\n", scam + " https://www.x.test/", 2.5},
		"to one who may be forged":      {stranger, "From: a@x.test\n", scam + " https://www.x.test/", 5},
		"from the site's own network":   {sender.Placing{Sender: sender.Sender{Client: netip.MustParseAddr("10.0.0.8")}}, "", scam, 2.5},
		"from the recipient's domain":   {sender.Placing{Sender: sender.Sender{Outside: true, Author: "web@y.test"}}, "", scam, 2.5},
		"a few words":                   {stranger, "", "See the file.", 0},
		"a form service":                {proven, "", scam + " https://www.y.test/contact", 2.5},
		"which nothing proves":          {stranger, "", scam + " https://www.y.test/contact", 5},
		"no text":                       {stranger, "", "", 0},
		"one word":                      {stranger, "", "beneficiary", 0},
		"a language that it never read": {stranger, "", "Kaixo, zure kontuan dirua sartu dugu gaur. Mesedez, bidali zure izena eta helbidea bankura, transferentzia egiteko.", 0},
	} {
		if got := score(t, c.from, c.header+"Subject: Hello\n\n"+c.text+"\n"); got != c.want {
			t.Errorf("%s: %v points, want %v", name, got, c.want)
		}
	}
}

func TestExcusesThatNeedTheBody(t *testing.T) {
	const (
		leave    = "List-Unsubscribe: <mailto:leave@acorn.test>\n"
		own      = `<a href="https://acorn.test/k7q2">Go</a>`
		pictures = `<img src="https://a.test/1"><img src="https://b.test/2"><img src="https://c.test/3">`
		legal    = " Infringement, DMCA."
	)
	for _, c := range []struct {
		name, proven, header, rest string
		want                       float64
	}{
		{"Acorn Shop", "acorn.test", "", own, 2.5},
		{"Prize Desk", "acorn.test", "", own, 5},
		{"Prize Desk", "acorn.test", leave, own, 5},
		{"Prize Desk", "acorn.test", "", pictures + own, 5},
		{"Acorn Shop", "acorn.test", "", pictures + own, 2.5},
		{"Acorn Shop", "acorn.test", "", pictures, 5},
		{"Ann Lee", "acorn.test", "", legal, 2.5},
		{"Ann Lee", "acorn.test", "Reply-To: ann@gmail.com\n", legal, 5},
		{"Ann Lee", "", "", legal, 5},
	} {
		from := sender.Placing{Sender: sender.Sender{Outside: true, Name: c.proven}}
		if got := score(t, from, "From: "+c.name+" <a@acorn.test>\nTo: bob@y.test\n"+c.header+"Content-Type: text/html\n\n"+scam+c.rest+"\n"); got != c.want {
			t.Errorf("%v points for %+v", got, c)
		}
	}
}

func TestOnlyVisibleTextCounts(t *testing.T) {
	const page = "Content-Type: text/html\n\n"
	padding, anchors := strings.Repeat(letter+"\n", 10), ""
	for i := range 8 {
		anchors += fmt.Sprintf(`<a href="https://a.test/%d"></a>`, i)
	}
	if got := score(t, stranger, page+padding+scam); got != 0 {
		t.Fatalf("with visible padding: %v points", got)
	}
	for name, message := range map[string]string{
		"not displayed":      page + `<div style="display:none">` + padding + "</div>" + scam,
		"tiny":               page + `<span style="font-size:0">` + padding + "</span>" + scam,
		"after many links":   page + anchors + `<div style="display:none">` + padding + "</div>" + scam,
		"a comment":          page + "<!--" + padding + "-->" + scam,
		"the title":          page + "<title>" + padding + "</title>" + scam,
		"inside of words":    page + strings.ReplaceAll(scam, "e", `e<i style="display:none">xx</i>&#8203;`),
		"blanks":             page + strings.Repeat("&nbsp;&zwnj; \n", 3000) + scam,
		"the plain version":  "Content-Type: multipart/alternative; boundary=b\n\n--b\n\n" + padding + "\n--b\n" + page + scam + "\n--b--",
		"a preamble":         "Content-Type: multipart/mixed; boundary=b\n\n" + padding + "\n--b\n\n" + scam + "\n--b--",
		"a file":             "Content-Type: multipart/mixed; boundary=b\n\n--b\nContent-Disposition: attachment\n\n" + padding + "\n--b\n\n" + scam + "\n--b--",
		"an enclosed letter": "Content-Type: multipart/mixed; boundary=b\n\n--b\nContent-Type: message/rfc822\n\nSubject: a\n\n" + padding + "\n--b\n\n" + scam + "\n--b--",
	} {
		if got := score(t, stranger, message+"\n"); got != mostPoints {
			t.Errorf("%s: %v points", name, got)
		}
	}
}

func TestAnyContentTakesConstantMemory(t *testing.T) {
	random := make([]byte, 1<<16)
	_, _ = rand.NewChaCha8([32]byte{}).Read(random)
	for name, piece := range map[string]string{"random": string(random), "text": strings.Repeat(letter, 300), "one word": strings.Repeat("a", 1<<16),
		"addresses": strings.Repeat("a@x.test ", 1<<13), "no blanks": strings.Repeat("語", 1<<14)} {
		var w words
		for range 50 {
			w.Collect([]byte(piece))
		}
		if cap(w.text) > 3*excerptSize {
			t.Errorf("%s: %d octets are kept", name, cap(w.text))
		}
		if got := score(t, stranger, "Subject: a\n\n", piece, piece); got != 0 {
			t.Errorf("%s: %v points", name, got)
		}
	}
}

func TestShippedModelIsSmall(t *testing.T) {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	m, err := Parse(File)
	runtime.ReadMemStats(&after)
	if taken := int(after.TotalAlloc-before.TotalAlloc) + len(File); err != nil || len(File) > 256<<10 || taken > 1<<20 {
		t.Fatalf("%v; the file has %d octets, and takes %d in all", err, len(File), taken)
	}
	if len(m.least) < 15 {
		t.Errorf("it knows %d languages", len(m.least))
	}
}

func BenchmarkExcerptAndSum(b *testing.B) {
	text := []byte(strings.Repeat(letter, 10))
	var x excerpt
	for b.Loop() {
		x.plain.Collect(text)
		shipped().Sum(x.text())
		x.reset()
	}
}

// The model gives no points again for words that a rule has counted, and half for an application.
func TestWordsCountOnce(t *testing.T) {
	const (
		from   = "From: ann@x.test\nTo: bob@y.test\n"
		letter = "Subject: Hello\n\nHello, we offer the best quality of products, and have a wide range. Let me know what you need for Tuesday. "
		offer  = "We offer a free quote. Are you interested?\n"
	)
	proven := sender.Placing{Sender: sender.Sender{Outside: true, Name: "x.test"}}
	full := score(t, proven, "From: ann@x.test\n"+letter+offer) // it shows no recipient
	if got := score(t, proven, from+letter+offer); full < 4 || got >= full-1 {
		t.Errorf("%v points for an open letter, %v for a concealed one", got, full)
	}
	if got := score(t, proven, from+letter+offer+"My CV is attached.\n"); got < leastPoints || got > mostPoints/2.0 {
		t.Errorf("%v points for an application", got)
	}
}
