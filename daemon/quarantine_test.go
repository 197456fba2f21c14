package daemon

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"sluice/test/proxytest"
	"sluice/test/smtptest"
)

// startDigestHost starts a program that holds all offers, in the vault or with their senders.
func startDigestHost(t *testing.T, where string) *providedHost {
	return &providedHost{smartHost: startHostWith(t, func(dns, remote string) string {
		return fmt.Sprintf(`hostname: mx.test
listeners: [{name: in, address: "127.0.0.1:0"}]
admin: {address: "127.0.0.3:0"}
dns: {servers: [%q], timeout: 1m}
auth: {enabled: false}
greylist: off
shutdown: {delay: 0s}
routes: [{domains: [school.test, college.test, firm.test], servers: [{address: %q}], tls: none}]
tenants:
  - {name: school, domains: [school.test, college.test], aliases: {office@school.test: ann@school.test}}
  - {name: firm, domains: [firm.test], may: {users: [release]}}
quarantine: %s
digest: {at: []}
thresholds: {quarantine: 40, reject: 100}
user_rules: [{name: offer, when: 'header("subject") contains "offer"', score: 50}]
stores: [{name: a, url: "file://%s"}]
vault: {key: %s}
%s`, dns, remote, where, t.TempDir(), vaultKeyFile(t), storeSecret)
	})}
}

// offer sends a message that is held.
func (h *providedHost) offer(to string) {
	h.sendFrom("127.0.0.1", "in", "info@partner.test", to, proxytest.LetterFrom("info@partner.test", "offer for "+to))
}

// digestFor sends a mailbox's digest, and returns its text.
func (h *providedHost) digestFor(mailbox string) string {
	h.t.Helper()
	if err := h.held.SendNow(h.t.Context(), mailbox); err != nil {
		h.t.Fatal(err)
	}
	return strings.ReplaceAll(string(h.last()), "=\r\n", "")
}

func TestOneDigestForAllAddressesOfAPerson(t *testing.T) {
	addresses := []string{"ann@school.test", "Ann+shop@school.test", "office@school.test", "info@school.test", "a.lee@college.test"}
	for _, where := range []string{"vault", "sender"} {
		h := startDigestHost(t, where)
		h.operate(`PATCH /settings/tenant:school {"aliases": {"info@school.test": "ann@school.test"}}`, "200 ")
		h.operate(`POST /mailboxes/tenant:school {"add": [{"address": "ann@school.test", "addresses": ["a.lee@college.test"]}]}`, "200 ")
		for _, to := range addresses {
			h.offer(to)
		}
		// A round has a digest for each rcpt. An outcome is recorded after its reply.
		smtptest.Await(t, smtptest.Patience, "all mail under one mailbox, held with "+where, func() bool {
			return strings.Count(h.operate("GET /quarantine"), `"rcpt":"ann@school.test"`) == len(addresses)
		})
		if digest := h.digestFor("ann@school.test"); len(regexp.MustCompile(`\nBlock: \S*/q/block/`).FindAllString(digest, -1)) != len(addresses) {
			t.Errorf("%s: the digest lacks a message:\n%s", where, digest)
		}
	}
}

func TestDigestFollowsTheRightsOfUsers(t *testing.T) {
	h := startDigestHost(t, "vault")
	h.offer("bob@firm.test")
	if digest := h.digestFor("bob@firm.test"); !strings.Contains(digest, "Deliver: ") || strings.Contains(digest, "/q/block/") || strings.Contains(digest, "/q/allow/") {
		t.Errorf("the user may only release:\n%s", digest)
	}
}
