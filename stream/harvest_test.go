package stream_test

import (
	"fmt"
	"strings"
	"testing"

	"sluice/stream"
	"sluice/test/smtptest"
)

// noSuchUser makes a server refuse the recipients called gone as unknown.
func noSuchUser(c smtptest.Command) (a smtptest.Answer) {
	if strings.Contains(c.Line, "gone") {
		a.Reply = "550 5.1.1 No such user"
	}
	return a
}

// A client that names one unknown recipient after the other is disconnected, even if it begins a
// new transaction for each.
func TestCollectorIsCutOff(t *testing.T) {
	smtptest.Long(t)
	stream.ShortenUnknownDelay(t)
	smtptest.CheckLeaks(t)
	for _, reset := range []bool{false, true} {
		s := startSluice(t, startServer(t, noSuchUser), func(c *config) { c.Setup.Limits.Unknown = 2 })
		c := s.dial()
		c.Send("MAIL FROM:<a@x.test>", "RCPT TO:<gone1@y.test>", "RCPT TO:<gone2@y.test>")
		c.Want("250 *", "550 *", "550 *")
		if reset {
			c.Send("RSET", "MAIL FROM:<a@x.test>")
			c.Want("250 *", "250 *")
		}
		c.Send("RCPT TO:<b@y.test>")
		c.Want("421 4.7.0 *")
		c.Closed()
	}
}

// Mail to an old list reaches the addresses that still exist, however many do not, in any order.
func TestOldListReachesTheLiving(t *testing.T) {
	smtptest.Long(t)
	stream.ShortenUnknownDelay(t)
	smtptest.CheckLeaks(t)
	s := startSluice(t, startServer(t, noSuchUser), func(c *config) { c.Setup.Limits.Unknown = 2 })
	var to []string
	for i := range 9 {
		name := "gone"
		if i%4 == 0 {
			name = "b"
		}
		to = append(to, fmt.Sprintf("%s%d@y.test", name, i))
	}
	l := (&letter{left: to}).write()
	for range 4 {
		h := house{sluice: s}
		h.attempt(t, "a@x.test", l, habit{most: 100, pipelined: true})
	}
	if len(l.left) > 0 {
		t.Errorf("left: %q", l.left)
	}
	for who, reply := range l.told {
		if (reply[0] == '5') != strings.HasPrefix(who, "gone") {
			t.Errorf("%s: %s", who, reply)
		}
	}
}

// However many recipients a sender names at once, some get the message at each attempt.
func TestHugeListArrivesInParts(t *testing.T) {
	smtptest.CheckLeaks(t)
	s := startSluice(t, startServer(t, nil))
	l := &letter{}
	for i := range 1100 {
		l.left = append(l.left, fmt.Sprintf("b%d@y.test", i))
	}
	l.write()
	for range 11 {
		h := house{sluice: s}
		h.attempt(t, "a@x.test", l, habit{most: len(l.left), pipelined: true})
	}
	if len(l.left) > 0 {
		t.Errorf("%d have not got it", len(l.left))
	}
}
