//go:build integration

package mailfile

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"sluice/test/smtptest"
)

// A doveadm works on one mail store, without a running Dovecot.
type doveadm struct {
	t   *testing.T
	dir string
}

func newDoveadm(t *testing.T, location, settings string) doveadm {
	d := doveadm{t, must(os.MkdirTemp("", "sluice-dovecot"))}
	t.Cleanup(func() { os.RemoveAll(d.dir) })
	format, options, _ := strings.Cut(location, " ")
	config := fmt.Sprintf("ssl = no\nbase_dir = %[1]s/run\nlog_path = /dev/stderr\nstats_writer_socket_path =\nmail_location = %[2]s:%[1]s/mail%[3]s\n", d.dir, format, options)
	if os.Geteuid() == 0 { // Dovecot touches no mail as root
		config += "mail_uid = nobody\nmail_gid = 65534\n"
	}
	must(0, os.Chmod(d.dir, 0o777))
	must(0, os.WriteFile(filepath.Join(d.dir, "dovecot.conf"), []byte(config+settings), 0o644))
	return d
}

func (d doveadm) run(stdin string, args ...string) {
	d.t.Helper()
	c := exec.Command(smtptest.NeedPeer(d.t, "doveadm"), append([]string{"-c", filepath.Join(d.dir, "dovecot.conf")}, args...)...)
	c.Env, c.Stdin = append(os.Environ(), "USER=ann", "HOME="+d.dir), strings.NewReader(stdin)
	if out, err := c.CombinedOutput(); err != nil {
		d.t.Fatalf("doveadm %q: %v\n%s", args, err, out)
	}
}

// fill saves mail, and returns what each message is.
func (d doveadm) fill() map[string]Kind {
	want := map[string]Kind{"INBOX": Good, "Junk": Spam, "迷惑メール": Spam, "Éléments envoyés": Sent, "Gelöschte Elemente": "", "R&D": Good}
	for folder := range want {
		if folder != "INBOX" {
			d.run("", "mailbox", "create", folder)
		}
		d.run(letter("", folder), "save", "-m", folder)
	}
	for flag, kind := range map[string]Kind{`\Deleted`: "", `\Draft`: "", "Junk": Spam} {
		want["flag "+flag] = kind
		d.run(letter("", "flag "+flag), "save")
		d.run("", "flags", "add", flag, "mailbox", "INBOX", "body", flag)
	}
	return want
}

func compressWith(method string) string {
	return "mail_plugins = zlib\nplugin {\n zlib_save = " + method + "\n}\n"
}

func TestWhatDovecotWrites(t *testing.T) {
	for _, c := range [][2]string{
		{"maildir", ""}, {"maildir :LAYOUT=fs:UTF-8", compressWith("gz")}, {"maildir :LAYOUT=fs", compressWith("zstd")}, {"mbox", ""},
	} {
		t.Run(c[0], func(t *testing.T) {
			d := newDoveadm(t, c[0], c[1])
			want := d.fill()
			s := sortSources(t, Source{Path: filepath.Join(d.dir, "mail")})
			if s.want(t, want); len(s.Sorting().Problems)+len(s.Sorting().Skipped) > 0 {
				t.Error(s.Sorting())
			}
		})
	}
}

// The command that the error gives makes a copy that can be read.
func TestRemediesForDovecot(t *testing.T) {
	key := must(exec.Command(smtptest.NeedPeer(t, "openssl"), "genpkey", "-algorithm", "EC", "-pkeyopt", "ec_paramgen_curve:prime256v1").Output())
	public := exec.Command("openssl", "pkey", "-pubout")
	public.Stdin = strings.NewReader(string(key))
	writeTree(t, map[string]string{"private": string(key), "public": string(must(public.Output()))})
	encrypt := fmt.Sprintf("mail_plugins = mail_crypt\nplugin {\n mail_crypt_save_version = 2\n mail_crypt_global_private_key = <%[1]s/private\n"+
		" mail_crypt_global_public_key = <%[1]s/public\n}\n", must(os.Getwd()))
	for name, c := range map[string][2]string{"mdbox": {"mdbox", ""}, "sdbox": {"sdbox", ""}, "LZ4": {"maildir", compressWith("lz4")}, "mail_crypt": {"maildir", encrypt}} {
		t.Run(name, func(t *testing.T) {
			d := newDoveadm(t, c[0], c[1])
			want := d.fill()
			problems := sortSources(t, Source{Path: filepath.Join(d.dir, "mail")}).Sorting().Problems
			if len(problems) != 1 || !strings.Contains(problems[0].What, name) {
				t.Fatal(problems)
			}
			remedy := regexp.MustCompile(`"doveadm (.*)"`).FindStringSubmatch(problems[0].What)[1]
			d.run("", strings.Fields(strings.NewReplacer("-u USER", "", "COPY", d.dir+"/copy").Replace(remedy))...)
			sortSources(t, Source{Path: filepath.Join(d.dir, "copy")}).want(t, want)
		})
	}
}
