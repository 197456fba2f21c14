package traits_test

import (
	"maps"
	"slices"
	"strings"
	"testing"
)

const (
	page  = "Content-Type: text/html; charset=utf-8\n\n"
	plain = "Content-Type: text/plain; charset=utf-8\n\n"
	firm  = "From: Notely <app@notely.test>\nTo: bob@y.test\n"
)

var own = []string{"notely.test"}

// wantRules compares the rules that a message breaks, but for those of every page.
func wantRules(t *testing.T, name, message string, domains []string, want string) {
	t.Helper()
	found := score(t, message, domains)
	delete(found, "headers.html_only")
	delete(found, "headers.no_subject")
	if got := strings.Join(slices.Sorted(maps.Keys(found)), " "); got != want {
		t.Errorf("%s: %q, want %q", name, got, want)
	}
}

func TestCountedClicks(t *testing.T) {
	const (
		sendGrid = "https://u1.ct.sendgrid.net/ls/click?upn=x"
		klaviyo  = "https://ctrk.klclick.com/l/01J"
		away     = "links.picture text.threat"
		bouncing = firm + "Return-Path: <bounces+1-ab87-bob=y.test@em12.notely.test>\n"
	)
	for _, c := range []struct{ name, from, link, signers, want string }{
		{"its own link", firm, "https://app.notely.test/a", "notely.test", ""},
		{"SendGrid", firm, sendGrid, "notely.test sendgrid.info", ""},
		{"which has not sent it", firm, sendGrid, "notely.test", away},
		{"another service has", firm, sendGrid, "notely.test mtasv.net", away},
		{"From is not authenticated", firm, sendGrid, "sendgrid.info", away},
		{"a freemail address", "From: a@gmail.com\nTo: bob@y.test\n", sendGrid, "gmail.com sendgrid.info", away},
		{"a brand's name", "From: PayPal <a@notely.test>\nTo: bob@y.test\n", sendGrid, "notely.test sendgrid.info", "headers.from_brand links.picture text.false_name text.threat"},
		{"Postmark", firm, "https://track.pstmrk.it/3s/app.notely.test%2Fa/x", "notely.test pm.mtasv.net", ""},
		{"for another site", firm, "https://track.pstmrk.it/3s/lure.test%2Fa/x", "notely.test pm.mtasv.net", away},
		{"Mailjet, without https", firm, "http://x.mjt.lu/lnk/a/1/b", "notely.test mailjet.com", ""},
		{"SendGrid under the customer's name", firm, "http://url12.notely.test/ls/click?upn=x", "notely.test", ""},
		{"SendGrid gets the bounces, and only the customer signs", bouncing, sendGrid, "notely.test", ""},
		{"at a domain that authenticates nothing", firm + "Return-Path: <bounces+1-ab87@other.test>\n", sendGrid, "notely.test", away},
		{"a mailbox gets them", firm + "Return-Path: <app+bounces+1@notely.test>\n", sendGrid, "notely.test", away},
		{"Microsoft 365 has forwarded it", firm + "Return-Path: <bounces+SRS=k2x9a=QB@notely.test>\n", sendGrid, "notely.test", away},
		{"or Gmail has", firm + "Return-Path: <bounces+caf_=bob=y.test@notely.test>\n", sendGrid, "notely.test", away},
		{"for a link of another service", bouncing, "https://x.mjt.lu/lnk/a/1/b", "notely.test", away},
		{"Klaviyo sends by SendGrid", firm, klaviyo, "notely.test sendgrid.net", ""},
		{"also under the customer's name", bouncing, klaviyo, "notely.test", ""},
		{"Customer.io", firm + "Return-Path: <postmaster@cio846.notely.test>\n", "https://e.customeriomail.com/e/c/x", "notely.test", ""},
		{"Salesforce", firm, "https://cl.s10.exct.net/?qs=1", "notely.test s10.y.mc.salesforce.com", ""},
		{"beehiiv", bouncing, "https://link.mail.beehiiv.com/ss/c/x", "notely.test", ""},
		{"a customer's page there", bouncing, "https://lure.beehiiv.com/p/x", "notely.test", away},
		{"CleverReach", firm, "https://1.seu2.cleverreach.com/c/x", "notely.test crsend.com", ""},
		{"an unlisted service", firm, "http://click.service.test/1", "notely.test service.test", ""},
		{"a page for anybody at a signer", firm, "https://sites.google.com/a", "notely.test google.com", "links.hosting " + away},
	} {
		body := `<a href="` + c.link + `"><img src="cid:1" width="600"></a><p>Action required: verify your account.</p>`
		wantRules(t, c.name, c.from+page+body, strings.Fields(c.signers), c.want)
	}
	two := firm + page + `<a href="https://track.pstmrk.it/3s/social.test/x">Follow us</a> <a href="https://track.pstmrk.it/3s/notely.test/x">Sign in</a>`
	wantRules(t, "the second link is the own", two, []string{"notely.test", "mtasv.net"}, "")
	shown := firm + page + `<a href="` + sendGrid + `">https://app.notely.test/a</a>`
	wantRules(t, "it shows the own address", shown, []string{"notely.test", "sendgrid.info"}, "")
	wantRules(t, "and the service has not sent it", shown, own, "links.lone")
}

