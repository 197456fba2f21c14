package stream_test

import (
	"net/netip"
	"strings"
	"testing"

	"sluice/filter"
	"sluice/mail/dns"
	"sluice/policy"
	"sluice/test/smtptest"
)

// clientsFrom makes clients come from the addresses in their PROXY headers, and uses the DNS
// records in table.
func clientsFrom(t *testing.T, more func(*policy.Settings), table ...string) func(*config) {
	server := smtptest.StartDNS(t, table...)
	return func(c *config) {
		c.Listener.Proxy = []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}
		c.dns = dns.New(dns.Settings{Servers: []string{server.Addr}})
		c.more = more
	}
}

func dialFrom(t *testing.T, s *sluice, addr string) *smtptest.Client {
	t.Helper()
	c := smtptest.Dial(t, s.addr)
	c.Send("PROXY TCP4 " + addr + " 192.0.2.25 4711 25")
	c.Hello()
	return c
}

var named = []string{"7.2.0.192.in-addr.arpa. 60 IN PTR mail.x.test.", "mail.x.test. 60 IN A 192.0.2.7", "8.2.0.192.in-addr.arpa. 60 IN PTR mail.x.test."}

// A user rule about the client's host name waits for it, even in the first session from there.
func TestRuleWaitsForTheName(t *testing.T) {
	smtptest.CheckLeaks(t)
	s := startSluice(t, startServer(t, nil), clientsFrom(t, func(p *policy.Settings) {
		reject := policy.Reject
		p.Level.UserRules = []policy.UserRule{{Name: "n", When: `ptr == "mail.x.test"`, Action: &reject}}
	}, named...))
	for addr, want := range map[string]string{"192.0.2.7": "550 5.7.1 [user.n] *", "192.0.2.8": "250 *", "192.0.2.9": "250 *"} {
		c := dialFrom(t, s, addr)
		c.Send("MAIL FROM:<a@x.test>", "RCPT TO:<b@y.test>")
		c.Want("250 *", want)
		c.Quit()
	}
}

// If no rule needs the host name, nobody waits for it. The Received field has it once it is known.
func TestNameInReceived(t *testing.T) {
	smtptest.CheckLeaks(t)
	s := startSluice(t, startServer(t, nil), clientsFrom(t, nil, append(named, "9.2.0.192.in-addr.arpa. silent")...))
	for addr, want := range map[string]string{"192.0.2.7": "(mail.x.test [192.0.2.7])", "192.0.2.8": "(unknown [192.0.2.8])", "192.0.2.9": "(unknown [192.0.2.9])"} {
		if addr != "192.0.2.9" {
			if _, err := s.server.DNS.HostName(t.Context(), netip.MustParseAddr(addr)); err != nil {
				t.Fatal(err)
			}
		}
		n := len(s.up.Messages())
		c := dialFrom(t, s, addr)
		c.Envelope("a@x.test", "b@y.test")
		if got := c.Data("Subject: x\r\n\r\n"); !strings.HasPrefix(got, "250 ") {
			t.Fatal(got)
		}
		c.Quit()
		if m := s.messages(n + 1)[n]; !strings.Contains(string(m.Content), want) {
			t.Errorf("no %s in %.200s", want, m.Content)
		}
	}
}

// nameReader reports the client's host name that it is given with a message.
type nameReader struct{ names chan<- string }

func (nameReader) Name() string { return "names" }

func (r nameReader) Open(s *filter.Session, _ *filter.Envelope, _ *filter.Channel) filter.Scanner {
	r.names <- s.PTR
	return nil
}

// Scanners get the host name with each message, also if it was not in the cache when the client connected.
func TestContentModulesGetTheName(t *testing.T) {
	smtptest.CheckLeaks(t)
	names := make(chan string, 1)
	chain, err := filter.New(filter.Entry{Module: nameReader{names}})
	if err != nil {
		t.Fatal(err)
	}
	s := startSluice(t, startServer(t, nil), clientsFrom(t, nil, append(named, "9.2.0.192.in-addr.arpa. silent")...),
		func(c *config) { c.Setup.Chain = chain })
	for addr, want := range map[string]string{"192.0.2.7": "mail.x.test", "192.0.2.9": ""} {
		c := dialFrom(t, s, addr)
		for range 2 {
			c.Envelope("a@x.test", "b@y.test")
			if want != "" { // the answer has come before the data
				if _, err := s.server.DNS.HostName(t.Context(), netip.MustParseAddr(addr)); err != nil {
					t.Fatal(err)
				}
			}
			c.Data("Subject: x\r\n\r\n")
			if got := <-names; got != want {
				t.Errorf("%s: got %q, want %q", addr, got, want)
			}
		}
		c.Quit()
	}
}
