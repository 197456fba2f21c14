package e2e

import (
	"crypto/ed25519"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/cmd/proxy/cli"
	"sluice/config"
	"sluice/test/smtptest"
)

// makeTLSKey returns the name of a file with what "sluice tls key" prints.
func makeTLSKey(t *testing.T, flags ...string) string {
	t.Helper()
	code, key, stderr := command(t, "", append([]string{"tls", "key"}, flags...)...)
	if code != cli.ExitDone {
		t.Fatal(stderr)
	}
	file := filepath.Join(t.TempDir(), "tls.key")
	writeFile(t, file, key)
	return file
}

// acmeConfig returns a file for mx.y.test that has a store. Its authority is never the default one.
func acmeConfig(t *testing.T, listener, console, acme string) string {
	if !strings.Contains(acme, "directory") {
		acme += `, directory: "https://127.0.0.1:9/"`
	}
	return fmt.Sprintf(`hostname: mx.y.test
listeners: [{address: "127.0.0.1:0"%s}]
routes: [{domains: [y.test], servers: [{address: "127.0.0.1:9"}]}]
stores: [{name: disk, url: "file://%s"}]
console: {secret: %q%s}
acme: {%s}
`, listener, t.TempDir(), storeSecret, console, acme)
}

const (
	withACME    = ", tls: {acme: true}"
	acmeConsole = `, address: "127.0.0.1:0", url: "https://Filter.y.test"` + withACME
)

func TestACMESettings(t *testing.T) {
	good, edwards := "agree: true, key: "+makeTLSKey(t, "--ecdsa"), filepath.Join(t.TempDir(), "key.der")
	der, _ := x509.MarshalPKCS8PrivateKey(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)))
	writeFile(t, edwards, string(der))
	var many []string
	for i := range 21 {
		many = append(many, fmt.Sprintf("mx%d.y.test", i))
	}
	whole := acmeConfig(t, withACME, acmeConsole, good)
	for _, c := range []struct{ file, want string }{
		{whole, "-: good"},
		{acmeConfig(t, withACME, "", `agree: true, key: ["${file:`+makeTLSKey(t)+`}"]`), "-: good"},
		{acmeConfig(t, "", "", good), "warning: the certificate is ordered, but not used"},
		{acmeConfig(t, withACME, acmeConsole, good+", names: [mx.y.test]"), "warning: filter.y.test of console.url is missing"},
		{acmeConfig(t, withACME, "", strings.Replace(good, "true", "false", 1)), "accept its terms"},
		{acmeConfig(t, withACME, "", "agree: true"), `key "key" is missing`},
		{acmeConfig(t, withACME, "", "agree: true, key: "+edwards), "want RSA"},
		{acmeConfig(t, withACME, "", "agree: true, key: /nonexistent/key"), "no such file"},
		{acmeConfig(t, withACME, "", good+", names: [mx]"), `no certificate can be ordered for "mx"`},
		{acmeConfig(t, withACME, "", good+", names: ["+strings.Join(many, ", ")+"]"), "the limit is 20"},
		{acmeConfig(t, withACME, "", good+`, directory: "http://127.0.0.1:9/"`), "begins with https://"},
		{acmeConfig(t, withACME, withACME, good), "this needs console.address"},
		{acmeConfig(t, ", tls: {acme: true, cert: a, key: b}", "", good), "in the place of cert and key"},
		{acmeConfig(t, ", name: acme"+withACME, "", good), "socket for challenges"},
		{acmeConfig(t, ", tls: {certs: [{acme: true, cert: a, key: b}]}", "", good), `key "acme" is not for this section`},
		{strings.Replace(whole, "stores:", "#", 1), "acme needs stores"},
		{strings.Replace(whole, "\nacme:", "\n#", 1), "this needs the section acme"},
	} {
		if _, stdout, stderr := command(t, c.file, "check-config", "-"); !strings.Contains(stdout, c.want) {
			t.Errorf("got %s%swant %s", stdout, stderr, c.want)
		}
	}
	l := mustLoad(t, config.Source{File: "-", Stdin: strings.NewReader(whole + "provision: {mx: [mx2.bücher.test, mx.y.test]}\n")})
	if want := []string{"mx.y.test", "mx2.xn--bcher-kva.test", "filter.y.test"}; !slices.Equal(l.Order.Names, want) {
		t.Errorf("names %q, want %q", l.Order.Names, want)
	}
}

