package antivirus

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"sluice/policy"
)

// A relay client has logged in, also when its mail for a colleague is scanned as incoming mail.
func TestAdvisersKnowARelayClient(t *testing.T) {
	for _, p := range []policy.Provenance{{}, {Direction: policy.Outgoing, Client: "shop"}, {Direction: policy.Incoming, Client: "shop"}} {
		s, header := sender, http.Header{}
		s.Provenance = p
		mail := Mail{Session: &s}
		if mail.describe(header); header.Get("User") != p.Client {
			t.Errorf("%+v: rspamd gets the user %q", p, header.Get("User"))
		}
		if trace := mail.formatTrace("mx.test", time.Time{}); strings.Contains(trace, "ESMTPSA") != (p.Client != "") {
			t.Errorf("%+v: spamd gets %q", p, trace)
		}
		if got := new(milter).macros(mail)["{auth_authen}"]; got != p.Client {
			t.Errorf("%+v: a milter gets the login %q", p, got)
		}
	}
}
