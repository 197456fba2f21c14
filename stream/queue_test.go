package stream_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"sluice/filter"
	"sluice/filter/literal"
	"sluice/policy"
	"sluice/test/smtptest"
)

// A queued message is sent as by the queue of a mail system: to all remaining recipients together,
// from another network at each attempt, until all have a final reply or there are no more attempts.
type queued struct {
	content   string
	pipelines bool // sends commands in one write, like Postfix and Exim (see attempt)
	left      []string
	sent      map[string]int // the attempt that got a 2xx, by recipient
	bounced   map[string]string
	attempts  int
}

func queue(content string, to ...string) *queued {
	return &queued{content: content, left: to, sent: map[string]int{}, bounced: map[string]string{}}
}

// attempt makes one attempt. If q pipelines, it treats the refusal of the data like Exim: as the
// reply also for recipients who got 452 after another's 2xx or 5xx.
func (q *queued) attempt(s *sluice, bdat bool) {
	q.attempts++
	c := s.dial(fmt.Sprintf("127.0.%d.1", q.attempts))
	defer c.Quit()
	commands := []string{"MAIL FROM:<a@x.test>"}
	for _, to := range q.left {
		commands = append(commands, "RCPT TO:<"+to+">")
	}
	data := "DATA\r\n"
	if bdat {
		data = fmt.Sprintf("BDAT %d LAST\r\n%s", len(q.content), q.content)
	}
	if q.pipelines {
		c.Write(strings.Join(commands, "\r\n") + "\r\n" + data)
	}
	reply := func(command string) string {
		if !q.pipelines {
			c.Send(command)
		}
		return c.Reply()
	}
	if r := reply(commands[0]); r[0] != '2' {
		s.t.Fatalf("MAIL was answered %q", r)
	}
	var accepted, later, pending []string
	for i, to := range q.left {
		switch r := reply(commands[i+1]); r[0] {
		case '2':
			accepted = append(accepted, to)
		case '5':
			q.bounced[to] = r
		default:
			later = append(later, to)
			if q.pipelines && len(later) < i+1 && strings.HasPrefix(r, "452") {
				pending = append(pending, to)
			}
		}
	}
	q.left = later
	switch {
	case q.pipelines:
	case len(accepted) == 0:
		return
	default:
		c.Write(data)
	}
	r := c.Reply()
	if r[0] == '3' {
		c.Write(smtptest.Stuff(q.content) + ".\r\n")
		r = c.Reply()
	}
	if r[0] == '5' {
		for _, to := range pending {
			q.bounced[to] = r
			q.left = slices.DeleteFunc(q.left, func(one string) bool { return one == to })
		}
	}
	for _, to := range accepted {
		switch r[0] {
		case '2':
			q.sent[to] = q.attempts
		case '5':
			q.bounced[to] = r
		default:
			q.left = append(q.left, to)
		}
	}
}

// copies returns how many copies servers have committed for each recipient.
func copies(servers ...*smtptest.Server) map[string]int {
	n := map[string]int{}
	for _, s := range servers {
		for _, m := range s.Messages() {
			for _, to := range m.To {
				n[to]++
			}
		}
	}
	return n
}

