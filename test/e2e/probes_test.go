package e2e

import (
	"fmt"
	"strings"
	"testing"

	"sluice/test/smtptest"
)

// startChoosyServer starts a server whose reply to RCPT depends on a word in the domain.
func startChoosyServer(t *testing.T) *smtptest.Server {
	answers := map[string]smtptest.Answer{
		"denied": {Reply: "554 5.7.1 <i>Relay access denied"}, "later": {Reply: "454 4.7.1 Relay access denied"},
		"nobody": {Reply: "550 5.4.1 Recipient address rejected: Access denied"}, "tarpit": {Wait: make(chan struct{})},
		"foreign": {Reply: "550 5.1.1 Domain not hosted here"}, "full": {Reply: "452 4.5.3 Too many recipients"},
	}
	server := &smtptest.Server{Hook: func(c smtptest.Command) smtptest.Answer {
		for word, answer := range answers {
			if c.Verb == "RCPT" && strings.Contains(c.Line, word) {
				return answer
			}
		}
		return smtptest.Answer{}
	}}
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Close)
	return server
}

func TestConsoleTestsServersAndDomainsInForce(t *testing.T) {
	template, firms := startChoosyServer(t).Addr(), startChoosyServer(t).Addr()
	s := startFormSite(t, fmt.Sprintf(`routes:
  - {name: customers, servers: [{address: %q}], tls: none}
  - {domains: [firm.test, .firm.test], tenant: firm, servers: [{address: "SERVER"}], tls: none}
provision: {route: customers}
tenants: [{name: firm, may: {admins: [domains]}}]
`, template), ", {name: firm, token: firm-token-0123456789, role: admin, tenant: firm}")
	put := func(tenant, domains string, server *smtptest.Server, want ...string) string {
		t.Helper()
		list := strings.Join(strings.Fields(domains), `.test", "`)
		return s.operate(fmt.Sprintf(`PUT /tenants/%s?force=true {"domains": ["%s.test"], "servers": [%q]}`, tenant, list, server.Addr()), want...)
	}
	for i, c := range []struct {
		domains, status, want string
		asked                 int
	}{
		{"nobody", "200 ", "postmaster@nobody.test with “550 5.4.1 Recipient", 1},
		{"a b denied", "200 ", "refuses postmaster@denied.test", 3},
		{"denied0 z", "200 ", "refuses postmaster@denied0.test", 2},
		{"denied1 denied2", "400 ", "refuses postmaster@denied1.test", 2},
		{"denied1 denied2 denied3 denied4 denied5 denied6", "400 ", "not tested for denied5.test and 1 more", 4},
		{"nobody1 nobody2 nobody3 nobody4 nobody5", "200 ", "not tested for nobody5.test", 4},
		{"c tarpit y", "200 ", "not tested for tarpit.test and 1 more", 2},
		{"foreign", "400 ", "Domain not hosted", 1},
		{"e f full g", "200 ", "not tested for full.test and 1 more", 3},
	} {
		server := startChoosyServer(t)
		if put(fmt.Sprint("t", i), c.domains, server, c.status, c.want); c.status == "200 " {
			put(fmt.Sprint("t", i), c.domains, server, c.status) // it changes nothing, so it asks nothing
		}
		if got := countVerb(server, "RCPT"); got != c.asked {
			t.Errorf("%s: asked %d times, want %d", c.domains, got, c.asked)
		}
	}
	many := ""
	for i := range 103 {
		many += fmt.Sprintf(" d%03d", i)
	}
	busy := startChoosyServer(t)
	put("many", many, busy, "200 ", "too many domains: d020.test and 82 more")
	if mails, rcpts := countVerb(busy, "MAIL"), countVerb(busy, "RCPT"); mails != 2 || rcpts != 20 {
		t.Errorf("%d MAIL and %d RCPT, want one MAIL before saving and one after it for 20 domains", mails, rcpts)
	}
	for i := range 4 {
		put(fmt.Sprint("n", i), fmt.Sprint("nobody-", i), busy, "200 ")
	}
	put("second", "denied9 second", busy, "200 ", "refuses postmaster@denied9.test")
	put("t2", "denied0 later new", startChoosyServer(t), "200 ", "defers postmaster@later.test")

	s.press("operator", "/settings/tenant:t1?section=domains", 200, "refuses postmaster@denied.test", "servers", firms, "do", "try")
	s.press("operator", "/settings/tenant:t1?section=domains", 200, template+" refuses postmaster@denied.test", "reset", "servers")
	s.press("operator", "/tenants", 200, template+" refuses postmaster@denied7.test", "name", "shop", "domains", "denied7.test")
	s.operate(`PATCH /settings/tenant:firm {"servers": ["`+firms+`"]}`, "200 ", "Wildcard domains were not tested")
	s.dns.Set(t, `_sluice.denied8.test. 600 IN TXT "tenant=firm host=127.0.0.1"`)
	s.press("firm-token", "/domains/denied8.test?tenant=firm", 200, "A mail server refuses postmaster@denied8.test")
}
