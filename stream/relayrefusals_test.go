package stream_test

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"sluice/mail/dns"
	"sluice/policy"
	"sluice/test/smtptest"
)

func TestAllServersRefuse(t *testing.T) {
	t.Parallel()
	words := map[string]string{"a.test": "550 5.7.1 no lotteries", "b.test": "552 5.3.4 too large", "c.test": "550 5.7.1 no lotteries"}
	var many []string
	for i := range 10 {
		words[fmt.Sprint("d", i, ".test")] = fmt.Sprint("550 5.7.1 reason ", i, strings.Repeat(" and so on", 40))
		many = append(many, fmt.Sprint("p@d", i, ".test"))
	}
	h := startSmartHost(t, nil, withSettings(func(s *policy.Settings) {
		for domain, reply := range words {
			s.Relay.Routes = append(s.Relay.Routes, routeTo(startServer(t, func(c smtptest.Command) (a smtptest.Answer) {
				if c.Verb == "." {
					a.Reply = reply
				}
				return a
			}).Addr(), domain))
		}
	}))
	c := h.dial(schoolHost)
	for _, test := range []struct{ to, want []string }{
		{[]string{"p@a.test", "p@c.test"}, []string{"550 5.7.1 no lotteries"}},
		{[]string{"p@a.test", "q@a.test", "p@b.test", "p@c.test"}, []string{"554", "a.test, c.test: 550 5.7.1 no lotteries", "b.test: 552 5.3.4 too large"}},
		{many, []string{"550", "d0.test: 550 5.7.1 reason 0", "d7.test: 550 5.7.1 reason 7", "and 2 more refusals"}},
	} {
		got := attemptBy(c, "a@x.test", agenda, test.to...)[0]
		if !strings.HasPrefix(got, test.want[0]) || len(got) > 2000 || slices.ContainsFunc(test.want, func(w string) bool { return !strings.Contains(got, w) }) {
			t.Errorf("%q: %d octets, %q", test.to, len(got), got)
		}
	}
}

// Before the field has come, a bounce is taken for the first tenant's. Its true tenant has another route.
func TestRefusedAfterTheProof(t *testing.T) {
	t.Parallel()
	strict := startServer(t, func(c smtptest.Command) (a smtptest.Answer) {
		if c.Verb == "RCPT" {
			a.Reply = "550 5.1.1 nobody here"
		}
		return a
	})
	h := startSmartHost(t, nil, withSettings(func(s *policy.Settings) {
		own := routeTo(strict.Addr(), "strict.test")
		own.Tenant = "firm"
		s.Relay.Routes = append(s.Relay.Routes, own)
	}))
	const message = "X-Key: firm-key\r\n" + agenda
	c, last, left := h.dialTLS(cloudHost), map[string]string{}, []string{"p@strict.test", "p@far.test"}
	for attempt := 0; attempt < 4 && len(left) > 0; attempt++ {
		for i, r := range attemptBy(c, "", message, left...) {
			last[left[i]] = r
		}
		left = slices.DeleteFunc(left, func(to string) bool { return last[to][0] != '4' })
	}
	wantReplies(t, "in the end", []string{last["p@strict.test"], last["p@far.test"]}, "550 5.1.1 nobody here", "250")
	wantReplies(t, "alone", attemptBy(c, "", message, "q@strict.test"), "550 5.1.1 nobody here")
	if all := h.far.Messages(); len(all) != 1 || !slices.Equal(all[0].To, []string{"p@far.test"}) {
		t.Errorf("delivered: %+v", all)
	}
}

func TestSecretFieldNeverLeaves(t *testing.T) {
	t.Parallel()
	h := startSmartHost(t, nil, withSettings(func(s *policy.Settings) {
		s.Relay.Clients[0].Networks = hostOnly(cloudHost)
		s.Relay.Clients[2].FieldName = "X-School-Key"
	}))
	const secrets, body = "X-Key: firm-key\r\nx-school-key:\r\n school-key\r\n", "X-Key: stays\r\n"
	long := strings.Repeat("A: b\r\n", 50000)
	for i, test := range []struct {
		c         *smtptest.Client
		from, top string
	}{
		{h.dialTLS(cloudHost), "a@x.test", ""}, // the client without a field wins
		{h.dial(cloudHost), "a@x.test", long},
		{h.dialTLS(cloudHost), "f@y.test", ""}, // one field is the proof
	} {
		wantReplies(t, fmt.Sprint(i), attemptBy(test.c, test.from, test.top+secrets+agenda+body, "p@far.test"), "250")
		if got := string(stripTrace(t, h.far.Messages()[i].Content)); got != test.top+agenda+body {
			t.Errorf("%d: %q", i, strings.TrimPrefix(got, test.top))
		}
	}
}

// withRouteByMX has outgoing mail without a route of its own go to the MX hosts in these records, at a port of loopback.
func withRouteByMX(t *testing.T, port uint16, records ...string) func(*config) {
	resolver := dns.New(dns.Settings{Servers: []string{smtptest.StartDNS(t, records...).Addr}, Timeout: promiseGuard})
	t.Cleanup(resolver.Close)
	return func(c *config) {
		c.dns, c.Setup.Servers.Relay.SMTPPort = resolver, port
		c.Setup.Servers.Relay.PrivateNetworks = []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}
		before := c.more
		c.more = func(s *policy.Settings) {
			if before != nil {
				before(s)
			}
			s.Relay.Routes = slices.DeleteFunc(slices.Clone(s.Relay.Routes), func(rt policy.Route) bool { return rt.Domains[0] == "*" })
			s.Relay.Routes = append(s.Relay.Routes, policy.Route{Domains: []string{"*"}, MX: true, TLS: policy.TLSNone})
		}
	}
}

func TestOnlyTheClientReadsTheServersName(t *testing.T) {
	t.Parallel()
	h := startSmartHost(t, nil, withRouteByMX(t, 0, "lame.test. 60 IN MX 10 mx.gone.test."))
	c := h.dial(schoolHost)
	c.Do("MAIL FROM:<a@x.test>")
	for range 2 { // the second reply is from memory
		wantReplies(t, "no address", []string{c.Do("RCPT TO:<p@lame.test>")}, "451 4.4.3 mx.gone.test: Recipient's server not found")
	}
	wantReplies(t, "no domain", []string{c.Do("RCPT TO:<p@typo.test>")}, "550 5.1.2 typo.test: Recipient's domain does not exist")
	c.Do("RSET")
	for _, one := range h.records(1)[0].Recipients {
		if !strings.Contains(one.Reply, "Recipient's") || strings.Contains(one.Reply, ".test") {
			t.Errorf("the record has %q", one.Reply)
		}
	}
}
