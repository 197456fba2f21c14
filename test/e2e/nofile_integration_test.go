//go:build integration

package e2e

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"sluice/test/smtptest"
)

// TestI6NothingIsOpenedForWriting runs the demo, which sends messages of every
// outcome and size through the production path, under strace.
func TestI6NothingIsOpenedForWriting(t *testing.T) {
	smtptest.Unraced(t, "TestDemoInbox runs the same")
	strace := smtptest.NeedPeer(t, "strace")
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	trace := filepath.Join(t.TempDir(), "trace")
	cmd := exec.Command(strace, "-f", "-qq", "-e", "trace=%file,memfd_create", "-o", trace, self, "demo", "--once", "--listen", "127.0.0.1:0")
	cmd.Env = append(os.Environ(), asProgram+"=1")
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("demo: %v\n%s", err, out)
	}
	calls, err := os.ReadFile(trace)
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Contains(calls, []byte("openat(")) {
		t.Fatal("strace saw no file at all")
	}
	for _, line := range writeOpen.FindAll(calls, -1) {
		if !bytes.Contains(line, []byte(`"/dev/null"`)) {
			t.Errorf("%s", line)
		}
	}
}
