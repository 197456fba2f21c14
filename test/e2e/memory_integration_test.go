//go:build integration

package e2e

import (
	"strings"
	"testing"

	"sluice/stream"
	"sluice/test/smtptest"
)

// A real Postfix is greylisted, tries again from another address, and its mail arrives
// once.
func TestGreylistPostfix(t *testing.T) {
	smtptest.CheckLeaks(t)
	s := startStandIn(t, strings.Replace(remembering, "greylist: doubt", "greylist: {mode: doubt, delay: 1s}", 1))
	postfix := smtptest.StartPostfix(t, smtptest.PostfixOptions{Hostname: "sender.test", Relay: s.addr})
	c := smtptest.Dial(t, postfix.Addr)
	c.Hello()
	for _, from := range []string{"a@doubt.test", "a@x.test"} {
		c.Envelope(from, "b@y.test", "c@y.test")
		if reply := c.Data("Subject: doubt\r\nMessage-ID: <" + from + ">\r\n\r\n"); reply[0] != '2' {
			t.Fatal(reply)
		}
	}
	c.Quit()
	const told = "451 4.7.1 [greylist.new] Try again in 1 second"
	smtptest.Await(t, smtptest.Patience, "both deferrals in Postfix's log", func() bool {
		log := postfix.Log()
		return strings.Contains(log, told) && strings.Contains(log, "in reply to RCPT TO") && strings.Contains(log, "in reply to end of DATA")
	})
	postfix.SendFrom("127.0.0.9")
	smtptest.Await(t, smtptest.Patience, "both messages at the server", func() bool { return len(s.server.Messages()) >= 2 })
	smtptest.Await(t, smtptest.Patience, "an empty queue", func() bool { return postfix.Queued() == 0 })
	if all := s.server.Messages(); len(all) != 2 || len(all[0].Rcpt)+len(all[1].Rcpt) != 4 {
		t.Errorf("%d messages at the server, want 2 with 2 recipients each", len(all))
	}
	if log := postfix.Log(); strings.Contains(log, "status=bounced") {
		t.Error(log)
	}
	if first := <-s.records; first.Verdict != stream.Greylisted || first.Rule != "greylist.new" {
		t.Errorf("record %+v", first)
	}
}
