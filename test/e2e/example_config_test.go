package e2e

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/cmd/proxy/cli"
	"sluice/filter/literal"
	"sluice/test/smtptest"
)

const exampleConfig = "../../deploy/sluice.yaml"

func TestExampleConfigurationIsGood(t *testing.T) {
	for _, file := range []string{exampleConfig, "../../deploy/packages/sluice.yaml"} {
		if code, out, errs := command(t, "", "check-config", "--strict", file); code != cli.ExitDone {
			t.Errorf("%s: exit %d\n%s%s", file, code, out, errs)
		}
	}
}

// Settings that are comments in the example are valid once they are uncommented.
func TestExampleCommentsAreGood(t *testing.T) {
	smtptest.Unraced(t, "one goroutine reads documents")
	text, err := os.ReadFile(exampleConfig)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	certFile, keyFile := makeCertificate(t, dir, "mx", "mx.example.test", time.Now().Add(time.Hour))
	writeFile(t, filepath.Join(dir, "block.txt"), "foe.test\n")
	used, setting := 0, regexp.MustCompile(`^ +# ([a-z_]+: \{|- ["{])`)
	for line := range strings.Lines(string(text)) {
		if !setting.MatchString(line) {
			continue
		}
		used++
		plain := strings.Replace(line, "# ", "", 1)
		conf := strings.NewReplacer("/etc/sluice/mx.pem", certFile, "/etc/sluice/mx.key", keyFile, "/etc/sluice/", dir+"/").
			Replace(strings.Replace(string(text), line, plain, 1))
		file := filepath.Join(dir, "sluice.yaml")
		writeFile(t, file, conf)
		if code, out, errs := command(t, "", "check-config", "--strict", file); code != cli.ExitDone {
			t.Errorf("%s exit %d\n%s%s", line, code, out, errs)
		}
	}
	if used < 3 {
		t.Errorf("%d comments found", used)
	}
}

// The example does what its comments say. Shadow mode and the engines, which do
// not run here, are left out.
func TestExampleConfigurationDoesWhatItSays(t *testing.T) {
	text, err := os.ReadFile(exampleConfig)
	if err != nil {
		t.Fatal(err)
	}
	before, rest, _ := strings.Cut(string(text), "\nantivirus:\n")
	_, after, found := strings.Cut(rest, "\ntenants:\n")
	if !found {
		t.Fatal("the example's sections have moved")
	}
	conf := strings.Replace(before+"\ntenants:\n"+after, "\nshadow: true\n", "\n", 1)
	archive := zipped(t, "pay.txt", []byte("nothing but a flag says that it is encrypted"))
	for _, header := range []string{"PK\x03\x04\x14\x00", "PK\x01\x02\x14\x00\x14\x00"} { // the flags are behind it
		archive[bytes.Index(archive, []byte(header))+len(header)] |= 1
	}
	dir := files(t, map[string]string{
		"archive": attached("pay.zip", "application/zip", archive), "c": conf, "plain": scanned(plain), "gtube": scanned("\r\n" + literal.GTUBE() + "\r\n"),
		"exe":  attached("run.exe", "application/octet-stream", aPE),
		"xlsm": attached("a.xlsm", "application/octet-stream", []byte("nothing but a name")),
		"jar":  attached("a.jar", "application/octet-stream", []byte("nothing but a name")),
	})
	for _, c := range []struct{ file, args, want string }{
		{"plain", "--rcpt u@school.test", "deliver"},
		{"gtube", "--rcpt u@school.test", "reject literal.gtube"},
		{"gtube", "--rcpt abuse@school.test", "deliver literal.gtube"},
		{"exe", "--rcpt u@firm.test", "reject attachment.banned"},
		{"archive", "--rcpt u@school.test --from a@payroll.test --ip 203.0.113.9", "deliver"},
		{"archive", "--rcpt u@school.test --from a@payroll.test --ip 203.0.112.9", "defer encrypted.archive"},
		{"archive", "--rcpt u@school.test --from a@portal.test --ip 203.0.113.9", "defer encrypted.archive"},
		{"xlsm", "--rcpt u@school.test", "reject attachment.banned"},
		{"xlsm", "--rcpt u@firm.test", "deliver"},
		{"jar", "--rcpt u@school.test", "reject attachment.banned"},
		{"jar", "--rcpt u@firm.test", "deliver"},
		{"plain", "--rcpt u@school.test --from a@spam.test", "reject list.block"},
		{"plain", "--rcpt u@school.test --from news@spam.test", "reject list.block"},
		{"plain", "--rcpt u@firm.test --from news@spam.test", "deliver"},
		{"plain", "--rcpt u@firm.test --ip 198.51.100.7", "reject list.block"},
		{"plain", "--rcpt head@school.test --from a@ads.test", "reject list.block"},
		{"plain", "--rcpt office@school.test --from a@ads.test", "deliver"},
		{"plain", "--rcpt u@sub.school.test --from a@portal.school.test --ip 203.0.113.9", "deliver"},
		{"plain", "--rcpt u@sub.school.test --from a@portal.school.test --ip 203.0.112.9", "reject user.parents-portal"},
	} {
		args := append([]string{"--config", filepath.Join(dir, "c"), filepath.Join(dir, c.file)}, strings.Fields(c.args)...)
		if _, got, errs := results(t, "", args...); !slices.Equal(brief(got), []string{c.file + " " + c.want}) {
			t.Errorf("%s %s: %q, want %q\n%s", c.file, c.args, brief(got), c.want, errs)
		}
	}
}
