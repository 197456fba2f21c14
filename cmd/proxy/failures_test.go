package main

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"sluice/internal/testkit/smtptest"
	"sluice/policy"
	"sluice/stream/wire"
)

func TestMissingRecordsReachPolicyAndExport(t *testing.T) {
	p := newTestProgram(t, goodConfig(t, fmt.Sprintf(`console: {secret: [0123456789abcdef0123456789abcdef]}
stores: [{name: s, url: "http://%s", bucket: mail, access_key: key, secret_key: secret}]
`, smtptest.FreeAddr(t))))
	if !p.state.Load().setup.Policy.Incomplete() {
		t.Error("the policy counts as complete before a store has answered")
	}
	if got := fmt.Sprint(serversNotInFile(p.state.Load())); !strings.Contains(got, "put its new servers into the file") {
		t.Error(got)
	}
	w := httptest.NewRecorder()
	p.controlHandler().ServeHTTP(w, httptest.NewRequest("GET", "/-/settings", nil))
	if w.Code != http.StatusServiceUnavailable {
		t.Errorf("the export answers %d %s", w.Code, w.Body)
	}
}

func TestExplainSaysWhatFailed(t *testing.T) {
	t.Parallel()
	server := smtptest.StartDNS(t, "broken.test. SERVFAIL", "in-addr.arpa. SERVFAIL")
	admin := smtptest.FreeAddr(t)
	s := &typedSite{admin: admin}
	s.child = start(t, nil, "run", "--config", configFor(t, smtptest.FreeAddr(t), admin, fmt.Sprintf(`dns: {servers: [%q]}
dns_lists: [{name: broken, zone: broken.test, score: 5}, {name: good, zone: good.test, score: 5}]
console: {tokens: [{name: root, token: operator-0123456789, role: operator}]}
`, server.Addr)))
	s.await("ready")
	s.awaitPage("/api/v1/status", "The DNS list broken does not work", true)
	code, out, _ := command(t, "", "explain", "192.0.2.1", "--admin", admin)
	if code != 0 || strings.Contains(out, "none has it") || !strings.Contains(out, "host name, DNS list broken\n") {
		t.Errorf("exit %d:\n%s", code, out)
	}
}

func TestUnusableCertificateIsOnTheStatusPage(t *testing.T) {
	dir := t.TempDir()
	cert, key := makeCertificate(t, dir, "client", "mx.test", time.Now().Add(900*time.Hour))
	p := newTestProgram(t, goodConfig(t, fmt.Sprintf("    client_cert: {cert: %q, key: %q}\n", cert, key)))
	p.server = &fakeServer{p: p}
	for _, broken := range []bool{true, false} {
		if broken {
			writeFile(t, cert, "half")
		} else {
			makeCertificate(t, dir, "client", "mx.test", time.Now().Add(901*time.Hour))
		}
		p.refreshCertificates()
		if got := fmt.Sprint(p.report(t.Context()).Problems); strings.Contains(got, "cannot be used") != broken {
			t.Errorf("broken: %v, but %s", broken, got)
		}
	}
}

// A command must not go to whichever process has the default address.
func TestUnreadableFileNamesNoAdminAddress(t *testing.T) {
	broken := filepath.Join(t.TempDir(), "broken.yaml")
	writeFile(t, broken, "admin: {address: [\n")
	wrong := filepath.Join(t.TempDir(), "wrong.yaml")
	writeFile(t, wrong, "admin: {address: nonsense}\n")
	for _, file := range []string{broken, wrong, broken + ".missing"} {
		if address, err := (adminFlags{Config: file}).address(&app{}); err == nil || !strings.Contains(err.Error(), file) {
			t.Errorf("%s: %q, %v", file, address, err)
		}
	}
}

func TestSignInWithoutServerIsLogged(t *testing.T) {
	p, log := newLoggedProgram(t, goodConfig(t, ""))
	p.server = downServer{p.server}
	if (site{p}).Takes(t.Context(), "ann@y.test") {
		t.Error("the mailbox is taken to exist")
	}
	p.lines.Close(time.Minute)
	if got := log.String(); !strings.Contains(got, "no sign-in link") || strings.Contains(got, "ann@") {
		t.Error(got)
	}
}

type downServer struct{ mailServer }

func (downServer) Ask(context.Context, *policy.Route, policy.Mailbox) wire.Reply {
	return wire.Reply{Code: 451, Enhanced: "4.2.0", Text: "<ann@y.test> later"}
}

func TestManyRecipientsAreWarnedOf(t *testing.T) {
	for n, want := range map[int]bool{1000: false, 1001: true} {
		if _, found := load(goodConfig(t, fmt.Sprintf("limits: {recipients: %d}\n", n))); strings.Contains(found.Error(), "is obeyed") != want {
			t.Errorf("%d: %v", n, found)
		}
	}
}
