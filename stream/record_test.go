package stream_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"sluice/filter"
	"sluice/filter/literal"
	"sluice/policy"
	"sluice/stream"
	"sluice/test/smtptest"
)

// The record has the outcome of each recipient where it differs from that of the transaction, and
// names the server whose reply is quoted.
func TestRecordOfEachRecipient(t *testing.T) {
	action := func(a policy.Action) policy.Level {
		return policy.Level{Rules: map[string]policy.RuleSetting{literal.RuleGTUBE: {Action: &a}}}
	}
	up := startServer(t, func(c smtptest.Command) (a smtptest.Answer) {
		if strings.HasPrefix(c.Line, "RCPT TO:<unknown@") {
			a.Reply = "550 5.1.1 none"
		}
		return a
	})
	aside := startServer(t, nil)
	s := startSluice(t, up, withModules(t, filter.Entry{Module: literal.Module{}}), func(c *config) {
		c.more = func(all *policy.Settings) {
			all.Routes = append(all.Routes, policy.Route{Name: "aside", TLS: policy.TLSNone, Servers: []policy.Server{{Address: aside.Addr()}}})
			all.Quarantine = "aside"
			var block policy.List
			if err := block.Add("x.test"); err != nil {
				t.Fatal(err)
			}
			all.Mailboxes = map[string]policy.Level{
				"off@y.test": {Rules: map[string]policy.RuleSetting{literal.RuleGTUBE: {Off: new(true)}}},
				"tag@y.test": action(policy.Tag), "aside@y.test": action(policy.Quarantine), "refuse@y.test": action(policy.Reject),
				"block@y.test": {Block: &block},
			}
		}
	})
	for i, c := range []struct{ to, want string }{
		{"off", "delivered by up: 250"},
		{"aside", "quarantined literal.gtube by aside: 250"},
		{"aside off tag", "delivered by up: 250 quarantined literal.gtube, 250, 250 delivered literal.gtube"},
		{"off unknown block", "delivered by up: 250, 550 refused_by_server, 550 rejected list.block"},
		{"unknown block", "rejected list.block: 550 refused_by_server, 550"},
		{"block unknown", "refused_by_server: 550 rejected list.block, 550"},
		// Only recipients whose outcome differs from the transaction's have one of their own.
		{"refuse off tag", "deferred smtp.split: 250 rejected literal.gtube, 250, 250"},
	} {
		sender := s.dial()
		commands, replies := []string{fmt.Sprintf("MAIL FROM:<a%d@x.test>", i)}, []string{"250 *"}
		for name := range strings.FieldsSeq(c.to) {
			commands, replies = append(commands, "RCPT TO:<"+name+"@y.test>"), append(replies, "*")
		}
		sender.Send(commands...)
		sender.Want(replies...)
		if strings.Contains(c.want, "250") {
			sender.Data("Message-ID: <1@x.test>\r\n\r\n" + literal.GTUBE() + "\r\n")
		}
		sender.Quit()
		r := s.records(i + 1)[i]
		got := said(r.Verdict, r.Rule)
		if r.Reply != "" && r.Verdict != stream.RefusedByServer {
			got += " by " + map[string]string{up.Addr(): "up", aside.Addr(): "aside"}[r.Upstream]
		}
		if blocked := (policy.Finding{Module: "list", Rule: policy.RuleBlock, Detail: "mailbox", Force: policy.Reject, Class: policy.Sender}); strings.Contains(c.want, blocked.Rule) && !slices.Contains(r.Findings, blocked) {
			t.Errorf("to %s: whose list it was is not said: %v", c.to, r.Findings)
		}
		var each []string
		for _, to := range r.Recipients {
			each = append(each, strings.TrimSpace(fmt.Sprint(to.Code, " ", said(to.Verdict, to.Rule))))
		}
		if got += ": " + strings.Join(each, ", "); got != c.want {
			t.Errorf("to %s:\n got %s\nwant %s", c.to, got, c.want)
		}
	}
}

func said(v stream.Verdict, rule string) string { return strings.TrimSpace(string(v) + " " + rule) }

