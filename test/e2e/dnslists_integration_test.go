//go:build integration

package e2e

import (
	"fmt"
	"testing"

	"sluice/test/smtptest"
)

const listed = `
hostname: mx.test
listeners: [{address: "127.0.0.1:0"}]
routes: [{domains: [y.test, z.test], servers: [{address: %%q}], tls: none}]
dns: {servers: [%q], timeout: 2s}
auth: {enabled: false, exempt: []}
dns_lists:
  - {name: zen, zone: zen.test, codes: {"127.0.0.2": 15, "127.0.0.10": 4}}
  - {name: dbl, zone: dbl.test, ask: [from, helo, ptr, links], score: 5}
  - {name: white, zone: white.test, score: -8}
`

// A listed client is refused at RCPT, by the recipient's settings and before any server
// is asked. The lists are served by rbldnsd, as most lists are.
func TestDNSLists(t *testing.T) {
	smtptest.CheckLeaks(t)
	lists := smtptest.StartRbldnsd(t,
		smtptest.Zone{Name: "zen.test", Type: "ip4set", Data: ":127.0.0.2:See https://zen.test/$\n127.0.0.2\n127.0.0.7\n127.0.0.5 :127.0.0.10:\n127.0.0.6\n"},
		smtptest.Zone{Name: "dbl.test", Type: "dnset", Data: ":127.0.1.2:\ntest\n.spam.test\n"},
		smtptest.Zone{Name: "white.test", Type: "ip4set", Data: "127.0.0.6\n127.0.0.2\n"},
	)
	for name, tt := range map[string]struct{ more, from, helo, sender, to, want string }{
		"clean":       {"", "127.0.0.9", "x.test", "a@x.test", "b@y.test", "250 *"},
		"listed":      {"", "127.0.0.7", "x.test", "a@x.test", "b@y.test", "550 5.7.1 [dnsbl.zen] Your server's address is on a block list: See https://zen.test/127.0.0.7 (id=*"},
		"below":       {"", "127.0.0.5", "x.test", "a@x.test", "b@y.test", "250 *"},
		"in sum":      {"thresholds: {reject: 9}\n", "127.0.0.5", "mail.spam.test", "a@spam.test", "b@y.test", "550 5.7.1 [dnsbl.dbl] *"},
		"allowed":     {"", "127.0.0.6", "x.test", "a@x.test", "b@y.test", "250 *"},
		"off":         {"rules: {dnsbl.zen: {off: true}}\n", "127.0.0.7", "x.test", "a@x.test", "b@y.test", "250 *"},
		"shadow":      {"rules: {dnsbl.zen: {shadow: true}}\n", "127.0.0.7", "x.test", "a@x.test", "b@y.test", "250 *"},
		"scored":      {"rules: {dnsbl.zen: {score: 3}}\n", "127.0.0.7", "x.test", "a@x.test", "b@y.test", "250 *"},
		"deferred":    {"rules: {dnsbl.zen: {action: defer, score: 0}}\n", "127.0.0.5", "x.test", "a@x.test", "b@y.test", "451 4.7.1 [dnsbl.zen] *"},
		"other words": {"rules: {dnsbl.zen: {text: Write to us by letter}}\n", "127.0.0.7", "x.test", "a@x.test", "b@y.test", "550 5.7.1 [dnsbl.zen] Write to us by letter (id=*"},
		"one domain":  {"domain_settings: {z.test: {thresholds: {reject: 0}}}\n", "127.0.0.7", "x.test", "a@x.test", "b@z.test", "250 *"},
		"allow list":  {"allow: [x.test]\n", "127.0.0.7", "x.test", "a@x.test", "b@y.test", "250 *"},
	} {
		t.Run(name, func(t *testing.T) {
			s := startStandIn(t, fmt.Sprintf(listed, lists)+tt.more)
			c := smtptest.Dial(t, s.addr, tt.from)
			c.Want("220 *")
			c.Send("EHLO " + tt.helo)
			c.Want("250 *")
			c.Send("MAIL FROM:<"+tt.sender+">", "RCPT TO:<"+tt.to+">")
			c.Want("250 *", tt.want)
			c.Quit()
		})
	}
}