// TestI1MixedLMTP lets an LMTP server reply to each of three recipients in every way, inside the
// window and beyond it. Nobody may get two copies, a bounce may only name those who were refused
// for good, and the others must have the message after two attempts.
func TestI1MixedLMTP(t *testing.T) {
	smtptest.CheckLeaks(t)
	kinds := []string{"", "451 4.2.1 later", "550 5.2.1 never"}
	to := []string{"b@y.test", "c@y.test", "d@y.test"}
	for n := range 27 {
		for _, large := range []bool{false, true} {
			replies := map[string]string{to[0]: kinds[n%3], to[1]: kinds[n/3%3], to[2]: kinds[n/9]}
			t.Run(fmt.Sprintf("%q, large %t", []string{replies[to[0]], replies[to[1]], replies[to[2]]}, large), func(t *testing.T) {
				t.Parallel()
				var inside []string // of the transaction
				up := startServer(t, func(c smtptest.Command) smtptest.Answer {
					switch c.Verb {
					case "MAIL":
						inside = nil
					case "RCPT":
						inside = append(inside, strings.TrimSuffix(strings.TrimPrefix(c.Line, "RCPT TO:<"), ">"))
					case ".":
						return smtptest.Answer{Reply: replies[inside[c.Recipient]]}
					}
					return smtptest.Answer{}
				}, func(s *smtptest.Server) { s.LMTP = true })
				s := startSluice(t, up, lookahead(2000), func(c *config) { c.Route.Protocol = policy.LMTP })
				content := "Subject: x\r\nDate: Thu, 17 Dec 2026 10:00:00 +0000\r\n\r\nbody\r\n"
				if large {
					content += strings.Repeat("0123456789\r\n", 10_000)
				}
				q := queue(content, to...)
				q.pipelines = n%4 < 2
				for range 5 {
					q.attempt(s, n%2 == 0)
				}
				have := copies(up)
				for _, r := range to {
					switch reply := replies[r]; {
					case reply == "" && (have[r] != 1 || q.sent[r] == 0 || q.sent[r] > 2):
						t.Errorf("%s: %d copies, told in attempt %d", r, have[r], q.sent[r])
					case reply == kinds[1] && (have[r] != 0 || q.sent[r] != 0 || q.bounced[r] != ""):
						t.Errorf("%s is only deferred: %d copies, bounce %q", r, have[r], q.bounced[r])
					case reply == kinds[2] && (have[r] != 0 || !strings.HasPrefix(q.bounced[r], "550 5.2.1 never")):
						t.Errorf("%s is refused: %d copies, bounce %q", r, have[r], q.bounced[r])
					}
				}
			})
		}
	}
}

// TestI1RefusedByPolicyAndServer refuses one recipient by policy, while the LMTP server refuses a
// second one and defers a third. The sender must learn about both refusals, although another
// message to the third recipient interferes.
func TestI1RefusedByPolicyAndServer(t *testing.T) {
	smtptest.CheckLeaks(t)
	replies := map[string]string{"quota": "552 5.2.2 Over quota", "later": "451 4.2.1 later"}
	var inside []string // of the transaction
	up := startServer(t, func(c smtptest.Command) smtptest.Answer {
		switch c.Verb {
		case "MAIL":
			inside = nil
		case "RCPT":
			to, _, _ := strings.Cut(strings.TrimPrefix(c.Line, "RCPT TO:<"), "@")
			inside = append(inside, to)
		case ".":
			return smtptest.Answer{Reply: replies[inside[c.Recipient]]}
		}
		return smtptest.Answer{}
	}, func(s *smtptest.Server) { s.LMTP = true })
	for seed := range uint64(4) {
		s := startSluice(t, up, withModules(t, filter.Entry{Module: literal.Module{}}), func(c *config) {
			c.Route.Protocol = policy.LMTP
			c.more = func(all *policy.Settings) {
				all.Rules = map[string]policy.RuleSetting{literal.RuleGTUBE: {Action: new(policy.Deliver)}}
				all.Mailboxes = map[string]policy.Level{
					"reject@y.test": {Rules: map[string]policy.RuleSetting{literal.RuleGTUBE: {Action: new(policy.Reject)}}},
					"defer@y.test":  {Rules: map[string]policy.RuleSetting{literal.RuleGTUBE: {Action: new(policy.Defer)}}},
				}
			}
		})
		random := rand.New(rand.NewPCG(seed, 0))
		q := queue(signed, "later@y.test", "quota@y.test", "reject@y.test")
		others := queue("X: y\r\n"+signed, "b@y.test", "later@y.test", "defer@y.test")
		for range 20 {
			for _, one := range []*queued{q, others} {
				random.Shuffle(len(one.left), func(i, j int) { one.left[i], one.left[j] = one.left[j], one.left[i] })
				one.attempt(s, false)
			}
		}
		if !slices.Equal(q.left, []string{"later@y.test"}) || len(q.bounced) != 2 {
			t.Errorf("seed %d: %v are left, bounces %v", seed, q.left, q.bounced)
		}
	}
}

