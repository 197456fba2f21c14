package e2e

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"sluice/cmd/proxy/cli"
	"sluice/test/proxytest"
	"sluice/test/smtptest"
)

func makeSigningKey(t *testing.T, flags ...string) string {
	_, key, _ := command(t, "", append([]string{"dkim", "key"}, flags...)...)
	file := filepath.Join(t.TempDir(), "key")
	writeFile(t, file, key)
	return file
}

// check-config says which records of the keys are missing, and finds those that "dkim records" prints.
func TestSigningCommands(t *testing.T) {
	r, e := makeSigningKey(t), makeSigningKey(t, "--ed25519")
	names, server, file := smtptest.StartDNS(t), startHeld(t).Addr(), filepath.Join(t.TempDir(), "sluice.yaml")
	writeFile(t, file, fmt.Sprintf(smartHostConfig, names.Addr, server, fmt.Sprintf("dkim: [{domain: X.test, selector: r, key: %q}, {domain: x.test, selector: e, key: %q}]", r, e)))
	if code, out, _ := command(t, "", "check-config", "--connect", file); code != cli.ExitFailed || !strings.Contains(out, `publish: _dmarc.x.test. IN TXT`) ||
		!strings.Contains(out, `signatures fail; publish: e._domainkey.x.test. IN TXT "v=DKIM1; k=ed25519; p=`) {
		t.Errorf("check-config: exit %d, %s", code, out)
	}
	_, zone, _ := command(t, "", "dkim", "records", "--config", file)
	names.Set(t, strings.Split(strings.TrimSpace(zone), "\n")...)
	if _, out, _ := command(t, "", "check-config", "--connect", file); strings.Count(out, "._domainkey.x.test") != 2 || strings.Contains(out, "v=DKIM1") {
		t.Errorf("with the records: %s", out)
	}

	for keys, want := range map[string]string{
		fmt.Sprintf("{domain: x.test, selector: e, key: %q}, {domain: y.test, selector: r, key: %q}", e, r): "x.test needs an RSA key too",
		fmt.Sprintf("{domain: x.test, selector: r, key: %q}", file):                                         "sluice.yaml: no private key",
	} {
		if code, out, _ := command(t, fmt.Sprintf(smartHostConfig, names.Addr, server, "dkim: ["+keys+"]"), "check-config", "-"); code != cli.ExitFailed || !strings.Contains(out, want) {
			t.Errorf("exit %d, and %q is not in %s", code, want, out)
		}
	}
}

func TestCheckEncryptionKeys(t *testing.T) {
	public, _ := proxytest.MakePGPKey(t, 10)
	expired, _ := proxytest.MakePGPKey(t, 1)
	both := fmt.Sprintf("encrypt: [{tenant: x, to: pat@z.test, key: %q}, {tenant: x, to: old.test, key: %q}]", public, expired)
	_, out, _ := command(t, fmt.Sprintf(smartHostConfig, "127.0.0.1:9", "127.0.0.1:9", both), "check-config", "-")
	if !strings.Contains(out, "has expired") || !strings.Contains(out, "expires on") || !strings.Contains(out, ": good") {
		t.Errorf("a warning is missing; check-config says %s", out)
	}

	for keys, want := range map[string]string{
		"encrypt: [{to: z.test, key: %[1]q}]":                                                 `needs "tenant"`,
		"encrypt: [{tenant: x, to: z.test, key: %[1]q}, {tenant: x, to: Z.test, key: %[1]q}]": "an earlier entry",
		"decrypt: [{tenant: x, key: %[1]q}]":                                                  "this is a public key",
	} {
		text := fmt.Sprintf(smartHostConfig, "127.0.0.1:9", "127.0.0.1:9", fmt.Sprintf(keys, public))
		if code, out, _ := command(t, text, "check-config", "-"); code != cli.ExitFailed || !strings.Contains(out, want) {
			t.Errorf("exit %d, and %q is not in %s", code, want, out)
		}
	}
}
