package stream_test

import (
	"cmp"
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"sluice/filter"
	"sluice/policy"
	"sluice/stream"
	"sluice/test/smtptest"
)

// A pupil is a module that passes on the outcomes that it is told.
type pupil chan filter.Outcome

func (pupil) Name() string { return "pupil" }

func (p pupil) ObserveOutcome(_ *filter.Session, _ *filter.Envelope, o filter.Outcome) { p <- o }

// Each case runs with complete settings too, to show that it is a refusal.
func TestIncompleteSettingsRefuseNothing(t *testing.T) {
	smtptest.CheckLeaks(t)
	const deferred = "451 4.3.5"
	small, large := "Subject: x\r\n\r\n", "Subject: x\r\n\r\n"+strings.Repeat("0123456789abcdef\r\n", 30000)
	for _, c := range []struct {
		name, to, content string
		verb, reply       string // the server's
		lookahead         int64
		complete, missing string // our reply
	}{
		{name: "unknown mailbox", verb: "RCPT", reply: "550 5.1.1 No", complete: "550", missing: deferred},
		{name: "server refuses MAIL", verb: "MAIL", reply: "553 5.7.1 No", complete: "553", missing: deferred},
		{name: "server refuses DATA", verb: "DATA", reply: "554 5.7.1 No", complete: "554", missing: deferred},
		{name: "the same without a window", verb: "DATA", reply: "554 5.7.1 No", lookahead: -1, complete: "554", missing: deferred},
		{name: "the same for a large message", content: large, verb: "DATA", reply: "554 5.7.1 No", complete: "554", missing: deferred},
		{name: "server refuses the message", verb: ".", reply: "552 5.2.2 Full", complete: "552", missing: deferred},
		{name: "server defers", verb: "RCPT", reply: "450 4.2.0 Later", complete: "450", missing: "450"},
		{name: "no route", to: "b@z.test", complete: "451 4.7.1", missing: deferred},
		{name: "policy at RCPT", to: "strict@y.test", complete: "550", missing: deferred},
		{name: "policy at the end", content: "Subject: reject\r\n\r\n", complete: "550", missing: deferred},
		{name: "discard", content: "Subject: discard\r\n\r\n", complete: "250", missing: deferred},
		{name: "malformed", to: "b@@", complete: "501", missing: "501"},
		{name: "bare newline", content: "Subject: x\r\n\r\na\nb\r\n", complete: "550", missing: "550"},
		{name: "good", complete: "250", missing: "250"},
	} {
		for incomplete, want := range map[bool]string{false: c.complete, true: c.missing} {
			t.Run(fmt.Sprint(c.name, " ", incomplete), func(t *testing.T) {
				told := make(pupil, 1)
				s := startSluice(t, startServer(t, func(command smtptest.Command) (a smtptest.Answer) {
					if command.Verb == c.verb {
						a.Reply = c.reply
					}
					return a
				}), withModules(t, filter.Entry{Module: told}), func(conf *config) {
					conf.Setup.Lookahead = c.lookahead
					conf.more = func(p *policy.Settings) {
						p.Incomplete, p.Soft = incomplete, incomplete
						p.UserRules = []policy.UserRule{
							{Name: "r", When: `header("Subject") == "reject"`, Action: new(policy.Reject)},
							{Name: "d", When: `header("Subject") == "discard"`, Action: new(policy.Discard)},
						}
						p.Mailboxes = map[string]policy.Level{"strict@y.test": {UserRules: []policy.UserRule{{Name: "s", When: "true", Action: new(policy.Reject)}}}}
					}
				})
				client := s.dial()
				client.Do("MAIL FROM:<a@x.test>")
				got := client.Do("RCPT TO:<" + cmp.Or(c.to, "b@y.test") + ">")
				if got[0] == '2' {
					if got = client.Do("DATA"); got[0] == '3' {
						got = client.Do(cmp.Or(c.content, small) + ".")
					}
				}
				client.Quit()
				r, o := s.records(1)[0], <-told
				if !strings.HasPrefix(got, want) || !strings.HasPrefix(want, fmt.Sprint(r.Code)) {
					t.Fatalf("%q, logged as %d, want %s", got, r.Code, want)
				}
				if want == deferred && (r.Verdict != stream.Deferred || r.Recipients[0].Unknown || len(o.Recipients)+len(o.Findings) > 0) {
					t.Errorf("logged as %+v, and modules learn %+v", r, o)
				}
				if (!incomplete || c.name == "good") && len(o.Recipients) != 1 {
					t.Errorf("modules learn only %+v", o)
				}
			})
		}
	}
}

