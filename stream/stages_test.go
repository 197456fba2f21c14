package stream_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/filter"
	"sluice/policy"
	"sluice/stream"
	"sluice/test/smtptest"
)

// A blocklist is a module that finds the client listed, at one stage.
type blocklist struct{ moment string }

func (blocklist) Name() string { return "dnsbl" }

func (b blocklist) found(moment string, ch *filter.Channel) {
	if b.moment == moment {
		ch.Publish(policy.Finding{
			Rule: "dnsbl.listed", Force: policy.Reject, Class: policy.Sender, Enhanced: "5.7.25", Text: "Listed at bl.test",
		})
	}
}

func (b blocklist) CheckSession(_ context.Context, s *filter.Session, ch *filter.Channel) {
	if s.Helo == "" {
		b.found("connect", ch)
	} else {
		b.found("HELO", ch)
	}
}

func (b blocklist) CheckSender(_ context.Context, _ *filter.Session, _ *filter.Envelope, ch *filter.Channel) {
	b.found("MAIL", ch)
}

func (b blocklist) CheckRecipient(_ context.Context, _ *filter.Session, _ *filter.Envelope, _ filter.Recipient, ch *filter.Channel) {
	b.found("RCPT", ch)
}

func (b blocklist) Open(_ *filter.Session, _ *filter.Envelope, ch *filter.Channel) filter.Scanner {
	return &blocklistScanner{b, ch, false}
}

type blocklistScanner struct {
	blocklist
	ch   *filter.Channel
	seen bool
}

func (s *blocklistScanner) Write([]byte) {
	if !s.seen {
		s.found("window", s.ch)
	}
	s.seen = true
}

func (s *blocklistScanner) Finish(context.Context) error { s.found("end", s.ch); return nil }
func (*blocklistScanner) Close()                         {}

// A setting is what an operator sets for one mailbox, and the expected result for mail from a
// listed client.
type setting struct {
	mailbox string
	level   policy.Level
	reply   string
	verdict stream.Verdict
	rule    string // in the log
	would   policy.Action
}

func listedSettings(t *testing.T) []setting {
	rule := func(r policy.RuleSetting) policy.Level {
		return policy.Level{Rules: map[string]policy.RuleSetting{"dnsbl.listed": r}}
	}
	listOf := func(entry string) *policy.List {
		var list policy.List
		if err := list.Add(entry); err != nil {
			t.Fatal(err)
		}
		return &list
	}
	sender := listOf("x.test")
	allowed := func(l policy.Level) policy.Level { l.Allow = sender; return l }
	scored := func(score float64) policy.Level {
		l := rule(policy.RuleSetting{Action: new(policy.Deliver), Score: &score})
		l.Thresholds = policy.Thresholds{Tag: new(5.0), Reject: new(10.0)}
		return l
	}
	blocked := func(list *policy.List) policy.Level {
		l := rule(policy.RuleSetting{Off: new(true)})
		l.Block = list
		return l
	}
	const refused, deferred = "550 5.7.25 [dnsbl.listed] Listed at bl.test", "451 4.7.25 [dnsbl.listed] Listed at bl.test"
	return []setting{
		{"nothing", policy.Level{}, refused, stream.Rejected, "dnsbl.listed", policy.Deliver},
		{"allowed", allowed(policy.Level{}), "250 ", stream.Delivered, "", policy.Deliver},
		{"blocked", blocked(sender), "550 5.7.1 [list.block] Refused", stream.Rejected, "list.block", policy.Deliver},
		{"blocked-network", blocked(listOf("127.0.0.0/8")), "550 5.7.1 [list.block] Refused", stream.Rejected, "list.block", policy.Deliver},
		{"off", rule(policy.RuleSetting{Off: new(true)}), "250 ", stream.Delivered, "", policy.Deliver},
		{"rule-in-shadow", rule(policy.RuleSetting{Shadow: true}), "250 ", stream.Delivered, "dnsbl.listed", policy.Reject},
		{"in-shadow", policy.Level{Shadow: true}, "250 ", stream.Delivered, "dnsbl.listed", policy.Reject},
		{"rule-soft", rule(policy.RuleSetting{Soft: true}), "450 4.7.25 [dnsbl.listed] Listed at bl.test", stream.Deferred, "dnsbl.listed", policy.Deliver},
		{"soft", policy.Level{Soft: true}, "450 4.7.25 [dnsbl.listed] Listed at bl.test", stream.Deferred, "dnsbl.listed", policy.Deliver},
		{"words", rule(policy.RuleSetting{Text: "Ask your provider"}), "550 5.7.25 [dnsbl.listed] Ask your provider", stream.Rejected, "dnsbl.listed", policy.Deliver},
		{"deliver", rule(policy.RuleSetting{Action: new(policy.Deliver)}), "250 ", stream.Delivered, "", policy.Deliver},
		{"tag", rule(policy.RuleSetting{Action: new(policy.Tag)}), "250 ", stream.Delivered, "dnsbl.listed", policy.Deliver},
		{"divert", rule(policy.RuleSetting{Action: new(policy.Divert), Route: "aside"}), "250 2.0.0 Accepted", stream.Diverted, "dnsbl.listed", policy.Deliver},
		{"quarantine", rule(policy.RuleSetting{Action: new(policy.Quarantine)}), "250 2.0.0 Accepted", stream.Quarantined, "dnsbl.listed", policy.Deliver},
		{"discard", rule(policy.RuleSetting{Action: new(policy.Discard)}), "250 2.0.0 Accepted", stream.Discarded, "dnsbl.listed", policy.Deliver},
		{"defer", rule(policy.RuleSetting{Action: new(policy.Defer)}), deferred, stream.Deferred, "dnsbl.listed", policy.Deliver},
		{"allowed-but-reject", allowed(rule(policy.RuleSetting{Action: new(policy.Reject)})), refused, stream.Rejected, "dnsbl.listed", policy.Deliver},
		{"score-below", scored(4), "250 ", stream.Delivered, "", policy.Deliver},
		{"score-tags", scored(5), "250 ", stream.Delivered, "dnsbl.listed", policy.Deliver},
		{"score-refuses", scored(10), refused, stream.Rejected, "dnsbl.listed", policy.Deliver},
		{"allowed-score", allowed(scored(10)), "250 ", stream.Delivered, "", policy.Deliver},
		{"postmaster", policy.Level{}, "250 ", stream.Delivered, "", policy.Deliver},
	}
}

