//go:build integration

package stream_test

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"sluice/filter"
	"sluice/filter/literal"
	"sluice/policy"
	"sluice/stream"
	"sluice/test/smtptest"
)

// The tests in this file send mail to several recipients through the queue of a real Postfix, which
// decides what is sent again, when, and whom a bounce names.

// defaultRetries are Postfix's usual retry times. With them a second attempt comes after five
// minutes at the earliest, and so never during a test.
var defaultRetries = map[string]string{
	"queue_run_delay": "300s", "minimal_backoff_time": "300s", "maximal_backoff_time": "4000s",
}

// startSender starts a Postfix that sends all mail to addr, except bounces to x.test, which it
// stores.
func startSender(t *testing.T, addr string, settings map[string]string) *smtptest.Postfix {
	t.Helper()
	all := map[string]string{"virtual_mailbox_domains": "x.test"}
	maps.Copy(all, settings)
	return smtptest.StartPostfix(t, smtptest.PostfixOptions{Hostname: "sender.test", Relay: addr, Settings: all})
}

// submit sends a message from a@x.test to the mail system at addr, which puts it into its queue.
func submit(t *testing.T, addr, message string, to ...string) {
	t.Helper()
	c := dial(t, addr, "127.0.0.1")
	c.say("EHLO client.test", "250")
	c.say("MAIL FROM:<a@x.test>", "250")
	for _, r := range to {
		c.say("RCPT TO:<"+r+">", "250")
	}
	if reply := c.data(message); !strings.HasPrefix(reply, "250") {
		t.Fatalf("the queue answers %q", reply)
	}
	c.say("QUIT", "221")
}

// startOffice starts a Sluice in front of server, with a quarantine at aside and settings for each
// mailbox. GTUBE and EICAR score three points each.
func startOffice(t *testing.T, server, aside string, mailboxes map[string]policy.Level) *sluice {
	t.Helper()
	three, deliver := 3.0, policy.Deliver
	return startSluice(t, nil, serverAt(server), lookahead(2000), withModules(t, filter.Entry{Module: literal.Module{}}), func(c *config) {
		c.more = func(all *policy.Settings) {
			all.Routes = append(all.Routes, policy.Route{Name: "aside", TLS: policy.TLSNone, Servers: []policy.Server{{Address: aside}}})
			all.Quarantine = "aside"
			all.Rules = map[string]policy.RuleSetting{
				literal.RuleGTUBE: {Score: &three, Action: &deliver}, literal.RuleEICAR: {Score: &three, Action: &deliver},
			}
			all.Mailboxes = mailboxes
		}
	})
}

// counts returns the number of elements for each recipient.
func counts(all map[string][]string) map[string]int {
	n := map[string]int{}
	for to, some := range all {
		n[to] = len(some)
	}
	return n
}

// All recipients get a message at the first attempt, in one transaction, whatever their settings.
func TestPostfixNeedsOneAttempt(t *testing.T) {
	t.Parallel()
	lists := map[string]policy.Level{}
	for i := range 20 {
		var friends policy.List
		if err := friends.Add(fmt.Sprintf("friend%d.test", i)); err != nil {
			t.Fatal(err)
		}
		threshold := 5 + float64(i)
		lists[fmt.Sprintf("b%d@y.test", i)] = policy.Level{Allow: &friends, Thresholds: policy.Thresholds{Tag: &threshold}}
	}
	two, mark := 2.0, "[spam]"
	for name, c := range map[string]struct {
		mailboxes  map[string]policy.Level
		deliveries int // at the recipients' server
	}{
		"twenty lists and thresholds": {lists, 1},
		"one tags, one quarantines": {map[string]policy.Level{
			"plain@y.test":      {},
			"tag@y.test":        {Thresholds: policy.Thresholds{Tag: &two}, SubjectMark: &mark},
			"quarantine@y.test": {Thresholds: policy.Thresholds{Quarantine: &two}},
		}, 2},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			server := smtptest.StartPostfix(t, smtptest.PostfixOptions{})
			aside := smtptest.StartPostfix(t, smtptest.PostfixOptions{Hostname: "aside.test"})
			s := startOffice(t, server.Addr, aside.Addr, c.mailboxes)
			sender := startSender(t, s.addr, defaultRetries)
			submit(t, sender.Addr, "Subject: x\r\n\r\n"+literal.GTUBE()+"\r\n", slices.Collect(maps.Keys(c.mailboxes))...)
			sender.AwaitQuiet()
			if bounced := sender.Bounced(); len(bounced) > 0 {
				t.Errorf("bounces: %v", bounced)
			}
			if records := s.records(1); len(records) != 1 || len(records[0].Recipients) != len(c.mailboxes) || records[0].Code != 250 {
				t.Errorf("%d transactions, the first for %d recipients, with reply %d", len(records), len(records[0].Recipients), records[0].Code)
			}
			s.stop() // closes kept sessions, so that nothing arrives later
			server.AwaitQuiet()
			aside.AwaitQuiet()
			if n := strings.Count(server.Log(), "(queue active)"); n != c.deliveries {
				t.Errorf("%d deliveries, want %d", n, c.deliveries)
			}
			have, held := server.Copies(), aside.Copies()
			for to := range c.mailboxes {
				quarantined := to == "quarantine@y.test"
				if len(have[to])+len(held[to]) != 1 || len(held[to]) == 1 != quarantined {
					t.Errorf("%s has %d copies, and %d in the quarantine", to, len(have[to]), len(held[to]))
				} else if !quarantined && strings.Contains(have[to][0], "\nSubject: [spam] x\n") != (to == "tag@y.test") {
					t.Errorf("%s has another's version:\n%s", to, have[to][0])
				}
			}
		})
	}
}

