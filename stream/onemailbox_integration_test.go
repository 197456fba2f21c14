//go:build integration

package stream_test

import (
	"strings"
	"testing"

	"sluice/filter/literal"
	"sluice/policy"
	"sluice/test/smtptest"
)

// TestPostfixKeepsTheQuarantine delivers to the mailbox at a real Postfix: one copy for three
// recipients, with the null return path.
func TestPostfixKeepsTheQuarantine(t *testing.T) {
	t.Parallel()
	aside := smtptest.StartPostfix(t, smtptest.PostfixOptions{
		Hostname: "aside.test", Settings: map[string]string{"virtual_mailbox_domains": "q.test"},
	})
	s := startSluice(t, startServer(t, nil), byMailbox(t, aside.Addr), spamMailbox, lookahead(2000), func(c *config) {
		more := c.more
		c.more = func(all *policy.Settings) {
			more(all)
			all.Mailboxes["b@y.test"] = all.Mailboxes["quarantine@y.test"]
			all.Mailboxes["c@y.test"] = all.Mailboxes["quarantine@y.test"]
		}
	})
	to := []string{"b@y.test", "quarantine@y.test", "c@y.test"}
	for _, filler := range []string{"", strings.Repeat("0123456789\r\n", 1000)} { // the second is larger than the window
		c, message := s.dial(), "Subject: x\r\n\r\n"+filler+literal.GTUBE()+"\r\n"
		got := attempt(c, false, message, to...)
		if filler != "" && strings.HasPrefix(got, "451 4.7.1 ") {
			got = attempt(c, false, message, to...) // the first attempt went to the recipients' server
		}
		if !strings.HasPrefix(got, "250 2.0.0 Accepted") {
			t.Errorf("got %q", got)
		}
		c.Quit()
	}
	s.stop()
	aside.AwaitQuiet()
	have := aside.Copies()
	if len(have) != 1 || len(have["spam@q.test"]) != 2 {
		t.Fatalf("copies: %v", counts(have))
	}
	const envelope = "\nX-Sluice-Envelope-From: <a@x.test>\nX-Sluice-Envelope-To: <b@y.test>, <quarantine@y.test>, <c@y.test>\nX-Sluice-Client: "
	for _, text := range have["spam@q.test"] {
		if !strings.HasPrefix(text, "Return-Path: <>\n") || !strings.Contains(text, envelope) {
			t.Errorf("stored:\n%.1000s", text)
		}
	}
	if n := len(s.up.Messages()); n != 0 {
		t.Errorf("%d messages at the recipients' server", n)
	}
}
