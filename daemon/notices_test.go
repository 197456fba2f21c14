package daemon

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"sluice/config"
	"sluice/daemon/assemble"
	"sluice/daemon/notice"
	"sluice/test/smtptest"
)

// The mail server is down, and there is no operator.
func TestWebhookTellsOfTheMailServer(t *testing.T) {
	smtptest.Long(t)
	t.Parallel()
	var works, hasFailed, isTold atomic.Bool
	hook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if body, _ := io.ReadAll(r.Body); !works.Load() {
			hasFailed.Store(true)
			http.Error(w, r.URL.Path, http.StatusBadGateway)
		} else if strings.Contains(string(body), `"code":"server_down"`) {
			isTold.Store(true)
		}
	}))
	defer hook.Close()
	var ahead time.Duration
	clock := noticeClock{20 * time.Millisecond, func() time.Time {
		if !hasFailed.Load() || works.Load() { // or the notice is given up while the test looks at its failure
			ahead += notice.Interval
		}
		return time.Now().Add(ahead)
	}}
	h := startHostWith(t, func(dns, _ string) string {
		return fmt.Sprintf("hostname: mx.test\nadmin: {address: '127.0.0.1:0'}\nlisteners: [{name: in, address: '127.0.0.1:0'}]\ngreylist: off\nthresholds: {reject: 1000}\n"+
			"console: {webhook: %q}\ndns: {servers: [%q], timeout: 1m}\nroutes: [{domains: [y.test], servers: [{address: %q}], tls: none}]\n", hook.URL+"/s3cret", dns, smtptest.FreeAddr(t))
	}, func(p *Proxy) { p.notices = clock })
	h.sendFrom("127.0.0.1", "in", "a@x.test", "b@y.test", "Subject: Hello\r\n\r\nHello\r\n")
	smtptest.Await(t, 5*time.Minute, "the line about the webhook", func() bool { return h.hasProblem("did not reach the webhook: it answers 502") })
	for _, text := range []string{h.output.String(), callAdmin(h.Proxy, "GET /-/status", "").Body.String(), callAdmin(h.Proxy, "GET /metrics", "").Body.String(), h.site.Config().Dump(true)} {
		if strings.Contains(text, "s3cret") || strings.Contains(text, hook.Listener.Addr().String()) {
			t.Error(text)
		}
	}
	works.Store(true)
	smtptest.Await(t, 5*time.Minute, "the notice", func() bool { return isTold.Load() && !h.hasProblem("webhook") })
}

func TestWebhookIsCheckedWithoutAQuote(t *testing.T) {
	for target, want := range map[string]string{
		"https://chat.test/s3cret": "", "http://localhost/s3cret": "", "http://chat.test/s3cret": "without https", "": "is empty",
		"chat.test/s3cret": "want a URL", "https://chat.test/s3cret\nmore": "want a URL", "https:///s3cret": "want a URL",
	} {
		text := fmt.Sprintf("hostname: mx.test\nlisteners: [{address: ':25'}]\nroutes: [{domains: [y.test], servers: [{address: 'mail.y.test:25'}]}]\nconsole: {webhook: %q}\n", target)
		_, found := assemble.Load(config.Source{File: "-", Stdin: strings.NewReader(text)})
		if said := fmt.Sprint(found); !strings.Contains(said, want) || strings.Contains(said, "s3cret") || strings.Contains(said, "webhook") != (want != "") {
			t.Errorf("%q: %s", target, said)
		}
	}
}
