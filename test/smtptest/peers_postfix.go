//go:build integration

package smtptest

import (
	"bytes"
	"context"
	"fmt"
	"io/fs"
	"maps"
	"net"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

// PostfixOptions configure a Postfix. The zero value is a recipient's server: it
// accepts mail for y.test and stores it in a Maildir.
type PostfixOptions struct {
	// Hostname is the name in its greeting. Empty: "server.test".
	Hostname string
	// Relay makes it a client with a queue: all mail goes to this host:port. It
	// retries deferred mail after two seconds.
	Relay string
	// ForbidBareNewline sets smtpd_forbid_bare_newline. Without it, smtpd takes
	// LF.LF for the end of data (CVE-2023-51764).
	ForbidBareNewline bool
	// Postscreen puts postscreen before the smtpd.
	Postscreen bool
	// Settings are further settings of main.cf, which override ours.
	Settings map[string]string
	// Prepare, if set, may change the folder of its configuration before it starts.
	Prepare func(folder string)
}

// A Postfix is a real Postfix that belongs to one test: configuration, queue and
// mailboxes are in the test's folder, and it listens on loopback only.
type Postfix struct {
	Addr string // host:port of its smtpd
	Mailbox

	config   string // folder of its configuration
	settings map[string]string
	queue    string
	log      string
}

// StartPostfix runs a Postfix until the test ends.
func StartPostfix(t testing.TB, o PostfixOptions) *Postfix {
	t.Helper()
	NeedPeer(t, "postfix")
	dir := openTempDir(t)
	p := &Postfix{
		Addr:    FreeAddr(t),
		Mailbox: Mailbox{t, filepath.Join(dir, "mail", "box")},
		config:  filepath.Join(dir, "config"),
		queue:   filepath.Join(dir, "queue"),
		log:     filepath.Join(dir, "log"),
	}
	p.makeFolders(filepath.Join(dir, "data"))
	p.settings = settings(dir, o)
	p.write("main.cf", mainCF(p.settings))
	listener := " inet n - n - - smtpd"
	if o.Postscreen {
		listener = " inet n - n - 1 postscreen\nsmtpd pass - - n - - smtpd"
	}
	p.write("master.cf", "127.0.0.1:"+port(p.Addr)+listener+masterCF)
	if o.Prepare != nil {
		o.Prepare(p.config)
		changed, err := os.ReadFile(filepath.Join(p.config, "main.cf"))
		if err != nil {
			t.Fatal(err)
		}
		p.write("main.cf", string(changed)) // for its time
	}

	master := exec.Command(filepath.Join(daemonFolder(t), "master"), "-c", p.config, "-d")
	run(t, p.Addr, master)
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("log of Postfix at %s:\n%s", p.Addr, p.Log())
		}
	})
	return p
}

