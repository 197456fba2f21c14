package daemon

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"sluice/mail/dkim/signing"
	"sluice/policy"
	"sluice/test/proxytest"
	"sluice/test/smtptest"
)

// Who connects: the servers of school.test and firm.test, a service that school.test's SPF record names, and a stranger.
const schoolServer, firmServer, shopServer, farServer = "127.0.0.1", "127.0.2.2", "127.0.2.3", "127.0.2.4"

// A forwardingPlace has what differs between tests. Empty addresses are chosen.
type forwardingPlace struct {
	relay, school string // the relay listener, and the server of school.test
	more          string // further settings
}

// startForwarding starts a program with the settings of "Forwarding" in mailboxes.md. Only school.test forwards.
func startForwarding(t *testing.T, at forwardingPlace) *smartHost {
	t.Helper()
	key := makeSigningKey(t, signing.RSA)
	h := startHostWith(t, func(dns, remote string) string {
		return fmt.Sprintf(`hostname: mx.school.test
admin: {address: "127.0.0.1:0"}
listeners: [{name: in, address: "127.0.0.1:0"}, {name: out, address: %q, relay: true}]
dns: {servers: [%q], timeout: 1m}
auth: {exempt: [127.0.2.9/32]}
greylist: off
thresholds: {reject: 1000}
routes:
  - {domains: [school.test], tenant: school, servers: [{address: %q}], tls: none}
  - {domains: [firm.test, shop.school.test], tenant: firm, servers: [{address: %[4]q}], tls: none}
relay:
  clients: [{name: school, tenant: school, networks: [%[6]s]}, {name: firm, tenant: firm, networks: [%[7]s]}]
  routes: [{domains: ["*"], servers: [{address: %[4]q}], tls: none}]
  dkim: [{domain: school.test, selector: s, key: %[5]q}, {domain: firm.test, selector: s, key: %[5]q}]
`, cmp.Or(at.relay, "127.0.0.2:0"), dns, cmp.Or(at.school, remote), remote, key, schoolServer, firmServer) +
			guideBlock(t, "mailboxes.md", "## Forwarding", "yaml") + "  - name: firm\n" + at.more
	})
	h.publishForwardingZone()
	return h
}

// guideBlock returns the first block of code of a kind in a guide.
func guideBlock(t *testing.T, guide, heading, kind string) string {
	t.Helper()
	_, text, _ := strings.Cut(proxytest.ReadFile(t, "../docs/"+guide), heading+"\n")
	m := regexp.MustCompile("(?s)\n\n```" + kind + "\n(.*?)```").FindStringSubmatch("\n" + text)
	if m == nil {
		t.Fatalf("%s has no block %q", guide, kind)
	}
	return m[1]
}

func (h *smartHost) publishForwardingZone(more ...string) {
	more = append(more, `school.test. IN TXT "v=spf1 ip4:`+shopServer+` -all"`, `_dmarc.school.test. IN TXT "v=DMARC1; p=none"`,
		`far.test. IN TXT "v=spf1 ip4:`+farServer+` -all"`)
	for _, k := range h.site.Config().Keyring.Keys() {
		more = append(more, k.ZoneLine())
	}
	h.dns.Set(h.t, more...)
}

// sendFrom sends a message from an address to the listener "in" or "out", and returns the reply that counts.
func (h *smartHost) sendFrom(client, listener, from, to, message string) string {
	h.t.Helper()
	for _, s := range h.sockets {
		if s.Name == listener {
			c := smtptest.Dial(h.t, s.Addr().String(), client)
			defer c.Close()
			c.Hello()
			c.Do("MAIL FROM:<" + from + ">")
			if reply := c.Do("RCPT TO:<" + to + ">"); reply[0] != '2' {
				return "RCPT " + reply
			}
			reply := c.Data(message)
			if reply[0] == '2' {
				c.Do("QUIT") // modules learn from a message after its reply, and before the next command
			}
			return reply
		}
	}
	return ""
}

// deliverFrom is sendFrom for a message that must arrive. It returns that as a server would forward it.
func (h *smartHost) deliverFrom(client, listener, from, to, message string) string {
	h.t.Helper()
	if reply := h.sendFrom(client, listener, from, to, message); reply[0] != '2' {
		h.t.Fatalf("from %s to %s: %s", from, to, reply)
	}
	return "Received: from mx.school.test by mail.school.test; Mon, 01 Jun 2026 10:00:00 +0000\r\n" + string(h.last())
}

