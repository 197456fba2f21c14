package connection

import (
	"net/netip"
	"strings"
	"testing"

	"sluice/filter"
	"sluice/filter/filtertest"
	"sluice/mail/dns"
	"sluice/policy"
	"sluice/test/smtptest"
)

// newModule returns a module for the host mx.test that uses a name server with these records.
func newModule(t *testing.T, table ...string) *Module {
	t.Helper()
	smtptest.CheckLeaks(t)
	server := smtptest.StartDNS(t, table...)
	resolver := dns.New(dns.Settings{Servers: []string{server.Addr}})
	t.Cleanup(resolver.Close)
	return New(Settings{
		Hostname: "mx.test", Resolver: resolver,
		Exempt: []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")},
	})
}

func from(ip, helo string) filter.Session {
	return filter.Session{Peer: netip.AddrPortFrom(netip.MustParseAddr(ip), 4711), Helo: helo}
}

// found returns the rules that a session breaks, without the module's name.
func found(t *testing.T, m *Module, s filter.Session) string {
	t.Helper()
	r := filtertest.Run(t, m.Entry().Module, filtertest.Message{Session: s, Envelope: filter.Envelope{Recipients: make([]filter.Recipient, 1)}})
	return shown(append(r.Findings, r.Recipients[0]...))
}

func shown(findings []policy.Finding) string {
	return strings.ReplaceAll(strings.Join(filtertest.Rules(findings), " "), "connection.", "")
}

func TestNames(t *testing.T) {
	m := newModule(t,
		"mx.test. 60 IN A 203.0.113.1", "mx.test. 60 IN AAAA 2001:db8:25::1",
		"1.113.0.203.in-addr.arpa. 60 IN PTR mx.test.",
		"7.2.0.192.in-addr.arpa. 60 IN PTR mail.x.test.", "mail.x.test. 60 IN A 192.0.2.7",
		"8.2.0.192.in-addr.arpa. 60 IN PTR mail.x.test.",
		"9.2.0.192.in-addr.arpa. 60 IN PTR 192-0-2-9.dsl.isp.test.", "192-0-2-9.dsl.isp.test. 60 IN A 192.0.2.9",
		"10.2.0.192.in-addr.arpa. 60 IN PTR 192-0-2-10.dsl.isp.test.",
		"11.2.0.192.in-addr.arpa. 60 IN PTR .", "12.2.0.192.in-addr.arpa. SERVFAIL",
		"7.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.8.b.d.0.1.0.0.2.ip6.arpa. 60 IN PTR six.x.test.", "six.x.test. 60 IN AAAA 2001:db8::7",
		"broken.test. SERVFAIL",
	)
	for _, tt := range []struct{ ip, helo, want string }{
		{"192.0.2.7", "mail.x.test", ""},
		{"::ffff:192.0.2.7", "MAIL.x.test.", ""},
		{"2001:db8::7", "six.x.test", ""},
		// The HELO name need not be that of the address.
		{"192.0.2.7", "six.x.test", ""},

		{"192.0.2.6", "mail.x.test", "ptr_missing"},
		{"192.0.2.8", "mail.x.test", "ptr_unconfirmed"},
		{"192.0.2.9", "mail.x.test", "ptr_generated"},
		{"192.0.2.10", "mail.x.test", "ptr_unconfirmed ptr_generated"},
		{"192.0.2.11", "mail.x.test", "ptr_missing"},
		{"192.0.2.12", "mail.x.test", ""}, // DNS does not answer

		{"192.0.2.7", "", "helo_missing"},
		{"192.0.2.7", "localhost", "helo_form"},
		{"192.0.2.7", "Ann's laptop", "helo_form"},
		{"192.0.2.7", "ann mail.x.test", "helo_form"},
		{"192.0.2.7", "[mail.x.test]", "helo_form"},
		{"192.0.2.7", "EXCH01.firm.local", "helo_unknown"},
		{"192.0.2.7", strings.Repeat("x", 200) + ".test", "helo_unknown"},
		{"192.0.2.7", "mail.broken.test", ""},

		{"192.0.2.7", "[192.0.2.7]", ""},
		{"192.0.2.7", "192.0.2.7", "helo_form"},
		{"2001:db8::7", "[IPv6:2001:db8::7]", ""},
		{"2001:db8::7", "[ipv6:2001:DB8:0::7]", ""},
		{"2001:db8::7", "[2001:db8::7]", ""},
		{"192.0.2.7", "[IPv6:::ffff:192.0.2.7]", ""},
		{"192.0.2.7", "[192.168.0.7]", "helo_address"},
		{"192.0.2.7", "[ffff:fff:fff:ffff:ffff:ffff:ff::]", "helo_address"},

		{"192.0.2.7", "MX.test", "helo_ours"},
		{"192.0.2.7", "[203.0.113.1]", "helo_ours"},
		{"192.0.2.7", "203.0.113.1", "helo_ours"},
		{"192.0.2.7", "[IPv6:2001:db8:25::1]", "helo_ours"},
		{"203.0.113.1", "mx.test", ""}, // a server behind the same address as we

		{"10.1.2.3", "printer", ""},
	} {
		if got := found(t, m, from(tt.ip, tt.helo)); got != tt.want {
			t.Errorf("%s %q: %s, want %s", tt.ip, tt.helo, got, tt.want)
		}
	}
	hidden := from("192.0.2.6", "localhost")
	hidden.Hidden = true
	if got := found(t, m, hidden); got != "" {
		t.Errorf("behind a balancer: %s", got)
	}
}

