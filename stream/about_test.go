package stream_test

import (
	"context"
	"strings"
	"testing"

	"sluice/filter"
	"sluice/policy"
	"sluice/test/smtptest"
)

// A picky module refuses or defers a message for the recipients whose names say so, at its end, and
// adds a header field.
type picky struct{}

func (picky) Name() string { return "picky" }

func (picky) Open(_ *filter.Session, e *filter.Envelope, ch *filter.Channel) filter.Scanner {
	return &pickyScanner{e, ch}
}

type pickyScanner struct {
	envelope *filter.Envelope
	channel  *filter.Channel
}

func (*pickyScanner) Write([]byte) {}
func (*pickyScanner) Close()       {}

func (s *pickyScanner) Finish(context.Context) error {
	s.channel.AddField("X-Picky", "seen\n\tand folded")
	for i, to := range s.envelope.Recipients {
		switch to.To.Local() {
		case "refused":
			s.channel.PublishAbout(i, policy.Finding{Rule: "picky.no", Force: policy.Reject})
		case "deferred":
			s.channel.PublishAbout(i, policy.Finding{Rule: "picky.later", Force: policy.Defer})
		}
	}
	return nil
}

// TestI5AboutOneRecipient has a module refuse a message for one of several recipients after its
// end. Only that recipient is refused, in any order, inside the window and beyond it.
func TestI5AboutOneRecipient(t *testing.T) {
	smtptest.CheckLeaks(t)
	for _, content := range []string{"Message-ID: <1@x.test>\r\nSubject: x\r\n\r\nbody\r\n", longMessage} {
		for _, to := range [][]string{
			{"refused@y.test", "b@y.test", "deferred@y.test", "c@y.test"},
			{"b@y.test", "c@y.test", "deferred@y.test", "refused@y.test"},
		} {
			up := startServer(t, nil)
			s := startSluice(t, up, lookahead(1000), withModules(t, filter.Entry{Module: picky{}}))
			q := queue(content, to...)
			for range 5 {
				q.attempt(s, false)
			}
			if q.sent["b@y.test"] != 2 || q.sent["c@y.test"] != 2 || len(q.sent) != 2 {
				t.Errorf("%v: delivered in attempts %v", to, q.sent)
			}
			if len(q.bounced) != 1 || !strings.HasPrefix(q.bounced["refused@y.test"], "550 5.7.1 [picky.no]") {
				t.Errorf("%v: bounced %v", to, q.bounced)
			}
			if len(q.left) != 1 || q.left[0] != "deferred@y.test" {
				t.Errorf("%v: left %v", to, q.left)
			}
			for _, m := range up.Messages() {
				// A message that flows already cannot get the field any more.
				if has := strings.Contains(string(m.Content), "\r\nX-Picky: seen\r\n\tand folded\r\n"); has == (content == longMessage) {
					t.Errorf("the module's field is there: %t", has)
				}
			}
		}
	}
}
