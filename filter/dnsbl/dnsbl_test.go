package dnsbl

import (
	"bytes"
	"fmt"
	"log/slog"
	"net/netip"
	"strings"
	"testing"

	"sluice/filter"
	"sluice/filter/filtertest"
	"sluice/mail/dns"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/test/smtptest"
)

func score(s float64) *float64 { return &s }

// newModule returns a module that uses a name server with these records.
func newModule(t *testing.T, lists []ListSettings, table ...string) (*Module, *smtptest.DNS, *bytes.Buffer) {
	t.Helper()
	smtptest.CheckLeaks(t)
	server := smtptest.StartDNS(t, table...)
	resolver := dns.New(dns.Settings{Servers: []string{server.Addr}})
	t.Cleanup(resolver.Close)
	var log bytes.Buffer
	settings := Settings{Lists: lists, Resolver: resolver, Log: slog.New(slog.NewTextHandler(&log, nil))}
	if err := settings.Validate(); err != nil {
		t.Fatal(err)
	}
	m := New(settings)
	t.Cleanup(m.Retire)
	return m, server, &log
}

// A message is described by its client, sender and links.
type message struct{ ip, helo, from, links string }

func (one message) run(t *testing.T, m *Module) []policy.Finding {
	t.Helper()
	var from wire.Path
	if one.from != "" {
		var err error
		if from, err = wire.ParsePath(one.from); err != nil {
			t.Fatal(err)
		}
	}
	return filtertest.Run(t, m, filtertest.Message{
		Session:  filter.Session{Peer: netip.AddrPortFrom(netip.MustParseAddr(one.ip), 25), Helo: one.helo},
		Envelope: filter.Envelope{From: from},
		Content:  []byte("Subject: x\r\n\r\n"),
		Publish: func(ch *filter.Channel) {
			for url := range strings.FieldsSeq(one.links) {
				_, rest, _ := strings.Cut(url, "://")
				host, _, _ := strings.Cut(rest, "/")
				filter.Links.Publish(ch, filter.Link{URL: url, Host: host})
			}
		},
	}).Findings
}

func shown(findings []policy.Finding) string {
	var texts []string
	for _, f := range findings {
		texts = append(texts, fmt.Sprintf("%s %v (%s)", f.Rule, f.Score, f.Detail))
	}
	return strings.Join(texts, ", ")
}