// TestI1LMTPServerHangsUpAtOne lets an LMTP server disconnect each time it comes to the second
// recipient. The first has the message, and the sender must get a 2xx for that recipient before it
// gives up.
func TestI1LMTPServerHangsUpAtOne(t *testing.T) {
	smtptest.CheckLeaks(t)
	for _, large := range []bool{false, true} {
		t.Run(fmt.Sprintf("large %t", large), func(t *testing.T) {
			t.Parallel()
			inside := "" // of the transaction, by first letter
			up := startServer(t, func(c smtptest.Command) smtptest.Answer {
				switch c.Verb {
				case "MAIL":
					inside = ""
				case "RCPT":
					inside += c.Line[len("RCPT TO:<"):][:1]
				}
				if c.Verb == "." && inside[c.Recipient] == 'c' {
					return smtptest.Answer{Reply: "451 not committed", Cut: true}
				}
				return smtptest.Answer{}
			}, func(s *smtptest.Server) { s.LMTP = true })
			s := startSluice(t, up, lookahead(2000), func(c *config) { c.Route.Protocol = policy.LMTP })
			content := "Subject: x\r\nMessage-ID: <1@x.test>\r\n\r\nbody\r\n"
			if large {
				content += strings.Repeat("0123456789\r\n", 10_000)
			}
			q := queue(content, "b@y.test", "c@y.test", "d@y.test")
			for range 5 {
				q.attempt(s, false)
			}
			if n := copies(up)["b@y.test"]; n != 1 || q.sent["b@y.test"] == 0 || len(q.left) != 2 || len(q.bounced) > 0 {
				t.Errorf("%d copies, told in attempt %v, %v are left, bounces %v", n, q.sent, q.left, q.bounced)
			}
		})
	}
}

