package daemon

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"sluice/config/settings"
	"sluice/daemon/assemble"
	"sluice/daemon/process"
	"sluice/policy"
	"sluice/test/smtptest"
)

// A thousand reloads, every second one broken, while sessions read the state:
// each finds one whole configuration, and the broken ones change nothing.
func TestReloadUnderLoad(t *testing.T) {
	smtptest.SlowRaced(t)
	src := goodConfig(t, "limits: {sessions: 1, recipients: 1}\n")
	p := newTestProgram(t, src)
	reloads := 1000
	if smtptest.Race { // 100 swap often enough for the detector
		reloads = 100
	}
	failures := reloadFailures.Get()
	done := make(chan struct{})
	var readers sync.WaitGroup
	for range 2 {
		readers.Go(func() {
			for {
				select {
				case <-done:
					return
				default:
					runtime.Gosched()
				}
				s := p.site.State()
				if l := s.Setup.Limits; l.Sessions != l.Recipients || s.Setup.ID != s.Config.Hash || s.Setup.Policy.Route("y.test") == nil {
					t.Error("a state of two configurations")
					return
				}
			}
		})
	}
	good := []string{"limits: {sessions: 1, recipients: 1}\n", "limits: {sessions: 2, recipients: 2}\n"}
	for i := range reloads {
		text := baseConfig + good[i/2%2]
		if i%2 == 1 {
			text += "lisen: 1\n"
		}
		writeFile(t, src.File, text)
		before := p.site.State()
		_, err := p.reload()
		if broken := i%2 == 1; broken != (err != nil) || broken != (p.site.State() == before) || broken == p.reloadOK.Load() {
			t.Fatalf("reload %d: %v", i, err)
		}
	}
	close(done)
	readers.Wait()
	if got := reloadFailures.Get() - failures; got != uint64(reloads/2) {
		t.Errorf("%d failures counted, want %d", got, reloads/2)
	}
	if got := p.server.(*fakeServer).reloads; got != reloads/2 {
		t.Errorf("the server was told %d times, want %d", got, reloads/2)
	}
}

func TestReloadBuildsThePolicyOnce(t *testing.T) {
	p := newTestProgram(t, goodConfig(t, ""))
	if _, err := p.reload(); err != nil {
		t.Fatal(err)
	}
	if s := p.site.State(); s.Setup.Policy.Route("y.test") != p.site.FilePolicy().Route("y.test") || s.Config.Settings.Live != p.lists.live {
		t.Error("the policy in force was not made from that of the file")
	}
}

// Settings that a running process cannot change fail the reload by name.
func TestReloadNeedsRestart(t *testing.T) {
	src := goodConfig(t, "")
	p := newTestProgram(t, src)
	for _, c := range []struct{ old, new, want string }{
		{`listeners: [{address: "127.0.0.1:0"}]`, `listeners: [{address: "127.0.0.1:1"}]`, src.File + `:2:23: "listeners[0].address" has changed`},
		{`listeners: [{address: "127.0.0.1:0"}]`, `listeners: [{address: "127.0.0.1:0", name: mx}]`, src.File + `:2:44: "listeners[0].name" has changed`},
		{`listeners: [`, `listeners: [{address: "127.0.0.1:1"}, `, src.File + `:2:12: "listeners" has changed`},
		{`admin: {address: "127.0.0.1:0"}`, `admin: {address: none}`, src.File + `:3:18: "admin.address" has changed`},
		{"hostname", "log: {format: postfix}\nhostname", src.File + `:1:6: "log" has changed`},
		{"hostname", "cluster: {memory: 64MiB}\nhostname", src.File + `:1:10: "cluster" has changed`},
		{"hostname", "console: {sender: a@y.test}\nhostname", src.File + `:1:19: "console.sender" has changed`},
		{"hostname", "tracking: {addresses: hashed}\nhostname", src.File + `:1:11: "tracking" has changed`},
	} {
		writeFile(t, src.File, strings.Replace(baseConfig, c.old, c.new, 1))
		if _, err := p.reload(); err == nil || !strings.HasPrefix(err.Error(), c.want) {
			t.Errorf("got %v, want %s", err, c.want)
		}
	}
	writeFile(t, src.File, strings.Replace(baseConfig, "y.test", "z.test", 1))
	if _, err := p.reload(); err != nil || p.site.State().Setup.Policy.Route("z.test") == nil {
		t.Errorf("a good one after all the bad: %v", err)
	}
}

