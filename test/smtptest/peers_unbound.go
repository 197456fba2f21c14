//go:build integration

package smtptest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/miekg/dns"
)

// An UnboundZone is a zone that an Unbound has in a file.
type UnboundZone struct {
	Name    string   // "signed.test."
	Records []string // lines of a zone file, without SOA and NS
	Signed  bool     // ldns signs it, and Unbound trusts its key
	// Forge, if set, changes the text of the zone after it was signed.
	Forge func(zone string) string
}

// StartUnbound runs a validating Unbound until the test ends, and returns its address. It knows only
// these zones and an empty root, and may ask no other server.
func StartUnbound(t testing.TB, zones ...UnboundZone) string {
	t.Helper()
	program, addr, dir := NeedPeer(t, "unbound"), FreeAddr(t), t.TempDir()
	write := func(name, text string) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	ldns := func(tool string, args ...string) string {
		command := exec.Command(NeedPeer(t, tool), args...)
		command.Dir = dir
		out, err := command.Output()
		if err != nil {
			t.Fatalf("%s: %v", tool, err)
		}
		return strings.TrimSpace(string(out))
	}
	config := fmt.Sprintf(unboundConfig, port(addr), dir)
	for i, z := range append(zones, UnboundZone{Name: "."}) {
		file := fmt.Sprint("zone", i)
		text := fmt.Sprintf("%s 60 IN SOA ns.test. admin.test. 1 3600 600 86400 60\n%[1]s 60 IN NS ns.test.\n%s\n", z.Name, strings.Join(z.Records, "\n"))
		write(file, text)
		if z.Signed {
			key := ldns("ldns-keygen", "-a", "ECDSAP256SHA256", "-k", z.Name)
			text = ldns("ldns-signzone", "-f", "-", file, key)
			if z.Forge != nil {
				text = z.Forge(text)
			}
			write(file, text+"\n")
			config += fmt.Sprintf("server:\n trust-anchor-file: %q\n", key+".ds")
		}
		config += fmt.Sprintf("auth-zone:\n name: %q\n zonefile: %q\n for-downstream: no\n for-upstream: yes\n fallback-enabled: no\n", z.Name, file)
	}
	write("unbound.conf", config)
	run := exec.Command(program, "-d", "-c", filepath.Join(dir, "unbound.conf"))
	runUntil(t, run, func() bool {
		_, err := dns.Exchange(new(dns.Msg).SetQuestion(".", dns.TypeSOA), addr)
		return err == nil
	})
	return addr
}

const unboundConfig = `server:
 interface: 127.0.0.1
 port: %s
 directory: %q
 chroot: ""
 username: ""
 pidfile: ""
 use-syslog: no
 do-ip6: no
 outgoing-interface: 127.0.0.1
 do-not-query-address: 0.0.0.0/0
 trust-anchor-signaling: no
 module-config: "validator iterator"
 local-zone: "test." nodefault
`
