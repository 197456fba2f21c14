package e2e

import (
	"bufio"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"sluice/test/smtptest"
)

// If the reader of the log goes away, nothing but lines is lost.
func TestLostLogReader(t *testing.T) {
	t.Parallel()
	file := configFor(t, smtptest.FreeAddr(t), "none", "")
	reader, writer, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	p := start(t, func(c *exec.Cmd) { c.Stdout = writer }, "run", "--config", file)
	writer.Close()
	lines := bufio.NewReader(reader)
	for line := ""; !strings.Contains(line, "ready; "); { // before that, SIGTERM just kills
		if line, err = lines.ReadString('\n'); err != nil {
			t.Fatal(err)
		}
	}
	reader.Close()
	p.signal(syscall.SIGHUP) // writes a line, as a message would
	p.signal(syscall.SIGHUP)
	p.signal(syscall.SIGTERM)
	if err := p.cmd.Wait(); err != nil {
		t.Errorf("the program did not end well: %v", err)
	}
}
