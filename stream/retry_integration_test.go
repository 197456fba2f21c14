//go:build integration

package stream_test

import (
	"sync/atomic"
	"testing"

	"sluice/cluster"
	"sluice/stream"
)

// The queue of a real Postfix sends a circular in transactions of 50 recipients.
func TestPostfixSendsCircular(t *testing.T) {
	t.Parallel()
	up := startLMTP(t, overQuota)
	var mixed atomic.Int32
	s := startSluice(t, up, byLMTP, func(c *config) {
		c.notes = cluster.New(cluster.Config{})
		c.record = func(r *stream.Record) {
			if r.Rule == "smtp.split" {
				mixed.Add(1)
			}
		}
	})
	sender := startSender(t, s.addr, map[string]string{"smtpd_recipient_limit": "2000"})
	submit(t, sender.Addr, minutes, circular()...)
	sender.AwaitQuiet()
	if n := len(sender.Bounced()); n != 30 || mixed.Load() < 30 {
		t.Errorf("%d recipients bounced, %d transactions had mixed replies", n, mixed.Load())
	}
	wantOneCopyEach(t, up)
}