func TestReloadNamesTheKeysThatChanged(t *testing.T) {
	src := goodConfig(t, "block: [old.test]\n")
	p, log := newLoggedProgram(t, src)
	for _, c := range []struct{ settings, want string }{
		{"block: [old.test]\n", `"changed":[]`},
		{"allow: [friend.test]\nlimits: {sessions: 2}\n", `"changed":["allow","block","limits"]`},
	} {
		writeFile(t, src.File, baseConfig+c.settings)
		if _, err := p.reload(); err != nil {
			t.Fatal(err)
		}
		smtptest.Await(t, smtptest.Patience, c.want, func() bool { return strings.Contains(log.String(), c.want) })
	}
}

// A pseudonym outlives a reload, and a new secret is read.
func TestReloadKeepsPseudonyms(t *testing.T) {
	src := goodConfig(t, "")
	p := newTestProgram(t, src)
	get := func() string {
		return string(p.recorder.log.Privacy().AppendAddress(nil, path(t, "u@y.test")))
	}
	first := get()
	if _, err := p.reload(); err != nil || get() != first {
		t.Errorf("pseudonym changed: %v", err)
	}
	secretFile := filepath.Join(t.TempDir(), "key")
	writeFile(t, secretFile, "0123456789abcdef\n")
	writeFile(t, src.File, baseConfig+"privacy: {key: \"${file:"+secretFile+"}\"}\n")
	if _, err := p.reload(); err != nil || get() == first {
		t.Errorf("pseudonym did not change: %v", err)
	}
}

// served returns the serial number of the certificate a listener shows for name.
func served(t *testing.T, p *Proxy, name string) int64 {
	t.Helper()
	cert, err := p.certificates.tls["smtp"].Get().GetCertificate(&tls.ClientHelloInfo{
		ServerName: name, SupportedVersions: []uint16{tls.VersionTLS13},
		SignatureSchemes: []tls.SignatureScheme{tls.ECDSAWithP256AndSHA256}, SupportedCurves: []tls.CurveID{tls.X25519},
	})
	if err != nil {
		t.Fatal(err)
	}
	return cert.Leaf.SerialNumber.Int64()
}

// Replaced files come into force within a minute; broken ones leave the old
// certificate, raise the counter, and are tried again.
func TestCertificatesSwap(t *testing.T) {
	dir := t.TempDir()
	day := func(n int) time.Time { return time.Date(2100, 1, n, 0, 0, 0, 0, time.UTC) }
	makeCertificate(t, dir, "a", "a.test", day(1))
	makeCertificate(t, dir, "b", "b.test", day(2))
	src := goodConfig(t, "")
	writeFile(t, src.File, strings.Replace(baseConfig, `{address: "127.0.0.1:0"}]`, `{address: "127.0.0.1:0", tls: {cert: `+dir+`/a.crt, key: `+dir+
		`/a.key, certs: [{cert: `+dir+`/b.crt, key: `+dir+`/b.key}]}}]`, 1))
	p := newTestProgram(t, src)
	if a, b, other := served(t, p, "a.test"), served(t, p, "b.test"), served(t, p, "c.test"); a != day(1).Unix() || b != day(2).Unix() || other != a {
		t.Errorf("SNI: a.test %d, b.test %d, another name %d", a, b, other)
	}
	config := p.certificates.tls["smtp"].Get()
	failures := certificateFailures.Get()
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		go process.Every(ctx, certificateInterval, p.certificates.refreshCertificates)
		synctest.Wait()

		makeCertificate(t, dir, "b", "b.test", day(20))
		time.Sleep(certificateInterval)
		synctest.Wait()
		if got := served(t, p, "b.test"); got != day(20).Unix() {
			t.Errorf("the replaced certificate is not served")
		}

		writeFile(t, dir+"/a.key", "half a k")
		for range 2 { // it is tried again and again
			time.Sleep(certificateInterval)
			synctest.Wait()
		}
		if got := served(t, p, "a.test"); got != day(1).Unix() {
			t.Errorf("the old certificate is not served any more")
		}
		if got := certificateFailures.Get() - failures; got != 2 {
			t.Errorf("%d failures, want 2", got)
		}

		makeCertificate(t, dir, "a", "a.test", day(10))
		time.Sleep(certificateInterval)
		synctest.Wait()
		if got := served(t, p, "a.test"); got != day(10).Unix() {
			t.Errorf("the repaired certificate is not served")
		}
		cancel()
		synctest.Wait()
	})
	if p.certificates.tls["smtp"].Get() != config {
		t.Error("the TLS configuration changed, and session tickets with it")
	}
	var page strings.Builder
	p.writeGauges(&page)
	if !strings.Contains(page.String(), `sluice_tls_cert_expiry_timestamp_seconds{name="smtp"} 4.1032224e+09`) &&
		!strings.Contains(page.String(), `sluice_tls_cert_expiry_timestamp_seconds{name="smtp"} 4103222400`) {
		t.Errorf("expiry:\n%s", page.String())
	}
}

