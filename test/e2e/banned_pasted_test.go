package e2e

import (
	"fmt"
	"net/url"
	"strings"
	"testing"

	"sluice/test/smtptest"
)

func TestPastedLinkBansWhatWasMeant(t *testing.T) {
	smtptest.Long(t)
	t.Parallel()
	const form, sheet = "https://docs.google.com/forms/d/e/1FAIpQLSd93kx0aaaaaaaaaaaaaaaaaaZ/viewform", "https://docs.google.com/spreadsheets/d/1/edit"
	const page = "page:docs.google.com/forms/d/e/1faipqlsd93kx0aaaaaaaaaaaaaaaaaaz"
	s, n := startProvider(t, startHeld(t).Addr()), 0
	s.operate(`PUT /tenants/shop {"domains": ["shop.test"]}`, "200 ")
	safe := func(link string) string {
		return "https://eur01.safelinks.protection.outlook.com/?url=" + url.QueryEscape(link) + "&data=05"
	}
	want := func(code string, links ...string) {
		t.Helper()
		for _, link := range links {
			n++
			if reply := sendBy(t, s.smtp, "a@x.test", "sue@shop.test", mailOf("a@x.test", fmt.Sprint(n), link+"\r\n")); !strings.HasPrefix(reply, code) {
				t.Errorf("%s: %s", link, reply)
			}
		}
	}
	s.operate(`PATCH /settings/tenant:shop {"banned": {"links": ["`+safe("https://lure.test/a")+`", "`+safe(form)+`", "https://protect-eu.mimecast.com/s/a"]}}`,
		"200 ", `"lure.test"`, page, "hides where it leads")
	s.operate(`PATCH /settings/tenant:shop {"banned": {"words": ["gift cards"]}}`, "200 ", page)
	want("550 ", "https://lure.test/b", form+"?usp=sf_link", safe(form))
	want("250 ", sheet, safe(sheet), "https://protect-eu.mimecast.com/s/b")
	s.operate(`PATCH /settings/tenant:shop {"banned": null}`, "200 ")
	want("250 ", form)
}
