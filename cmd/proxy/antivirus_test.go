//go:build integration

package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"sluice/filter/literal"
	"sluice/test/smtptest"
)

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
