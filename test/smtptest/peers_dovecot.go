//go:build integration

package smtptest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// dovecotConfig is that of a Dovecot 2.3 that speaks only LMTP.
const dovecotConfig = `
protocols = lmtp
base_dir = %[1]s/run
state_dir = %[1]s/state
log_path = %[1]s/log
ssl = no
postmaster_address = postmaster@y.test
mail_location = maildir:%[1]s/mail/%%n
mail_fsync = never
passdb {
  driver = static
}
userdb {
  %[5]s
  default_fields = uid=%[3]d gid=%[4]d home=%[1]s/mail/%%n
}
service lmtp {
  inet_listener lmtp {
    address = 127.0.0.1
    port = %[2]s
  }
}
`

// anyUser is a userdb that knows every login, and can list none.
const anyUser = "driver = static\nargs = allow_all_users=yes"

// A Dovecot is a real Dovecot that takes mail by LMTP.
type Dovecot struct {
	Addr string // host:port
	// Environ makes doveadm and doveconf use this Dovecot.
	Environ []string

	t   testing.TB
	dir string
}

// StartDovecot runs a Dovecot for any address until the test ends.
func StartDovecot(t testing.TB) *Dovecot {
	t.Helper()
	return startDovecot(t, anyUser, "")
}

// StartDovecotWithUsers is StartDovecot for only these logins, which it can list. more has further settings.
func StartDovecotWithUsers(t testing.TB, logins []string, more string) *Dovecot {
	t.Helper()
	dir := writeFiles(t, map[string]string{"users": strings.Join(logins, ":::::::\n") + ":::::::\n"})
	return startDovecot(t, "driver = passwd-file\nargs = "+dir+"/users", more)
}

// StartDovecotWithSieve is StartDovecot with a script that runs for every user.
func StartDovecotWithSieve(t testing.TB, script string) *Dovecot {
	t.Helper()
	dir := writeFiles(t, map[string]string{"all.sieve": script})
	return startDovecot(t, anyUser, "lda_mailbox_autocreate = yes\nprotocol lmtp {\nmail_plugins = sieve\n}\nplugin {\nsieve_global_extensions = +vnd.dovecot.environment\nsieve_after = "+dir+"/all.sieve\n}\n")
}

func startDovecot(t testing.TB, userdb, more string) *Dovecot {
	t.Helper()
	program := NeedPeer(t, "dovecot")
	if _, err := os.Stat("/usr/lib/dovecot/lmtp"); err != nil || os.Geteuid() != 0 {
		noPeer(t, "Dovecot needs its lmtp, and starts only as root")
	}
	d := &Dovecot{Addr: FreeAddr(t), t: t, dir: openTempDir(t)}
	uid, gid := ids(t, "nobody")
	config, mail := filepath.Join(d.dir, "dovecot.conf"), filepath.Join(d.dir, "mail")
	d.Environ = append(os.Environ(), "CONFIG_FILE="+config)
	for _, err := range []error{
		os.WriteFile(config, append(fmt.Appendf(nil, dovecotConfig, d.dir, port(d.Addr), uid, gid, userdb), more...), 0o644),
		os.Mkdir(mail, 0o755), os.Chown(mail, uid, gid),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("log of Dovecot:\n%s", readLog(t, filepath.Join(d.dir, "log")))
		}
	})
	run(t, d.Addr, exec.Command(program, "-F", "-c", config))
	return d
}

// Mailbox returns the mailbox of the addresses with this local part.
func (d *Dovecot) Mailbox(name string) Mailbox {
	return Mailbox{d.t, filepath.Join(d.dir, "mail", name)}
}

// Admin runs doveadm, and returns its output.
func (d *Dovecot) Admin(stdin string, args ...string) string {
	d.t.Helper()
	c := exec.Command("doveadm", args...)
	c.Env, c.Stdin = d.Environ, strings.NewReader(stdin)
	out, err := c.CombinedOutput()
	if err != nil {
		d.t.Fatalf("doveadm %q: %v\n%s", args, err, out)
	}
	return string(out)
}
