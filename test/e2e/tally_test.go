package e2e

import (
	"encoding/json"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"sluice/test/smtptest"
)

func TestCountsOutliveTheProcess(t *testing.T) {
	h := newKeptHost(t)
	const settings = `tenants: [{name: school, domains: [y.test]}]
quarantine: sender
thresholds: {tag: 8, quarantine: 10, reject: 30}
user_rules: [{name: offer, when: 'header("message-id") contains "offer"', score: 12}]`
	type counts struct {
		Delivered, Held int
		Reported        int `json:"reported_spam"`
	}
	await := func(want counts) {
		t.Helper()
		smtptest.Await(t, patience, "the counts", func() bool {
			var overview struct{ Total counts }
			_, text := askAdmin(t, h.admin, "GET", "/-/api/v1/overview?tenant=school", "")
			return json.Unmarshal([]byte(text), &overview) == nil && overview.Total == want
		})
	}
	send := func(id string) {
		sendBy(t, h.smtp, "a@x.test", "b@y.test", mailOf("a@x.test", id, "Hello\r\n"))
	}
	batches := func() int {
		names, _ := filepath.Glob(filepath.Join(h.folder, "counts", "*"))
		return len(names)
	}
	h.restart(0, "o", settings)
	send("offer")
	send("first")
	reportBy(t, h.admin, mailOf("a@x.test", "r", lure), "--as", "spam", "--by", "b@y.test")
	await(counts{1, 1, 1})

	h.restart(syscall.SIGTERM, "o", settings)
	before := batches()
	send("offer")
	send("second")
	smtptest.Await(t, patience, "a new batch", func() bool { return batches() > before })
	h.restart(syscall.SIGKILL, "o", settings)
	await(counts{2, 1, 1})

	h.restart(syscall.SIGTERM, "o", strings.Replace(settings, "tag: 8, quarantine: 10", "tag: 28, quarantine: 29", 1))
	if reply := sendBy(t, h.smtp, "a@x.test", "b@y.test", mailOf("a@x.test", "offer", "Hello\r\n")); !strings.HasPrefix(reply, "250") {
		t.Fatalf("under a higher threshold the held message gets %s", reply)
	}
	send("third")
	await(counts{3, 1, 1})
}