func TestLists(t *testing.T) {
	m, _, log := newModule(t, []ListSettings{
		{Name: "zen", Zone: "zen.test", Ask: []string{IP}, Codes: map[string]float64{"127.0.0.2": 15, "127.0.0.10": 4}},
		{Name: "white", Zone: "white.test", Ask: []string{IP}, Codes: map[string]float64{"127.0.*.3": -5, "127.0.*.1": -1}},
		{Name: "dbl", Zone: "dbl.test", Ask: []string{From, Helo, PTR, Links}, Score: score(5)},
		{Name: "multi", Zone: "multi.test", Ask: []string{Links}, Bits: map[string]float64{"8": 3, "64": 7}},
		{Name: "hosts", Zone: "hosts.test", Ask: []string{Helo}, Names: Whole, Score: score(1)},
		{Name: "domains", Zone: "domains.test", Ask: []string{Helo}, Names: Registered, Score: score(1)},
		{Name: "ebl", Zone: "ebl.test", Ask: []string{Emails}, Hash: "sha1", Score: score(6)},
		{Name: "pages", Zone: "pages.test", Ask: []string{URLs}, Hash: "md5", Score: score(8)},
	},
		"2.2.0.192.zen.test. 60 IN A 127.0.0.2", `2.2.0.192.zen.test. 60 IN TXT "https://zen.test/192.0.2.2"`,
		"3.2.0.192.zen.test. 60 IN A 127.0.0.10", "3.2.0.192.zen.test. 60 IN A 127.0.0.2",
		"4.2.0.192.zen.test. 60 IN A 127.0.0.99", // a code without a score
		"1.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.8.b.d.0.1.0.0.2.zen.test. 60 IN A 127.0.0.10",
		"5.2.0.192.white.test. 60 IN A 127.0.10.3", "6.2.0.192.white.test. 60 IN A 127.0.5.1",
		"bad.test.dbl.test. 60 IN A 127.0.1.2", "host.good.test.dbl.test. 60 IN A 127.0.1.2",
		"7.2.0.192.in-addr.arpa. 60 IN PTR mail.bad.test.", "mail.bad.test. 60 IN A 192.0.2.7",
		"8.2.0.192.in-addr.arpa. 60 IN PTR mail.bad.test.", // the name does not have this address
		"7.2.0.192.dbl.test. 60 IN A 127.0.1.255",          // the list rejects queries about addresses
		"phish.test.multi.test. 60 IN A 127.0.0.8", "both.test.multi.test. 60 IN A 127.0.0.72", "other.test.multi.test. 60 IN A 127.0.0.4",
		"www.sub.test.hosts.test. 60 IN A 127.0.0.2", "www.sub.test.domains.test. 60 IN A 127.0.0.2",
		"sub2.test.hosts.test. 60 IN A 127.0.0.2", "sub2.test.domains.test. 60 IN A 127.0.0.2",
		// printf %s annex@gmail.com | sha1sum; printf %s short.test/a/b | md5sum
		"db4e17c0fd76bdf151e1b7ea5dd2ddc0c9fe8534.ebl.test. 60 IN A 127.0.0.2",
		"2ee4a9c46eb886dba2c735ef8a7073cf.pages.test. 60 IN A 127.0.0.2",
	)
	for _, tt := range []struct {
		message
		want string
	}{
		{message{"192.0.2.1", "mail.x.test", "a@x.test", "https://x.test/"}, ""},
		{message{"192.0.2.2", "mail.x.test", "a@x.test", ""}, "dnsbl.zen 15 (ip 127.0.0.2)"},
		{message{"::ffff:192.0.2.2", "mail.x.test", "", ""}, "dnsbl.zen 15 (ip 127.0.0.2)"},
		{message{"192.0.2.3", "mail.x.test", "", ""}, "dnsbl.zen 15 (ip 127.0.0.2)"},
		{message{"192.0.2.4", "mail.x.test", "", ""}, ""},
		{message{"2001:db8::1", "mail.x.test", "", ""}, "dnsbl.zen 4 (ip 127.0.0.10)"},
		{message{"192.0.2.5", "mail.x.test", "", ""}, "dnsbl.white -5 (ip 127.0.10.3)"},
		{message{"192.0.2.6", "mail.x.test", "", ""}, "dnsbl.white -1 (ip 127.0.5.1)"},
		{message{"192.0.2.7", "mail.x.test", "", ""}, "dnsbl.dbl 5 (ptr 127.0.1.2)"},
		{message{"192.0.2.8", "mail.x.test", "", ""}, ""},
		{message{"192.0.2.1", "MAIL.Bad.test.", "", ""}, "dnsbl.dbl 5 (helo 127.0.1.2)"},
		{message{"192.0.2.1", "[192.0.2.7]", "", ""}, ""},
		{message{"192.0.2.1", "localhost", "", ""}, ""},
		{message{"192.0.2.1", "x.test", "a@bad.test", ""}, "dnsbl.dbl 5 (from 127.0.1.2)"},
		{message{"192.0.2.1", "x.test", "a@good.test", "http://good.test/"}, ""},
		{message{"192.0.2.1", "x.test", "", "http://x.test/ http://host.good.test/"}, "dnsbl.dbl 5 (links 127.0.1.2)"},
		{message{"192.0.2.1", "x.test", "", "http://192.0.2.7/"}, ""},
		// A list gives one score, however many subjects it lists.
		{message{"192.0.2.7", "mail.bad.test", "a@bad.test", "https://bad.test/"}, "dnsbl.dbl 5 (ptr 127.0.1.2)"},
		{message{"192.0.2.1", "x.test", "", "https://phish.test/ https://both.test/ https://other.test/"}, "dnsbl.multi 7 (links 127.0.0.72)"},
		{message{"192.0.2.1", "www.sub.test", "", ""}, "dnsbl.hosts 1 (helo 127.0.0.2)"},
		{message{"192.0.2.1", "www.sub2.test", "", ""}, "dnsbl.domains 1 (helo 127.0.0.2)"},
		{message{"192.0.2.1", "x.test", "An.nex+spam@GoogleMail.com", ""}, "dnsbl.ebl 6 (emails 127.0.0.2)"},
		{message{"192.0.2.1", "x.test", "", "https://short.test/a/b?c=d"}, "dnsbl.pages 8 (urls 127.0.0.2)"},
	} {
		if got := shown(tt.run(t, m)); got != tt.want {
			t.Errorf("%+v: %s, want %s", tt.message, got, tt.want)
		}
	}
	if f := (message{ip: "192.0.2.2"}).run(t, m); f[0].Text != "Your server's address is on a block list: https://zen.test/192.0.2.2" {
		t.Errorf("text: %q", f[0].Text)
	}
	if log.Len() > 0 {
		t.Errorf("%s", log.String())
	}
}

