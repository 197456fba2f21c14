package tracking

import (
	"strings"
	"testing"
)

// Rules with similar names find different things, or the opposite.
func TestExplain(t *testing.T) {
	for rule, want := range map[string]string{
		"headers.from_address": "hides the real address",
		"headers.from_cheap":   "domain",
		"headers.from_symbols": "unusual characters",
		"reputation.bad":       "sent spam",
		"reputation.good":      "sent good mail",
		"learned.good":         "good mail",
		"auth.author":          "has confirmed",
		"smtp.tls_version":     "encrypted connection",
		"dnsbl.surbl":          "a link in it",
		"links.failed":         "could not be checked",
		"cards.size":           "more in it than can be checked",
	} {
		if got := Explain(rule); !strings.Contains(got.Why, want) || got.Told == "" {
			t.Errorf("%s: %+v, want %q", rule, got, want)
		}
	}
	if got := Explain("cards.number"); got.Why != "" || got.Told != "" {
		t.Errorf("a module's own rule: %+v", got)
	}
	for rule, want := range map[string]bool{"connection.helo_ours": true, "greylist.new": true, "spamd.spam": true, "spamd.size": false, "banned.word": false} {
		if Explain(rule).AboutSender != want {
			t.Errorf("%s: AboutSender is not %t", rule, want)
		}
	}
}
