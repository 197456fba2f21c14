//go:build integration

package stream_test

import (
	"fmt"
	"net/netip"
	"os"
	"regexp"
	"testing"

	"sluice/internal/testkit/smtptest"
)

func TestI7ClosedBehindHAProxy(t *testing.T) {
	t.Parallel()
	h, up := startHeld(t)
	s := startSluice(t, up, func(c *config) { c.Listener.Proxy = []netip.Prefix{netip.MustParsePrefix("127.0.0.1/32")} })
	const closeWait = 8 // the state of a socket whose peer has closed
	closed := regexp.MustCompile(fmt.Sprintf(`: 0100007F:%04X \S+ %02X `, netip.MustParseAddrPort(s.addr).Port(), closeWait))
	s.addr = smtptest.StartHAProxy(t, s.addr, "send-proxy-v2")
	c := s.dial()
	s.leaveBeforeReply(h, c, shortMessage, []string{"b@y.test"}, func() {
		s.awaitSessions(1) // the test of whether HAProxy listens is over
		c.Close()
		smtptest.Await(t, smtptest.Patience, "HAProxy to pass the close on", func() bool {
			sockets, _ := os.ReadFile("/proc/net/tcp")
			return closed.Match(sockets)
		})
	})
	wantReply(t, s.offer(shortMessage, "b@y.test"), "250")
	s.messages(1)
}