// Lists are also queried about the sender's domains in the content, and about mail addresses in it,
// however it is cut.
func TestContent(t *testing.T) {
	m, server, _ := newModule(t, []ListSettings{
		{Name: "dbl", Zone: "dbl.test", Ask: []string{From, DKIM}, Score: score(5)},
		{Name: "ebl", Zone: "ebl.test", Ask: []string{Emails}, Hash: "sha1", Score: score(6)},
		{Name: "hbl", Zone: "_email.key.hbl.test", Ask: []string{Emails}, Hash: "sha256", Score: score(7)},
	})
	const spamhausVector = "F3PDGTMWU6LFIGDJC67YNIWRY5ZRM7ERLETNFO36QAEQPMBPW2DA"
	sha := func(address string) string { return hashes["sha1"](address) + ".ebl.test. 60 IN A 127.0.0.2" }
	long := strings.Repeat("x", 400)
	for _, tt := range []struct{ content, signer, listed, want string }{
		{"From: A <a@Bad.test>\r\n\r\n", "", "bad.test.dbl.test. 60 IN A 127.0.1.2", "dnsbl.dbl 5 (from 127.0.1.2)"},
		{"From: \"a@bad.test\" <a@x.test>\r\n\r\n", "", "bad.test.dbl.test. 60 IN A 127.0.1.2", ""},
		{"Subject: x\r\n\r\n", "bad.test", "bad.test.dbl.test. 60 IN A 127.0.1.2", "dnsbl.dbl 5 (dkim 127.0.1.2)"},
		{"Subject: x\r\n\r\n", "good.test", "bad.test.dbl.test. 60 IN A 127.0.1.2", ""},
		{"Reply-To: user@hbltest.com\r\n\r\n", "", strings.ToLower(spamhausVector) + "._email.key.hbl.test. 60 IN A 127.0.3.2", "dnsbl.hbl 7 (emails 127.0.3.2)"},
		{"Reply-To: b@y.test,\r\n C <C+x@y.test>\r\n\r\n", "", sha("c@y.test"), "dnsbl.ebl 6 (emails 127.0.0.2)"},
		{"Subject: x\r\n\r\nWrite to\r\nc@y.test.\r\n", "", sha("c@y.test"), "dnsbl.ebl 6 (emails 127.0.0.2)"},
		{"Subject: x\r\n\r\né" + long + "@y.test éc@y.test", "", sha("c@y.test"), "dnsbl.ebl 6 (emails 127.0.0.2)"},
		{"Subject: x\r\n\r\n" + long + "c@y.test @y.test c@y c@" + long + ".test", "", sha("c@y.test"), ""},
		{"Subject: x\r\nContent-Type: text/html\r\n\r\n<a href='mailto:c@y.test?subject=x'>me</a>", "", sha("c@y.test"), "dnsbl.ebl 6 (emails 127.0.0.2)"},
	} {
		server.Set(t, tt.listed)
		m.settings.Resolver.(*dns.Resolver).Set(dns.Settings{Servers: []string{server.Addr, server.Addr}}) // clears the cache
		m.settings.Resolver.(*dns.Resolver).Set(dns.Settings{Servers: []string{server.Addr}})
		found := filtertest.Cuts(t, m, filtertest.Message{
			Session: filter.Session{Peer: netip.MustParseAddrPort("192.0.2.1:25")},
			Content: []byte(tt.content),
			Publish: func(ch *filter.Channel) {
				filter.Identities.Publish(ch, filter.Identity{Method: "dkim", Result: "pass", Domain: tt.signer})
				filter.Identities.Publish(ch, filter.Identity{Method: "dkim", Result: "fail", Domain: "bad.test"})
				filter.SignaturesVerified.Publish(ch, struct{}{})
			},
		})
		if got := shown(found); got != tt.want {
			t.Errorf("%.60q: %s, want %s", tt.content, got, tt.want)
		}
	}
}

// A zone that leaves no room for a query would never be asked.
func TestZoneLeavesRoom(t *testing.T) {
	for _, c := range []struct {
		ask, hash string
		room      int
	}{{IP, "", 189}, {Emails, "sha1", 212}, {Emails, "sha256", 200}} {
		for _, length := range []int{c.room, c.room + 1} {
			s := Settings{Lists: []ListSettings{{Name: "l", Zone: strings.Repeat("z", length), Ask: []string{c.ask}, Hash: c.hash, Score: score(1)}}}
			if err := s.Validate(); (err == nil) != (length == c.room) {
				t.Errorf("%s %s, a zone of %d: %v", c.ask, c.hash, length, err)
			}
		}
	}
}
