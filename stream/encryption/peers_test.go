//go:build integration

package encryption

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"sluice/test/smtptest"
)

// A peer runs GnuPG and OpenSSL in a folder of its own.
type peer struct {
	t    *testing.T
	home string
}

func newPeer(t *testing.T) *peer {
	p := &peer{t, must(os.MkdirTemp("", "gpg"))} // t.TempDir can be too long for the agent's socket
	stop := exec.Command(smtptest.NeedPeer(t, "gpgconf"), "--homedir", p.home, "--kill", "gpg-agent")
	t.Cleanup(func() {
		_ = stop.Run() // there may be none
		os.RemoveAll(p.home)
	})
	p.write("gpg-agent.conf", []byte("s2k-count 65536\n"))
	return p
}

func (p *peer) write(name string, text []byte) {
	if err := os.WriteFile(filepath.Join(p.home, name), text, 0o600); err != nil {
		p.t.Fatal(err)
	}
}

func (p *peer) read(name string) []byte { return must(os.ReadFile(filepath.Join(p.home, name))) }

func (p *peer) run(program string, in []byte, args ...string) []byte {
	p.t.Helper()
	var problems strings.Builder
	command := exec.Command(smtptest.NeedPeer(p.t, program), args...)
	command.Dir, command.Stdin, command.Stderr = p.home, bytes.NewReader(in), &problems
	out, err := command.Output()
	if err != nil {
		p.t.Fatalf("%s %s: %v\n%s", program, args, err, &problems)
	}
	return out
}

// gpg runs GnuPG without the daemon through which it would reach a network.
func (p *peer) gpg(in []byte, line string) []byte {
	p.t.Helper()
	return p.run("gpg", in, append([]string{
		"--homedir", p.home, "--batch", "--disable-dirmngr", "--no-auto-key-locate", "--trust-model", "always", "--pinentry-mode", "loopback", "--passphrase", "",
	}, strings.Fields(line)...)...)
}

func (p *peer) openssl(in []byte, line string) []byte {
	p.t.Helper()
	return p.run("openssl", in, strings.Fields(line)...)
}

// makePGP makes a key, and returns its public half.
func (p *peer) makePGP(address, lasts string) []byte {
	p.gpg(nil, "--quick-generate-key "+address+" future-default default "+lasts)
	return p.gpg(nil, "--armor --export "+address)
}

// makeCertificate makes the files key and cert, and returns the latter.
func (p *peer) makeCertificate() []byte {
	p.openssl(nil, "req -x509 -newkey rsa:2048 -nodes -days 100 -subj /CN=pat -keyout key -out cert")
	return p.read("cert")
}

// asExchange returns a message of wrapPGP as Exchange passes it on.
func asExchange(message string) string {
	return strings.NewReplacer("multipart/encrypted", "multipart/mixed",
		"This is an OpenPGP/MIME encrypted message (RFC 4880 and 3156)", "----b\r\nContent-Type: text/plain\r\n\r\n\r\n").Replace(message)
}
