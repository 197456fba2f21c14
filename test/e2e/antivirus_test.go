//go:build integration

package e2e

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"sluice/cmd/proxy/cli"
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
		"good": {"hello", cli.ExitDone},
		"bad":  {smtptest.VirusMark + "-bad", exitRefused},
	} {
		file := filepath.Join(dir, name+".eml")
		writeFile(t, file, "Subject: x\r\n\r\n"+c.text+"\r\n")
		code, out, errs := command(t, "", "scan", "--config", src.File, file)
		if code != c.code || strings.Contains(out+errs, "Sluice.Test.Mark") != (c.code == exitRefused) {
			t.Errorf("%s: code %d\n%s%s", name, code, out, errs)
		}
	}
}