// openTempDir returns a temporary folder that servers can enter after they give up root.
func openTempDir(t testing.TB) string {
	t.Helper()
	dir := t.TempDir()
	for _, d := range []string{dir, filepath.Dir(dir)} {
		if err := os.Chmod(d, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// makeFolders creates the folders that "postfix post-install" would: those of the queue
// belong to postfix, and group postdrop may write to two of them.
func (p *Postfix) makeFolders(data string) {
	p.t.Helper()
	uid, _ := ids(p.t, "postfix")
	nobody, nogroup := ids(p.t, "nobody")
	drop, err := user.LookupGroup("postdrop")
	if err != nil {
		p.t.Fatal(err)
	}
	postdrop, _ := strconv.Atoi(drop.Gid)

	p.folder(p.config, 0o755, 0, 0)
	p.folder(p.queue, 0o755, 0, 0)
	p.folder(filepath.Dir(p.dir), 0o755, nobody, nogroup)
	p.folder(data, 0o700, uid, 0)
	for _, name := range strings.Fields("active bounce corrupt defer deferred flush hold incoming private saved trace") {
		p.folder(filepath.Join(p.queue, name), 0o700, uid, 0)
	}
	p.folder(filepath.Join(p.queue, "pid"), 0o755, 0, 0)
	p.folder(filepath.Join(p.queue, "public"), 0o710, uid, postdrop)
	p.folder(filepath.Join(p.queue, "maildrop"), 0o730, uid, postdrop)
}

func (p *Postfix) folder(path string, mode fs.FileMode, uid, gid int) {
	p.t.Helper()
	if err := os.Mkdir(path, 0o700); err != nil {
		p.t.Fatal(err)
	}
	if err := os.Chown(path, uid, gid); err != nil {
		p.t.Fatal(err)
	}
	if err := os.Chmod(path, mode); err != nil { // Mkdir obeys umask
		p.t.Fatal(err)
	}
}

// write replaces a configuration file atomically, as Postfix may be reading it. It sets
// the file's time back, because Postfix waits two seconds before it reads a new file.
func (p *Postfix) write(name, text string) {
	p.t.Helper()
	path := filepath.Join(p.config, name)
	if err := os.WriteFile(path+".new", []byte(text), 0o644); err != nil {
		p.t.Fatal(err)
	}
	old := time.Now().Add(-time.Hour)
	if err := os.Chtimes(path+".new", old, old); err != nil {
		p.t.Fatal(err)
	}
	if err := os.Rename(path+".new", path); err != nil {
		p.t.Fatal(err)
	}
}

func ids(t testing.TB, name string) (uid, gid int) {
	t.Helper()
	u, err := user.Lookup(name)
	if err != nil {
		t.Fatal(err)
	}
	uid, _ = strconv.Atoi(u.Uid)
	gid, _ = strconv.Atoi(u.Gid)
	return uid, gid
}

func port(addr string) string {
	_, port, _ := net.SplitHostPort(addr)
	return port
}

// daemonFolder returns the folder of the installed Postfix's daemons.
func daemonFolder(t testing.TB) string {
	t.Helper()
	out, err := exec.Command(NeedPeer(t, "postconf"), "-dh", "daemon_directory").Output()
	if err != nil {
		t.Fatalf("postconf: %v", err)
	}
	return strings.TrimSpace(string(out))
}

// masterCF lists the daemons, none in a chroot. It follows the line of the listener.
const masterCF = `
cleanup   unix n - n - 0 cleanup
qmgr      unix n - n 300 1 qmgr
tlsmgr    unix - - n 1000? 1 tlsmgr
rewrite   unix - - n - - trivial-rewrite
bounce    unix - - n - 0 bounce
defer     unix - - n - 0 bounce
trace     unix - - n - 0 bounce
proxymap  unix - - n - - proxymap
smtp      unix - - n - - smtp -o max_use=1
lmtp      unix - - n - - lmtp
relay     unix - - n - - smtp
showq     unix n - n - - showq
error     unix - - n - - error
retry     unix - - n - - error
discard   unix - - n - - discard
virtual   unix - n n - - virtual
anvil     unix - - n - 1 anvil
scache    unix - - n - 1 scache
postlog   unix-dgram n - n - 1 postlogd
`

// settings returns main.cf's settings: no look-ups, no rewriting and no rate limits.
func settings(dir string, o PostfixOptions) map[string]string {
	settings := map[string]string{
		"compatibility_level":     "3.6",
		"queue_directory":         dir + "/queue",
		"data_directory":          dir + "/data",
		"maillog_file":            dir + "/log",
		"maillog_file_prefixes":   dir,
		"multi_instance_enable":   "no",
		"myhostname":              "server.test",
		"mydestination":           "",
		"inet_interfaces":         "127.0.0.1",
		"inet_protocols":          "ipv4",
		"mynetworks":              "127.0.0.0/8",
		"disable_dns_lookups":     "yes",
		"smtp_host_lookup":        "native",
		"alias_maps":              "",
		"local_recipient_maps":    "",
		"virtual_mailbox_base":    dir + "/mail",
		"virtual_mailbox_domains": "y.test",
		"virtual_mailbox_maps":    "static:box/",
		"virtual_uid_maps":        "static:" + uidOf("nobody"),
		"virtual_gid_maps":        "static:" + uidOf("nobody"),
		"message_size_limit":      "0",
		"mailbox_size_limit":      "0",
		"virtual_mailbox_limit":   "0",
		"smtputf8_enable":         "yes",
		"default_process_limit":   "50",
		"smtpd_error_sleep_time":  "0",
		"in_flow_delay":           "0",
		// Deliver content unchanged.
		"local_header_rewrite_clients":   "",
		"disable_mime_output_conversion": "yes",
		"smtp_line_length_limit":         "0",
		"disable_mime_input_processing":  "yes",
		"smtpd_forbid_bare_newline":      yesNo(o.ForbidBareNewline),
		// By default loopback is exempt from the protection.
		"smtpd_forbid_bare_newline_exclusions": "",
	}
	if o.Hostname != "" {
		settings["myhostname"] = o.Hostname
	}
	if o.Relay != "" {
		settings["virtual_mailbox_domains"] = ""
		host, port, _ := net.SplitHostPort(o.Relay)
		settings["relayhost"] = "[" + host + "]:" + port
		settings["queue_run_delay"] = "1s"
		// After only one second the delivery agent may still have the file open,
		// and then the queue manager ignores it for a minute.
		settings["minimal_backoff_time"] = "2s"
		settings["maximal_backoff_time"] = "2s"
	}
	maps.Copy(settings, o.Settings)
	return settings
}

func mainCF(settings map[string]string) string {
	var text strings.Builder
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		fmt.Fprintf(&text, "%s = %s\n", name, settings[name])
	}
	return text.String()
}

func uidOf(name string) string {
	u, err := user.Lookup(name)
	if err != nil {
		return ""
	}
	return u.Uid
}

func yesNo(on bool) string {
	if on {
		return "yes"
	}
	return "no"
}

// SendFrom makes the next deliveries come from another loopback address. Each delivery
// runs in a new process, which reads the changed configuration.
func (p *Postfix) SendFrom(address string) {
	p.t.Helper()
	p.settings["smtp_bind_address"] = address
	p.write("main.cf", mainCF(p.settings))
}

// Log returns what Postfix has logged so far.
func (p *Postfix) Log() string { return readLog(p.t, p.log) }

// readLog returns the content of a log file, which may not exist yet.
func readLog(t testing.TB, path string) string {
	text, err := os.ReadFile(path)
	if err != nil && !os.IsNotExist(err) {
		t.Fatal(err)
	}
	return string(text)
}

// Content returns a stored message from mark on, with CRLF in place of LF as on the
// wire. It returns nil if the message does not contain mark.
func Content(stored []byte, mark string) []byte {
	i := bytes.Index(stored, []byte(mark))
	if i < 0 {
		return nil
	}
	return bytes.ReplaceAll(stored[i:], []byte("\n"), []byte("\r\n"))
}

// Queued returns the number of messages in the queue. It reads the folder deferred twice, since
// a message that moves between it and active could be missed otherwise.
func (p *Postfix) Queued() int {
	found := map[string]bool{}
	for _, folder := range strings.Fields("maildrop incoming deferred active deferred hold corrupt") {
		for _, file := range files(p.t, filepath.Join(p.queue, folder)) {
			found[filepath.Base(file)] = true
		}
	}
	return len(found)
}

// AwaitQuiet waits until all clients have disconnected and the queue is empty, so
// that Delivered is complete. If a delivery attempt still had a message open when the
// next was due, Postfix ignores the message for 60 s, whatever its settings.
func (p *Postfix) AwaitQuiet() {
	p.t.Helper()
	Await(p.t, Patience, "quiet Postfix", func() bool {
		log := p.Log()
		return strings.Count(log, ": connect from ") == strings.Count(log, ": disconnect from ") && p.Queued() == 0
	})
}

// SMTPSource runs Postfix's load generator against addr and returns when
// all messages have been accepted.
func SMTPSource(t testing.TB, addr string, args ...string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), Patience)
	defer cancel()
	command := exec.CommandContext(ctx, NeedPeer(t, "smtp-source"), append(args, "inet:"+addr)...)
	if out, err := command.CombinedOutput(); err != nil {
		t.Fatalf("smtp-source: %v\n%s", err, out)
	}
}

// SMTPSink runs Postfix's smtp-sink until the test ends and returns its address.
func SMTPSink(t testing.TB, args ...string) string {
	t.Helper()
	addr := FreeAddr(t)
	if os.Geteuid() == 0 {
		args = append(args, "-u", "nobody") // it refuses to run as root
	}
	args = append(args, "inet:"+addr, "100")
	run(t, addr, exec.Command(NeedPeer(t, "smtp-sink"), args...))
	return addr
}
