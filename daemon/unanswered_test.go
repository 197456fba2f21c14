package daemon

import (
	"encoding/base64"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"sluice/test/smtptest"
)

// publishing is the setting that publishes a feed.
var publishing = "fingerprint: {publish: " + base64.StdEncoding.EncodeToString([]byte("the seed of a feed, of 32 octets")) + "}\n"

// Whoever asks about senders or campaigns is told if the pod could not find out.
func TestCommandsDoNotTakeFailureForNothing(t *testing.T) {
	deadRedis := `cluster: {secret: 0123456789abcdef0123456789abcdef, redis: "redis://` + smtptest.FreeAddr(t) + "\"}\n"
	for extra, want := range map[string][3]string{
		"":        {`"unknown":0,"score":0}}`, "forgotten: x.test", "sluicefp"},
		deadRedis: {`"unanswered":["reputation"]`, "not forgotten: Redis", "reports may be missing: Redis"},
	} {
		p := newTestProgram(t, goodConfig(t, extra+publishing))
		p.unready.Store(nil)
		for i, c := range []struct {
			serve http.HandlerFunc
			fails bool
		}{{p.senders.serveExplain, false}, {p.senders.serveForget, extra != ""}, {p.reports.serveFeed, extra != ""}} {
			got := httptest.NewRecorder()
			c.serve(got, httptest.NewRequest(http.MethodGet, "/?subject=x.test", nil))
			if !strings.Contains(got.Body.String(), want[i]) || (got.Code == http.StatusServiceUnavailable) != c.fails {
				t.Errorf("%s: %d %q, want %q", extra, got.Code, got.Body, want[i])
			}
		}
	}
}

// Subscribers would delete their campaigns if they got an empty feed.
func TestNoFeedBeforeReady(t *testing.T) {
	p := newTestProgram(t, goodConfig(t, publishing))
	if w := callAdmin(p, "GET /feed", ""); w.Code != http.StatusServiceUnavailable {
		t.Errorf("before it is ready: %d", w.Code)
	}
}