// A route's own certificate is read again as well. The route then counts as a new one,
// so that no kept session with the old certificate is used.
func TestClientCertificateRenewal(t *testing.T) {
	dir := t.TempDir()
	day := func(n int) time.Time { return time.Date(2100, 1, n, 0, 0, 0, 0, time.UTC) }
	certFile, keyFile := makeCertificate(t, dir, "c", "mx.test", day(1))
	src := goodConfig(t, "    client_cert: {cert: "+certFile+", key: "+keyFile+"}\n"+
		"console: {address: \"127.0.0.1:0\", tls: {cert: "+certFile+", key: "+keyFile+"}}\n")
	p := newTestProgram(t, src)
	if err := p.site.Book().Put(t.Context(), settings.Author{Name: "ann@y.test"}, settings.Change{Owner: "y.test", Kind: settings.Block, Name: "spam.test", Value: "yes"}); err != nil {
		t.Fatal(err)
	}
	route := func() *policy.Route { return p.site.State().Setup.Policy.Route("y.test") }
	first, kept := route(), p.site.State().Setup.Chain
	if got := first.ClientCert.Leaf.NotAfter; !got.Equal(day(1)) {
		t.Fatalf("the route's certificate expires on %s", got)
	}

	writeFile(t, keyFile, "half a k")
	p.certificates.refreshCertificates()
	if route() != first {
		t.Error("a broken file replaced the certificate")
	}
	if err := p.site.Book().Put(t.Context(), settings.Author{Name: "ops"}, settings.Change{Owner: "tenant:", Kind: settings.Threshold, Name: "reject", Value: "7"}); err != nil {
		t.Fatal(err)
	}
	makeCertificate(t, dir, "c", "mx.test", day(20))
	p.certificates.refreshCertificates()
	s := p.site.State()
	if _, _, reject := s.Setup.Policy.ThresholdsFor(&policy.Case{}); reject != 7 {
		t.Errorf("what people had changed is gone: mail is refused from %v points on", reject)
	}
	if got := route().ClientCert.Leaf.NotAfter; !got.Equal(day(20)) || s.Setup.Servers.Routes[0] != route() {
		t.Errorf("the route's certificate expires on %s", got)
	}
	cert, err := p.certificates.tls[assemble.ConsoleSocket].Get().GetCertificate(&tls.ClientHelloInfo{})
	if err != nil {
		t.Fatal(err)
	}
	if got := cert.Leaf.NotAfter; !got.Equal(day(20)) {
		t.Errorf("the console's certificate expires on %s", got)
	}
	spam, to := policy.Mailbox{Local: "a", Domain: "spam.test"}, policy.Mailbox{Local: "ann", Domain: "y.test"}
	if s.Setup.Policy.Scope(to).Listed(spam, netip.Addr{}) != policy.Blocked {
		t.Error("what people changed holds no more")
	}
	if s.Setup.Chain != kept {
		t.Error("the modules were replaced as well")
	}
	var page strings.Builder
	p.writeGauges(&page)
	if want := fmt.Sprintf("sluice_tls_cert_expiry_timestamp_seconds{name=\"route/y.test\"} %v\n", float64(day(20).Unix())); !strings.Contains(page.String(), want) {
		t.Errorf("no %s in\n%s", want, page.String())
	}
	lifetime := day(20).Sub(route().ClientCert.Leaf.NotBefore).Seconds()
	if want := fmt.Sprintf("sluice_tls_cert_lifetime_seconds{name=\"route/y.test\"} %v\n", lifetime); !strings.Contains(page.String(), want) {
		t.Errorf("no %s in\n%s", want, page.String())
	}
}

