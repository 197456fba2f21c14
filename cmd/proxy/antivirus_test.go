package main

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"sluice/filter/literal"
	"sluice/internal/testkit/smtptest"
)

// A reload starts the health checks of new engines, and stops those of removed
// ones.
func TestEnginesOverReload(t *testing.T) {
	smtptest.CheckLeaks(t)
	engine, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer engine.Close()
	engine.(*net.TCPListener).SetDeadline(time.Now().Add(time.Minute)) //nolint:errcheck // of an open socket
	isAsked := func() {
		t.Helper()
		c, err := engine.Accept()
		if err != nil {
			t.Fatal(err)
		}
		c.Close()
	}
	src := goodConfig(t, "")
	p := newTestProgram(t, src)
	reload := func(extra string) {
		t.Helper()
		writeFile(t, src.File, baseConfig+extra)
		if _, err := p.reload(); err != nil {
			t.Fatal(err)
		}
	}
	reload(fmt.Sprintf("antivirus: {engines: [{name: one, address: %q}]}\n", engine.Addr()))
	isAsked()
	reload("")
}

// scan asks the engines that are configured.
func TestScanWithEngine(t *testing.T) {
	clamd := smtptest.StartClamd(t, literal.EICAR(), "")
	src := goodConfig(t, fmt.Sprintf("antivirus: {engines: [{name: clamav, address: %q}]}\n", clamd.Addr))
	dir := t.TempDir()
	for name, c := range map[string]struct {
		text string
		code int
	}{
		"good": {"hello", exitDone},
		"bad":  {smtptest.VirusMark + "-bad", exitRefused},
	} {
		file := filepath.Join(dir, name+".eml")
		writeFile(t, file, "Subject: x\r\n\r\n"+c.text+"\r\n")
		var out strings.Builder
		a := &app{ctx: t.Context(), stdin: os.Stdin, stdout: &out, stderr: &out}
		err := (&scanCommand{Files: []string{file}, Config: src.File}).Run(a)
		code := exitDone
		if e, ok := err.(exitCode); ok {
			code = int(e)
		} else if err != nil {
			t.Fatal(err)
		}
		if code != c.code || strings.Contains(out.String(), "Sluice.Test.Mark") != (c.code == exitRefused) {
			t.Errorf("%s: code %d\n%s", name, code, &out)
		}
	}
}
