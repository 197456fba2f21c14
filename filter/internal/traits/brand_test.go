package traits_test

import (
	"strings"
	"testing"
)

const (
	onHold = "We could not take the payment for your subscription, and your account is on hold. "
	// second is a domain that has a word of each name, as a company's second one would.
	second  = "amazon-best-capital-google-microsoft-netflix-paypal.test"
	inGroup = "List-Id: <billing.group.test>\nList-Post: <https://groups.google.com/a/group.test/post>\n"
)

// writeNotice returns a notice of a failed payment with a button for each link.
func writeNotice(name, fields, more string, links ...string) string {
	domain := second
	if strings.Contains(name, " via ") {
		domain = "group.test"
	}
	message := "From: " + name + " <info@" + domain + ">\nTo: bob@y.test\nSubject: Your plan\n" + fields + page + "<p>" + onHold + "</p>"
	for _, link := range links {
		message += `<p><a href="` + link + `">See the details</a></p>`
	}
	return message + more + "\n"
}

// isExcused reports whether a notice has none of the rules against a false name and its links.
func isExcused(t *testing.T, message string, domains ...string) bool {
	points := score(t, message, append([]string{}, domains...))
	return points["headers.from_brand"]+points["text.false_name"]+points["text.false_notice"]+points["links.lone"]+points["links.elsewhere"] == 0
}

func TestTrueNoticesOfBrands(t *testing.T) {
	for name, message := range map[string]string{
		"a second domain":    writeNotice("Capital One", "", "", "https://www.capitalone.com/security", "https://verified.capitalone.com/auth"),
		"one that is listed": strings.Replace(writeNotice("Amazon Music", "", "", "https://www.amazon.com/music/settings"), second, "amazonmusic.com", 1),
		"an alias of another of its domains": strings.Replace(writeNotice("PayPal", "", "", "https://www.paypal.com/activity/8f3a"),
			"info@"+second, "service_at_paypal_co_uk_x7@group.test", 1),
		"dates and a token":     writeNotice("Netflix", "", "Due 2027-01-02 10:30, or 03.01.2027.", "https://netflix.com/YourAccount?token=a%2Bb"),
		"two of its countries":  writeNotice("PayPal", "Reply-To: service@paypal.com\n", "", "https://www.paypal.com/uk/activity/8f3a", "https://www.paypal.co.uk/"),
		"a name that is a word": writeNotice(`"'Zoom' via Billing"`, "Reply-To: billing@zoom.us\n"+inGroup, "", "https://zoom.us/billing"),
		"a name of two words":   writeNotice(`"'Best Buy' via Billing"`, "Reply-To: billing@bestbuy.com\n"+inGroup, "", "https://bestbuy.com/billing?id=7"),
		"its and the reader's addresses": writeNotice("Netflix", "", "<p>Sent to bob@y.test</p><p>Write to help@mail.netflix.com.</p>",
			"https://netflix.com/a", "mailto:help@netflix.com"),
	} {
		if !isExcused(t, message, second, "group.test", "amazonmusic.com") {
			t.Errorf("%s: %v", name, score(t, message, []string{second, "group.test"}))
		}
		if isExcused(t, message) {
			t.Errorf("%s is excused although nothing authenticates it", name)
		}
	}
}

func TestStrangersPagesUnderBrands(t *testing.T) {
	for line := range strings.Lines(`Google https://docs.google.com/forms/d/e/1/viewform
		Google https://forms.gle/a
		Google https://sites.google.com/view/a
		Google https://www.google.com/url?q=https://lure.test
		Microsoft https://github.com/lure/a
		Microsoft https://forms.microsoft.com/r/a
		Microsoft https://support.microsoft.com/search/results?query=a
		OneDrive https://onedrive.live.com/a
		Dropbox https://www.dropbox.com/scl/fi/a
		Facebook https://www.facebook.com/lure
		Amazon https://lure.s3.amazonaws.com/a
		Amazon https://www.amazon.com/hz/wishlist/ls/a
		Amazon https://www.amazon.com/billing/dp/B01
		PayPal https://www.paypal.com/invoice/p/a
		PayPal https://www.paypal.com/help/../paypalme/lure
		PayPal https://www.paypal.ws/activity
		PayPal https://www.netflix.com/a
		Netflix https://netflix.net/a
		Netflix https://netflix.com.lure.test/a
		Netflix https://netflix.com/a?to=lure.test
		Netflix https://netflix.com/a#//lure.test
		Netflix https://netflix.com/aHR0cHM6Ly9sdXJlLnRlc3QvYQ
		Netflix https://click.netflix.com/ls/click?upn=a
		Zoom https://zoom.test/billing
		Zoom https://docs.zoom.us/doc/a
		Zoom https://zoom.us/j/1`) {
		name, link, _ := strings.Cut(strings.TrimSpace(line), " ")
		if message := writeNotice(name, "", "", link); isExcused(t, message, second, "group.test") {
			t.Errorf("%s with %s is excused", name, link)
		}
		// The reader's own address is no detour under any name, so only the link decides.
		if message := writeNotice(`"'`+name+`' via Billing"`, "Reply-To: bob@y.test\n"+inGroup, "", link); isExcused(t, message, second, "group.test") {
			t.Errorf("%s with %s is excused in a group", name, link)
		}
	}
}