// If DNS does not answer, there is no finding.
func TestDeadDNS(t *testing.T) {
	for _, habit := range []string{". silent", ". SERVFAIL", ". REFUSED"} {
		m := newModule(t, habit)
		m.settings.Timeout = 1 // 1 ns, as there will be no answer
		for _, helo := range []string{"mail.x.test", "mx.test"} {
			if got := found(t, m, from("192.0.2.7", helo)); got != "" {
				t.Errorf("%s: %s: %s", habit, helo, got)
			}
		}
	}
}

func TestGenerated(t *testing.T) {
	for _, tt := range []struct {
		ip, name string
		want     bool
	}{
		{"192.0.2.9", "192-0-2-9.dsl.isp.com", true},
		{"192.0.2.9", "9.2.0.192.bc.googleusercontent.com", true},
		{"192.0.2.9", "ec2-192-0-2-9.eu-west-1.compute.amazonaws.com", true},
		{"192.0.2.9", "192000002009.isp.co.uk", true},
		{"192.0.2.9", "pc0000209.dip0.isp.de", true},
		{"192.0.2.9", "cpe-2-9.res.isp.com", true},
		{"192.0.2.9", "pool9.isp.com", true},

		{"192.0.2.9", "mail.example.com", false},
		{"192.0.2.9", "example.com", false},
		{"192.0.2.9", "com", false},
		{"192.0.2.9", "", false},
		{"192.0.2.9", "a2-9.smtp-out.example.com", false},
		{"192.0.2.9", "mail-192-0-2-9.example.com", false},
		{"192.0.2.9", "192-0-2-9.static.isp.com", false},
		{"192.0.2.9", "pool8.isp.com", false},
		{"192.0.2.9", "web9.example.com", false},
		{"108.174.3.203", "maile-bc.example.com", false},
		{"192.0.2.9", "host.dynamic-9.com", false}, // a company's name
		{"192.0.2.9", "host.dyn-192-0-2-9.online", false},
		{"2001:db8::9", "9.pool.isp.com", false},
	} {
		if got := generated(tt.name, netip.MustParseAddr(tt.ip)); got != tt.want {
			t.Errorf("%s: %v", tt.name, got)
		}
	}
}

func FuzzNames(f *testing.F) {
	for _, s := range []string{"[IPv6:2001:db8::1]", "[", "]", "192-0-2-9.dsl.isp.com", "999999999999999999999.x.y", ".", "..", "a.ck", "[fe80::1%eth0]"} {
		f.Add(s)
	}
	client := netip.MustParseAddr("192.0.2.9")
	f.Fuzz(func(t *testing.T, name string) {
		if generated(name, client) && !strings.Contains(name, ".") {
			t.Error("a name without a domain")
		}
		if a, bracketed := addressOf(name); a.IsValid() && !bracketed && strings.HasSuffix(name, "]") && strings.HasPrefix(name, "[") {
			t.Error("brackets not seen")
		}
	})
}
