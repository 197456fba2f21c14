//go:build integration

package e2e

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"sluice/cmd/proxy/cli"
	"sluice/config"
	"sluice/test/smtptest"
)

const narrowConfig = `hostname: mx.y.test
listeners: [{address: "127.0.0.1:0"}]
admin: {address: "127.0.0.1:0"}
shutdown: {grace: 10ms}
routes:
  - {name: main, domains: [y.test], servers: [{address: %[1]q}], protocol: lmtp, tls: none}
  - {name: shop, tenant: shop, domains: [shop.test], servers: [{address: %[1]q}], protocol: lmtp, tls: none}
tenants: [{name: shop}]
thresholds: {tag: 50, reject: 100}
stores: [{name: disk, url: "file://%s"}]
vault: {key: %s}
quarantine: vault
banned: {words: [casino]}
rules: {banned.word: {action: quarantine}}
console: {address: %q, url: "http://%[4]s", secret: %q}
`

func TestJunkMovesOnlyWhatIsNamed(t *testing.T) {
	t.Parallel()
	s := &waveSite{dovecot: smtptest.StartDovecotWithUsers(t, []string{"ann@y.test", "bob@shop.test"}, "")}
	file := filepath.Join(t.TempDir(), "sluice.yaml")
	writeFile(t, file, fmt.Sprintf(narrowConfig, s.dovecot.Addr, t.TempDir(), vaultKeyFile(t), smtptest.FreeAddr(t), strings.Repeat("3f1c9a7e", 8)))
	s.host = startHost(t, config.Source{File: file})
	anyID := regexp.MustCompile(`\b[0-9A-Z]{13}\.\d+`)

	// One message is for two tenants, so Bob gets it with the second attempt.
	c, message := s.connect(false), "From: hr@lure.test\r\nSubject: Wave\r\n\r\n"+fmt.Sprintf(waveText, "all", 1)
	c.Envelope("hr@lure.test", "ann@y.test")
	c.Do("RCPT TO:<bob@shop.test>")
	anns := anyID.FindString(c.Data(message))
	c.Envelope("hr@lure.test", "bob@shop.test")
	bobs := anyID.FindString(c.Data(message))
	var orders []string
	for range 23 {
		orders = append(orders, s.send(c, "shop@garden.test", "ann", "Order", honestText))
	}
	held := s.send(c, "a@pest.test", "ann", "Casino", "%s %d\r\n")
	c.Quit()
	await := func(pattern string, args ...string) (found []string) {
		smtptest.Await(t, smtptest.Patience, pattern, func() bool {
			_, out, _ := command(t, "", append(args, "--json", "--admin", s.Admin)...)
			found = regexp.MustCompile(pattern).FindStringSubmatch(out)
			return found != nil
		})
		return found
	}
	s.paste("sluice quarantine release " + await(`"id": ?"(.+?)"`, "quarantine", "list")[1])
	released := await(`(?s)"id": ?"(.+?)".*"delivered"`, "trace", "--from", "a@pest.test")[1]

	want := func(args, junk string) {
		t.Helper()
		said := s.paste("sluice dovecot junk --yes " + args)
		if got := strings.Join(strings.Fields(strings.Join(s.listFolder("Junk"), " ")), " "); got != strings.TrimSpace(junk) {
			t.Fatalf("%s: Junk has %q, want %q\n%s", args, got, junk, said)
		}
	}
	const ann, bob = "ann@y.test Wave ", "bob@shop.test Wave"
	for args, junk := range map[string]string{
		anns: ann + bob, bobs + " --tenant shop": bob, anns + " --tenant tenant:": ann,
		"--only " + anns: ann, "--tenant shop --only " + anns + " " + bobs: bob,
		"--only " + held: "ann@y.test Casino", "--only " + released: "ann@y.test Casino",
		"--only " + strings.Join(orders[1:], " "): strings.Repeat("ann@y.test Order ", 22),
	} {
		want(args, junk)
		want(args+" --undo", "")
	}
	for args, says := range map[string]string{
		anns + " --tenant shpo": "Check the name", anns + " --tenant=": "needs a name", anns + " " + bobs: "add --only",
		"--only --tenant shop " + held: "not this tenant's: " + held, "--only 9bbc3d5c62515f9c": "not the id of a message",
	} {
		if code, out, errs := command(t, "", strings.Fields("dovecot junk --dry-run --admin "+s.Admin+" "+args)...); code == cli.ExitDone || out != "" || !strings.Contains(errs, says) {
			t.Errorf("%s: exit %d\n%s%s", args, code, out, errs)
		}
	}

	want(anns+" --tenant shop", bob)
	want(anns+" --tenant tenant:", ann+bob)
	s.Stop()
	want(anns+" --tenant tenant:shop --undo", ann)
}
