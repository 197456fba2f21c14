//go:build integration

package quarantine

import (
	"encoding/json"
	"errors"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"sluice/test/smtptest"
)

// recipe returns the code block of a kind in the page about a server, with releaseWord filled in.
func recipe(t *testing.T, server, kind string) string {
	t.Helper()
	page, err := os.ReadFile("../docs/mail-servers/" + server + ".md")
	if err != nil {
		t.Fatal(err)
	}
	m := regexp.MustCompile("(?s)\n```" + kind + "\n(.*?)```").FindSubmatch(page)
	if m == nil {
		t.Fatalf("docs/mail-servers/%s.md has no %s", server, kind)
	}
	return strings.ReplaceAll(string(m[1]), "WORD", releaseWord)
}

// Header fields of mail that a filter behind Sluice takes for spam. Only the first has our word.
var releasedFields = map[string]string{
	"our word":  "X-Sluice-Released: Hd3kPq9xWvTb\n",
	"a guess":   "X-Sluice-Released: Hd3kPq9xWvT\n",
	"more":      "X-Sluice-Released: Hd3kPq9xWvTb or not\n",
	"no field":  "",
	"elsewhere": "Subject: X-Sluice-Released: Hd3kPq9xWvTb\n",
}

const releaseWord = "Hd3kPq9xWvTb"

func TestRecipeForDovecot(t *testing.T) {
	deliver := smtptest.NeedPeer(t, "/usr/lib/dovecot/dovecot-lda")
	dir := t.TempDir()
	credential := &syscall.Credential{Uid: uint32(os.Geteuid()), Gid: uint32(os.Getegid()), NoSetGroups: true}
	if credential.Uid == 0 { // dovecot-lda delivers no mail as root
		credential = &syscall.Credential{Uid: 65534, Gid: 65534}
		if err := errors.Join(os.Chmod(filepath.Dir(dir), 0o755), os.Chmod(dir, 0o777)); err != nil {
			t.Fatal(err)
		}
	}
	for name, text := range map[string]string{
		"released.sieve": recipe(t, "dovecot", "sieve"),
		"personal.sieve": "require \"fileinto\";\nif header :is \"X-Spam\" \"Yes\" { fileinto \"Junk\"; }\n",
		"dovecot.conf": "mail_location = maildir:$DIR/mail\nfirst_valid_uid = 1\nlog_path = /dev/stderr\npostmaster_address = x@y.test\n" +
			"lda_mailbox_autocreate = yes\nprotocol lda {\n  mail_plugins = sieve\n}\n" +
			"plugin {\n  sieve = file:$DIR/personal.sieve\n}\n" + strings.ReplaceAll(recipe(t, "dovecot", "dovecot"), "/etc/dovecot/sieve", "$DIR"),
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(strings.ReplaceAll(text, "$DIR", dir)), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for name, field := range releasedFields {
		lda := exec.Command(deliver, "-c", dir+"/dovecot.conf")
		lda.SysProcAttr = &syscall.SysProcAttr{Credential: credential}
		lda.Env = []string{"USER=ann", "HOME=" + dir}
		lda.Stdin = strings.NewReader(field + "X-Spam: Yes\n\n" + name + "\n")
		if out, err := lda.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", name, err, out)
		}
	}
	for folder, want := range map[string]int{"mail/new": 1, "mail/.Junk/new": len(releasedFields) - 1} {
		mail, err := filepath.Glob(filepath.Join(dir, folder, "*"))
		if err != nil || len(mail) != want {
			t.Errorf("%d messages in %s, want %d", len(mail), folder, want)
			continue
		}
		if text, _ := os.ReadFile(mail[0]); want == 1 && !strings.Contains(string(text), "our word") {
			t.Errorf("in the inbox is\n%s", text)
		}
	}
}

func TestRecipeForRspamd(t *testing.T) {
	smtptest.NeedPeer(t, "rspamd")
	// StartRspamd leaves out what the module needs, so this file loads that first.
	module := filepath.Join(t.TempDir(), "settings.lua")
	if err := os.WriteFile(module, []byte("require 'global_functions' ()\ndofile('/usr/share/rspamd/plugins/settings.lua')\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	addr := smtptest.StartRspamd(t, "modules { path = \""+module+"\"; }\nsettings {\n"+recipe(t, "postfix", "ucl")+"}\n")
	action := func(field, mark string) string {
		answer, err := http.Post("http://"+addr+"/checkv2", "", strings.NewReader(field+"X: y\n\n"+smtptest.SpamMark+mark+"\n"))
		if err != nil {
			t.Fatal(err)
		}
		defer answer.Body.Close()
		var said struct{ Action string }
		if err := json.NewDecoder(answer.Body).Decode(&said); err != nil {
			t.Fatal(err)
		}
		return said.Action
	}
	for name, field := range releasedFields {
		want := "reject"
		if name == "our word" {
			want = "no action"
		}
		if got := action(field, "-heavy"); got != want {
			t.Errorf("%s: %s, want %s", name, got, want)
		}
		if got := action(field, "-virus"); got != "reject" {
			t.Errorf("%s, with a virus: %s", name, got)
		}
	}
}
