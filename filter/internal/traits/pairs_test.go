package traits_test

import (
	"strings"
	"testing"
)

// Each rule has a message that breaks it, and then messages that lack one of its facts. All authors are authenticated.
func TestPairsOfFacts(t *testing.T) {
	link := func(url string) string { return `<p><a href="` + url + `">Open</a></p>` }
	const (
		desk, known = "Prize Desk <a@acorn.test>", "Prize Desk <a@known.test>"
		answer      = "In-Reply-To: <1@y.test>\n"
		quote       = "<blockquote>Yes?</blockquote>"
		reward      = "Take our survey to claim a cooler."
		picture     = `<img src="https://i.imgur.com/a.png">`
	)
	own, away := link("http://www.acorn.test/k7q2"), link("https://z.test/a")
	for rule, cases := range map[string][]struct {
		want               bool
		from, fields, page string
	}{
		"links.throwaway": {
			{true, desk, "", own},
			{true, desk, "List-Unsubscribe: <http://acorn.test/u>\n" + answer, link("http://acorn.test/go.php?u=1")},
			{false, known, "", link("http://known.test/k7q2")},
			{false, desk, "Reply-To: desk@customer.test\n", own},
			{false, desk, answer, own + quote},
			{false, desk, "", own + link("http://z.test/a")},
			{false, desk, "", own + link("http://acorn.test/en/")},
			{false, desk, "", link("https://acorn.test/k7q2")},
			{false, desk, "", link("http://acorn.test/prices.pdf")},
			{false, desk, "", link("http://links.acorn.test/click?u=1")},
			{false, desk, "", `<a href="http://acorn.test/k7q2">http://acorn.test/k7q2</a>`},
			{false, "Ann at ACORN <a@mail.acorn.test>", "", own},
			{false, "AcornShop <a@acorn.test>", "", own},
			{false, "Anglers' Club <a@acorn.test>", "", own},
			{false, "Webmaster <a@acorn.test>", "", own},
			{false, "どんぐり <a@acorn.test>", "", own},
			{false, "<a@acorn.test>", "", own},
		},
		"text.survey": {
			{true, desk, "", reward + away},
			{false, known, "", reward + away},
			{false, desk, "", reward},
			{false, "Acorn <a@acorn.test>", "", reward + away},
			{false, desk, "", "Take our survey for a chance to win a gift card." + away},
		},
		"text.false_reply": {
			{true, desk, "Subject: Re: Order\n", "Hello"},
			{false, desk, "Subject: Re: Order\n", own},
			{false, known, "Subject: Re: Order\n", "Hello"},
			{false, desk, "Subject: Re: Order\n" + answer, "Hello"},
			{false, desk, "Subject: Re: Order\nList-Id: <all.acorn.test>\n", "Hello"},
			{false, desk, "Subject: Re: Order\n", "<p>From: Bob</p>Hello"},
			{false, desk, "Subject: RE: Arrears\n", "We act for your landlord."},
		},
		"links.borrowed_name": {
			{true, "PayPal <a@acorn.test>", "", link("https://www.paypal.com/") + away},
			{true, desk, "Subject: 楽天カードのお知らせ\n", away},
			{true, `"bob@firm.org" <a@acorn.test>`, "", away},
			{false, `"bob@firm.org" <a@acorn.test>`, "Reply-To: bob@firm.org\n", away},
			{false, "PayPal <a@acorn.test>", "", link("https://www.paypal.com/")},
			{false, "PayPal <a@paypal.com>", "", away},
			{false, desk, "", away},
		},
		"links.free_picture": {
			{true, desk, "", picture + away},
			{false, desk, "", picture},
			{false, known, "", picture + away},
			{false, desk, "", picture + away + own},
			{false, desk, "", link("https://i.imgur.com/a.png")},
		},
		"headers.from_brand": {
			{true, "C0STC0 Rewards <a@acorn.test>", "", ""},
			{true, "P a y P a l <a@acorn.test>", "", ""},
			{false, "L U M E N <a@acorn.test>", "", ""},
			{false, "D. H. L. Smith <a@acorn.test>", "", ""},
		},
		"headers.subject_brand": {
			{true, desk, "Subject: ＳＢＩ証券からのお知らせ\n", ""},
			{true, desk, "Subject: 【Amazon】お知らせ\n", ""},
			{false, desk, "Subject: Amazonで買いました\n", ""},
			{false, desk, "Subject: Fwd: 【Amazon】お知らせ\n", ""},
			{false, desk, "Subject: 【Amazon】お知らせ\n" + answer, ""},
			{false, "Amazon <a@acorn.test>", "Subject: 【Amazon】お知らせ\n", ""},
			{false, "<a@sbisec.co.jp>", "Subject: ＳＢＩ証券からのお知らせ\n", ""},
		},
	} {
		for _, c := range cases {
			domain := c.from[strings.LastIndexByte(c.from, '@')+1 : len(c.from)-1]
			points := score(t, "From: "+c.from+"\nTo: bob@firm.org\n"+c.fields+"Content-Type: text/html\n\n"+c.page+"\n", []string{domain})
			if points[rule] > 0 != c.want {
				t.Errorf("%s: %+v has %v", rule, c, points)
			}
		}
	}
}