func TestDetoursUnderBrands(t *testing.T) {
	const own = "https://www.bestbuy.com/account"
	mixed := func(part string) string {
		notice := strings.Replace(writeNotice("Best Buy", "", "", own), page, "Content-Type: multipart/mixed; boundary=b\n\n--b\n"+page, 1)
		return notice + "--b\n" + part + "\n--b--\n"
	}
	if !isExcused(t, mixed(plain+"Thank you"), second) {
		t.Error("a notice without a detour is not excused")
	}
	if !isExcused(t, writeNotice("Best Buy via Billing", "Reply-To: bob@y.test\n"+inGroup, "", own), "group.test") {
		t.Error("a group's notice without a detour is not excused")
	}
	for name, message := range map[string]string{
		"a stranger's link":       writeNotice("Best Buy", "", "", own, "https://lure.test/a"),
		"which a field has too":   writeNotice("Best Buy", "List-Help: <https://lure.test/a>\n", "", own, "https://lure.test/a"),
		"only a hidden link":      writeNotice("Best Buy", "", `<a href="`+own+`"></a>`),
		"a link in the subject":   strings.Replace(writeNotice("Best Buy", "", "", own), "Your plan", "See https://lure.test/a", 1),
		"a form":                  writeNotice("Best Buy", "", `<form action="https://lure.test/"><input></form>`, own),
		"a mailto link":           writeNotice("Best Buy", "", "", own, "mailto:desk%40lure.test"),
		"an address":              writeNotice("Best Buy", "", "Write to desk@bestbuy.test", own),
		"an address for replies":  writeNotice("Best Buy", "Reply-To: desk@lure.test\n", "", own),
		"a number":                writeNotice("Best Buy", "", "Our desk is at (808) 555-0142", own),
		"a German one":            writeNotice("Best Buy", "", "Rufen Sie uns an: 030 12345678.", own),
		"one with a slash":        writeNotice("Best Buy", "", "Tel.0800/555014", own),
		"only the word via":       writeNotice("Best Buy via Billing", "", "", own),
		"replies to a list":       writeNotice("Best Buy via Billing", inGroup, "", own),
		"and to its other name":   writeNotice("Best Buy via Billing", "Reply-To: desk@group.test\n"+inGroup, "", own),
		"a second reply address":  writeNotice("Best Buy via Billing", "Reply-To: help@bestbuy.com, desk@lure.test\n"+inGroup, "", own),
		"a second reply field":    writeNotice("Best Buy", "Reply-To: help@bestbuy.com\nReply-To: desk@lure.test\n", "", own),
		"one behind a comment":    writeNotice("Best Buy", "Reply-To: help@bestbuy.com, desk@(c)lure.test\n", "", own),
		"only one with a comment": writeNotice("Best Buy", "Reply-To: desk@(c)lure.test\n", "", own),
		"one after its own":       writeNotice("Best Buy", "Reply-To: info@"+second+", desk@lure.test\n", "", own),
		"only the word at":        strings.Replace(writeNotice("Support at Best Buy", "", "", own), "info@"+second, "info@lure.test", 1),
		"an alias of nobody":      strings.Replace(writeNotice("Best Buy", "", "", own), "info@"+second, "no_at_reply@lure.test", 1),
		"a French one":            writeNotice("Best Buy", "", "Appelez le 01.23.45.67.89", own),
		"a Japanese one":          writeNotice("Best Buy", "", "電話03-1234-5678まで", own),
		"a bank account":          writeNotice("Best Buy", "", "Pay to DE89 3704 0044 0532 0130 00", own),
		"a wallet":                writeNotice("Best Buy", "", "Pay to bc1q"+strings.Repeat("a7", 19), own),
		"a messenger":             writeNotice("Best Buy", "", "Ask @best_desk", own),
		"a code":                  writeNotice("Best Buy", "", `Scan this: <img src="https://lure.test/a.png">`, own),
		"an unrelated sender":     strings.Replace(writeNotice("Best Buy", "", "", own), "info@"+second, "info@lure.test", 1),
		"one after much text":     writeNotice("Best Buy", "", strings.Repeat("and so on ", 300)+"(808) 555-0142", own),
		"one in a link":           writeNotice("Best Buy", "", "", own, "tel:5550142"),
		"one in the name":         writeNotice("Best Buy 808 555 0142", "", "", own),
		"a picture for anybody":   writeNotice("Best Buy", "", `<img src="https://i.imgur.com/a.png">`, own),
		"a file":                  mixed("Content-Type: application/pdf; name=a.pdf\n\n%PDF-1.4"),
	} {
		if isExcused(t, message, second, "group.test", "lure.test") {
			t.Errorf("a notice with %s is excused", name)
		}
	}
}

