package e2e

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"

	"sluice/test/smtptest"
)

// shareMTASTS shows that a new pod knows a policy whose TXT record has gone.
func (g *together) shareMTASTS() {
	t, dir := g.t, g.t.TempDir()
	web := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, "version: STSv1\nmode: enforce\nmx: elsewhere.test\nmax_age: 86400\n")
	}))
	web.TLS = smtptest.TheCA().ServerConfig("mta-sts.sts.test")
	web.StartTLS()
	defer web.Close()
	hosts := []string{"sts.test. 60 IN A 127.0.0.1", "plain.test. 60 IN A 127.0.0.1", "mta-sts.sts.test. 60 IN A 127.0.0.1"}
	names, listener := smtptest.StartDNS(t, append(hosts, `_mta-sts.sts.test. 60 IN TXT "v=STSv1; id=1"`)...), smtptest.FreeAddr(t)
	usual, err := os.ReadFile(g.files[2])
	if err != nil {
		t.Fatal(err)
	}
	file, roots := filepath.Join(dir, "relay.yaml"), filepath.Join(dir, "roots.pem")
	writeFile(t, roots, string(smtptest.TheCA().PEM()))
	writeFile(t, file, strings.NewReplacer("listeners: [", fmt.Sprintf("listeners: [{address: %q, name: relay, relay: true}, ", listener),
		"{domains: [y.test],", "{domains: [y.test], tenant: school,").Replace(string(usual))+fmt.Sprintf(`tenants: [{name: school}]
dns: {servers: [%q], timeout: 1m}
relay:
  clients: [{name: school-mail, tenant: school, networks: [127.0.0.1/32]}]
  private_networks: [127.0.0.1/32]
  ports: {smtp: %d, https: %d}
`, names.Addr, netip.MustParseAddrPort(g.server.Addr()).Port(), netip.MustParseAddrPort(web.Listener.Addr().String()).Port()))
	restart := func() {
		g.stop(2, syscall.SIGTERM)
		g.pods[2] = start(g.whole, func(c *exec.Cmd) { c.Env = append(c.Env, "SSL_CERT_FILE="+roots) }, "run", "--config", file)
		g.pods[2].await("ready")
		g.awaitAll()
	}
	replies := func(domain, begins string) bool {
		c := smtptest.Dial(t, listener)
		defer c.Quit()
		c.Hello()
		c.Do("MAIL FROM:<ann@y.test>")
		return strings.HasPrefix(c.Do("RCPT TO:<pat@"+domain+">"), begins)
	}
	restart()
	if !replies("plain.test", "250 ") || !replies("sts.test", "451 4.7.5") {
		t.Fatal("the policy does not apply to its domain alone")
	}
	names.Set(t, hosts...)
	restart()
	g.await("the policy at a new pod", func() bool { return replies("sts.test", "451 4.7.5") })
	g.stop(2, syscall.SIGTERM)
	g.start(2)
	g.awaitAll()
}
