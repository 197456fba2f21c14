package stream_test

import (
	"fmt"
	"strings"
	"testing"

	"sluice/policy"
	"sluice/stream"
)

func TestNoSenderBringsAReleaseWord(t *testing.T) {
	t.Parallel()
	const top, forged, rest = "From: a@x.test\r\n", "Authentication-Results: mx.test; none\r\n", "Subject: x\r\n\r\nX-Sluice-Released: our-word\r\n"
	for name, change := range map[string]func(*config){
		"held":    func(*config) {},
		"flowing": lookahead(-1),
		"shadow": func(c *config) {
			more := c.more
			c.more = func(s *policy.Settings) { more(s); s.Routes[0].Shadow = true }
		},
	} {
		s := startHolding(t, startServer(t, nil), &deciders{}, change, func(c *config) { c.Setup.AuthresForged = stream.RemoveAuthres })
		between := map[bool]string{true: forged}[name == "shadow"]
		c := s.dial()
		for i, field := range []string{
			"X-Sluice-Released: our-word", "x-sluice-released :\r\n\tOUR-WORD", "X-Sluice-Released: =?utf-8?b?b3VyLXdvcmQ=?=",
			"X-Sluice-Released: 0123456789abcdef", "X-Sluice-Released: our-\xc2\xadword",
			"X-Sluice-Junk-For: b@y.test", "x-sluice-junk-for :\r\n b@y.test",
		} {
			c.Envelope("a@x.test", "b@y.test")
			if reply := c.Data(top + field + "\r\n" + forged + field + "\r\n" + rest); reply[0] != '2' {
				t.Fatalf("%s, %q: %s", name, field, reply)
			}
			if got := string(s.messages(i + 1)[i].Content); !strings.HasSuffix(got, top+between+rest) {
				t.Errorf("%s, %q:\n%s", name, field, got)
			}
		}
	}
}

func TestReleaseWordBehindALongHeader(t *testing.T) {
	t.Parallel()
	s := startHolding(t, startServer(t, nil), &deciders{})
	const field = "X-Sluice-Released: our-word\r\n"
	c := s.dial()
	for _, size := range []int{250 << 10, 255 << 10, 256 << 10, 300 << 10, 600 << 10} {
		for _, line := range []string{"X-Padding: " + strings.Repeat("x", 115) + "\r\n", ".: \r\n"} {
			for _, body := range []string{"", "\r\ntext\r\n"} {
				c.Envelope("a@x.test", "b@y.test")
				reply := c.Data(strings.Repeat(line, size/len(line)) + field + body)
				if reply[0] != '2' && !strings.HasPrefix(reply, "550 5.7.1 [smtp.released_forged]") {
					t.Errorf("%d octets of %q: %s", size, line, reply)
				}
			}
		}
	}
	if len(s.up.Messages()) == 0 {
		t.Error("even the shortest header is refused")
	}
	for _, m := range s.up.Messages() {
		if strings.Contains(string(m.Content), "our-word") {
			t.Errorf("the word has arrived in %d octets", len(m.Content))
		}
	}
}

// noMailboxes are people whose list of mailboxes decides, and is empty.
type noMailboxes struct{ *deciders }

func (noMailboxes) HasMailboxes() bool                               { return true }
func (noMailboxes) Decides(string, string, func(string) string) bool { return true }

func TestBounceOfForwardedMailNeedsNoListedMailbox(t *testing.T) {
	t.Parallel()
	s := startSluice(t, startServer(t, nil), withSettings(func(s *policy.Settings) { s.People = noMailboxes{&deciders{}} }))
	c := s.dial()
	for _, one := range []struct{ from, to, want string }{
		{"", "SRS0=ab12=QX=far.test=pat@y.test", "250"}, {"", "bounces+SRS=ab12=QX@y.test", "250"},
		{"", "pat@y.test", "550"}, {"a@x.test", "SRS0=ab12=QX=far.test=pat@y.test", "550"},
	} {
		c.Do(fmt.Sprintf("MAIL FROM:<%s>", one.from))
		if reply := c.Do("RCPT TO:<" + one.to + ">"); !strings.HasPrefix(reply, one.want) {
			t.Errorf("%+v: %s", one, reply)
		}
		c.Do("RSET")
	}
}
