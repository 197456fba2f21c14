package daemon

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"sluice/mail/wire"
	"sluice/policy"
	"sluice/stream"
	"sluice/test/smtptest"
)

func TestMissingRecordsReachPolicyAndExport(t *testing.T) {
	p := newTestProgram(t, goodConfig(t, fmt.Sprintf(`console: {secret: [0123456789abcdef0123456789abcdef]}
stores: [{name: s, url: "http://%s", bucket: mail, access_key: key, secret_key: secret}]
`, smtptest.FreeAddr(t))))
	if !p.site.State().Setup.Policy.Incomplete() {
		t.Error("the policy counts as complete before a store has answered")
	}
	if got := fmt.Sprint(p.site.CheckServers()); !strings.Contains(got, "put its new servers into the file") {
		t.Error(got)
	}
	w := httptest.NewRecorder()
	p.controlHandler().ServeHTTP(w, httptest.NewRequest("GET", "/-/settings", nil))
	if w.Code != http.StatusServiceUnavailable {
		t.Errorf("the export answers %d %s", w.Code, w.Body)
	}
}

func TestUnusableCertificateIsOnTheStatusPage(t *testing.T) {
	dir := t.TempDir()
	cert, key := makeCertificate(t, dir, "client", "mx.test", time.Now().Add(900*time.Hour))
	p := newTestProgram(t, goodConfig(t, fmt.Sprintf("    client_cert: {cert: %q, key: %q}\n", cert, key)))
	for _, broken := range []bool{true, false} {
		if broken {
			writeFile(t, cert, "half")
		} else {
			makeCertificate(t, dir, "client", "mx.test", time.Now().Add(901*time.Hour))
		}
		p.certificates.refreshCertificates()
		if got := fmt.Sprint(p.status.report(t.Context()).Problems); strings.Contains(got, "cannot be used") != broken {
			t.Errorf("broken: %v, but %s", broken, got)
		}
	}
}

func TestMailboxIsUnknownWithoutItsServer(t *testing.T) {
	p := newTestProgram(t, goodConfig(t, ""))
	p.site.Parts.Server = downServer{p.server}
	if takes, err := p.site.Takes(t.Context(), "ann@y.test", false); takes || err == nil || strings.Contains(err.Error(), "ann@") {
		t.Errorf("taken to exist: %v, error: %v", takes, err)
	}
}

type downServer struct{ mailServer }

func (downServer) Ask(context.Context, *policy.Route, policy.Mailbox, *stream.Inquiry) wire.Reply {
	return wire.Reply{Code: 451, Enhanced: "4.2.0", Text: "<ann@y.test> later"}
}
