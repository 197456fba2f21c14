package main

import (
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	"sluice/internal/testkit/smtptest"
)

// Whoever asks about senders or campaigns is told if the pod could not find out.
func TestCommandsDoNotTakeFailureForNothing(t *testing.T) {
	_, key, _ := command(t, "", "feed", "key")
	keyFile := filepath.Join(t.TempDir(), "feed.key")
	writeFile(t, keyFile, key)
	deadRedis := `cluster: {secret: 0123456789abcdef0123456789abcdef, redis: "redis://` + smtptest.FreeAddr(t) + "\"}\n"
	for extra, want := range map[string][3]string{
		"":        {`"unknown":0,"score":0}}`, "forgotten: x.test", "sluicefp"},
		deadRedis: {`"unanswered":["reputation"]`, "not forgotten: Redis", "reports may be missing: Redis"},
	} {
		p := newTestProgram(t, goodConfig(t, extra+"fingerprint: {publish: \"${file:"+keyFile+"}\"}\n"))
		p.unready.Store(nil)
		for i, c := range []struct {
			serve http.HandlerFunc
			fails bool
		}{{p.serveExplain, false}, {p.serveForget, extra != ""}, {p.serveFeed, extra != ""}} {
			got := httptest.NewRecorder()
			c.serve(got, httptest.NewRequest(http.MethodGet, "/?subject=x.test", nil))
			if !strings.Contains(got.Body.String(), want[i]) || (got.Code == http.StatusServiceUnavailable) != c.fails {
				t.Errorf("%s: %d %q, want %q", extra, got.Code, got.Body, want[i])
			}
		}
	}
}