// wantForward checks what becomes of a message from the school's server. want begins a refusal, or is "250" and the signers.
func (h *smartHost) wantForward(what, from, message, want string) {
	h.t.Helper()
	got := h.sendFrom(schoolServer, "out", from, "pat@far.test", message)
	if got[0] == '2' {
		got = strings.TrimSpace("250 " + h.signers(h.last()))
	}
	if got != want && (want[0] == '2' || !strings.HasPrefix(got, want)) {
		h.t.Errorf("%s, from <%s>: %s, want %s", what, from, got, want)
	}
}

func letterOf(author string) string {
	return "From: " + author + "\r\nTo: parents@school.test\r\nSubject: Fees\r\nMessage-ID: <" + rand.Text() + "@any.test>\r\n\r\nPlease pay.\r\n"
}

const head, srs = "head@school.test", "SRS0=ab12=QX=far.test=x@school.test"

func TestForwardedMailGainsNoProof(t *testing.T) {
	for name, more := range map[string]string{"held": "", "flowing": "lookahead: 0\n", "shadow": "shadow: true\n"} {
		t.Run(name, func(t *testing.T) {
			h := startForwarding(t, forwardingPlace{more: more})
			letterOf := func(author string) string { return letterOf(author) + strings.Repeat("More than one read.\r\n", 8000) }
			const claim = "Received: from a.test by mx.school.test (Sluice) with ESMTP id 1.1 (author=proven); date\r\n"
			forgery := h.deliverFrom(farServer, "in", "x@far.test", "parents@school.test", claim+letterOf(head))
			h.wantForward("a forgery", "x@far.test", forgery, "250")
			for _, from := range []string{srs, head, "x@mail.school.test", ""} {
				h.wantForward("a forgery", from, forgery, "550 5.7.1 [outgoing.forged]")
			}
			h.wantForward("the same as an attachment", head, strings.Replace(letterOf(head), "\r\n\r\n", "\r\nContent-Type: message/rfc822\r\n\r\n"+forgery, 1), "250 school.test")
			if name != "shadow" {
				stripped := regexp.MustCompile(`(?m)^Received:.*\n(\t.*\n)*`).ReplaceAllString(forgery, "")
				h.wantForward("without Received", "x@far.test", stripped, "250")
			}
			unchecked := h.deliverFrom("127.0.2.9", "in", head, "parents@school.test", letterOf(head))
			h.wantForward("from an exempt network", head, unchecked, "250")
			h.wantForward("proven by SPF", head, h.deliverFrom(shopServer, "in", head, "parents@school.test", letterOf(head)), "250 school.test")
			h.wantForward("a stranger's own", srs, h.deliverFrom(farServer, "in", "x@far.test", "parents@school.test", letterOf("x@far.test")), "250")

			signed := h.deliverFrom(schoolServer, "out", head, "list@far.test", letterOf(head))
			back := h.deliverFrom(farServer, "in", "x@far.test", "parents@school.test", signed)
			h.wantForward("our own mail that has come back", srs, back, map[bool]string{true: "250 school.test", false: "250 school.test school.test"}[name == "flowing"])

			if name == "held" {
				for message, want := range map[string]string{forgery: "dmarc=fail", unchecked: "dmarc=fail", letterOf(head): "dmarc=pass"} {
					got, _, _ := strings.Cut(h.deliverFrom(schoolServer, "out", "x@far.test", "fred@firm.test", message), "X-Sluice-Id")
					if !strings.Contains(got, want) {
						t.Errorf("at another tenant, want %s:\n%s", want, got)
					}
				}
				if got := h.deliverFrom(schoolServer, "out", head, "fred@firm.test", unchecked); !strings.Contains(got[:strings.Index(got, "(Sluice)")+90], "(author=unproven)") {
					t.Errorf("the reverse-path has proven From:\n%s", got)
				}
			}
		})
	}
}

