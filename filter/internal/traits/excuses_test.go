package traits_test

import (
	"strings"
	"testing"
)

// An excuseCase is a message, and rules that it breaks, or with "!" does not.
type excuseCase struct{ from, rest, rules string }

func checkExcuses(t *testing.T, cases []excuseCase) {
	t.Helper()
	for _, c := range cases {
		points := score(t, "From: "+c.from+"\nTo: bob@y.test\nSubject: Notice\n"+c.rest+"\n", nil)
		for rule := range strings.FieldsSeq(c.rules) {
			if name, spared := strings.CutPrefix(rule, "!"); points[name] > 0 == spared {
				t.Errorf("%s, %.200q: %v, want %s", c.from, c.rest, points, rule)
			}
		}
	}
}

const asPage = "Content-Type: text/html\n\n"

func TestNamesInFrom(t *testing.T) {
	link := func(site string) string { return asPage + `<a href="https://www.` + site + `/a">Open</a>` }
	const (
		brand, spared = "headers.from_brand", "!headers.from_brand !headers.from_address !links.lone"
		alias         = "Netflix <info_at_mail_netflix_com_k2@icloud.com>"
		certified     = `"Per conto di: a@pec.a.test" <posta-certificata@b.test>`
		report        = "Content-Type: multipart/report; boundary=b\n\n--b\n\nFailed\n--b--"
	)
	checkExcuses(t, []excuseCase{
		{"Microsoft Teams <a@teams.mail.microsoft>", link("microsoft.com"), spared},
		{"Microsoft Teams <a@microsoft.com>", link("cloud.microsoft"), spared},
		{"Microsoft Teams <a@teams.mail.microsoft>", link("microsoft.top"), "links.lone"},
		{`"Amazon.de - versand at amazon.de" <x@alias.test>`, link("amazon.de"), spared},
		{`"info@netflix.com [via Relay]" <x@alias.test>`, link("netflix.com"), spared},
		{alias, link("netflix.com"), spared},
		{alias, link("x.test"), brand},
		{alias, "\nCall us", brand},
		{alias, "Reply-To: a@x.test\n" + link("netflix.com"), brand},
		{"Netflix <info_at_x_test@icloud.com>", link("x.test"), brand},
		{"Netflix <a@x.test>", link("netflix.com"), brand},

		{certified, "Reply-To: a@pec.a.test\n\nAllegato", "!headers.from_address !headers.reply_only"},
		{certified, "Reply-To: a@x.test\n\nAllegato", "headers.from_address headers.reply_only"},
		{`"For a@a.test" <post@b.test>`, "Reply-To: a@a.test\n\nHello", "headers.from_address !headers.reply_only"},

		{"Microsoft Outlook <postmaster@outlook.com>", "\nFailed", spared},
		{"Microsoft Outlook <MicrosoftExchange329e@x.test>", report, spared},
		{"Microsoft Outlook <postmaster@x.test>", link("x.test"), brand},
		{"Microsoft Outlook <postmaster1@outlook.com>", report, brand},

		{"㈱山田 ㈜한빛 <a@x.test>", "\nHello", "!headers.from_symbols"},
		{"Hotel Post ★★★★S <a@x.test>", "\nHello", "!headers.from_symbols"},
		{"★★★ Win ★★★ <a@x.test>", "\nHello", "headers.from_symbols"},
	})
}

func TestLogos(t *testing.T) {
	const from, text = "joe@gmail.com", "Are you free for a call tomorrow morning? Joe"
	const both = "Content-Type: multipart/alternative; boundary=b\n\n--b\n\n" + text + "\n--b\n" + asPage
	picture := func(size string) string { return `<a href="https://x.test/"><img src="cid:1" ` + size + `></a>` }
	checkExcuses(t, []excuseCase{
		{from, asPage + text + picture("width=160 height=50"), "!links.picture"},
		{from, asPage + text + picture(`style="width: 46px; height: 29px"`), "!links.picture"},
		{from, both + text + picture(""), "!links.picture !links.lone"},
		{from, both + picture("") + text, "links.picture"},
		{from, asPage + text + picture(""), "links.picture"},
		{from, both + text + picture("width=600 height=800") + picture("width=16"), "links.picture"},
		{from, asPage + text + picture(`width=16 style="width:100%"`), "links.picture"},
		{from, asPage + picture("width=160 height=50"), "links.picture"},
	})
}

func TestFalseInvoices(t *testing.T) {
	const (
		text            = "Your subscription has been renewed, and $399 will be charged. If you did not allow this, call +1 (888) 555-0142."
		stopped, spared = "text.callback text.stock", "!text.callback !text.stock"
	)
	pdf := func(text string) string {
		return "Content-Type: application/pdf\n\n%PDF-1.4\n1 0 obj<<>>stream\nBT (" + text + ")Tj ET\nendstream endobj"
	}
	checkExcuses(t, []excuseCase{
		{"a@gmail.com", "\n" + text, stopped},
		{"a@gmail.com", "Content-Type: text/calendar\n\nDESCRIPTION:" + text, stopped},
		{"a@gmail.com", pdf(text), stopped},
		{"a@x.test", pdf("Norton. " + text), stopped},
		{"a@x.test", pdf(text + " We will refund it."), stopped},
		{"a@x.test", pdf("Invoice. 1 Norton licence. Phone 020 7946 0123"), spared},
		{"a@gmail.com", "\nYou have charged $399. I did not authorize that. Refund it, or call 020 7946 0123.", spared},
		{"a@norton.com", pdf("Norton. " + text), spared},
		{"a@x.test", "\n" + text, spared},
		{"a@gmail.com", "\n" + strings.Replace(text, "+1 (888) 555-0142", "me", 1), spared},
		{"a@gmail.com", pdf("Piano lessons. Missed ones will be charged. If you wish to cancel for a refund, call 020 7946 0123."), spared},
	})
}

func TestRedirectingPictures(t *testing.T) {
	svg := func(content string) string { return "Content-Type: image/svg+xml\n\n<svg>" + content + "</svg>" }
	checkExcuses(t, []excuseCase{
		{"a@x.test", svg(`<script>window.location.href = "https://a.test/"</script>`), "svg.active svg.redirect"},
		{"a@x.test", svg(`<g onload="location.replace(a)"/>`), "svg.redirect"},
		{"a@x.test", svg(`<script>eval(atob(a))</script>`), "svg.redirect"},
		{"a@x.test", svg(`<meta http-equiv="refresh" content="0;url=https://a.test/"/>`), "svg.redirect"},
		{"a@x.test", svg(`<script>var location = window.location.search</script>`), "!svg.redirect"},
		{"a@x.test", svg(`<g onclick="location.href='a.svg'"/>`), "!svg.redirect"},
	})
}
