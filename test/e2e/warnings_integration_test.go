//go:build integration

package e2e

import (
	"mime"
	"net/mail"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"sluice/test/smtptest"
)

// Dovecot runs the manual's script, and stores the message in a Maildir.
func TestSieveRecipeForWarnings(t *testing.T) {
	t.Parallel()
	script := guideBlocks(t, "mail-servers/dovecot.md", "## Flag new and unproven senders")[0]
	const first, unproven = "X-Sluice-Findings: sender.first, auth.author=-0.50\n", "X-Sluice-Findings: sender.unproven,\n\tauth.nobody=1.00\n"
	for _, c := range []struct{ header, subject, flag string }{
		{first + "Subject: Hello\n", "[new sender] Hello", "NewSender"},
		{first + "Subject: Hello\nList-Unsubscribe: <mailto:a@x.test>\n", "Hello", ""},
		{unproven + "Subject: Hello\nList-Unsubscribe: <mailto:a@x.test>\n", "[unproven sender] Hello", "UnprovenSender"},
		{"X-Sluice-Findings: auth.unproven=4.00\nSubject: Hello\n", "Hello", ""},
		// A field of the sender's own takes nothing away.
		{unproven + "X-Sluice-Findings: auth.author=-0.50\nSubject: Hello\n", "[unproven sender] Hello", "UnprovenSender"},
		{first + "Subject: =?utf-8?q?Gr=C3=BC=C3=9Fe?= ${mark}\n", "[new sender] Grüße ${mark}", "NewSender"},
		{first + "Subject: [new sender] Hello\n", "[new sender] Hello", "NewSender"},
		{first, "[new sender]", "NewSender"},
	} {
		home := runSieve(t, script, c.header)
		stored, _ := filepath.Glob(home + "/box/[cn][ue][rw]/*")
		if len(stored) != 1 {
			t.Fatalf("%q: %d copies", c.header, len(stored))
		}
		content, _ := os.ReadFile(stored[0])
		m, err := mail.ReadMessage(strings.NewReader(string(content)))
		if err != nil {
			t.Fatal(err)
		}
		subject, _ := new(mime.WordDecoder).DecodeHeader(m.Header.Get("Subject"))
		flags, _ := os.ReadFile(home + "/box/dovecot-keywords") // there is none without flags
		if flag := strings.TrimSpace(strings.TrimPrefix(string(flags), "0")); subject != c.subject || flag != c.flag || len(m.Header["Subject"]) != 1 {
			t.Errorf("%q: flag %q\n%s", c.header, flag, content)
		}
	}
}

// runSieve lets Dovecot run a script on a message, and returns the folder in which the Maildir "box" is.
func runSieve(t *testing.T, script, header string) string {
	t.Helper()
	program := smtptest.NeedPeer(t, "sieve-test")
	home, err := os.MkdirTemp("", "sieve") // another user must reach it
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(home) })
	for name, text := range map[string]string{
		"recipe.sieve": script, "message": header + "From: a@x.test\n\nText\n",
		"dovecot.conf": "ssl = no\nplugin {\n  sieve_extensions = +editheader\n}\n",
	} {
		if err := os.WriteFile(filepath.Join(home, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	run := exec.Command(program, "-c", home+"/dovecot.conf", "-e", "-l", "maildir:"+home+"/box", home+"/recipe.sieve", home+"/message")
	run.Dir, run.Env = home, []string{"HOME=" + home, "USER=nobody"}
	if os.Getuid() == 0 { // Dovecot stores no mail as root
		const nobody = 65534
		if err := os.Chown(home, nobody, nobody); err != nil {
			t.Fatal(err)
		}
		run.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
	}
	if out, err := run.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return home
}
