// Package setup takes one host from nothing to a running Sluice in shadow mode.
//
// It looks at the host, the DNS and the mail server, asks what it cannot find out, and makes a plan. Applying the plan
// writes new files only, checks them as the service's user, and starts the service. What Postfix needs to leave its port
// is run only with consent, and undone if the service does not start. On request, Dovecot gets files for Junk, and Postfix a table by which Dovecot delivers.
// A configuration from a backup gets the same host around it. In one that is in use, setup only adds a store, scanners and DNS lists, and changes the language model, which has to pass a test first.
// A container gets the same files at each start, with variables for answers.
// No mail passes this package, and the running proxy does not import it.
package setup

import (
	"bytes"
	"cmp"
	"context"
	"crypto/x509"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/mattn/go-isatty"

	"sluice/mail/dns"
	"sluice/stream/tls/acme"
)

// ConfigFile is where the packaged service has its configuration.
const ConfigFile = configFolder + "/sluice.yaml"

const (
	configFolder     = "/etc/sluice"
	stateFolder      = "/var/lib/sluice"
	dropInFile       = "/etc/systemd/system/sluice.service.d/setup.conf"
	socketDropInFile = "/etc/systemd/system/sluice.socket.d/setup.conf"
	answersFile      = "/run/sluice-setup.json"

	// keyGroup may read the secrets. It cannot be called sluice: systemd makes the service's user and group under that name.
	keyGroup = "sluice-keys"
	// thisProgram can be run even by a user who may not enter the folder that it is in.
	thisProgram = "/proc/self/exe"
)

// A Host is the machine that is set up.
type Host struct {
	Root         string // is put before each path
	IsRoot       bool   // the command runs as root
	HasTerminal  bool   // the answers come from a terminal
	Name         string // as the kernel has it
	Addresses    []netip.Addr
	DNS          dns.Settings
	OwnResolver  string         // where a resolver on this host listens, if there is one
	Roots        *x509.CertPool // nil: the CAs of the system
	Clamd, Spamd []string       // where these usually listen
	PostfixPort  int            // the first choice for Postfix, once it has left port 25
	Port25       string         // where Postfix answers until then

	// Run runs a program, as another user unless as is nil. It returns standard output, also with an error.
	Run func(ctx context.Context, as *syscall.Credential, program string, args ...string) (string, error)
	// TryPort returns the error of listening at an address.
	TryPort func(address string) error
	// MakeTLSKey and MakeDKIMKey return a new private key as PEM.
	MakeTLSKey, MakeDKIMKey func() ([]byte, error)
}

// ThisHost returns the machine on which the program runs.
func ThisHost() *Host {
	h := &Host{
		IsRoot:      os.Geteuid() == 0,
		HasTerminal: isatty.IsTerminal(os.Stdin.Fd()),
		Clamd:       []string{"unix:/run/clamav/clamd.ctl", "unix:/run/clamd.scan/clamd.sock", "127.0.0.1:3310"},
		Spamd:       []string{"127.0.0.1:783"},
		OwnResolver: "127.0.0.1:53",
		PostfixPort: 10025,
		Port25:      loopback(25),
		Run:         runProgram,
		TryPort:     tryPort,
		MakeTLSKey:  acme.MakeRSAKey,
		MakeDKIMKey: makeDKIMKey,
	}
	h.Name, _ = os.Hostname()      // without a name, --hostname is asked for
	all, _ := net.InterfaceAddrs() // likewise
	for _, a := range all {
		if p, err := netip.ParsePrefix(a.String()); err == nil && p.Addr().IsGlobalUnicast() {
			h.Addresses = append(h.Addresses, p.Addr())
		}
	}
	return h
}

func (h *Host) path(name string) string { return h.Root + name }

func (h *Host) has(name string) bool {
	_, err := os.Lstat(h.path(name))
	return err == nil
}

func (h *Host) canRead(name string) bool {
	f, err := os.Open(h.path(name))
	if err == nil {
		f.Close()
	}
	return err == nil
}

// findZone returns the name of the host's time zone, or "" if it is UTC or not known.
func (h *Host) findZone() string {
	link, _ := os.Readlink(h.path("/etc/localtime")) // systemd requires a link
	_, zone, _ := strings.Cut(link, "zoneinfo/")
	if _, err := time.LoadLocation(zone); err != nil || filepath.Base(zone) == "UTC" {
		return ""
	}
	return zone
}

func runProgram(ctx context.Context, as *syscall.Credential, program string, args ...string) (string, error) {
	if _, err := exec.LookPath(program); err != nil {
		program = filepath.Join("/usr/sbin", program) // not on the PATH of users, nor after a plain "su"
	}
	var stderr bytes.Buffer
	c := exec.CommandContext(ctx, program, args...)
	c.Dir, c.Stderr, c.SysProcAttr = "/", &stderr, &syscall.SysProcAttr{Credential: as}
	// A step with the service that must not be cancelled must not get the terminal's Ctrl-C either.
	c.SysProcAttr.Setpgid = (program == "systemctl" || program == "sh") && ctx.Done() == nil
	out, err := c.Output()
	if err != nil {
		err = fmt.Errorf("%s: %s", filepath.Base(program), cmp.Or(strings.TrimSpace(stderr.String()), err.Error()))
	}
	return string(out), err
}

func tryPort(address string) error {
	l, err := net.Listen("tcp", address)
	if err != nil {
		return err
	}
	return l.Close()
}

// findGroups returns the groups that a user needs to reach a file and to use it. want has the bits for others: 4 to read.
func (h *Host) findGroups(file string, want os.FileMode) (groups []uint32, err error) {
	target, err := filepath.EvalSymlinks(file)
	if err != nil {
		return nil, err
	}
	for _, name := range []string{file, target} {
		for need := want; name != cmp.Or(h.Root, "/") && name != filepath.Dir(name); name, need = filepath.Dir(name), 1 {
			info, err := os.Stat(name)
			if err != nil {
				return nil, err
			}
			switch group := info.Sys().(*syscall.Stat_t).Gid; {
			case info.Mode()&need == need:
			case info.Mode()>>3&need == need && group != 0:
				groups = append(groups, group)
			default:
				return nil, fmt.Errorf("only its owner may use %s", name)
			}
		}
	}
	return groups, nil
}
