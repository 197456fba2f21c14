//go:build integration

package smtptest

import (
	"cmp"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// EximOptions configure an Exim. The zero value is a recipient's server: it accepts
// mail for everybody and stores it.
type EximOptions struct {
	// Mail and Recipient are the ACLs of these commands. Empty: "accept".
	Mail, Recipient string
	// Relay makes it a client with a queue: all mail goes to this host:port, except
	// that for x.test, which is stored. It retries deferred mail after two seconds.
	Relay string
	// Main has further settings of the main section.
	Main string
	// Routers, Transports and Authenticators begin these sections of its configuration.
	// They may use the list local_domains, which has x.test.
	Routers, Transports, Authenticators string
}

// An Exim is a real Exim that belongs to one test: configuration, queue and mailbox
// are in the test's folder, and it listens on loopback only.
type Exim struct {
	Addr string // host:port on which it listens
	Mailbox

	queue string
	log   string
}

// eximConfig is the configuration of an Exim without look-ups and rate limits.
// Deliveries run as Exim's own user, because Exim drops root's rights when its
// configuration file is not Debian's own.
const eximConfig = `
primary_hostname = exim.test
exim_path = %[7]s
daemon_smtp_ports = %[1]s
local_interfaces = 127.0.0.1
spool_directory = %[2]s/queue
log_file_path = %[2]s/log-%%s
pid_file_path = %[2]s/pid
log_selector = -queue_run
host_lookup =
rfc1413_query_timeout = 0s
tls_advertise_hosts =
keep_environment =
deliver_drop_privilege = true
domainlist local_domains = x.test
acl_smtp_mail = mail
acl_smtp_rcpt = recipient

begin acl
mail:
%[3]s
recipient:
%[4]s

begin routers
%[5]s
kept:
  driver = accept
  transport = mailbox

begin transports
%[8]s
relay:
  driver = smtp
  port = %[6]s
mailbox:
  driver = appendfile
  directory = %[2]s/mail
  maildir_format
  headers_add = Delivered-To: $local_part@$domain

begin retry
* * F,1h,2s

begin authenticators
%[9]s
`

// relayRouter sends all mail except that for x.test to a host.
const relayRouter = `
relay:
  driver = manualroute
  domains = !x.test
  transport = relay
  route_list = * %s
  self = send
  no_more
`

// StartExim runs an Exim until the test ends.
func StartExim(t testing.TB, o EximOptions) *Exim {
	t.Helper()
	program := NeedPeer(t, "exim4")
	dir := openTempDir(t)
	uid, gid := ids(t, "Debian-exim")
	if err := os.Chown(dir, uid, gid); err != nil {
		t.Fatal(err)
	}
	e := &Exim{
		Addr:    FreeAddr(t),
		Mailbox: Mailbox{t, filepath.Join(dir, "mail")},
		queue:   filepath.Join(dir, "queue", "input"),
		log:     filepath.Join(dir, "log-main"),
	}
	router, relayPort := "", "25"
	if o.Relay != "" {
		host, port, _ := net.SplitHostPort(o.Relay)
		router, relayPort = fmt.Sprintf(relayRouter, host), port
	}
	config := filepath.Join(dir, "config")
	text := fmt.Sprintf(eximConfig, port(e.Addr), dir,
		cmp.Or(o.Mail, "accept"), cmp.Or(o.Recipient, "accept"), o.Routers+router, relayPort, program, o.Transports, o.Authenticators)
	if err := os.WriteFile(config, []byte(o.Main+text), 0o644); err != nil {
		t.Fatal(err)
	}
	run(t, e.Addr, exec.Command(program, "-C", config, "-bdf", "-q1s"))
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("log of Exim at %s:\n%s", e.Addr, e.Log())
		}
	})
	return e
}

// Log returns what Exim has logged so far.
func (e *Exim) Log() string { return readLog(e.t, e.log) }

// Queued returns the number of messages in the queue.
func (e *Exim) Queued() int { return len(files(e.t, e.queue)) }
