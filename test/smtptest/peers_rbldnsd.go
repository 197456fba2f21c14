//go:build integration

package smtptest

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/miekg/dns"
)

// A Zone is a DNS list of an rbldnsd.
type Zone struct {
	Name string // "zen.test"
	Type string // ip4set, dnset …
	Data string // content of its file
}

// StartRbldnsd runs a real rbldnsd until the test ends, and returns its address. It
// refuses queries for other zones.
func StartRbldnsd(t testing.TB, zones ...Zone) string {
	t.Helper()
	program := NeedPeer(t, "rbldnsd")
	packets, l := listenBoth(t)
	packets.Close()
	l.Close()
	addr := packets.LocalAddr().String()
	dir := t.TempDir()
	args := []string{"-n", "-b", strings.Replace(addr, ":", "/", 1), "-w", dir}
	if os.Geteuid() == 0 { // it refuses to run as root
		args = append(args, "-u", "nobody")
		for d := dir; d != os.TempDir() && d != "/"; d = filepath.Dir(d) {
			if err := os.Chmod(d, 0o755); err != nil {
				t.Fatal(err)
			}
		}
	}
	for _, z := range zones {
		if err := os.WriteFile(filepath.Join(dir, z.Name), []byte(z.Data), 0o644); err != nil {
			t.Fatal(err)
		}
		args = append(args, z.Name+":"+z.Type+":"+z.Name)
	}
	query := new(dns.Msg).SetQuestion(zones[0].Name+".", dns.TypeA)
	runUntil(t, exec.Command(program, args...), func() bool {
		socket, err := net.Dial("udp", addr)
		if err != nil {
			return false
		}
		defer socket.Close()
		_, _, err = new(dns.Client).ExchangeWithConn(query, &dns.Conn{Conn: socket})
		return err == nil
	})
	return addr
}