func TestAdmin(t *testing.T) {
	src := goodConfig(t, "")
	p := newTestProgram(t, src)
	handler := asOwnAccount(p.adminHandler())
	ask := func(method, target, from string, header ...string) (int, string) {
		r := httptest.NewRequest(method, target, nil)
		r.RemoteAddr, r.Host = from, "127.0.0.1:8025"
		for i := 0; i+1 < len(header); i += 2 {
			r.Header.Set(header[i], header[i+1])
		}
		w := httptest.NewRecorder()
		handler.ServeHTTP(w, r)
		body, _ := io.ReadAll(w.Body)
		return w.Code, string(body)
	}
	const here, there = "127.0.0.1:1", "192.0.2.1:1"
	inForce := "configuration " + p.site.Config().Hash + " is in force\n"
	for _, c := range []struct {
		name, method, target, from string
		header                     []string
		code                       int
		body                       string
	}{
		{"alive", "GET", "/livez", there, nil, 200, "ok\n"},
		{"not ready yet", "GET", "/readyz", there, nil, 503, "starting\n"},
		{"metrics", "GET", "/metrics", there, nil, 200, ""},
		{"reload from elsewhere", "POST", "/-/reload", there, nil, 403, "reload is for this host only\n"},
		{"reload by GET", "GET", "/-/reload", here, nil, 405, ""},
		{"reload by a web page", "POST", "/-/reload", here, []string{"Sec-Fetch-Site", "cross-site"}, 403, ""},
		{"reload", "POST", "/-/reload", here, nil, 200, inForce},
		{"reload over IPv6", "POST", "/-/reload", "[::1]:1", nil, 200, inForce},
		{"unknown", "GET", "/-/unknown", here, nil, 404, ""},
		{"the console from elsewhere", "GET", "/", there, nil, 403, "the console is for this host only\n"},
	} {
		code, body := ask(c.method, c.target, c.from, c.header...)
		if code != c.code || c.body != "" && body != c.body {
			t.Errorf("%s: %d %q", c.name, code, body)
		}
	}
	p.unready.Store(nil)
	if code, body := ask("GET", "/readyz", there); code != http.StatusOK || body != "ready\n" {
		t.Errorf("ready: %d %q", code, body)
	}
	writeFile(t, src.File, baseConfig+"lisen: 1\n")
	want := src.File + `:9:1: unknown key "lisen"; nearest "listeners"` + "\n"
	if code, body := ask("POST", "/-/reload", here); code != http.StatusConflict || body != want {
		t.Errorf("bad reload: %d %q", code, body)
	}
	_, page := ask("GET", "/metrics", here)
	for _, want := range []string{
		"sluice_config_last_reload_success 0\n", `sluice_config_info{hash="` + p.site.Config().Hash + `"} 1`,
		"sluice_sessions_max 20000\n", "sluice_sessions_active 0\n",
	} {
		if !strings.Contains(page, want) {
			t.Errorf("no %q in metrics", want)
		}
	}
}

// Problems of a configuration may quote addresses. They are removed for the
// log, which has none (I6).
func TestProblemsWithoutAddresses(t *testing.T) {
	s := goodConfig(t, `mailboxes: {canary@y.test: {}, canary@y.test: {soft: true}}
"canary@y.test": {shadow: true}
limits: {exempt: [canary@y.test]}
rules: {canary@y.test: {score: 1}}
user_rules: [{name: a, score: 1, when: 'header("to") matches "((canary@y.test"'}]
block: [canary@]
`)
	_, found := assemble.Load(s)
	errs, warnings := found.Split()
	if len(errs) != 5 || len(warnings) != 1 || !strings.Contains(errs.Error(), "canary@y.test") {
		t.Fatalf("errors %v, warnings %v", errs, warnings)
	}
	for _, line := range append(problemLines(errs), problemLines(warnings)...) {
		if strings.Contains(line, "canary") {
			t.Errorf("the log would have: %s", line)
		}
	}
}

// Sluice's own mail has the host name in force, not that of the start.
func TestOwnMailFollowsTheHostname(t *testing.T) {
	smtptest.Long(t)
	var text string
	h := startHostWith(t, func(dns, remote string) string {
		text = fmt.Sprintf(smartHostConfig, dns, remote, "") + storeSecret +
			fmt.Sprintf("stores: [{name: a, url: \"file://%s\"}]\nvault: {key: %s}\n", t.TempDir(), vaultKeyFile(t))
		return text
	})
	writeFile(t, h.options.Source.File, strings.Replace(text, "hostname: mx.test", "hostname: new.test", 1))
	if _, err := h.reload(); err != nil {
		t.Fatal(err)
	}
	r := httptest.NewRequest("POST", "/login", strings.NewReader("address=ann@y.test"))
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	h.console.ServeHTTP(httptest.NewRecorder(), r)
	smtptest.Await(t, smtptest.Patience, "sign-in mail", func() bool { return len(h.remote.Messages()) > 0 })
	if got := string(h.last()); !strings.Contains(got, "<filter@new.test>") {
		t.Errorf("sign-in mail:\n%.600s", got)
	}
	if got := h.shelving.courier.Sender(); got != "filter@new.test" {
		t.Errorf("restored mail comes from %s", got)
	}
}