func TestAnotherTenantsMailIsForwardedWhileSigned(t *testing.T) {
	const fred, other = "fred@firm.test", "550 5.7.1 The sender's domain"
	h := startForwarding(t, forwardingPlace{})
	h.publishForwardingZone("s._domainkey.firm.test. SERVFAIL")
	h.wantForward("without the DNS", fred, h.deliverFrom(firmServer, "out", fred, "x@far.test", letterOf(fred)), "451")

	h = startForwarding(t, forwardingPlace{})
	letter := h.deliverFrom(firmServer, "out", fred, "ann@school.test", letterOf(fred))
	h.wantForward("as it came", fred, letter, "250 firm.test")
	h.wantForward("changed", fred, strings.Replace(letter, "Please", "Never", 1), other)
	h.wantForward("other mail", fred, letterOf(fred), other)
	h.wantForward("below the other tenant's domain", "root@mail.firm.test", letterOf(fred), other)
	own := h.deliverFrom(schoolServer, "out", head, "x@far.test", letterOf(head))
	h.wantForward("with the school's signature", fred, own, other)
	if reply := h.sendFrom(firmServer, "out", head, "x@far.test", own); !strings.HasPrefix(reply, "RCPT "+other) {
		t.Errorf("by a tenant that does not forward: %s", reply)
	}
}

func TestSystemMailIsSigned(t *testing.T) {
	h := startForwarding(t, forwardingPlace{more: "lookahead: 0\n"})
	for domain, want := range map[string]string{"mail.school.test": "250 school.test", "shop.school.test": "250", "a.shop.school.test": "250", "myschool.test": "250"} {
		h.wantForward("a bounce of "+domain, "", letterOf("MAILER-DAEMON@"+domain), want)
	}
	h.wantForward("a cron job", "root@mail.school.test", letterOf("root@mail.school.test"), "250 school.test")
	own := []byte(letterOf("filter@mx.school.test") + strings.Repeat(".a long digest\r\n", 30000))
	if reply := h.server.Deliver(t.Context(), policy.Mailbox{}, policy.Mailbox{Local: "fred", Domain: "firm.test"}, own); reply.Code != 250 || h.signers(h.last()) != "school.test" {
		t.Errorf("our own mail: %v, signed by %q", reply, h.signers(h.last()))
	}
}

func TestOddEnvelopesAreRelayed(t *testing.T) {
	h := startForwarding(t, forwardingPlace{})
	for _, from := range []string{"SRS0=fGv9=BC=far.test=bounce-" + strings.Repeat("4", 90) + "@srs.school.test", "ann+caf_=pat=far.test@school.test"} {
		h.wantForward("rewritten", from, "X-Sluice-Released: 0123456789abcdef\r\nx-sluice-junk-for:\r\n reporter@school.test\r\n"+letterOf("x@far.test"), "250")
		if bytes.Contains(h.last(), []byte("X-Sluice-Released")) || bytes.Contains(h.last(), []byte("reporter@")) {
			t.Error("the release word has left")
		}
	}
	for to, want := range map[string]string{"a%b@far.test": "250", "a!b@far.test": "250", "a%far.test@firm.test": "RCPT 550 5.7.1 Relay denied"} {
		if reply := h.sendFrom(schoolServer, "out", head, to, letterOf(head)); !strings.HasPrefix(reply, want) {
			t.Errorf("%s: %s", to, reply)
		}
	}
	if reply := h.sendFrom(farServer, "out", head, "a%b@far.test", letterOf(head)); !strings.HasPrefix(reply, "RCPT 550") {
		t.Errorf("a stranger: %s", reply)
	}
}

func TestGuideRaisesTheRateOfForwardedMailAlone(t *testing.T) {
	p := startForwarding(t, forwardingPlace{}).site.Policy()
	for domain, want := range map[string]int{"": 5000, "far.test": 5000, "school.test": 500, "mail.school.test": 500} {
		if got := p.SenderScope("school", policy.Mailbox{Local: "a", Domain: domain}).Outgoing().PerSender.Most; got != want {
			t.Errorf("%q: %d", domain, got)
		}
	}
}

func TestShadowForIncomingMailAloneIsNamed(t *testing.T) {
	for more, want := range map[string]bool{
		"": false, "shadow: true\n": true, "shadow: true\noutgoing: {shadow: true}\n": false,
		"    shadow: true\n": true, "    shadow: true\n    outgoing: {shadow: true}\n": false,
	} {
		h := startForwarding(t, forwardingPlace{more: more})
		said, err := h.reload()
		if err != nil {
			t.Fatal(err)
		}
		warned := strings.Contains(said, "without outgoing.shadow")
		if h.hasProblem("outgoing.shadow is not") != want || warned != want {
			t.Errorf("%q: warning %t, status %v", more, warned, h.status.report(t.Context()).Problems)
		}
	}
}
