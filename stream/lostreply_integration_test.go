//go:build integration

package stream_test

import (
	"fmt"
	"net/netip"
	"os"
	"regexp"
	"strings"
	"testing"

	"sluice/test/smtptest"
)

func TestI7ClosedBehindHAProxy(t *testing.T) {
	t.Parallel()
	h, up := startHeld(t)
	s := startSluice(t, up, func(c *config) { c.Listener.Proxy = []netip.Prefix{netip.MustParsePrefix("127.0.0.1/32")} })
	const closeWait = 8 // the state of a socket whose peer has closed
	closed := regexp.MustCompile(fmt.Sprintf(`: 0100007F:%04X \S+ %02X `, netip.MustParseAddrPort(s.addr).Port(), closeWait))
	s.addr = smtptest.StartHAProxy(t, s.addr, "send-proxy-v2")
	c := s.dial()
	s.leaveBeforeReply(h, c, queuedMessage, []string{"b@y.test"}, func() {
		s.awaitSessions(1) // the test of whether HAProxy listens is over
		c.Close()
		smtptest.Await(t, smtptest.Patience, "HAProxy to pass the close on", func() bool {
			sockets, _ := os.ReadFile("/proc/net/tcp")
			return closed.Match(sockets)
		})
	})
	wantReply(t, s.offer(queuedMessage, "b@y.test"), "250")
	s.messages(1)
}

// Postfix stops waiting for the reply to the end of data, and its queue tries again.
func TestI7PostfixLosesTheReply(t *testing.T) {
	t.Parallel()
	h, up := startHeld(t)
	s := startSluice(t, up)
	confirm := make(chan struct{})
	h.set(func(smtptest.Command) smtptest.Answer { return smtptest.Answer{Wait: confirm} })
	sender := startSender(t, s.addr, map[string]string{"smtp_data_done_timeout": "12s"}) // the reply is in doubt after 10 s
	submit(t, sender.Addr, shortMessage, "b@y.test")
	<-h.ends
	smtptest.Await(t, promiseGuard, "retry", func() bool { return strings.Contains(sender.Log(), "451 4.4.2") })
	close(confirm)
	sender.AwaitQuiet()
	if bounced := sender.Bounced(); len(bounced) > 0 {
		t.Errorf("bounces: %v", bounced)
	}
	s.messages(1)
}
