//go:build integration

package daemon

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"sluice/test/smtptest"
)

func TestStatusQuotesPostfix(t *testing.T) {
	for _, c := range []struct{ key, broken, repaired, headline, quote string }{
		// Postfix compares the free room of its queue with this, so a full disk takes the same way.
		{"queue_minfree", "1000000000000000", "0", "Mail is waiting", `"452 4.3.1 Insufficient system storage"`},
		{"smtpd_client_restrictions", "reject", "permit", "Mail is bouncing", `"554 5.7.1 Client host rejected: Access denied"`},
		{"virtual_mailbox_maps", "inline:{nobody@y.test=box/}", "static:box/", "Mail is bouncing", `"550 5.1.1 Recipient address rejected: User unknown in virtual mailbox table"`},
	} {
		t.Run(c.key, func(t *testing.T) {
			t.Parallel()
			var folder string
			var age atomic.Int64 // of new records, in seconds
			age.Store(300)
			postfix := smtptest.StartPostfix(t, smtptest.PostfixOptions{
				Settings: map[string]string{c.key: c.repaired, "notify_classes": "", "max_use": "1", "smtpd_timeout": "1s", "smtpd_hard_error_limit": "1"}, Prepare: func(f string) { folder = f },
			})
			h := startHostWith(t, func(dns, _ string) string {
				return fmt.Sprintf("hostname: mx.test\nadmin: {address: '127.0.0.1:0'}\nlisteners: [{name: in, address: '127.0.0.1:0'}]\ngreylist: off\n"+
					"thresholds: {tag: 900, reject: 1000}\ndns: {servers: [%q]}\nroutes: [{domains: [y.test], servers: [{address: %q}], tls: none}]\n", dns, postfix.Addr)
			}, func(p *Proxy) {
				p.recorder.backdate = func() time.Time { return time.Now().Add(-time.Duration(age.Load()) * time.Second) }
			})
			send := func(i int) string {
				return h.sendFrom("127.0.0.1", "in", fmt.Sprintf("a@x%d.test", i), fmt.Sprintf("b%d@y.test", i%4), "Subject: Hello\r\n\r\nHello\r\n")
			}
			var s SiteStatus
			has := func(state string) bool {
				s = SiteStatus{}
				return json.Unmarshal(callAdmin(h.Proxy, "GET /-/status", "").Body.Bytes(), &s) == nil && s.State == state
			}

			set := func(value string) {
				if out, err := exec.Command(smtptest.NeedPeer(t, "postconf"), "-c", folder, "-e", c.key+"="+value).CombinedOutput(); err != nil {
					t.Fatalf("%v\n%s", err, out)
				}
				smtptest.Await(t, smtptest.Patience, "a process of Postfix with the new setting", func() bool {
					time.Sleep(1500 * time.Millisecond) // until it has closed the idle session
					return strings.HasPrefix(send(0), "250") == (value == c.repaired)
				})
			}

			if !has("ok") || s.Headline != "Ready. No mail has been delivered yet." {
				t.Errorf("%+v", s)
			}
			for i := range 4 {
				send(i)
			}
			set(c.broken)
			for i := range 12 {
				age.Add(-5)
				send(i)
			}
			smtptest.Await(t, smtptest.Patience, "the alarm", func() bool { return has("critical") })
			if !strings.HasPrefix(s.Headline, c.headline) || !strings.Contains(s.Problems[0].What, c.quote) {
				t.Errorf("%+v", s)
			}

			age.Store(0) // a probe has failed in real time
			set(c.repaired)
			smtptest.Await(t, smtptest.Patience, "the all-clear", func() bool { send(0); return has("ok") })
		})
	}
}
