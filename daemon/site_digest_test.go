package daemon

import (
	"slices"
	"testing"

	"sluice/console/backend"
	"sluice/policy"
	"sluice/tracking"
)

// A mailbox has one name, however a sender, an operator or a page writes its address. Lists,
// releases and the mail it got are found by that.
func TestMailboxHasOneName(t *testing.T) {
	p := newTestProgram(t, goodConfig(t, "aliases: {office@y.test: ann@y.test}\n"))
	s := p.site
	for given, want := range map[string]string{
		"Ann+Shop@Y.test":                "ann@y.test",
		"OFFICE@y.test":                  "ann@y.test",
		`"Ann Smith"@y.test`:             `"ann smith"@y.test`,
		`"ann"@y.test`:                   "ann@y.test",
		"o'neil@y.test":                  "o'neil@y.test",
		"x@M\u00fcnchen.test":            "x@xn--mnchen-3ya.test",
		tracking.QuoteAddress("a b@y.t"): `"a b"@y.t`,
	} {
		got := s.Mailbox(given)
		if got != want || s.Mailbox(got) != got {
			t.Errorf("%s is %s, and that is %s; want %s", given, got, s.Mailbox(got), want)
		}
		if m, err := policy.ParseMailbox(got); err != nil || !slices.Contains(s.Addresses(got), string(m.AppendAddress(nil))) {
			t.Errorf("%s: %v, with %v", got, err, s.Addresses(got))
		}
	}
}

// Whoever chooses a tenant's servers can neither probe this host's network nor send mail into it.
func TestServersInside(t *testing.T) {
	s := newTestProgram(t, goodConfig(t, "")).site
	known := s.FilePolicy().Route("y.test").Servers[0].Address
	for server, want := range map[string]bool{
		"127.0.0.1:8025": false, "[::1]:25": false, "10.1.2.3:25": false, "169.254.169.254:80": false, "[::ffff:127.0.0.1]:25": false, "0.0.0.0:25": false,
		known: true, "192.0.2.1:25": true,
	} {
		if err := s.Test(t.Context(), backend.ServerTest{Owner: "y.test", Server: server}); (err == nil) != want {
			t.Errorf("%s: %v", server, err)
		}
		if err := s.Test(t.Context(), backend.ServerTest{Owner: "y.test", Server: server, Inside: true}); err != nil {
			t.Errorf("%s, for an operator: %v", server, err)
		}
	}
}

// A domain without settings of its own has mail servers all the same.
func TestServersOfDomain(t *testing.T) {
	p := newTestProgram(t, goodConfig(t, ""))
	if got := p.site.File("y.test").Servers; len(got) != 1 {
		t.Errorf("the console shows %q", got)
	}
}
