package stream_test

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/filter"
	"sluice/filter/literal"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/stream"
	"sluice/test/smtptest"
)

const withKey = "X-Key: school-key\r\n" + agenda

func refuseGone(c smtptest.Command) (a smtptest.Answer) {
	if c.Verb == "RCPT" && strings.Contains(c.Line, "<gone") {
		a.Reply = "550 Unrouteable address"
	}
	return a
}

func TestCircularOfAClientWithAField(t *testing.T) {
	t.Parallel()
	h := startSmartHost(t, refuseGone, func(c *config) { c.Setup.Limits.Unknown = 2 })
	c := h.dialTLS(cloudHost)
	to := []string{"gone1@far.test", "gone2@far.test", "gone3@far.test", "p@far.test", "gone4@far.test", "q@far.test"}
	for i := range 2 {
		wantReplies(t, "with the field", attemptBy(c, "a@x.test", fmt.Sprint(withKey, i, "\r\n"), to...), "550", "550", "550", "250", "550", "250")
	}
	wantReplies(t, "without it", attemptBy(c, "a@x.test", agenda, to[2:5]...), "550", "454", "550")
	c.Send("MAIL FROM:<a@x.test>", "RCPT TO:<gone5@far.test>")
	c.Want("250 *", "421 *")
}

func TestRefusalWaitsForTheField(t *testing.T) {
	t.Parallel()
	h := startSmartHost(t, refuseGone)
	for i := range 5 {
		wantReplies(t, "one recipient", attemptBy(h.dialTLS(cloudHost), "a@x.test", withKey, fmt.Sprintf("gone%d@far.test", i)), "550 5.0.0 Unrouteable")
		if r := h.records(i + 1)[i]; !r.Recipients[0].Unknown || (r.Relay != "") != (i >= 3) {
			t.Errorf("message %d: %+v", i, r)
		}
	}
	c := h.dialTLS(cloudHost)
	wantReplies(t, "a stranger", attemptBy(c, "a@x.test", agenda, "gone@far.test"), "454")
	wantReplies(t, "beside a known recipient", attemptBy(c, "a@x.test", withKey+"1\r\n", "gone@far.test", "p@far.test"), "550", "250")

	// Without pipelining nobody knows that another recipient follows.
	c.Do("MAIL FROM:<a@x.test>")
	wantReplies(t, "one by one", []string{c.Do("RCPT TO:<gone@far.test>"), c.Do("RCPT TO:<q@far.test>"), c.Data(withKey)}, "250", "250", "451")
	left, final := []string{"gone@far.test", "q@far.test"}, map[string]string{}
	for range 2 {
		for i, r := range attemptBy(c, "a@x.test", withKey, left...) {
			final[left[i]] = r[:3]
		}
		if left = slices.DeleteFunc(left, func(to string) bool { return final[to][0] != '4' }); len(left) == 0 {
			break
		}
	}
	if final["gone@far.test"] != "550" || final["q@far.test"] != "250" || len(h.far.Messages()) != 2 {
		t.Errorf("at the retry: %v, with %d messages", final, len(h.far.Messages()))
	}
}

func TestWhichRecipientsAreUnknownAbroad(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		verb, reply string
		to          []string
		unknown     bool
	}{
		{"RCPT", "550 5.4.1 Access denied", []string{"p@far.test", "q@far.test"}, true},
		{"MAIL", "550 5.1.0 Address rejected", []string{"p@far.test"}, false},
		{".", "550 5.1.1 Not here", []string{"p@far.test"}, true},
		{".", "550 5.1.1 Not here", []string{"p@far.test", "q@far.test"}, false},
		{".", "550 No", []string{"p@far.test"}, false},
	} {
		h := startSmartHost(t, func(command smtptest.Command) (a smtptest.Answer) {
			if command.Verb == c.verb {
				a.Reply = c.reply
			}
			return a
		})
		attemptBy(h.dial(schoolHost), "a@x.test", agenda, c.to...)
		if got := h.records(1)[0].Recipients[0]; got.Unknown != c.unknown {
			t.Errorf("%q to %s for %d: %+v", c.reply, c.verb, len(c.to), got)
		}
	}
}

// A wastebasket is a Destination that confirms a message for one recipient.
type wastebasket struct{ stream.Destination }

func (wastebasket) Open(context.Context, []wire.Rcpt) ([]wire.Reply, error) {
	return []wire.Reply{wire.ReplyOK}, nil
}
func (wastebasket) Chunks() bool                      { return true }
func (wastebasket) Begin(context.Context, bool) error { return nil }
func (wastebasket) Close()                            {}
func (wastebasket) Address() string                   { return "" }
func (wastebasket) Commit(context.Context, net.Buffers, time.Time) ([]wire.Reply, error) {
	return []wire.Reply{wire.ReplyOK}, nil
}

func TestNoOutgoingRuleStopsAReport(t *testing.T) {
	t.Parallel()
	h := startSmartHost(t, nil, withOutgoingModules(t, literal.Module{}, new(witness)), func(c *config) {
		c.Setup.Local = &stream.Local{
			Route: &policy.Route{Name: "reports", Shadow: true},
			Takes: func(to policy.Mailbox) bool { return to.Domain == "report.test" },
			Open:  func(*filter.Session, wire.Path, *filter.Run) stream.Destination { return wastebasket{} },
		}
	})
	const spam = agenda + "XJS*C4JDBQADN1.NSBN3*2IDNEN*GTUBE-STANDARD-ANTI-UBE-TEST-EMAIL*C.34X\r\n"
	c := h.dial(schoolHost)
	wantReplies(t, "spam", attemptBy(c, "a@x.test", spam, "spam@report.test"), "250")
	wantReplies(t, "a module defers", attemptBy(c, "a@x.test", agenda, "later@report.test", "later@far.test"), "250", "451")
	wantReplies(t, "beside another recipient", attemptBy(c, "b@x.test", spam, "spam@report.test", "p@far.test"), "451", "451")
	wantReplies(t, "the retry", attemptBy(c, "b@x.test", spam, "spam@report.test", "p@far.test"), "250", "452")
	wantReplies(t, "who comes alone", attemptBy(c, "b@x.test", spam, "p@far.test"), "550 5.7.1 [literal.gtube]")
	if got := h.far.Messages(); len(got) > 0 {
		t.Errorf("it has left: %+v", got)
	}
	wantReplies(t, "good mail for both", attemptBy(c, "c@x.test", agenda, "spam@report.test", "p@far.test"), "250", "250")
}
