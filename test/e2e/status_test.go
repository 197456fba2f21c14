package e2e

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestStatusExitsAsAPlugin(t *testing.T) {
	for _, c := range []struct {
		answer, prints string
		code           int
	}{
		{`{"state": "ok", "today": {"delivered": 17}}`, "17", 0},
		{`{"state": "warning", "problems": [{"code": "feed_old", "what": "Old", "remedy": "Look"}]}`, "[feed_old] Old\n  Look", 1},
		{`{"state": "critical", "headline": "Mail is waiting"}`, "CRITICAL: Mail is waiting", 2},
		{`{"state": "warning", "headline": "Mail is flowing.", "problems": [{"severity": "warning"}, {"severity": "advice"}]}`, "WARNING: 1 problem. Mail is flowing.", 1},
		{`{"state": "ok", "headline": "Hm.", "last_hour_mail": {"delivered": 36, "refused": 84, "incomplete": true}}`,
			"OK: Hm.\nLast hour: 36 delivered, 84 refused by your server, 0 waiting. The counts of a pod are missing.\n", 0},
		{`{"state": "critical", "problems": [{"code": "mail_refused", "severity": "waiting"}]}`, "outage [mail_refused]", 2},
		{`{}`, "not that of Sluice", 2},
		{"", "does not answer", 2},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			if c.answer == "" {
				panic(http.ErrAbortHandler)
			}
			fmt.Fprint(w, c.answer)
		}))
		t.Cleanup(server.Close)
		admin := "--admin=" + server.Listener.Addr().String()
		if code, out, _ := command(t, "", "status", admin); code != c.code || !strings.Contains(out, c.prints) {
			t.Errorf("%+v: %d, %s", c, code, out)
		}
		if code, out, _ := command(t, "", "status", admin, "--json"); code != c.code || !json.Valid([]byte(out)) {
			t.Errorf("%+v as JSON: %d, %s", c, code, out)
		}
	}
}
