//go:build integration

package smtptest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// dovecotConfig is that of a Dovecot 2.3 that speaks only LMTP and knows every user.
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
  driver = static
  args = uid=%[3]d gid=%[4]d home=%[1]s/mail/%%n allow_all_users=yes
}
service lmtp {
  inet_listener lmtp {
    address = 127.0.0.1
    port = %[2]s
  }
}
`

// A Dovecot is a real Dovecot that takes mail by LMTP for any address.
type Dovecot struct {
	Addr string // host:port

	t   testing.TB
	dir string
}

// StartDovecot runs a Dovecot until the test ends.
func StartDovecot(t testing.TB) *Dovecot {
	t.Helper()
	return startDovecot(t, "")
}

// StartDovecotWithSieve is StartDovecot with a script that runs for every user.
func StartDovecotWithSieve(t testing.TB, script string) *Dovecot {
	t.Helper()
	dir := writeFiles(t, map[string]string{"all.sieve": script})
	return startDovecot(t, "lda_mailbox_autocreate = yes\nprotocol lmtp {\nmail_plugins = sieve\n}\nplugin {\nsieve_global_extensions = +vnd.dovecot.environment\nsieve_after = "+dir+"/all.sieve\n}\n")
}

func startDovecot(t testing.TB, more string) *Dovecot {
	t.Helper()
	program := NeedPeer(t, "dovecot")
	if _, err := os.Stat("/usr/lib/dovecot/lmtp"); err != nil || os.Geteuid() != 0 {
		noPeer(t, "Dovecot needs its lmtp, and starts only as root")
	}
	d := &Dovecot{Addr: FreeAddr(t), t: t, dir: openTempDir(t)}
	uid, gid := ids(t, "nobody")
	config, mail := filepath.Join(d.dir, "dovecot.conf"), filepath.Join(d.dir, "mail")
	for _, err := range []error{
		os.WriteFile(config, append(fmt.Appendf(nil, dovecotConfig, d.dir, port(d.Addr), uid, gid), more...), 0o644),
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