// The program runs as a process, which alone can be given other authorities to trust.
func TestPoliciesThatDoNotFit(t *testing.T) {
	smtptest.Long(t)
	t.Parallel()
	web := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, "version: STSv1\nmode: enforce\nmx: old.y.test\nmax_age: 86400\n")
	}))
	web.TLS = smtptest.TheCA().ServerConfig("mta-sts.y.test")
	web.StartTLS()
	defer web.Close()
	_, port, _ := net.SplitHostPort(web.Listener.Addr().String())
	const host, token = "mx.test. 60 IN A 127.0.0.1", "operator-0123456789"
	names := smtptest.StartDNS(t, host, "_25._tcp.mx.test. 60 IN TLSA 3 1 1 "+strings.Repeat("ab", 32),
		`_mta-sts.y.test. 60 IN TXT "v=STSv1; id=1"`, "mta-sts.y.test. 60 IN A 127.0.0.1")
	members, files := clusterConfigs(t, 1, startHeld(t).Addr(), fmt.Sprintf(`dns: {servers: [%q], timeout: 1m}
relay: {private_networks: [127.0.0.1/32], ports: {https: %s}}
console: {tokens: [{name: root, token: %s, role: operator}]}
shutdown: {delay: 0}
`, names.Addr, port, token))
	file, admin, roots := files[0], members[0].admin, filepath.Join(t.TempDir(), "roots.pem")
	writeFile(t, roots, string(smtptest.TheCA().PEM()))
	trust := func(c *exec.Cmd) { c.Env = append(c.Env, "SSL_CERT_FILE="+roots) }
	has := func(what, text string, parts ...string) {
		t.Helper()
		if slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(text, part) }) {
			t.Errorf("%s lacks one of %q:\n%s", what, parts, text)
		}
	}
	check := func(code int, parts ...string) {
		t.Helper()
		var out strings.Builder
		p := start(t, func(c *exec.Cmd) { trust(c); c.Stdout = &out }, "check-config", "--connect", file)
		_ = p.cmd.Wait()
		has("check-config", fmt.Sprintf("%sexit %d", &out, p.cmd.ProcessState.ExitCode()), append(parts, fmt.Sprint("exit ", code))...)
	}
	check(cli.ExitFailed, "STARTTLS of mx.test: note:", "TLSA of mx.test: senders that use DANE", `add "mx: mx.test"`)

	pair := smtptest.KeyPairFile(t, smtptest.TheCA().Certificate("mx.test"))
	writeFile(t, file, strings.Replace(page(t, file), `"}]`, fmt.Sprintf(`", tls: {cert: %q, key: %[1]q}}]`, pair), 1))
	_, record, _ := command(t, "", "tls", "records", "--config", file)
	pod := start(t, trust, "run", "--config", file)
	defer stopPods([]*child{pod})
	pod.await("ready")
	get := func(path string) string {
		request, _ := http.NewRequest("GET", "http://"+admin+path, nil)
		request.Header.Set("Authorization", "Bearer "+token)
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		text, _ := io.ReadAll(response.Body)
		return string(text)
	}
	smtptest.Await(t, patience, "the metric", func() bool { return strings.Contains(get("/metrics"), "sluice_tls_records_wrong 1") })
	has("the domain", get("/api/v1/domains/y.test"), `"tls":[{"purpose":"MTA-STS","type":"TXT","name":"_mta-sts.y.test","value":"","state":"wrong"`,
		`"name":"_25._tcp.mx.test","value":"`+strings.TrimSpace(strings.TrimPrefix(record, "_25._tcp.mx.test. IN TLSA "))+`","state":"wrong"`)
	has("the status", get("/api/v1/status"), "Publish: "+strings.TrimSpace(record), "The MTA-STS policy of y.test does not match")

	names.Set(t, host, record)
	check(cli.ExitDone, "TLSA of mx.test: fits")
	askAdmin(t, admin, "POST", "/-/reload", "")
	smtptest.Await(t, patience, "the end of it", func() bool { return strings.Contains(get("/metrics"), "sluice_tls_records_wrong 0") })
	if status := get("/api/v1/status"); strings.Contains(status, "does not match") {
		t.Error(status)
	}
}

func TestRecordsBeforeTheCertificate(t *testing.T) {
	file := acmeConfig(t, withACME, "", fmt.Sprintf("agree: true, key: [%s, %s]", makeTLSKey(t, "--ecdsa"), makeTLSKey(t, "--ecdsa")))
	_, stdout, stderr := command(t, file, "tls", "records", "--config", "-")
	own := mustLoad(t, config.Source{File: "-", Stdin: strings.NewReader(file)}).Order.SelfSigned(time.Now())
	if want := fmt.Sprintf("_25._tcp.mx.y.test. IN TLSA 3 1 1 %x\n", smtptest.Pin(own)); !strings.HasPrefix(stdout, want) || strings.Count(stdout, "\n") != 2 {
		t.Errorf("got %s%swant two lines, the first %s", stdout, stderr, want)
	}
}