// TestI1EachRecipientsPolicy sends one message to recipients with different settings. If one reply
// can be true for all, it is sent at once. Otherwise those who get the message must have it after
// two attempts, and a bounce may only name those for whom it is refused.
func TestI1EachRecipientsPolicy(t *testing.T) {
	smtptest.CheckLeaks(t)
	action := func(a policy.Action) map[string]policy.RuleSetting {
		return map[string]policy.RuleSetting{literal.RuleGTUBE: {Action: &a}}
	}
	mark := "[spam]"
	settings := map[string]policy.Level{
		"deliver": {Rules: action(policy.Deliver)}, "tag": {Rules: action(policy.Tag), SubjectMark: &mark},
		"quarantine": {Rules: action(policy.Quarantine)}, "discard": {Rules: action(policy.Discard)},
		"defer": {Rules: action(policy.Defer)}, "reject": {Rules: action(policy.Reject)},
		"shadow": {Rules: action(policy.Reject), Shadow: true},
	}
	for name, c := range map[string]struct {
		to      string
		atOnce  bool
		bounces string
	}{
		"colleagues with lists of their own": {"deliver l1 l2 l3 l4 l5 l6 l7 l8 l9 l10 l11 l12 l13 l14 l15 l16 l17 l18 l19", true, ""},
		"tagged and quarantined":             {"tag quarantine", true, ""},
		"every way to say 250":               {"deliver tag quarantine discard shadow", true, ""},
		"one refuses":                        {"tag reject deliver", false, "reject"},
		"one refuses, and stands first":      {"reject deliver", false, "reject"},
		"one defers":                         {"deliver defer tag", false, ""},
		"refused, deferred, quarantined":     {"defer quarantine reject deliver", false, "reject"},
		"nobody gets it":                     {"defer reject", false, "reject"},
	} {
		for _, large := range []bool{false, true} {
			for _, bdat := range []bool{false, true} {
				t.Run(fmt.Sprintf("%s, large %t, BDAT %t", name, large, bdat), func(t *testing.T) {
					t.Parallel()
					up, aside := startServer(t, nil), startServer(t, nil)
					s := startSluice(t, up, lookahead(2000), withModules(t, filter.Entry{Module: literal.Module{}}), func(c *config) {
						c.more = func(all *policy.Settings) {
							all.Routes = append(all.Routes, policy.Route{
								Name: "aside", TLS: policy.TLSNone, Servers: []policy.Server{{Address: aside.Addr()}},
							})
							all.Quarantine = "aside"
							all.Rules = action(policy.Deliver)
							all.Mailboxes = map[string]policy.Level{}
							for name, level := range settings {
								all.Mailboxes[name+"@y.test"] = level
							}
							for i := range 20 {
								var list policy.List
								if err := list.Add(fmt.Sprintf("friend%d.test", i)); err != nil {
									t.Fatal(err)
								}
								all.Mailboxes[fmt.Sprintf("l%d@y.test", i)] = policy.Level{Allow: &list}
							}
						}
					})
					awaitServer(t, aside, "the probe", func() bool { // CHUNKING is offered once both servers have been probed
						total, open, _ := aside.Connections()
						return total > 0 && open == 0
					})
					content := "Subject: " + literal.GTUBE() + "\r\nMessage-ID: <1@x.test>\r\n\r\nbody\r\n"
					if large {
						content += strings.Repeat("0123456789\r\n", 10_000)
					}
					var to []string
					for name := range strings.FieldsSeq(c.to) {
						to = append(to, name+"@y.test")
					}
					q := queue(content, to...)
					q.pipelines = bdat != large
					q.attempt(s, bdat)
					// Beyond the window, marks and destination can no longer differ.
					if c.atOnce && (!large || !strings.Contains(c.to, "tag")) && len(q.left) > 0 {
						t.Errorf("not all at once: %q are left", q.left)
					}
					if n := len(up.Messages()); strings.HasPrefix(name, "colleagues") && n != 1 {
						t.Errorf("%d deliveries for recipients who all get the same", n)
					}
					for range 8 {
						q.attempt(s, bdat)
					}
					have := copies(up, aside)
					for _, r := range to {
						kind, _, _ := strings.Cut(r, "@")
						want := 1
						if kind == "discard" || kind == "defer" || kind == "reject" {
							want = 0
						}
						if have[r] != want {
							t.Errorf("%s: %d copies, want %d", r, have[r], want)
						}
						if (q.bounced[r] != "") != (kind == c.bounces) {
							t.Errorf("%s: bounce %q", r, q.bounced[r])
						}
						if want == 1 && !large && q.sent[r] > 2 {
							t.Errorf("%s: only in attempt %d", r, q.sent[r])
						}
					}
					checkVersions(t, up, aside, large)
					if !strings.Contains(c.to, "defer") {
						// All have a final reply, so the next message can go to all of them
						// together.
						next := queue("Subject: next\r\n\r\n", to...)
						next.attempt(s, bdat)
						if len(next.left) > 0 {
							t.Errorf("the next message does not reach %q at once", next.left)
						}
					}
				})
			}
		}
	}
}

