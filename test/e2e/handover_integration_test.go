//go:build integration

package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"sluice/test/smtptest"
)

// systemd accepts the unit files.
func TestUnitFiles(t *testing.T) {
	t.Parallel()
	analyze := smtptest.NeedPeer(t, "systemd-analyze")
	dir := t.TempDir()
	verify := []string{"verify", "--man=no"}
	for _, name := range []string{"sluice.socket", "sluice-acme.socket", "sluice-console.socket", "sluice.service"} {
		verify = append(verify, filepath.Join(dir, name))
		text, err := os.ReadFile("../../deploy/systemd/" + name)
		if err != nil {
			t.Fatal(err)
		}
		// The binary need not be installed to look at the unit.
		writeFile(t, filepath.Join(dir, name), strings.ReplaceAll(string(text), "/usr/bin/sluice", "/bin/true"))
	}
	if err := os.Mkdir(filepath.Join(dir, "sluice.service.d"), 0o700); err != nil {
		t.Fatal(err)
	}
	writeFile(t, filepath.Join(dir, "sluice.service.d", "state.conf"), page(t, "../../deploy/systemd/state.conf"))
	writeFile(t, filepath.Join(dir, "sluice.service.d", "wasm.conf"), page(t, "../../deploy/systemd/wasm.conf"))
	out, err := exec.Command(analyze, verify...).CombinedOutput()
	if err != nil || len(out) > 0 {
		t.Errorf("%v\n%s", err, out)
	}
	// 2.0 on systemd's scale of what a service could do to its machine, from 0 to 10.
	out, err = exec.Command(analyze, "security", "--offline=true", "--threshold=20", filepath.Join(dir, "sluice.service")).CombinedOutput()
	if err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