// A notice whose links a stranger could have made is no lure if they spell the name, but has the other points.
func TestNoticesAtSharedDomains(t *testing.T) {
	for link, isLure := range map[string]bool{"https://www.dropbox.com/billing": false, "https://dropbox.test/billing": true} {
		points := score(t, writeNotice(`"'Dropbox' via Billing"`, inGroup, "Or call (808) 555-0142.", link), []string{second, "group.test"})
		if points["text.false_name"] > 0 != isLure || points["headers.from_brand"] == 0 {
			t.Errorf("%s: %v", link, points)
		}
	}
}

func TestDealersReceipts(t *testing.T) {
	const dealer = "From: Accounts <accounts@lcs-it.test>\nTo: bob@y.test\n"
	isLure := func(header, product string) bool {
		receipt := "Payment received, with thanks. " + product + ", subscription for 5 seats: $149.00. Lund Computer Services, phone (503) 555-0142\n"
		return score(t, header+receipt, []string{"lcs-it.test", "gmail.com"})["text.false_notice"] > 0
	}
	for _, product := range []string{"Bitdefender GravityZone", "Microsoft Defender for Business", "Malwarebytes", "Webroot", "Avast", "Kaspersky"} {
		for header, want := range map[string]bool{
			dealer + plain + "If you did not authorize this, call us. ":      true,
			dealer + plain + "It has been renewed. ":                         true,
			dealer + plain + "4 High Street. It has been renewed. ":          false,
			dealer + plain + "Your security suite has been renewed. ":        true,
			dealer + plain + "You may cancel. ":                              true,
			dealer + plain + "4 High Street. If this was not you, call us. ": true,
			dealer + plain: false,
			dealer + "Content-Type: text/calendar\n\nDESCRIPTION:":   true,
			"From: Accounts <accounts@lcs-it.test>\n" + plain:        true,
			"From: Accounts <a@gmail.com>\nTo: bob@y.test\n" + plain: true,
		} {
			if isLure(header, product) != want {
				t.Errorf("%s with %q is a lure: %t", product, header, !want)
			}
		}
	}
	if !isLure(dealer+plain, "Norton 360") {
		t.Error("a bill for Norton is no lure")
	}
}

// The excuse needs a Reply-To that every mail program reads as one and the same address.
func TestReplyAddressUnderBrands(t *testing.T) {
	comments := strings.Repeat("\n ("+strings.Repeat("x", 70)+")", 60)
	for value, want := range map[string]bool{
		"":                                      true,
		"help@bestbuy.com (Best Buy)":           true,
		`"help@bestbuy.com" <help@bestbuy.com>`: true,
		"=?iso-2022-jp?B?GyRCQWs4fRsoQg==?= <help@bestbuy.com>": true,

		"help@bestbuy.com" + comments + ", desk@lure.test": false,
		comments + " desk@lure.test":                       false,
		"help@bestbuy.com(c).lure.test":                    false,
		"help@bestbuy.com。lure.test":                       false,
		"help@bestbuy.com.a_b.lure.test":                   false,
		"desk@\tlure.test":                                 false,
		"desk@[192.0.2.9]":                                 false,
		"=?utf-8?q?Desk_=3Cdesk=40lure.test=3E?=":          false,
	} {
		notice := writeNotice("Best Buy", "Reply-To: "+value+"\n", "", "https://www.bestbuy.com/account")
		if got := isExcused(t, notice, second); got != want {
			t.Errorf("%.60q: excused is %t, want %t", value, got, want)
		}
	}
}