// TestI1SeveralMessages has up to five messages of one sender wait for their next attempts at the
// same time, always in the same order. Each is refused, deferred or accepted for different
// recipients. In any combination, every recipient who is not deferred must get a final reply.
func TestI1SeveralMessages(t *testing.T) {
	smtptest.CheckLeaks(t)
	up := startServer(t, nil)
	for seed := range uint64(50) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			actions := []policy.Action{policy.Deliver, policy.Reject, policy.Defer}
			people, module := 2+random.IntN(4), new(swaying)
			action := make([]map[string]policy.Action, 1+random.IntN(5)) // by message and recipient
			mailboxes := map[string]policy.Level{}
			for i := range people {
				to := fmt.Sprintf("b%d@y.test", i)
				rules := map[string]policy.RuleSetting{}
				for n := range action {
					if action[n] == nil {
						action[n] = map[string]policy.Action{}
					}
					a := actions[random.IntN(len(actions))]
					action[n][to], rules[fmt.Sprint("sway.", n)] = a, policy.RuleSetting{Action: &a}
				}
				mailboxes[to] = policy.Level{Rules: rules}
			}
			s := startSluice(t, up, withModules(t, filter.Entry{Module: module}), func(c *config) {
				c.more = func(all *policy.Settings) { all.Mailboxes = mailboxes }
			})
			var waiting []*queued
			for n := range action {
				to := slices.Collect(maps.Keys(action[n]))
				slices.Sort(to)
				random.Shuffle(len(to), func(i, j int) { to[i], to[j] = to[j], to[i] })
				q := queue(fmt.Sprintf("Message-ID: <%d@x.test>\r\n\r\n", n), to[:1+random.IntN(len(to))]...)
				q.pipelines = seed%2 == 0
				waiting = append(waiting, q)
			}
			// Most need 1 to 4 rounds, but one in a thousand needs 50.
			for range 300 {
				answered := true
				for n, q := range waiting {
					rule := fmt.Sprint(n)
					module.late.Store(&rule)
					if len(q.left) > 0 {
						q.attempt(s, false)
					}
					answered = answered && !slices.ContainsFunc(q.left, func(to string) bool { return action[n][to] != policy.Defer })
					for to, a := range action[n] {
						if q.sent[to] > 0 && a != policy.Deliver || q.bounced[to] != "" && a != policy.Reject {
							t.Fatalf("%s, whose action is %v, was sent message %d in attempt %d, bounced %q", to, a, n, q.sent[to], q.bounced[to])
						}
					}
				}
				if answered {
					return
				}
			}
			for n, q := range waiting {
				t.Errorf("message %d, by recipient %v: %v are left", n, action[n], q.left)
			}
		})
	}
}

// TestI1DeferredLetOthersGoFirst has two recipients who cannot share a transaction, and a server
// that always defers the first.
func TestI1DeferredLetOthersGoFirst(t *testing.T) {
	smtptest.CheckLeaks(t)
	full := false
	up := startServer(t, func(c smtptest.Command) smtptest.Answer {
		switch c.Verb {
		case "MAIL":
			full = false
		case "RCPT":
			full = full || strings.Contains(c.Line, "<full@")
		case ".":
			if full {
				return smtptest.Answer{Reply: "451 4.2.2 full"}
			}
		}
		return smtptest.Answer{}
	})
	s := startSluice(t, up, lookahead(2000), withModules(t, filter.Entry{Module: literal.Module{}}), func(c *config) {
		c.more = func(all *policy.Settings) {
			all.Rules = map[string]policy.RuleSetting{literal.RuleGTUBE: {Action: new(policy.Deliver)}}
			all.Mailboxes = map[string]policy.Level{"full@y.test": {
				Rules: map[string]policy.RuleSetting{literal.RuleGTUBE: {Action: new(policy.Tag)}},
			}}
		}
	})
	q := queue("Subject: "+literal.GTUBE()+"\r\n\r\n"+strings.Repeat("0123456789\r\n", 10_000), "full@y.test", "b@y.test")
	for range 5 {
		q.attempt(s, false)
		slices.SortFunc(q.left, func(a, b string) int { return strings.Compare(b, a) }) // in their original order
	}
	if have := copies(up); have["b@y.test"] != 1 || have["full@y.test"] != 0 || len(q.left) != 1 || len(q.bounced) > 0 {
		t.Errorf("copies %v, %v are left, bounces %v", have, q.left, q.bounced)
	}
}

// checkVersions checks that only those recipients have marks for whom they are meant, and that only
// the quarantine has the envelope.
func checkVersions(t *testing.T, up, aside *smtptest.Server, large bool) {
	t.Helper()
	for _, m := range up.Messages() {
		text := string(m.Content)
		if tagged := strings.Contains(text, "X-Spam-Flag: YES"); tagged != strings.HasPrefix(m.To[0], "tag@") || tagged && !strings.Contains(text, "[spam] ") {
			t.Errorf("to %v: tagged %t", m.To, tagged)
		}
		if strings.Contains(text, "X-Sluice-Envelope") {
			t.Errorf("%v are told the envelope", m.To)
		}
	}
	for _, m := range aside.Messages() {
		if len(m.To) != 1 || !strings.Contains(string(m.Content), "X-Sluice-Envelope-To: <quarantine@y.test>\r\n") {
			t.Errorf("in the quarantine for %v", m.To)
		}
	}
}
