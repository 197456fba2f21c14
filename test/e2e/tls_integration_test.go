//go:build integration

package e2e

import (
	"crypto/tls"
	"fmt"
	"net"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"sluice/test/smtptest"
)

// The authority asks only the first pod, whichever has ordered.
func TestThreePodsOrderOneCertificate(t *testing.T) {
	t.Parallel()
	free := smtptest.FreeAddrs(t, 6)
	challenges, consoles := free[:3], free[3:]
	pebble := smtptest.StartPebble(t, challenges[0], "mx.test", "filter.test")
	members, files := clusterConfigs(t, 3, "127.0.0.1:9", fmt.Sprintf("stores: [{name: disk, url: \"file://%s\"}]\ndns: {servers: [%q]}\nshutdown: {delay: 0}\n",
		t.TempDir(), smtptest.StartDNS(t).Addr))
	key, ca := makeTLSKey(t), writePublic(t, string(smtptest.TheCA().PEM()))
	for i, file := range files {
		writeFile(t, file, strings.Replace(page(t, file), `"}]`, `"`+withACME+"}]", 1)+fmt.Sprintf(
			"console: {address: %q, url: \"https://filter.test\", secret: %q%s}\nacme: {agree: true, key: %q, directory: %q, ca: %q, address: %q}\n",
			consoles[i], storeSecret, withACME, key, pebble.Directory, ca, challenges[i]))
	}
	verifyAll := func() {
		t.Helper()
		for i, m := range members {
			c := smtptest.Dial(t, m.smtp)
			c.Hello()
			c.StartTLS(&tls.Config{ServerName: "mx.test", RootCAs: pebble.Roots})
			c.Quit()
			browser, err := tls.Dial("tcp", consoles[i], &tls.Config{ServerName: "filter.test", RootCAs: pebble.Roots})
			if err != nil {
				t.Fatal(err)
			}
			browser.Close()
		}
		if n := pebble.Orders(); n != 1 {
			t.Errorf("%d orders", n)
		}
	}
	first := start(t, nil, "run", "--config", files[0])
	smtptest.Await(t, patience, "the first pod", func() bool {
		c, err := net.Dial("tcp", challenges[0])
		return err == nil && c.Close() == nil
	})
	pods := append(startPods(t, files[1:]), first)
	first.await("ready")
	for _, m := range members {
		smtptest.Await(t, patience, "the certificate", func() bool {
			_, metrics := askAdmin(t, m.admin, "GET", "/metrics", "")
			if !strings.Contains(metrics, `{name="acme"} 0`) {
				return true
			}
			askAdmin(t, m.admin, "POST", "/-/reload", "") // instead of a minute until it looks again
			time.Sleep(time.Second)
			return false
		})
	}
	verifyAll()
	_, record, _ := command(t, "", "tls", "records", "--config", files[0])
	_, data, _ := strings.Cut(strings.TrimSpace(record), " TLSA ")
	sender := exec.Command(smtptest.NeedPeer(t, "openssl"), "s_client", "-brief", "-starttls", "smtp", "-connect", members[1].smtp,
		"-verify_return_error", "-dane_tlsa_domain", "mx.test", "-dane_tlsa_rrdata", data)
	if out, _ := sender.CombinedOutput(); !strings.Contains(string(out), "matched EE certificate") && !strings.Contains(string(out), "matched the EE certificate") {
		t.Errorf("OpenSSL does not accept %s%s", record, out)
	}
	for _, p := range pods {
		p.signal(syscall.SIGKILL)
		p.gone()
	}
	defer stopPods(startPods(t, files))
	verifyAll()
}
