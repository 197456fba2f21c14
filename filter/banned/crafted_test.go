package banned

import (
	"fmt"
	"strings"
	"testing"

	"sluice/policy"
	"sluice/policy/banlist"
)

func TestBanReachesThroughGoogleInEachCountry(t *testing.T) {
	to := recipients(newPolicy(t), "ann@school.test")
	for link, want := range map[string]bool{"www.google.co.uk/amp/s/evil.test/a": true, "google.de/url?q=https://evil.test": true, "google.pages.dev/amp/s/evil.test": false} {
		if got := scan(t, to, "Subject: a\r\n\r\nhttps://"+link+"\r\n", 100); (got != "") != want {
			t.Errorf("%s: %q", link, got)
		}
	}
}

// BenchmarkCraftedLinks reads 100 links to a host, without and with a banned page there.
func BenchmarkCraftedLinks(b *testing.B) {
	for _, c := range []struct{ name, rest string }{
		{"dots", "?a" + strings.Repeat("&.", 150) + "a"},
		{"long", "?a" + strings.Repeat("&.", 1500) + "a"},
		{"tracking", "?a" + strings.Repeat("&usp.", 60) + "a"},
		{"fields", "?a" + strings.Repeat("&I%25", 600)},
		{"escapes", strings.Repeat("%C3%BC", 500)},
		{"document", strings.Repeat("x", 250) + "/d/e"},
	} {
		message := "Subject: a\r\n\r\n"
		for i := range 100 {
			message += fmt.Sprintf("https://docs.google.com/forms/a/%d%s\r\n", i, c.rest)
		}
		for _, links := range [][]string{nil, {"page:docs.google.com/forms/a"}} {
			p, err := policy.New(policy.Settings{Level: policy.Level{Banned: banlist.Entries{Links: links}}})
			if err != nil {
				b.Fatal(err)
			}
			b.Run(fmt.Sprintf("%s/bans=%d", c.name, len(links)), func(b *testing.B) {
				for b.Loop() {
					scan(b, recipients(p, "ann@school.test"), message, 32<<10)
				}
			})
		}
	}
}
