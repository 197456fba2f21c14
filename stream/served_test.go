package stream_test

import (
	"strings"
	"sync/atomic"
	"testing"

	"sluice/policy"
	"sluice/test/smtptest"
)

// refusing returns a hook that gives x the reply in now at RCPT, and defers the first end of data for a second recipient.
func refusing(now *atomic.Value, second func(smtptest.Command) bool) func(smtptest.Command) smtptest.Answer {
	var deferred atomic.Bool
	return func(c smtptest.Command) (a smtptest.Answer) {
		if c.Verb == "RCPT" && strings.Contains(c.Line, "<x@") {
			a.Reply, _ = now.Load().(string)
		} else if c.Verb == "." && second(c) && !deferred.Swap(true) {
			a.Reply = "451 4.7.1 come again"
		}
		return a
	}
}

// settleAll tries again as a queue does, and returns the last reply for each recipient.
func settleAll(attempt func(to ...string) []string, to ...string) (last []string) {
	last = attempt(to...)
	for range 5 {
		var left []string
		var places []int
		for i, r := range last {
			if r[0] == '4' {
				left, places = append(left, to[i]), append(places, i)
			}
		}
		if left == nil {
			break
		}
		for k, r := range attempt(left...) {
			last[places[k]] = r
		}
	}
	return last
}

func countCopies(s *smtptest.Server, local string) (n int) {
	for _, m := range s.Messages() {
		n += strings.Count(" "+strings.Join(m.To, " "), " "+local+"@")
	}
	return n
}

func TestRecipientWhoHasOutgoingMailCausesNoBounce(t *testing.T) {
	t.Parallel()
	for _, reply := range []string{"552 5.2.2 full", "450 4.2.1 later", "550 5.1.1 gone"} {
		var now atomic.Value
		var h *smartHost
		started := make(chan struct{})
		h = startSmartHost(t, refusing(&now, func(c smtptest.Command) bool {
			<-started
			for _, o := range h.far.Commands() {
				if o.Conn == c.Conn && o.Transaction == c.Transaction && strings.Contains(o.Line, "<y@") {
					return true
				}
			}
			return false
		}))
		close(started)
		c, to := h.dial(schoolHost), []string{"x@a.test", "y@b.test"}
		send := func(content string) func(to ...string) []string {
			return func(to ...string) []string { return attemptBy(c, "a@x.test", content, to...) }
		}
		wantReplies(t, "first", send(agenda)(to...), "451", "451")
		now.Store(reply)
		wantReplies(t, "another message", send(minutes)("x@a.test"), reply)
		wantReplies(t, "another sender", attemptBy(c, "b@x.test", agenda, "x@a.test"), reply)
		wantReplies(t, "the retries", settleAll(send(agenda), to...), "250", "250")
		wantReplies(t, "another, beside a third", settleAll(send(minutes), "x@a.test", "z@a.test"), reply[:2], "250")
		if x, y, z := countCopies(h.far, "x"), countCopies(h.far, "y"), countCopies(h.far, "z"); x != 1 || y != 1 || z != 1 {
			t.Errorf("%s: copies %d, %d and %d", reply, x, y, z)
		}
	}
}

func TestRecipientWhoHasIncomingMailCausesNoBounce(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("0123456789\r\n", 30_000)
	for name, c := range map[string]struct {
		more   string
		window int64
	}{"held": {"", 1 << 20}, "large": {long, 64 << 10}, "no window": {"", -1}} {
		var now atomic.Value
		up := startServer(t, refusing(&now, func(c smtptest.Command) bool { return c.Recipient == 1 }), func(s *smtptest.Server) { s.LMTP = true })
		s := startSluice(t, up, lookahead(c.window), func(c *config) { c.Route.Protocol = policy.LMTP })
		client, to := s.dial(), []string{"x@y.test", "y@y.test"}
		send := func(content string) func(to ...string) []string {
			return func(to ...string) []string { return attemptBy(client, "a@x.test", content+c.more, to...) }
		}
		wantReplies(t, name, send(minutes)(to...), "451", "451")
		now.Store("552 5.2.2 full")
		wantReplies(t, name+", the retries", settleAll(send(minutes), to...), "250", "250")
		wantReplies(t, name+", another message", settleAll(send(agenda), "x@y.test", "z@y.test"), "552 5.2.2 full", "250")
		if x, y, z := countCopies(up, "x"), countCopies(up, "y"), countCopies(up, "z"); x != 1 || y != 1 || z != 1 {
			t.Errorf("%s: copies %d, %d and %d", name, x, y, z)
		}
	}
}

func TestLostReplyCausesNoBounce(t *testing.T) {
	t.Parallel()
	var full atomic.Bool
	ended, release := make(chan struct{}), make(chan struct{})
	s := startSluice(t, startServer(t, func(c smtptest.Command) (a smtptest.Answer) {
		switch {
		case c.Verb == "RCPT" && full.Load():
			a.Reply = "552 5.2.2 full"
		case c.Verb == ".":
			full.Store(true)
			close(ended)
			a.Wait = release
		}
		return a
	}))
	c := try{}.send(s)
	<-ended
	c.Reset()
	close(release)
	s.records(1)
	s.awaitSessions(0)
	if got := (try{}).reply(s); got[0] != '2' {
		t.Errorf("the retry gets %q", got)
	}
	s.messages(1)
}
