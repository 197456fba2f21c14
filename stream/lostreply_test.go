package stream_test

import (
	"cmp"
	"net"
	"slices"
	"testing"

	"sluice/filter"
	"sluice/filter/literal"
	"sluice/internal/testkit/smtptest"
	"sluice/policy"
	"sluice/stream"
)

// leaveBeforeReply sends a message, and calls leave while the first server has yet to confirm it.
func (s *sluice) leaveBeforeReply(h *heldServer, c *smtptest.Client, content string, to []string, leave func()) {
	s.t.Helper()
	confirm := make(chan struct{})
	h.set(func(smtptest.Command) smtptest.Answer { return smtptest.Answer{Wait: confirm} })
	c.Envelope("a@x.test", to...)
	c.Send("DATA")
	c.Want("354 *")
	c.Write(content + ".\r\n")
	<-h.ends
	leave()
	h.set(nil)
	close(confirm)
	s.awaitSessions(0)
}

// A balancer passes on that the sender has closed, and still acknowledges the reply. Exim looks the same,
// but for its QUIT, and does read the reply.
func TestI7ClosedBeforeTheReply(t *testing.T) {
	for last, copies := range map[string]int{"": 1, "QUIT\r\n": 2, "RSET\r\nQUIT\r\n": 2} {
		h, up := startHeld(t)
		s := startSluice(t, up)
		c := s.dial()
		s.leaveBeforeReply(h, c, shortMessage, []string{"b@y.test"}, func() {
			c.Write(last)
			if err := c.Conn().(*net.TCPConn).CloseWrite(); err != nil {
				t.Fatal(err)
			}
		})
		for more := range 2 { // the second is sent on purpose
			wantReply(t, s.offer(shortMessage, "b@y.test"), "250")
			if got := len(up.Messages()); got != copies+more {
				t.Errorf("closed after %q: %d copies, want %d", last, got, copies+more)
			}
		}
	}
}

// The record of a retry says where each name's copy has gone, and lists none in the quarantine again.
func TestRetryIsRecordedLikeTheFirstAttempt(t *testing.T) {
	h, up := startHeld(t)
	aside := startServer(t, nil)
	s := startSluice(t, up, withModules(t, filter.Entry{Module: literal.Module{}}), withSettings(func(all *policy.Settings) {
		all.Routes = append(all.Routes, policy.Route{
			Name: "aside", Domains: []string{"z.test"}, TLS: policy.TLSNone, Servers: []policy.Server{{Address: aside.Addr()}},
		})
		all.Quarantine = "aside"
		all.Mailboxes, all.Aliases = mailboxesByKind(t, false)
	}))
	c, to := s.dial(), []string{"deliver@y.test", "quarantine@y.test", "alias-quarantine@y.test", "discard@y.test", "tag@y.test"}
	s.leaveBeforeReply(h, c, doubtful("1"), to, c.Reset)
	wantReply(t, s.offer(doubtful("1"), to...), "250")
	for i, r := range s.records(2) {
		var got []stream.Verdict
		for _, one := range r.Recipients {
			got = append(got, cmp.Or(one.Verdict, r.Verdict))
		}
		want, isRetry := []stream.Verdict{stream.Delivered, stream.Quarantined, stream.Quarantined, stream.Discarded, stream.Delivered}, i == 1
		if !slices.Equal(got, want) || !r.Tagged || r.Duplicate != isRetry || (r.Hold == "") != isRetry {
			t.Errorf("attempt %d: %v, tagged %t, duplicate %t, key %q", i, got, r.Tagged, r.Duplicate, r.Hold)
		}
	}
}
