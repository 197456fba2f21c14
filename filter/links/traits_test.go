package links

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"sluice/filter"
	"sluice/filter/filtertest"
	"sluice/mail/wire"
)

// What the links of a message look like together. All are from example.com.
func TestTraits(t *testing.T) {
	const button = `<p>Hello</p><a href="https://a.test/x">Open</a>`
	much := "<p>" + strings.Repeat("word ", muchText/4)
	const unsubscribe = "\r\nList-Unsubscribe: <http://example.com/leave>"
	for _, c := range []struct{ fields, page, want string }{
		{"", button, "links.lone"},
		{"", much + button, "links.elsewhere"},
		{"", button + `<a href="http://b.test/">Or here</a>`, "links.elsewhere"},
		{unsubscribe, button, ""},
		{"\r\nList-Unsubscribe: <x.0.a@example.com>", button, "links.lone"},
		{"", button + `<a href="https://www.example.com/">Home</a>`, ""},
		// A service counts clicks, and leads home.
		{"", `<a href="https://click.test/CL0/https:%2F%2Fexample.com%2Fa">Open</a>`, "links.redirector"},
		// Readers see where it leads.
		{"", `<a href="https://a.test/">https://a.test/</a>`, ""},
		{"\r\nContent-Disposition: attachment; filename=a.html", button, ""},

		{unsubscribe, `<a href="https://x7.web.app/">Open</a>`, "links.hosting"},
		{unsubscribe, `<a href="https://t.co/x7">Open</a>`, "links.short"},
		{unsubscribe, `<a href="https://x7.icu/">Open</a>`, "links.cheap"},
		// Only what readers can click counts.
		{"", `<img src="https://x7.web.app/a.png" srcset="https://t.co/a 2x"><p style="background:url(https://x7.icu/a)">`, ""},
		{"", `<link href="https://x7.web.app/a.css"><style>@import "https://x7.icu/a";</style>`, ""},
		{unsubscribe, `<img src="https://x7.web.app/"><a href="https://x7.web.app/">Open</a>`, "links.hosting"},
		{"", `<form action="https://x7.web.app/">`, "links.hosting"},
		{"", `Go to https://x7.web.app/`, "links.hosting"},

		{"", `<a href="http://example.com/">Open</a><img src="https://example.com/a.png">`, "links.plain"},
		{"", `<a href="http://example.com/">Open</a>` + anchors(1), ""},
		{"", strings.ReplaceAll(anchors(fewLinks+1), "https", "http"), ""},
		{"", `<a href="http://a.test/">Open</a>`, "links.lone"},
		{"", `<a href="http://a.test/">http://a.test/</a>`, "links.plain"},
		{"", `This is infringing: <a href="http://a.test/">http://a.test/</a>`, ""},
		{"", `This is infringing: <a href="http://example.com/">Open</a>`, "links.plain"},
		{"", `Ann, <a href="http://www.example.com/">www.example.com</a>`, ""},

		// One thing about where links lead counts.
		{unsubscribe, `<a href="https://x7.icu/">Open</a><a href="https://x7.web.app/">Open</a>`, "links.hosting"},
		{unsubscribe, `<a href="https://notweb.app.test/">Open</a>`, ""},
	} {
		_, rules := see(t, message("Content-Type: text/html"+c.fields, c.page))
		if got := strings.Join(rules, " "); got != c.want {
			t.Errorf("%s, want %q, for %s %.200s", got, c.want, c.fields, c.page)
		}
	}
}

// A link that has a recipient's address counts for him alone.
func TestRecipientInLink(t *testing.T) {
	var to []filter.Recipient
	for _, address := range []string{"ann@y.test", "Bob@y.test"} {
		path, err := wire.ParsePath(address)
		if err != nil {
			t.Fatal(err)
		}
		to = append(to, filter.Recipient{To: path})
	}
	for link, want := range map[string]bool{
		"http://www.example.com/?u=bob%40y.test&x": true,
		"http://www.example.com/a#BOB@y.test":      true,
		"http://www.example.com/?u=rob@y.test":     false,
		"http://www.example.com/?u=bigbob@y.test":  false,
		"http://www.example.com/@bob":              false,
	} {
		m := filtertest.Message{
			Content:  message("Content-Type: text/html", `<a href="`+link+`">Open</a>`),
			Envelope: filter.Envelope{Recipients: to},
		}
		about := filtertest.Run(t, Module{}, m).About
		if got := slices.Contains(filtertest.Rules(about[1]), RuleRecipient); got != want || len(about[0]) > 0 {
			t.Errorf("%s: %v", link, about)
		}
	}
}

func TestMadeUpHost(t *testing.T) {
	for link, want := range map[string]string{
		"https://bank.com.login.test/":   "links.made_up",
		"https://www-bank-co-jp.z.test/": "links.made_up",
		"https://oqvajxvk.test/":         "links.made_up",
		"https://shop.z.com.br/":         "",
		"https://d3kxqvjzt.cdn.test/":    "",
	} {
		if _, rules := see(t, message("Content-Type: text/plain", "See "+link)); strings.Join(rules, " ") != want {
			t.Errorf("%s: %v, want %q", link, rules, want)
		}
	}
}

func TestLinkOnlyInPDF(t *testing.T) {
	for _, c := range []struct{ text, links, want string }{
		{"See the file.", "https://z.test/a https://www.z.test/b", "links.pdf"},
		{"See the file.", "https://z.test/a https://w.test/b", ""},
		{"See the file.", "https://x.test/pay", ""},
		{strings.Repeat("word ", fewWords), "https://z.test/a", ""},
	} {
		content := "From: ann@x.test\nContent-Type: multipart/mixed; boundary=b\n\n--b\n\n" + c.text + "\n--b\nContent-Type: application/pdf\n\n%PDF-1.4\n"
		for i, link := range strings.Fields(c.links) {
			content += fmt.Sprintf("%d 0 obj\n<</S/URI/URI(%s)>>\nendobj\n", i+1, link)
		}
		content += "trailer<</Size 3>>\n%%EOF\n--b--\n"
		if _, rules := see(t, []byte(strings.ReplaceAll(content, "\n", "\r\n"))); strings.Join(rules, " ") != c.want {
			t.Errorf("%s, %s: %v, want %q", c.text, c.links, rules, c.want)
		}
	}
}
