//go:build integration

package smtptest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/miekg/dns"
)

// StartPowerDNS runs an authoritative PowerDNS with one zone until the test ends, and returns its address.
// records are lines of a zone file, without SOA and NS; settings are further lines of pdns.conf.
func StartPowerDNS(t testing.TB, zone, records, settings string) string {
	t.Helper()
	program, addr, dir := NeedPeer(t, "pdns_server"), FreeAddr(t), t.TempDir()
	for name, text := range map[string]string{
		"pdns.conf":  fmt.Sprintf(powerDNSConfig, port(addr), dir) + settings,
		"named.conf": fmt.Sprintf("zone %q { type native; file %q; };\n", zone, filepath.Join(dir, "zone")),
		"zone":       "@ 60 IN SOA ns.test. admin.test. 1 3600 600 86400 60\n@ 60 IN NS ns.test.\n" + records,
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	command := exec.Command(program, "--config-dir="+dir)
	command.Dir, command.Env = dir, []string{} // its health checks would follow http_proxy
	runUntil(t, command, func() bool {
		r, err := dns.Exchange(new(dns.Msg).SetQuestion(dns.Fqdn(zone), dns.TypeSOA), addr)
		return err == nil && len(r.Answer) > 0
	})
	return addr
}

// powerDNSConfig keeps PowerDNS on loopback. With a security-poll-suffix it would ask the DNS about its version.
const powerDNSConfig = `local-address=127.0.0.1
local-port=%s
launch=bind
bind-config=%[2]s/named.conf
socket-dir=.
security-poll-suffix=
query-local-address=127.0.0.1
disable-syslog=yes
`
