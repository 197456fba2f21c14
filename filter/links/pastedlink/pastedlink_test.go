package pastedlink

import (
	"encoding/base64"
	"net/url"
	"strings"
	"testing"

	"sluice/policy/banlist"
)

const (
	lure     = "https://lure.test/pay?to=ann&n=1"
	form     = "https://docs.google.com/forms/d/e/1FAIpQLSd93kx0aaaaaaaaaaaaaaaaaaZ/viewform"
	formPage = "page:docs.google.com/forms/d/e/1faipqlsd93kx0aaaaaaaaaaaaaaaaaaz"
)

func safeLink(target string) string {
	return "https://eur01.safelinks.protection.outlook.com/?url=" + url.QueryEscape(target) + "&data=05%7C02&reserved=0"
}

func googleLink(target string) string {
	return "https://www.google.com/url?sa=t&q=" + url.QueryEscape(target) + "&usg=x"
}

var entries = map[string]string{
	// Wrappers go.
	safeLink(lure):                                                                                  "lure.test",
	safeLink(googleLink(safeLink(lure))):                                                            "lure.test",
	strings.ToUpper(safeLink(lure)):                                                                 "lure.test",
	"<" + safeLink(lure) + ">":                                                                      "lure.test",
	strings.ReplaceAll(googleLink(lure), "&", "&amp;"):                                              "lure.test",
	strings.NewReplacer("http", "hxxp", ".", "[.]").Replace(safeLink(lure)):                         "lure.test",
	"www.google.com/url?q=lure.com/pay":                                                             "lure.com",
	"https://www.google.com/amp/s/lure.test/pay":                                                    "lure.test",
	"https://my--lure-test.translate.goog/pay":                                                      "my-lure.test",
	"https://urldefense.proofpoint.com/v2/url?u=https-3A__lure.test_pay&d=x":                        "lure.test",
	"https://urldefense.com/v3/__https://lure.test/pay__;!!abc$":                                    "lure.test",
	"https://url.uk.m.mimecastprotect.com/s/abc?domain=lure.test":                                   "lure.test",
	"https://x.r.us-east-1.awstrack.me/L0/https:%2F%2Flure.test%2Fpay/1/abc":                        "lure.test",
	"https://eu.protection.sophos.com/?d=x&u=" + base64.RawURLEncoding.EncodeToString([]byte(lure)): "lure.test",
	// Anybody can add a parameter that names the bank.
	"https://lure.test/login?next=https://bank.test/": "lure.test",
	// What 0.7.0 has banned, and was meant so.
	form: "docs.google.com", "bit.ly": "bit.ly", "safelinks.protection.outlook.com": "safelinks.protection.outlook.com", "page://lure.test/a": "lure.test",
	// Neither a gateway nor a host that nobody has named is banned whole.
	safeLink(form + "?usp=sf_link"):                                        formPage,
	"https://eur01.safelinks.protection.outlook.com/?url=https%3A%2F%2Flu": "page:eur01.safelinks.protection.outlook.com/?url=https://lu",
	"https://protect-eu.mimecast.com/s/AbC":                                "page:protect-eu.mimecast.com/s/abc",
	"https://protect-eu.mimecast.com/s/AbC?domain=docs.google.com":         "page:protect-eu.mimecast.com/s/abc?domain=docs.google.com",
	"https://a.r.sendibt3.com/tr/cl/AbC":                                   "page:a.r.sendibt3.com/tr/cl/abc",
	"https://url12.shop.test/ls/click?upn=AbC":                             "page:url12.shop.test/ls/click?upn=abc",
	"https://www.youtube.com/redirect?q=https://lure.test":                 "page:www.youtube.com/redirect?q=https://lure.test",
	"https://s3.amazonaws.com/bucket/a.html":                               "page:s3.amazonaws.com/bucket/a.html",
	// One page is asked for.
	"page:" + strings.Replace(strings.TrimSuffix(form, "/viewform"), "/d/", "/u/0/d/", 1): formPage,
	"page:" + form + "?entry.1=ann#top":                                                   formPage,
	"page:hxxps://forms.office[.]com/Pages/ResponsePage.aspx?lang=de&id=AbC":              "page:forms.office.com/pages/responsepage.aspx?id=abc",
	"page:bit.ly/AbC/?utm_source=x":                                                       "page:bit.ly/abc",
	"page:bit.ly":                                                                         "", "co.uk": "", "a@lure.test": "", "https://com/a": "",
}

func TestEntriesWhereNobodyIsAsked(t *testing.T) {
	for line, want := range entries {
		if got, _, err := ReadFileEntry(banlist.Link, line); got != want || (err != nil) != (want == "") {
			t.Errorf("%s in a file: %q, %v; want %q", line, got, err, want)
		}
		if strings.Contains(line, "?domain=") { // a sender can change that hint
			want, _ = banlist.NormalLink(banlist.PagePrefix + line)
		}
		if got, _, err := ReadEntry(banlist.Link, line); got != want || (err != nil) != (want == "") {
			t.Errorf("%s: %q, %v; want %q", line, got, err, want)
		}
	}
}

// An entry must be its own normal form, as records are removed by it, and an exported one must be read as it was.
func FuzzEntry(f *testing.F) {
	for line := range entries {
		f.Add(line)
	}
	f.Add("page:[2001:db8::1]/" + strings.Repeat("ü", 60) + "?a=b.&&")
	f.Fuzz(func(t *testing.T, line string) {
		entry, _, err := ReadEntry(banlist.Link, line)
		if _, released := banlist.NormalLink(line); released == nil && err != nil {
			t.Errorf("%q is no longer taken: %v", line, err)
		}
		normal, _ := banlist.NormalLink(entry)
		if again, _, _ := ReadEntry(banlist.Link, entry); err == nil && (entry == "" || normal != entry || again != entry) {
			t.Errorf("%q became %q, and then %q and %q", line, entry, normal, again)
		}
	})
}

func TestJoinWrapped(t *testing.T) {
	long := safeLink(lure)
	for list, want := range map[string]string{
		long[:72] + "\r\n" + long[72:] + "\nother.test": long + "\nother.test",
		"<https://a.test/\n  b.html>\nother.test":       "<https://a.test/b.html>\nother.test",
		"<https://a.test/\nother.test\n<b.test>":        "<https://a.test/\nother.test\n<b.test>",
		long + "\nother.test/a\nann@b.test":             long + "\nother.test/a\nann@b.test",
		"https://a.test/\nco.uk":                        "https://a.test/\nco.uk",
	} {
		if got := JoinWrapped(list); got != want {
			t.Errorf("%q: %q", list, got)
		}
	}
}
