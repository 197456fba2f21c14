package e2e

import (
	"fmt"
	"strings"
	"testing"

	"sluice/test/smtptest"
)

// fromOutside is a configuration that treats loopback addresses like those of the internet.
const fromOutside = `
hostname: mx.test
listeners: [{address: "127.0.0.1:0"}]
routes: [{domains: [y.test, z.test], servers: [{address: %%q}], tls: none}]
dns: {servers: [%q], timeout: 1m}
auth: {exempt: []}
limits: {exempt: []}
`

// Findings about a connection decide the reply to RCPT, by the recipient's settings.
func TestConnections(t *testing.T) {
	smtptest.CheckLeaks(t)
	server := smtptest.StartDNS(t,
		"7.0.0.127.in-addr.arpa. 60 IN PTR mail.x.test.", "mail.x.test. 60 IN A 127.0.0.7", "mx.test. 60 IN A 127.0.0.1",
	)
	const rates = "connection: {per_address: {sessions: 1/1h}}\n"
	for name, tt := range map[string]struct{ more, from, helo, to, want string }{
		"named":            {"", "127.0.0.7", "mail.x.test", "b@y.test", "250 *"},
		"nameless":         {"", "127.0.0.8", "localhost", "b@y.test", "250 *"},
		"in sum":           {"thresholds: {reject: 3.5}\n", "127.0.0.8", "mx.test", "b@y.test", "550 5.7.1 [connection.helo_ours] Your server gives our name at HELO (id=*"},
		"rejected":         {"rules: {connection.ptr_missing: {action: reject}}\n", "127.0.0.8", "x.test", "b@y.test", "550 5.7.25 [connection.ptr_missing] Your server's address has no host name*"},
		"deferred":         {"rules: {connection.ptr_missing: {action: defer}}\n", "127.0.0.8", "x.test", "b@y.test", "451 4.7.25 [connection.ptr_missing] *"},
		"shadow":           {"rules: {connection.ptr_missing: {action: reject, shadow: true}}\n", "127.0.0.8", "x.test", "b@y.test", "250 *"},
		"one domain":       {"domain_settings: {z.test: {rules: {connection.ptr_missing: {action: reject}}}}\n", "127.0.0.8", "x.test", "b@y.test", "250 *"},
		"forgiven":         {"rules: {connection.ptr_missing: {action: reject}}\nallow: [{sender: x.test, rules: [connection.ptr_missing]}]\n", "127.0.0.8", "x.test", "b@y.test", "250 *"},
		"rate":             {rates, "127.0.0.7", "mail.x.test", "b@y.test", "451 4.7.0 [connection.session_rate] Too many connections from 127.0.0.7/32, try again later (id=*"},
		"rate, off":        {rates + "rules: {connection.session_rate: {off: true}}\n", "127.0.0.7", "mail.x.test", "b@y.test", "250 *"},
		"rate, shadow":     {rates + "rules: {connection.session_rate: {shadow: true}}\n", "127.0.0.7", "mail.x.test", "b@y.test", "250 *"},
		"all in shadow":    {rates + "shadow: true\n", "127.0.0.7", "mail.x.test", "b@y.test", "250 *"},
		"rate, reject":     {rates + "rules: {connection.session_rate: {action: reject}}\n", "127.0.0.7", "mail.x.test", "b@y.test", "550 5.7.0 [connection.session_rate] *"},
		"rate, allowed":    {rates + "allow: [127.0.0.7/32]\n", "127.0.0.7", "mail.x.test", "b@y.test", "250 *"},
		"rate, postmaster": {rates, "127.0.0.7", "mail.x.test", "postmaster@y.test", "250 *"},
	} {
		t.Run(name, func(t *testing.T) {
			s := startStandIn(t, fmt.Sprintf(fromOutside, server.Addr)+tt.more)
			for _, want := range []string{"*", tt.want} { // by RCPT the first session has been counted
				c := smtptest.Dial(t, s.addr, tt.from)
				c.Want("220 *")
				c.Send("EHLO " + tt.helo)
				c.Want("250 *")
				c.Send("MAIL FROM:<a@x.test>", "RCPT TO:<"+tt.to+">")
				c.Want("250 *", want)
				c.Quit()
			}
		})
	}
}

// A finding about the name in HELO holds until the client gives another name.
func TestHeloAgain(t *testing.T) {
	smtptest.CheckLeaks(t)
	s := startStandIn(t, fmt.Sprintf(fromOutside, smtptest.StartDNS(t).Addr)+"rules: {connection.helo_form: {action: reject}}\n")
	c := smtptest.Dial(t, s.addr)
	c.Want("220 *")
	for _, tt := range []struct{ hello, want string }{
		{"EHLO localhost", "550 *"}, {"HELO localhost", "550 *"}, {"HELO mail.x.test", "250 *"}, {"EHLO localhost", "550 *"},
	} {
		c.Send(tt.hello)
		c.Want("250 *")
		c.Send("MAIL FROM:<a@x.test>", "RCPT TO:<b@y.test>")
		c.Want("250 *", tt.want)
	}
	c.Quit()
}

// scan also judges a sender's host name if it may ask the DNS, and has no rate limits for files.
func TestScanAsksForTheHostName(t *testing.T) {
	server := smtptest.StartDNS(t)
	dir := files(t, map[string]string{"1": scanned(plain), "2": scanned(plain)})
	_, out, _ := command(t, "", "scan", "--online", "--ip", "192.0.2.9", "--from", "a@x.test",
		"--set", "dns.servers="+server.Addr, "--set", "dns.timeout=1m", "--set", "connection.per_address.messages=1/1h", dir)
	if strings.Count(out, "connection.ptr_missing") != 2 || strings.Count(out, "connection.") != 2 {
		t.Error(out)
	}
}
