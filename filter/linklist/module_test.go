package linklist

import (
	"html"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"sluice/filter"
	"sluice/filter/links"
	"sluice/policy"
	"sluice/test/proxytest"
)

// judge returns the details of links.listed for a page with these links, which goes to u@guest.test.
func judge(t *testing.T, entries string, direction policy.Direction, hrefs ...string) string {
	t.Helper()
	e, err := readEdition(strings.NewReader(entries), 100)
	if err != nil {
		t.Fatalf("%q: %v", entries, err)
	}
	set, l := new(Set), &list{Settings: Settings{Name: "l", Except: []string{"good.test"}}}
	l.state.Store(&state{edition: e})
	unread := new(list)
	unread.state.Store(new(state))
	set.lists.Store(&[]*list{unread, l})
	m := Module{Lists: set, IsOwn: func(_, domain string) bool { return domain == "own.test" }}
	chain, err := filter.New(filter.Entry{Module: filter.Content{}}, filter.Entry{Module: links.Module{}}, filter.Entry{Module: m})
	if err != nil {
		t.Fatal(err)
	}
	visit := chain.Visit()
	defer visit.Close()
	visit.Connect(t.Context(), filter.Session{Provenance: policy.Provenance{Direction: direction}})
	run := visit.Begin(t.Context(), filter.Envelope{})
	defer run.Close()
	run.Open([]filter.Recipient{{To: proxytest.Path(t, "u@guest.test")}})
	run.Write([]byte("Content-Type: text/html; charset=utf-8\r\n\r\n"))
	for _, href := range hrefs {
		run.Write([]byte(`<a href="` + html.EscapeString(href) + `">here</a>` + "\r\n"))
	}
	var details []string
	for _, f := range run.Finish(t.Context()) {
		if f.Module == m.Name() {
			details = append(details, strings.TrimPrefix(f.Detail, "l "))
		}
	}
	return strings.Join(details, ", ")
}

func TestWhatMatches(t *testing.T) {
	for _, c := range []struct{ entry, link, want string }{
		{"bad.test", "https://bad.test/", "host"},
		{"bad.test", "https://a.b.BAD.test.:8443/x?y", "host"},
		{"bad.test", "https://notbad.test/", ""},
		{"bad.test", "https://bad.test.other.test/", ""},
		{"a.bad.test", "https://bad.test/", ""},
		{"192.0.2.1", "http://0xC0.0.2.1/x", "host"},
		{"http://shop.test/a/login.php", "https://shop.test/a/./%6Cogin.php?to=ann#x", "url"},
		{"http://shop.test/a/", "https://shop.test/a", "url"},
		{"http://shop.test/a/", "https://shop.test/a/b", ""},
		{"http://shop.test/a", "https://shop.test/A", ""},
		{"http://shop.test/", "https://shop.test/a", ""},
		{"http://shop.test/go?id=7", "https://shop.test/go?id=8", ""},
		{"http://shop.test:81/a", "http://shop.test/a", ""},
		// behind redirectors
		{"http://bad.test/a?b=c", "https://eur01.safelinks.protection.outlook.com/?url=http%3A%2F%2Fbad.test%2Fa%3Fb%3Dc&data=1", "url"},
		{"bad.test", "https://www.google.com/amp/s/bad.test/x", "host"},
		{"https://www.google.com/url?q=http://bad.test/", "https://www.google.com/url?q=http://other.test/", ""},
		// public suffixes and shared hosts
		{"co.uk", "https://firm.co.uk/", ""},
		{"co.uk", "https://co.uk/", ""},
		{"github.io", "https://ann.github.io/", ""},
		{"bad.github.io", "https://bad.github.io/", "host"},
		{"weebly.com", "https://ann.weebly.com/", ""},
		{"www.weebly.com", "https://www.weebly.com/", ""},
		{"bad.weebly.com", "https://bad.weebly.com/", "host"},
		{"bad.s3.amazonaws.com", "https://bad.s3.amazonaws.com/x", "host"},
		{"s3.amazonaws.com", "https://s3.amazonaws.com/x", ""},
		{"bit.ly", "https://bit.ly/a", ""},
		{"docs.google.com", "https://docs.google.com/a", ""},
		{"raw.githubusercontent.com", "https://raw.githubusercontent.com/a", ""},
		{"u1.ct.sendgrid.net", "https://u1.ct.sendgrid.net/a", ""},
		{"https://bit.ly/a", "https://bit.ly/a", "url"},
		{"https://bit.ly/a", "https://bit.ly/b", ""},
		{"https://drive.google.com/open", "https://drive.google.com/open?id=1", ""},
		{"https://drive.google.com/open?id=1", "https://drive.google.com/open?id=1", "url"},
		{"https://mega.nz/#!bad", "https://mega.nz/#!other", ""},
		// ours, and exceptions
		{"own.test", "https://www.own.test/", ""},
		{"https://www.own.test/a", "https://www.own.test/a", ""},
		{"guest.test", "https://guest.test/", ""},
		{"a.good.test", "https://a.good.test/", ""},
		{"bad.test", "https://own.test/?next=https://bad.test/", "host"},
	} {
		if got := judge(t, c.entry, policy.Incoming, c.link); got != c.want {
			t.Errorf("%s for %s: %q, want %q", c.entry, c.link, got, c.want)
		}
	}
}

func TestOneFindingAMessage(t *testing.T) {
	if got := judge(t, "a.test\nb.test", policy.Incoming, "http://c.test/", "http://a.test/", "http://b.test/"); got != "host" {
		t.Errorf("got %q", got)
	}
}

func TestRecipientsOfOutgoingMailAreNotOurs(t *testing.T) {
	if got := judge(t, "guest.test", policy.Outgoing, "http://guest.test/"); got != "host" {
		t.Errorf("got %q", got)
	}
}

// However a URL is spelled, it matches itself after package links has made it canonical.
func TestEntriesAgreeWithLinks(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	for range 500 {
		if url := randomURL(random); judge(t, url, policy.Incoming, url) != "url" {
			t.Errorf("%s does not match itself", url)
		}
	}
}

func TestPageHasPresetsAndCauses(t *testing.T) {
	page := strings.Split(proxytest.ReadFile(t, "../../docs/checks.md"), "\n")
	var rows []string
	for _, p := range Presets {
		rows = append(rows, "| `"+p.Name+"` | `"+p.URL+"` |")
	}
	for cause := range Remedies {
		rows = append(rows, "| `"+string(cause)+"` |")
	}
	for _, row := range rows {
		if !slices.ContainsFunc(page, func(line string) bool { return strings.HasPrefix(line, row) }) {
			t.Errorf("the page lacks %s", row)
		}
	}
}