func TestShownLinks(t *testing.T) {
	const (
		notice = "Action required: verify your account. "
		site   = "https://www.notely.test/a"
		button = `<a href="https://lure.test/">Verify</a> `
		home   = `<a href="` + site + `">Home</a>`
	)
	for _, c := range []struct {
		name, body string
		domains    []string
		want       string
	}{
		{"in plain text", plain + notice + site, own, ""},
		{"which nothing authenticates", plain + notice + site, []string{}, ""},
		{"showing its address", page + notice + `<a href="` + site + `">` + site + `</a>`, own, ""},
		{"beside another link", page + notice + button + site, own, ""},
		{"of a forger", page + notice + button + site, []string{}, "links.lone text.threat"},
		{"an anchor beside another link", page + notice + button + home, []string{}, ""},
		{"that shows its address", page + notice + button + `<a href="` + site + `">` + site + `</a>`, []string{}, ""},
		{"after the same in plain text", "Content-Type: multipart/alternative; boundary=b\n\n--b\n" + plain + notice + site + "\n--b\n" + page + notice + button + home + "\n--b--", []string{}, ""},
		{"as the text of another link", page + notice + `<a href="https://lure.test/">` + site + `</a>`, own, "links.lone links.mismatch text.threat"},
		{"in a file", "Content-Type: multipart/mixed; boundary=b\n\n--b\n\n" + notice + "\n--b\nContent-Disposition: attachment; filename=a.txt\n\n" + site + "\n--b--", own, "text.threat"},
	} {
		wantRules(t, c.name, firm+c.body+"\n", c.domains, c.want)
	}
}

func TestNoticesOfFirms(t *testing.T) {
	const (
		signIn  = "Subject: Sign in as bob@y.test\n" + page + `<a href="https://SITE/in?as=bob@y.test">Sign in</a>` + "\n"
		shipped = "From: shop@notely.test\nTo: bob@y.test\nSubject: =?utf-8?b?44Ok44Oe44OI6YGL6Ly444Gn55m66YCB?=\n" + plain + "https://SITE/1\n"
		alert   = plain + "Your card was charged $90. If you did not authorize this, call 1 800 555 0142 for a refund.\n"
	)
	at := func(message, site string) string { return strings.Replace(message, "SITE", site, 1) }
	wantRules(t, "a sign-in link", firm+at(signIn, "notely.test"), own, "")
	wantRules(t, "a forged one", firm+at(signIn, "notely.test"), []string{}, "headers.subject_to links.recipient")
	wantRules(t, "one to a stranger", firm+at(signIn, "lure.test"), own, "headers.subject_to links.lone links.recipient")
	wantRules(t, "under a borrowed name", "From: Mail Quota <a@notely.test>\nTo: bob@y.test\n"+at(signIn, "notely.test"), own, "headers.subject_to links.recipient")
	wantRules(t, "behind a gateway", firm+at(signIn, "url.avanan.click/v2/___https://notely.test"), own, "links.redirector")
	wantRules(t, "that names no target", firm+at(signIn, "urldefense.com"), own, "headers.subject_to links.lone links.recipient")
	wantRules(t, "a shop names its carrier", at(shipped, "toi.kuronekoyamato.co.jp"), own, "")
	wantRules(t, "and leads to a stranger", at(shipped, "lure.test"), own, "headers.subject_brand")
	wantRules(t, "a bank's alert", firm+alert, own, "")
	wantRules(t, "a forged one", firm+alert, []string{}, "text.callback text.stock")
	wantRules(t, "with a stranger's link", firm+alert+"https://lure.test/a\n", own, "text.callback text.stock")
	wantRules(t, "for another's product", firm+alert+"Norton\n", own, "text.callback text.stock")
	wantRules(t, "from a freemail address", "From: a@gmail.com\nTo: bob@y.test\n"+alert, []string{"gmail.com"}, "text.callback text.stock")
}

func TestSurveyOfAPerson(t *testing.T) {
	const survey = "\nTo: bob@y.test\n" + page + `Fill in our survey, and get a free lunch. <a href="https://forms.gle/a">Open</a>` + "\n"
	for _, local := range []string{"dana.fox", "d.fox", "fox_dana", "dfox", "danaf", "Dana"} {
		wantRules(t, local, "From: Dana Fox <"+local+"@notely.test>"+survey, own, "links.elsewhere")
	}
	wantRules(t, "forged", "From: Dana Fox <dana.fox@notely.test>"+survey, []string{}, "links.hosting links.lone")
	wantRules(t, "no person", "From: Hardware Rewards <rewards@notely.test>"+survey, own, "links.hosting links.lone text.survey")
}