// If the message is refused or deferred for one of three recipients, the others get it within two
// attempts, although each attempt comes from another network. The bounce names only the recipient
// for whom it is refused.
func TestPostfixRetriesWhereOneRefuses(t *testing.T) {
	t.Parallel()
	two, deferring := 2.0, policy.Defer
	refuses := policy.Level{Thresholds: policy.Thresholds{Reject: &two}}
	defers := policy.Level{Rules: map[string]policy.RuleSetting{literal.RuleGTUBE: {Action: &deferring}}}
	server := smtptest.StartPostfix(t, smtptest.PostfixOptions{})
	s := startOffice(t, server.Addr, closedPort(t), map[string]policy.Level{
		"bad0@y.test": refuses, "bad1@y.test": refuses, "bad2@y.test": defers, "bad3@y.test": defers,
	})
	sender := startSender(t, s.addr, nil)
	const messages = 4
	copies := map[string]int{}
	for n := range messages {
		filler := strings.Repeat("0123456789\r\n", n%2*1000) // larger than the window
		to := people(n)
		submit(t, sender.Addr, "Subject: x\r\n\r\n"+filler+literal.GTUBE()+"\r\n", to...)
		copies[to[1]], copies[to[2]] = 1, 1
	}
	s.records(messages)
	sender.SendFrom("127.0.1.1")
	s.records(2 * messages)
	sender.SendFrom("127.0.2.1")
	networks := map[netip.Addr]bool{}
	codes := map[string][]int{} // by message, of which the last character of its recipients is the number
	for _, r := range s.records(3 * messages) {
		networks[r.Peer.Addr()] = true
		local := r.Recipients[0].To.Local()
		n := local[len(local)-1:]
		codes[n] = append(codes[n], r.Code)
	}
	for n, c := range codes {
		if c[0] != 451 || c[1] != 250 {
			t.Errorf("message %s was answered %v", n, c)
		}
	}
	if len(networks) < 2 {
		t.Error("all attempts came from one network")
	}
	sender.AwaitDelivered(2)
	if bounced := counts(sender.Bounced()); !maps.Equal(bounced, map[string]int{"bad0@y.test": 1, "bad1@y.test": 1}) {
		t.Errorf("bounces: %v", bounced)
	}
	s.stop()
	server.AwaitQuiet()
	if have := counts(server.Copies()); !maps.Equal(have, copies) {
		t.Errorf("copies: %v", have)
	}
}

// people returns three recipients of the n-th message. The message is refused or deferred for the
// first.
func people(n int) []string {
	return []string{fmt.Sprintf("bad%d@y.test", n), fmt.Sprintf("b%d@y.test", n), fmt.Sprintf("c%d@y.test", n)}
}

