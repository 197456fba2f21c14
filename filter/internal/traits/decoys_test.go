package traits_test

import (
	"strings"
	"testing"
)

// What costs a sender nothing, and no reader notices, takes no points away.
func TestNoExcuseIsFree(t *testing.T) {
	const (
		phish = "From: a@x.test\nTo: bob@y.test\nSubject: Notice\nContent-Type: text/html\n\n" +
			`<p>Your account has been suspended. Verify your account within 24 hours.</p><a href="https://evil.test/a">Verify</a>` + "\n"
		anchor = `<a href="https://evil`
	)
	proven := []string{"x.test"}
	plain := score(t, phish, proven)
	if honest := score(t, phish+`<a href="https://x.test/">Home</a>`, proven); plain["text.threat"]*plain["links.lone"] == 0 || honest["text.threat"]+honest["links.lone"] > 0 {
		t.Fatalf("%v, and with a link to the sender %v", plain, honest)
	}
	changes := [][2]string{
		{"text/html", `text/html; name="a.html"` + "\nContent-Disposition: inline"},
		{"text/html", "multipart/mixed; boundary=b\n\n--b\nContent-Type: text/html; name=a.html"},
		{"test/a", "test/a?u=https://x.test/"},
		{"test/a", "test/a?u=https%3A%2F%2Fx.test%2F"},
		{"test/a", "test/a#aHR0cHM6Ly94LnRlc3Qv"},
		{"test/a", "test/a?u=https://forms.gle/a"},
		{`test/a">Verify`, `test/a?u=https://x.test/">https://x.test/`},
		{"https://evil.test/a", "https://www.google.com/url?x=https://x.test/&q=https://evil.test/a"},
	}
	for _, decoy := range []string{
		`<a href="https://x.test/"></a>`, `<a href="https://x.test/"> &nbsp;&zwnj;&#x3164;<b></b></a>`, `<a href="https://x.test/" style="display:none">Home</a>`,
		`<a href="https://x.test/" hidden>Home</a>`, `<area href="https://x.test/">`, `<div href="https://x.test/"></div>`, `<base href="https://x.test/">`,
		`<form action="https://x.test/"></form>`, `</a href="https://x.test/">`, `<!-- <a href="https://x.test/">Home</a> -->`,
		`<a href="https://other.test/"></a>`, `<a href="https://forms.gle/a"></a>`,
	} {
		changes = append(changes, [2]string{anchor, decoy + anchor})
	}
	for _, c := range changes {
		got := score(t, strings.Replace(phish, c[0], c[1], 1), proven)
		for rule, points := range plain {
			if got[rule] < points {
				t.Errorf("with %q, %s has %v instead of %v", c[1], rule, got[rule], points)
			}
		}
	}
}

func TestDecoyDoesNotHideALink(t *testing.T) {
	const away = `<a href="https://evil.test/a">Open</a>`
	checkExcuses(t, []excuseCase{
		{"a@x.test", asPage + `Open<a href="https://bit.ly/a" style="position:fixed;inset:0"></a>`, "links.short"},
		{"a@x.test", asPage + `Open<a href="https://evil.test/a" style="position:fixed;inset:0"></a>`, "links.lone"},
		{"Netflix <info_at_netflix_com_k2@icloud.com>", asPage + `Call us<a href="https://netflix.com/"></a>`, "headers.from_brand"},
		{"Health Rewards <a@caprice.test>", asPage + `<a href="http://caprice.test/4zAsct"><div style="background:url(cid:a)"></div></a>`, "links.throwaway"},
		{"a@x.test", asPage + `<a href="https://x.test/"></a><a href="https://x.test/"><img src="cid:a"></a>` + away, "!links.lone !links.elsewhere"},
		{"a@x.test", asPage + `<a href="https://a.r.us-east-1.awstrack.me/L0/https:%2F%2Fx.test%2Fa/1">Open</a>`, "!links.lone"},
	})
}
