package e2e

import (
	"path/filepath"
	"strings"
	"testing"

	"sluice/test/smtptest"
)

func TestScanComparesListsWithFrom(t *testing.T) {
	t.Parallel()
	server := smtptest.StartDNS(t,
		`em.shop.test. 60 IN TXT "v=spf1 ip4:192.0.2.1 -all"`, `service.test. 60 IN TXT "v=spf1 ip4:192.0.2.1 -all"`,
		`bank.test. 60 IN TXT "v=spf1 ip4:192.0.2.2 -all"`, `_dmarc.bank.test. 60 IN TXT "v=DMARC1; p=reject"`)
	config := filepath.Join(files(t, map[string]string{"c": `
hostname: mx.test
listeners: [{name: mx, address: "127.0.0.1:2525"}]
routes: [{name: y, domains: [y.test], servers: [{address: "127.0.0.1:1"}]}]
dns: {servers: ["` + server.Addr + `"], timeout: 1m}
allow: [news@shop.test, bank.test]
block: [deals@ads.test, talk@service.test]
user_rules: [{name: early, when: 'from startsWith "listed"', score: 30}]
`}), "c")
	for _, c := range []struct{ path, from, want string }{
		{"b@service.test", "deals@ads.test", "reject list.block"},
		{"b@service.test", "other@ads.test", "deliver"},
		{"listed@em.shop.test", "news@shop.test", "deliver"},
		{"listed@em.shop.test", "other@shop.test", "reject user.early"},
		{"listed@service.test", "news@shop.test", "reject user.early"},
		{"listed@bank.test", "bo@bank.test", "reject"},
	} {
		_, got, errs := results(t, mailOf(c.from, "1", "Hello\r\n"), "--config", config, "--online", "--ip", "192.0.2.1", "--rcpt", "b@y.test", "--from", c.path, "-")
		if line := strings.Join(brief(got), "; "); !strings.Contains(line, " "+c.want) {
			t.Errorf("%+v: %q\n%s", c, line, errs)
		}
	}
	post := "List-Id: <talk.service.test>\r\n" + mailOf("bo@bank.test", "1", "Hello\r\n")
	_, got, errs := results(t, post, "--config", config, "--online", "--ip", "192.0.2.1", "--rcpt", "b@y.test", "--from", "talk-bounces@service.test", "-")
	if len(got) != 1 || got[0].MailingList != "talk@service.test" || got[0].Findings[len(got[0].Findings)-1].Entry != "talk@service.test" {
		t.Errorf("a post: %+v\n%s", got, errs)
	}
}