// TestI5EveryStageHeedsEachSetting publishes the same finding at each stage of a transaction. The
// operator's setting decides, not the stage. If the finding is known at RCPT, the recipient is
// refused there, and no server is reached.
func TestI5EveryStageHeedsEachSetting(t *testing.T) {
	smtptest.CheckLeaks(t)
	settings := listedSettings(t)
	for _, moment := range []string{"connect", "HELO", "MAIL", "RCPT", "window", "end"} {
		t.Run(moment, func(t *testing.T) {
			t.Parallel()
			up, aside := startServer(t, nil), startServer(t, nil)
			s := startSluice(t, up, lookahead(2000), withModules(t, filter.Entry{Module: blocklist{moment}}), func(c *config) {
				c.more = func(all *policy.Settings) {
					all.Routes = append(all.Routes, policy.Route{
						Name: "aside", TLS: policy.TLSNone, Servers: []policy.Server{{Address: aside.Addr()}},
					})
					all.Quarantine = "aside"
					all.Mailboxes = map[string]policy.Level{}
					for _, c := range settings {
						all.Mailboxes[c.mailbox+"@y.test"] = c.level
					}
				}
			})
			content := "Subject: x\r\nMessage-ID: <1@x.test>\r\n\r\nbody\r\n"
			if moment == "window" {
				content += strings.Repeat("0123456789\r\n", 10_000)
			}
			for i, c := range settings {
				to := c.mailbox + "@y.test"
				early := c.reply[0] != '2' && (moment != "window" && moment != "end" || c.rule == policy.RuleBlock)
				client := s.dial()
				client.Send("MAIL FROM:<a@x.test>")
				client.Want("250 *")
				got := client.Do("RCPT TO:<" + to + ">")
				if early != (got[0] != '2') {
					t.Errorf("%s: RCPT is told %q", c.mailbox, got)
				}
				if got[0] == '2' {
					got = client.Data(content)
				}
				client.Quit()
				if !strings.HasPrefix(got, c.reply) {
					t.Errorf("%s: %q, want %q", c.mailbox, got, c.reply)
				}
				r := s.records(i + 1)[i]
				if r.Verdict != c.verdict || r.Rule != c.rule || r.Shadow != c.would || r.Tagged != strings.Contains(c.mailbox, "tag") {
					t.Errorf("%s: %s by %q, would %s, tagged %t", c.mailbox, r.Verdict, r.Rule, r.Shadow, r.Tagged)
				}
				asked := slices.ContainsFunc(up.Commands(), func(c smtptest.Command) bool { return strings.Contains(c.Line, to) })
				if asked == early {
					t.Errorf("%s: the server was asked: %t", c.mailbox, asked)
				}
			}
			checkListed(t, settings, up, aside)
		})
	}
}

// checkListed checks who got the message, and from which server.
func checkListed(t *testing.T, settings []setting, up, aside *smtptest.Server) {
	t.Helper()
	have, kept := copies(up), copies(aside)
	for _, c := range settings {
		to := c.mailbox + "@y.test"
		want := map[stream.Verdict][2]int{stream.Delivered: {1, 0}, stream.Diverted: {0, 1}, stream.Quarantined: {0, 1}}[c.verdict]
		if got := [2]int{have[to], kept[to]}; got != want {
			t.Errorf("%s: %d copies, %d aside", c.mailbox, got[0], got[1])
		}
	}
}

// A client that sends before the greeting is noticed, and greeted without further delay.
func TestEarlyTalker(t *testing.T) {
	smtptest.CheckLeaks(t)
	s := startSluice(t, startServer(t, nil), func(c *config) { c.Setup.BannerDelay = time.Hour })
	c := smtptest.Dial(t, s.addr)
	c.Send("HELO x.test")
	c.Want("220 *", "250 *")
	c.Envelope("a@x.test", "b@y.test")
	c.Data("Subject: 1\r\n\r\n")
	c.Quit()
	want := policy.Finding{Module: "smtp", Rule: "smtp.early_talker", Score: stream.EarlyTalkerScore}
	if r := s.records(1)[0]; r.Verdict != stream.Delivered || !slices.Contains(r.Findings, want) {
		t.Errorf("%s, %v", r.Verdict, r.Findings)
	}
}
