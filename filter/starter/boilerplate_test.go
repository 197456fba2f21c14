package starter

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"sluice/filter"
)

func anchor(url, text string) string { return `<a href="` + url + `">` + text + "</a>" }

// describe returns the findings and the excerpt of a message in plain text, HTML or both.
func describe(t *testing.T, header, plain, page string) string {
	const asText, asPage = "Content-Type: text/plain; charset=utf-8\n\n", "Content-Type: text/html; charset=utf-8\n\n"
	body := "Content-Type: multipart/alternative; boundary=b\n\n--b\n" + asText + plain + "\n--b\n" + asPage + page + "\n--b--"
	if page == "" {
		body = asText + plain
	} else if plain == "" {
		body = asPage + page
	}
	var all []string
	reader := Reader{func(text []byte) { all = append(all, string(text)) }}
	message := header + "\nTo: bob@y.test\nSubject: Today\n" + body + "\n"
	pass(t, []filter.Module{reader}, message)
	for _, f := range pass(t, []filter.Module{Module{}, placer{Placing: stranger}}, message) {
		all = append(all, fmt.Sprint(f.Rule, " ", f.Score))
	}
	slices.Sort(all)
	return strings.Join(all, "; ")
}

func TestFooterChangesNothing(t *testing.T) {
	const (
		header = "From: Kim Lund <kim@proton.me>\nReply-To: kim@z.test"
		yahoo  = "https://mail.onelink.me/107872968?pid=a&af_android_url=https://play.google.com/store/apps/details?id=com.yahoo.mobile.client.android.mail"
		avg    = "http://www.avg.com/email-signature?utm_medium=email"
		icon   = `<img src="https://ipmcdn.avast.com/images/icons/tick.png">`
	)
	for plain, page := range map[string]string{
		"Outlook für iOS<https://aka.ms/o0ukef> beziehen":           anchor("https://aka.ms/o0ukef", "Outlook für iOS") + " beziehen",
		"Sent from Yahoo Mail for iPhone <" + yahoo + ">":           anchor(yahoo, "Sent from Yahoo Mail for iPhone"),
		"Sent with [Proton Mail](https://proton.me/) secure email.": "Sent with " + anchor("https://proton.me/", "Proton Mail") + " secure email.",
		"Virus-free.www.avg.com\n<" + avg + ">":                     anchor(avg, icon) + "Virus-free." + anchor(avg, "www.avg.com"),
	} {
		for name, text := range map[string]string{
			"a word": "Thanks", "a letter": letter, "a scam": scam,
			"no https":    scam + anchor("http://a.test/", "http://a.test/"),
			"two sites":   scam + anchor("https://a.test/", "Here") + anchor("https://b.test/", "There"),
			"nearly long": strings.Repeat("word ", 245) + anchor("https://a.test/", "Here"),
		} {
			for _, c := range [][4]string{{text, "", text + "\n" + plain, ""}, {"", text, "", text + "<p>" + page}} {
				if alone, got := describe(t, header, c[0], c[1]), describe(t, header, c[2], c[3]); got != alone {
					t.Errorf("%s with %s:\n%s\nalone:\n%s", name, plain, got, alone)
				}
			}
		}
	}
	if got := score(t, stranger, "Content-Type: text/html\n\n"+anchor("https://aka.ms/o0ukef", scam)+"\n"); got != mostPoints {
		t.Errorf("a scam inside a footer's anchor has %v points", got)
	}
}

func TestLargeFileUnderAnotherName(t *testing.T) {
	page := letter + anchor("https://drive.google.com/file/d/1kQ/view?usp=drive_web", "plan.pdf")
	for name, want := range map[string]bool{"Kim Lund": false, "PayPal": true} {
		if got := describe(t, "From: "+name+" <kim@gmail.com>", letter, page); strings.Contains(got, "links.lone") != want {
			t.Errorf("from %s: %s", name, got)
		}
	}
}
