package e2e

import (
	"fmt"
	"strings"
	"testing"

	"sluice/test/smtptest"
)

// authenticating is a configuration that also checks senders on this machine.
const authenticating = `
hostname: mx.test
listeners: [{address: "127.0.0.1:0"}]
routes: [{domains: [y.test], servers: [{address: %%q}], tls: none}]
auth: {exempt: []}
dns: {servers: [%q], timeout: 1m}
`

// TestForgedMail sends mail in the name of a domain whose DMARC policy is reject. From a
// domain that SPF confirms it is tagged, also if it is larger than the window.
func TestForgedMail(t *testing.T) {
	smtptest.CheckLeaks(t)
	server := smtptest.StartDNS(t)
	long := scanned("\r\n" + strings.Repeat(strings.Repeat("0123456789", 90)+"\r\n", 400))
	for _, c := range []struct{ spf, message, reply, results string }{
		{"v=spf1 ip4:127.0.0.1 -all", scanned(plain), "250 ", "spf=pass smtp.mailfrom=x.test; dkim=none; dmarc=fail header.from=sender.test policy.dmarc=reject"},
		{"v=spf1 ip4:127.0.0.1 -all", long, "250 ", "spf=pass smtp.mailfrom=x.test; dkim=none; dmarc=fail header.from=sender.test policy.dmarc=reject"},
		{"v=spf1 -all", scanned(plain), "550 5.7.26 [auth.forged] DMARC: ", ""},
		{"v=spf1 -all", long, "550 5.7.26 [auth.forged] DMARC: ", ""},
	} {
		server.Set(t, `x.test. 60 IN TXT "`+c.spf+`"`, `_dmarc.sender.test. 60 IN TXT "v=DMARC1; p=reject"`)
		s := startStandIn(t, fmt.Sprintf(authenticating, server.Addr))
		reply, _ := s.send(t, c.message)
		if !strings.HasPrefix(reply, c.reply) {
			t.Errorf("got %s, want %s", reply, c.reply)
		}
		results := ""
		for _, m := range s.server.Messages() {
			if !strings.Contains(string(m.Content), "X-Spam-Flag: YES") {
				t.Errorf("a message of %d octets is not tagged", len(c.message))
			}
			_, after, _ := strings.Cut(string(m.Content), "Authentication-Results: mx.test; ")
			results, _, _ = strings.Cut(strings.ReplaceAll(after, "\r\n\t", " "), "\r\n")
		}
		if results != c.results {
			t.Errorf("results %q, want %q", results, c.results)
		}
	}
}

// Only with --online does scan ask DNS.
func TestScanOnline(t *testing.T) {
	server := smtptest.StartDNS(t, `x.test. 60 IN TXT "v=spf1 ip4:192.0.2.1 -all"`, `_dmarc.sender.test. 60 IN TXT "v=DMARC1; p=reject"`)
	dir := files(t, map[string]string{"m": scanned(plain)})
	set := []string{"--set", "dns.servers=" + server.Addr, "--set", "dns.timeout=1m", "--from", "a@x.test", dir}
	if _, out, _ := results(t, "", append(set, "--ip", "192.0.2.1")...); len(out) != 1 || out[0].Auth != nil || len(server.Asked()) > 0 {
		t.Errorf("offline: %+v", out)
	}
	_, out, _ := results(t, "", append(set, "--online", "--ip", "192.0.2.1")...)
	a := out[0].Auth
	if a == nil || a.SPF.Result != "pass" || len(a.DKIM) != 0 || a.DMARC.Result != "fail" || a.DMARC.Policy != "reject" {
		t.Errorf("online: %+v", out)
	}
	_, text, _ := command(t, "", append([]string{"scan", "--online", "--ip", "192.0.2.9"}, set...)...)
	for _, want := range []string{"reject by auth.forged", "spf    fail  x.test\n", "dmarc  fail  sender.test (asks for reject)\n"} {
		if !strings.Contains(text, want) {
			t.Errorf("%q is not in\n%s", want, text)
		}
	}
}
