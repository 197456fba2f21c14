package banned

import (
	"net/url"
	"testing"

	"sluice/filter"
	"sluice/mail/wire"
	"sluice/policy/banlist"
)

var toBo = []filter.Recipient{{To: wire.PathOf("Bo", "y.test")}}

func TestPageEntriesBanOnlyTheirPage(t *testing.T) {
	m, _ := buildMatcher(banlist.NewList(banlist.Link, "tenant", []string{"page:bit.ly/abc", "page:forms.office.com/pages/responsepage.aspx?id=one", "lure.test"}))
	for link, want := range map[string]bool{
		"https://bit.ly/AbC": true, "http://bit.ly:8080/abc/?to=ann": true, "https://www.lure.test/a": true,
		"https://forms.office.com/Pages/ResponsePage.aspx?lang=de&id=One": true,
		"https://forms.office.com/Pages/ResponsePage.aspx?id=two":         false, "https://forms.office.com/Pages/ResponsePage.aspx": false,
		"https://bit.ly/": false, "https://bit.ly/abcd": false, "https://bit.ly/abc/d": false, "https://other.test/abc": false,
	} {
		u, _ := url.Parse(link)
		if _, got := m.findLink(filter.Link{URL: link, Host: u.Hostname()}, toBo); got != want {
			t.Errorf("%s: %t", link, got)
		}
	}
}

func TestPageEntriesIgnoreRecipients(t *testing.T) {
	m, _ := buildMatcher(banlist.NewList(banlist.Link, "tenant", []string{
		"page:a.test/start?hl=de&user=ann@z.test", "page:b.test/donate?business=thief@lure.test", "page:c.test/start?ann@y.test", "page:d.test/?data=7%7cann@y.test&n=0",
	}))
	for link, want := range map[string]bool{
		"https://a.test/start?hl=de&user=bo%40y.test": true, "https://c.test/start?O'Neil+x@Y.test": true,
		"https://a.test/start?hl=en&user=bo@y.test": false, "https://a.test/start?hl=de&user=bo": false,
		"https://b.test/donate?business=thief@lure.test": true, "https://b.test/donate?business=give@charity.test": false,
		"https://b.test/donate?business=give@y.test": false,
		"https://c.test/start?bo@y.test":             true, "https://c.test/start?page=2": false,
		"https://d.test/?data=7|ann@y.test&n=0": true, "https://d.test/?data=8|bo@y.test&n=0": false,
	} {
		u, _ := url.Parse(link)
		if _, got := m.findLink(filter.Link{URL: link, Host: u.Hostname()}, toBo); got != want {
			t.Errorf("%s: %t", link, got)
		}
	}
}