// If no server was reached, the record quotes no reply.
func TestRecordQuotesNobody(t *testing.T) {
	s := startSluice(t, nil)
	c := s.dial()
	c.Send("MAIL FROM:<a@x.test>", "RCPT TO:<b@y.test>")
	c.Want("250 *", "451 4.4.1 *")
	c.Quit()
	if r := s.records(1)[0]; r.Verdict != stream.DeferredByServer || r.Upstream+r.Reply != "" {
		t.Errorf("%s by %q: %q", r.Verdict, r.Upstream, r.Reply)
	}
}

// A refusal without a rule of policy also has a reason in the log, and an id to find it by. As most
// senders declare the size of a message, such a refusal is often the first reply.
func TestRecordOfEarlyRefusals(t *testing.T) {
	s := startSluice(t, nil, func(c *config) { c.Setup.Limits.MaxMessage = 100_000 })
	for i, c := range []struct{ commands, want, stage, rule string }{
		{"MAIL FROM:<a@x.test> SIZE=100001", "552 5.3.4 *(id=*.1)", "mail", "smtp.size"},
		{"MAIL FROM:<a@x.test>|RCPT TO:<b%elsewhere.test@y.test>", "550 5.7.1 *(id=*.1)", "rcpt", "smtp.relay"},
		{"MAIL FROM:<a@x.test>|RCPT TO:<b@y.test> X=1", "555 5.5.4 *(id=*.1)", "rcpt", "smtp.syntax"},
	} {
		sender := s.dial()
		commands := strings.Split(c.commands, "|")
		sender.Send(commands...)
		sender.Want(append(slices.Repeat([]string{"250 *"}, len(commands)-1), c.want)...)
		sender.Quit()
		if r := s.records(i + 1)[i]; r.ID == "" || r.Verdict != stream.Rejected || r.Stage != c.stage || r.Rule != c.rule {
			t.Errorf("%s: %q %s at %s by %q, want rejected at %s by %q", c.commands, r.ID, r.Verdict, r.Stage, r.Rule, c.stage, c.rule)
		}
	}
}

// The record also names the tenant of a recipient who is refused before any server is reached, so
// that the tenant can find it.
func TestRecordOfTenants(t *testing.T) {
	s := startSluice(t, startServer(t, nil), func(c *config) {
		c.more = func(all *policy.Settings) {
			all.Tenants = []policy.Tenant{{Name: "school", Domains: []string{"y.test"}}}
			var block policy.List
			if err := block.Add("x.test"); err != nil {
				t.Fatal(err)
			}
			all.Block = &block
		}
	})
	sender := s.dial()
	sender.Send("MAIL FROM:<a@x.test>", "RCPT TO:<ann@y.test>", "RCPT TO:<ann@y.test>")
	sender.Want("250 *", "550 *", "550 *")
	sender.Quit()
	for _, r := range s.records(1)[0].Recipients {
		if r.Tenant != "school" {
			t.Errorf("the tenant is %q", r.Tenant)
		}
	}
}

// What a recipient's own settings add is neither in a colleague's copy, nor about the colleague in the record.
func TestRecordSaysWhomAFindingIsAbout(t *testing.T) {
	up := startServer(t, nil)
	s := startSluice(t, up, withModules(t, filter.Entry{Module: literal.Module{}}), withSettings(func(all *policy.Settings) {
		var list policy.List
		if err := list.Add("x.test"); err != nil {
			t.Fatal(err)
		}
		all.Rules = map[string]policy.RuleSetting{literal.RuleGTUBE: {Action: new(policy.Deliver)}, policy.RuleAllow: {Score: new(-1.0)}}
		all.Mailboxes = map[string]policy.Level{"a@y.test": {Block: &list}, "c@y.test": {Allow: &list}}
	}))
	queue("Subject: x\r\n\r\n"+literal.GTUBE()+"\r\n", "a@y.test", "b@y.test", "c@y.test").attempt(s, false)
	r, got := s.records(1)[0], map[string][]int{}
	for _, f := range r.Findings {
		got[f.Rule] = r.About[f]
	}
	if want := map[string][]int{policy.RuleBlock: {0}, policy.RuleAllow: {2}, literal.RuleGTUBE: nil}; fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("%v, want %v", got, want)
	}
	if content := string(up.Messages()[0].Content); strings.Contains(content, "list.") || !strings.Contains(content, literal.RuleGTUBE) {
		t.Errorf("the shared copy:\n%s", content)
	}
}
