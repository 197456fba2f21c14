package e2e

import (
	"fmt"
	"strings"
	"testing"

	"sluice/test/smtptest"
)

func TestProtectedNamesTag(t *testing.T) {
	smtptest.CheckLeaks(t)
	const conf = `
hostname: mx.test
listeners: [{address: "127.0.0.1:0"}]
routes: [{domains: [y.test], servers: [{address: %q}], tls: none}]
domain_settings: {y.test: {protected_names: [{name: Ann Lee, addresses: [ann@x.test]}]}}
`
	large := strings.Repeat(strings.Repeat("0123456789", 7)+"\r\n", 5000)
	for _, c := range []struct {
		from, body string
		tagged     bool
	}{{"Ann Lee <ann@x.test>", "Hello\r\n", false}, {"Ann Lee <a@x.test>", "Hello\r\n", true}, {"Ann Lee <a@x.test>", large, true}} {
		s := startStandIn(t, conf)
		reply, _ := s.send(t, strings.Replace(ordinary, "<a@x.test>", c.from, 1)+"Subject: x\r\n\r\n"+c.body)
		got := s.server.Messages()
		if len(got) != 1 || strings.Contains(string(got[0].Content), "X-Spam-Flag: YES") != c.tagged {
			t.Errorf("%s, %d octets: %s, want tagged: %v", c.from, len(c.body), reply, c.tagged)
		}
	}
}

// check-config --connect warns of an MX that is not known.
func TestCheckExchangers(t *testing.T) {
	server := smtptest.StartDNS(t,
		"y.test. 60 IN MX 1 mx.test.", "y.test. 60 IN MX 2 alias.test.", "y.test. 60 IN MX 3 exempt.test.", "y.test. 60 IN MX 4 second.test.",
		"mx.test. 60 IN A 192.0.2.1", "alias.test. 60 IN A 192.0.2.1", "exempt.test. 60 IN A 192.0.2.2", "second.test. 60 IN A 192.0.2.3")
	conf := fmt.Sprintf(`
hostname: mx.test
listeners: [{address: "127.0.0.1:0"}]
routes: [{domains: [y.test, z.test, .y.test], servers: [{address: "127.0.0.1:9"}], tls: none}]
auth: {exempt: [192.0.2.2/32]}
dns: {servers: [%q], timeout: 1m}
`, server.Addr)
	_, out, _ := command(t, conf, "check-config", "--connect", "-")
	if strings.Count(out, "MX of") != 1 || !strings.Contains(out, "MX of y.test: warning: second.test [192.0.2.3] is neither") {
		t.Errorf("output:\n%s", out)
	}
	// Another pod delivers by itself, so its MX needs no exemption.
	for _, peer := range []string{"second.test", "second.test:7000", "192.0.2.3"} {
		pods := fmt.Sprintf("cluster: {secret: %s, peers: [%q]}\n", strings.Repeat("5e", 32), peer)
		if _, out, _ := command(t, conf+pods, "check-config", "--connect", "-"); strings.Contains(out, "MX of") || !strings.Contains(out, "127.0.0.1:9") {
			t.Errorf("with the peer %s:\n%s", peer, out)
		}
	}
}