func TestIncompleteSettingsCountNoUnknownRecipients(t *testing.T) {
	smtptest.CheckLeaks(t)
	s := startSluice(t, startServer(t, noSuchUser), func(c *config) {
		c.Setup.Limits.Unknown = 2
		c.more = func(p *policy.Settings) { p.Incomplete = true }
	})
	c := s.dial()
	c.Send("MAIL FROM:<a@x.test>", "RCPT TO:<gone1@y.test>", "RCPT TO:<gone1@y.test>", "RCPT TO:<gone2@y.test>", "RCPT TO:<gone1@y.test>", "RCPT TO:<b@y.test>")
	c.Want("250 *", "451 *", "451 *", "451 *", "451 *", "250 *")
	c.Quit()
}

// A client whose name cannot be looked up is not one without a name, for rules and for the server.
func TestFailedHostNameIsNoMissingOne(t *testing.T) {
	smtptest.CheckLeaks(t)
	up := startServer(t, nil, func(up *smtptest.Server) { up.Extensions = []string{"XCLIENT NAME ADDR"} })
	s := startSluice(t, up, clientsFrom(t, func(p *policy.Settings) {
		p.Routes[0].Identity = policy.IdentityXCLIENT
		p.Mailboxes = map[string]policy.Level{
			"name@y.test": {UserRules: []policy.UserRule{{Name: "n", When: `ptr == ""`, Action: new(policy.Reject)}}},
			"from@y.test": {UserRules: []policy.UserRule{{Name: "f", When: `from == "a@x.test"`, Action: new(policy.Reject)}}},
			"b@y.test":    {UserRules: []policy.UserRule{{Name: "b", When: `ptr == "bad.test"`, Action: new(policy.Reject)}}},
		}
	}, append(named, "9.2.0.192.in-addr.arpa. SERVFAIL")...))
	for addr, want := range map[string][2]string{
		"192.0.2.7": {"250 *", "mail.x.test"}, "192.0.2.8": {"550 *", "[UNAVAILABLE]"}, "192.0.2.9": {"451 4.7.1 [user.n] *", "[TEMPUNAVAIL]"},
	} {
		c := dialFrom(t, s, addr)
		c.Send("MAIL FROM:<a@x.test>", "RCPT TO:<name@y.test>", "RCPT TO:<from@y.test>", "RCPT TO:<b@y.test>")
		c.Want("250 *", want[0], "550 *", "250 *")
		c.Quit()
		if told := fmt.Sprint(up.Commands()); !strings.Contains(told, "NAME="+want[1]+" ADDR="+addr) {
			t.Errorf("%s: the server was told %s", addr, told)
		}
	}
}

func TestManyRecipients(t *testing.T) {
	smtptest.CheckLeaks(t)
	const limit = 450
	s := startSluice(t, startServer(t, nil), func(c *config) { c.Setup.Limits.Recipients = limit })
	c := s.dial()
	var to []string
	for i := range limit {
		to = append(to, fmt.Sprintf("b%d@y.test", i))
	}
	c.Envelope("a@x.test", to...)
	c.Send("RCPT TO:<more@y.test>")
	c.Want("452 *")
	c.Data("Subject: x\r\n\r\n")
	c.Quit()
	if n := len(s.messages(1)[0].To); n != limit {
		t.Errorf("%d recipients have it", n)
	}
}

func TestTurnedAwayIsRecorded(t *testing.T) {
	smtptest.CheckLeaks(t)
	s := startSluice(t, startServer(t, nil), func(c *config) {
		c.Setup.Limits.SessionsPerAddress, c.Setup.Limits.Exempt = 1, []netip.Prefix{}
	})
	first := s.dial()
	for range 3 {
		c := smtptest.Dial(t, s.addr)
		c.Want("421 4.7.0 *")
		c.Closed()
	}
	if r := s.records(1); len(r) != 1 || r[0].Verdict != stream.TurnedAway || r[0].Code != 421 || r[0].Rule != "smtp.sessions_per_address" || !r[0].Peer.IsValid() {
		t.Errorf("%+v", r)
	}
	first.Quit()
}
