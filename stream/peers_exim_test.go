//go:build integration

package stream_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"sluice/filter/literal"
	"sluice/policy"
	"sluice/test/smtptest"
)

// Exim can refuse a command and disconnect at once ("drop"). The client that caused it gets Exim's
// own reply, and other clients notice nothing.
func TestEximDropsOnlyWhomItBlocks(t *testing.T) {
	t.Parallel()
	const words = " message = $sender_address is not welcome\naccept"
	server := smtptest.StartExim(t, smtptest.EximOptions{
		Mail:      "drop senders = mail@blocked.test\n" + words,
		Recipient: "drop senders = rcpt@blocked.test\n" + words,
	})
	s := startSluice(t, nil, serverAt(server.Addr))
	// Enough sessions to open a breaker if refusals counted, and some at the same time.
	const sessions, messages = 4, 4
	t.Run("senders", func(t *testing.T) {
		for i := range sessions {
			for _, from := range []string{"mail@blocked.test", "a@x.test", "rcpt@blocked.test"} {
				t.Run(fmt.Sprint(from, i), func(t *testing.T) {
					t.Parallel()
					for range messages {
						c := dial(t, s.addr, "127.0.0.1")
						c.say("EHLO client.test", "250")
						c.say("MAIL FROM:<"+from+">", "250")
						if from == "a@x.test" {
							c.say("RCPT TO:<b@y.test>", "250")
							if reply := c.data("Subject: x\r\n\r\n"); !strings.HasPrefix(reply, "250 ") {
								t.Errorf("a good message is answered %q", reply)
							}
						} else if reply := c.say("RCPT TO:<b@y.test>", "550 "); !strings.Contains(reply, from+" is not welcome") {
							t.Errorf("reply %q is not the server's", reply)
						}
						c.say("QUIT", "221")
					}
				})
			}
		}
	})
	server.AwaitDelivered(sessions * messages)
}

// A mail queue names all recipients of a message in one pipelined group. Each must get the server's
// own reply at the first attempt, even those after a recipient at which the server disconnects.
func TestQueuesHearOfEachRecipient(t *testing.T) {
	t.Parallel()
	const refusals = `
deny recipients = gone@y.test
  message = gone away
defer recipients = later@y.test
  message = come later
drop recipients = closed@y.test
  message = closed to you
accept`
	type queue interface {
		AwaitDelivered(n int) [][]byte
		Bounced() map[string][]string
	}
	for name, start := range map[string]func(t *testing.T, relay string) (addr string, q queue){
		"Postfix": func(t *testing.T, relay string) (string, queue) {
			p := startSender(t, relay, defaultRetries)
			return p.Addr, p
		},
		"Exim": func(t *testing.T, relay string) (string, queue) {
			e := smtptest.StartExim(t, smtptest.EximOptions{Relay: relay})
			return e.Addr, e
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			server := smtptest.StartExim(t, smtptest.EximOptions{Recipient: refusals})
			s := startSluice(t, nil, serverAt(server.Addr))
			addr, sender := start(t, s.addr)
			submit(t, addr, "Subject: x\r\n\r\n", "b@y.test", "gone@y.test", "closed@y.test", "later@y.test", "c@y.test")
			first := s.records(1)[0]
			codes := map[string]int{}
			for _, r := range first.Recipients {
				codes[r.To.Local()] = r.Code
			}
			if first.Code != 250 || !maps.Equal(codes, map[string]int{"b": 250, "c": 250, "gone": 550, "closed": 550, "later": 451}) {
				t.Errorf("the first attempt was answered %v and %d", codes, first.Code)
			}
			sender.AwaitDelivered(1)
			bounced := sender.Bounced()
			if !maps.Equal(counts(bounced), map[string]int{"gone@y.test": 1, "closed@y.test": 1}) ||
				!strings.Contains(bounced["gone@y.test"][0], "gone away") || !strings.Contains(bounced["closed@y.test"][0], "closed to you") {
				t.Errorf("bounces: %v", bounced)
			}
			server.AwaitDelivered(2)
			if have := counts(server.Copies()); !maps.Equal(have, map[string]int{"b@y.test": 1, "c@y.test": 1}) {
				t.Errorf("copies: %v", have)
			}
		})
	}
}

// Exim takes the refusal of a message as the reply for all recipients, even those who got 452 in
// the same transaction. They must not get a bounce because another recipient was refused.
func TestEximBouncesOnlyWhoIsRefused(t *testing.T) {
	t.Parallel()
	server := smtptest.StartPostfix(t, smtptest.PostfixOptions{})
	s := startOffice(t, server.Addr, closedPort(t), map[string]policy.Level{
		"bad@y.test":   {Rules: map[string]policy.RuleSetting{literal.RuleGTUBE: {Action: new(policy.Reject)}}},
		"later@y.test": {Rules: map[string]policy.RuleSetting{literal.RuleGTUBE: {Action: new(policy.Defer)}}},
		"block@y.test": {Block: listOf(t, "x.test")},
	})
	sender := smtptest.StartExim(t, smtptest.EximOptions{Relay: s.addr})
	submit(t, sender.Addr, "Subject: x\r\n\r\n"+literal.GTUBE()+"\r\n", "later@y.test", "block@y.test", "bad@y.test", "b@y.test", "c@y.test")
	sender.AwaitDelivered(2)
	s.records(len(s.records(0)) + 3) // the recipient called later is tried again
	if bounced := counts(sender.Bounced()); !maps.Equal(bounced, map[string]int{"bad@y.test": 1, "block@y.test": 1}) {
		t.Errorf("bounces: %v", bounced)
	}
	server.AwaitDelivered(2)
	if have := counts(server.Copies()); !maps.Equal(have, map[string]int{"b@y.test": 1, "c@y.test": 1}) {
		t.Errorf("copies: %v", have)
	}
}

// The replies to 100 pipelined recipients are more than Exim reads at once.
func TestEximSendsCircularUnderTLS(t *testing.T) {
	t.Parallel()
	send := func(t *testing.T, s *sluice, server *smtptest.Server, domain string) {
		want := map[string]int{}
		for i := range 100 {
			want[fmt.Sprintf("p%d@%s", i, domain)] = 1
		}
		sender := smtptest.StartExim(t, smtptest.EximOptions{Relay: s.addr})
		submit(t, sender.Addr, agenda+strings.Repeat("0123456789\r\n", 1700), slices.Collect(maps.Keys(want))...)
		smtptest.Await(t, promiseGuard, "end of the delivery", func() bool { return strings.Contains(sender.Log(), " Completed") })
		if records := s.records(1); len(records) != 1 || records[0].Code != 250 || records[0].TLS == "" {
			t.Errorf("%d attempts, the first with the reply %d and TLS %q", len(records), records[0].Code, records[0].TLS)
		}
		if got := copies(server); !maps.Equal(got, want) {
			t.Errorf("copies: %v", got)
		}
	}
	t.Run("incoming", func(t *testing.T) {
		t.Parallel()
		s := startSluice(t, startServer(t, acceptVerbosely), listenTLS(false))
		send(t, s, s.up, "y.test")
	})
	t.Run("outgoing", func(t *testing.T) {
		t.Parallel()
		h := startSmartHost(t, acceptVerbosely, withSettings(func(s *policy.Settings) { s.Relay.Clients[0].Networks = hostOnly("127.0.0.1") }))
		send(t, h.sluice, h.far, "far.test")
	})
}
