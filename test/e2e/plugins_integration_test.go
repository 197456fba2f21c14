//go:build integration

package e2e

import (
	"path/filepath"
	"strings"
	"testing"

	"sluice/test/smtptest"
)

// With the sample modules, the guide's configuration does what it says.
func TestModulesGuide(t *testing.T) {
	smtptest.Long(t)
	t.Parallel()
	// As WebAssembly it might not compile within the wait for its hello: package plugin tests that.
	settings := strings.NewReplacer(
		"wasm: /etc/sluice/cards.wasm", "command: "+buildCards(t), "/etc/sluice/bulk.py", "../../examples/bulk/bulk.py",
		"/usr/bin/python3", smtptest.NeedPeer(t, "/usr/bin/python3"), "    settings:", "    deadline: 10s\n    settings:",
	).Replace(guideBlocks(t, "scanners.md", "### Add modules")[0])
	file := filepath.Join(t.TempDir(), "sluice.yaml")
	writeFile(t, file, baseConfig+settings)
	code, out, errs := command(t, "Subject: Order\r\n\r\nAct now with 4111 1111 1111 1111.\r\n",
		"scan", "--config", file, "--rcpt", "a@y.test", "--rcpt", "b@y.test", "--rcpt", "c@y.test", "-")
	if code != exitRefused || !strings.Contains(out, "cards.number") || !strings.Contains(out, "cards.phrase") || !strings.Contains(out, "bulk.card") {
		t.Errorf("exit %d\n%s%s", code, out, errs)
	}
}