// Several messages of one sender that wait for their next attempts do not delay each other, even if
// each is refused for a different recipient.
func TestPostfixRetriesSeveralMessages(t *testing.T) {
	t.Parallel()
	reject := policy.Reject
	server := smtptest.StartPostfix(t, smtptest.PostfixOptions{})
	s := startOffice(t, server.Addr, closedPort(t), map[string]policy.Level{
		"g@y.test": {Rules: map[string]policy.RuleSetting{literal.RuleGTUBE: {Action: &reject}}},
		"e@y.test": {Rules: map[string]policy.RuleSetting{literal.RuleEICAR: {Action: &reject}}},
	})
	sender := startSender(t, s.addr, nil)
	const each = 3
	for range each {
		for _, text := range []string{literal.GTUBE(), literal.EICAR()} {
			submit(t, sender.Addr, "Subject: x\r\n\r\n"+text+"\r\n", "g@y.test", "e@y.test", "b@y.test")
		}
	}
	sender.AwaitQuiet()
	if bounced := counts(sender.Bounced()); !maps.Equal(bounced, map[string]int{"g@y.test": each, "e@y.test": each}) {
		t.Errorf("bounces: %v", bounced)
	}
	s.stop()
	server.AwaitQuiet()
	if have := counts(server.Copies()); !maps.Equal(have, map[string]int{"g@y.test": each, "e@y.test": each, "b@y.test": 2 * each}) {
		t.Errorf("copies: %v", have)
	}
}

// An LMTP server replies for each recipient. If one is over quota, the others keep the copy that
// they have, and the bounce names only that one.
func TestPostfixRetriesWhereOneIsOverQuota(t *testing.T) {
	t.Parallel()
	var inside []string // of the transaction
	server := startServer(t, func(c smtptest.Command) smtptest.Answer {
		switch {
		case c.Verb == "MAIL":
			inside = nil
		case c.Verb == "RCPT":
			inside = append(inside, c.Line)
		case c.Verb == "." && strings.Contains(inside[c.Recipient], "<bad"):
			return smtptest.Answer{Reply: "552 5.2.2 Over quota"}
		}
		return smtptest.Answer{}
	}, func(s *smtptest.Server) { s.LMTP = true })
	s := startSluice(t, server, lookahead(2000), func(c *config) {
		c.Route.Protocol = policy.LMTP
		c.Route.Servers[0].MaxConnections = 1 // one transaction at a time
	})
	sender := startSender(t, s.addr, nil)
	want, bounces := map[string]int{}, map[string]int{}
	for n, header := range []string{"Message-ID: <1@x.test>\r\n", "Date: Thu, 17 Dec 2026 10:00:00 +0000\r\n", "Subject: neither\r\n"} {
		for size, filler := range []string{"", strings.Repeat("0123456789\r\n", 1000)} { // the second is larger than the window
			to := people(2*n + size)
			submit(t, sender.Addr, header+"\r\n"+filler, to...)
			bounces[to[0]], want[to[1]], want[to[2]] = 1, 1, 1
		}
	}
	sender.AwaitQuiet()
	bounced := sender.Bounced()
	if !maps.Equal(counts(bounced), bounces) || !strings.HasPrefix(bounced["bad0@y.test"][0], "552 5.2.2 Over quota") {
		t.Errorf("bounces: %v", bounced)
	}
	if have := copies(server); !maps.Equal(have, want) {
		t.Errorf("copies: %v", have)
	}
}

// The quarantine is the queue of a real sender: a held message arrives with the next attempt after
// its release, once. Mail to others does not wait for that, and a virus is refused at once.
func TestPostfixKeepsHeldMail(t *testing.T) {
	t.Parallel()
	people := &deciders{released: map[string]string{}, personal: map[string]policy.Personal{"bob": {Listing: policy.Allowed}}}
	server := smtptest.StartPostfix(t, smtptest.PostfixOptions{})
	s := startHolding(t, nil, people, serverAt(server.Addr))
	sender := startSender(t, s.addr, nil)
	submit(t, sender.Addr, doubtful("1"), "ann@y.test", "bob@y.test")
	submit(t, sender.Addr, doubtful("2")+literal.EICAR()+"\r\n", "carl@y.test")
	var key string
	held := 0
	for n := 1; held < 3; n++ { // attempts after which the sender still has it
		if r := s.records(n)[n-1]; r.Verdict == stream.Held {
			held, key = held+1, r.Hold
		}
	}
	server.AwaitDelivered(1)
	if have := counts(server.Copies()); !maps.Equal(have, map[string]int{"bob@y.test": 1}) {
		t.Errorf("before the release there are %v", have)
	}
	people.release("ann", key)
	sender.AwaitQuiet()
	if bounced := sender.Bounced(); len(bounced) != 1 || len(bounced["carl@y.test"]) != 1 {
		t.Errorf("bounces: %v", bounced)
	}
	s.stop()
	server.AwaitQuiet()
	if have := counts(server.Copies()); !maps.Equal(have, map[string]int{"ann@y.test": 1, "bob@y.test": 1}) {
		t.Errorf("in the end there are %v", have)
	}
	all := s.records(1)
	if last := all[len(all)-1]; last.Verdict != stream.Delivered {
		t.Errorf("after its release it was %s", last.Verdict)
	}
}
