package stream_test

import (
	"context"
	"strings"
	"testing"

	"sluice/filter"
	"sluice/filter/sender"
	"sluice/policy"
)

// A witnessing module stands for authentication and a DNS list. The reverse-path says what it finds:
// its local part has the words "spf", "failing", "signed", "listed", "doubtful", "proven" and "forged".
type witnessing struct{}

func (witnessing) Name() string { return "witness" }

func (witnessing) CheckSender(_ context.Context, _ *filter.Session, e *filter.Envelope, ch *filter.Channel) {
	if strings.Contains(e.From.Local(), "spf") {
		filter.Identities.Publish(ch, filter.Identity{Method: "spf", Result: "pass", Domain: e.From.Domain(), Authenticates: true})
	}
	if strings.Contains(e.From.Local(), "failing") {
		filter.Identities.Publish(ch, filter.Identity{Method: "spf", Result: "softfail", Domain: e.From.Domain()})
	}
	for word, score := range map[string]float64{"listed": 15, "doubtful": 7} {
		if strings.Contains(e.From.Local(), word) {
			ch.Publish(policy.Finding{Rule: "witness." + word, Score: score})
		}
	}
}

func (witnessing) Open(_ *filter.Session, e *filter.Envelope, ch *filter.Channel) filter.Scanner {
	return &witnessingScanner{e.From.Local(), ch}
}

type witnessingScanner struct {
	words   string
	channel *filter.Channel
}

func (s *witnessingScanner) Finish(context.Context) error {
	found := sender.Sender{Forged: strings.Contains(s.words, "forged")}
	if strings.Contains(s.words, "proven") {
		found = sender.Sender{Author: "news@shop.test", Name: "shop.test", Proof: "dkim"}
	}
	if strings.Contains(s.words, "signed") {
		filter.Identities.Publish(s.channel, filter.Identity{Method: "dkim", Result: "pass", Domain: "mail.bank.test", Authenticates: true})
	}
	sender.Found.Publish(s.channel, found)
	s.channel.Publish(policy.Finding{Rule: "witness.good", Score: -0.5})
	return nil
}

func (*witnessingScanner) Write([]byte) {}
func (*witnessingScanner) Close()       {}

func TestListsMatchFromAtEachStage(t *testing.T) {
	t.Parallel()
	list := func(entries ...string) *policy.List {
		var l policy.List
		for _, e := range entries {
			if err := l.Add(e); err != nil {
				t.Fatal(err)
			}
		}
		return &l
	}
	up := startServer(t, nil)
	s := startSluice(t, up, withModules(t, filter.Entry{Module: witnessing{}}), lookahead(4096), func(c *config) {
		c.Setup.Policy = newPolicy(t, policy.Settings{Routes: []policy.Route{c.Route}, Level: policy.Level{
			Allow: list("news@shop.test", "bank.test"), Block: list("deals@ads.test"),
			Thresholds: policy.Thresholds{Tag: new(6.0), Reject: new(15.0)},
		}})
	})
	// attempt returns "rcpt", "inbox", "tagged", or the first digit of the refusal of the data.
	attempt := func(path, content string) string {
		c := s.dial()
		defer c.Quit()
		c.Write("MAIL FROM:<" + path + ">\r\n")
		c.Reply()
		c.Write("RCPT TO:<ann@y.test>\r\n")
		if !strings.HasPrefix(c.Reply(), "250") {
			return "rcpt"
		}
		if reply := c.Data(content); reply[0] != '2' {
			return reply[:1]
		}
		if all := up.Messages(); strings.Contains(string(all[len(all)-1].Content), "X-Spam-Flag: YES") {
			return "tagged"
		}
		return "inbox"
	}
	for _, c := range []struct{ path, from, small, large string }{
		{"spf@service.test", "Deals <Deals@ads.test>", "5", "5"},
		{"spf@service.test", "x@other.test,\r\n deals@ads.test", "5", "5"},
		{"spf@service.test", "x@other.test\r\nFrom: deals@ads.test", "5", "5"},
		{"spf@service.test", `"deals@ads.test" <x@other.test>`, "inbox", "inbox"},
		{"spf-doubtful-proven@service.test", "news@shop.test", "inbox", "inbox"},
		{"spf-doubtful@service.test", "news@shop.test", "tagged", "4 tagged"},
		{"spf-listed-proven@service.test", "news@shop.test", "inbox", "inbox"},
		// The rejection was put off, and the half point for the message does not lift it.
		{"spf-listed@service.test", "news@shop.test", "5", "5"},
		{"spf-listed@service.test", "x@other.test", "5", "5"},
		{"listed-proven@service.test", "news@shop.test", "rcpt", "rcpt"},
		{"doubtful@bank.test", "bo@bank.test", "inbox", "inbox"},
		{"doubtful-forged@bank.test", "bo@bank.test", "tagged", "4 tagged"},
		{"failing-listed-doubtful@bank.test", "Your Bank <win@pest.test>", "5", "5"},
		{"failing-doubtful@bank.test", "root", "tagged", "4 tagged"},
		{"failing-doubtful@bank.test", "bo@news.bank.test", "inbox", "inbox"},
		{"failing-listed-doubtful-signed@bank.test", "offers@brand.test", "inbox", "inbox"},
	} {
		header := "DKIM-Signature: d=shop.test\r\nFrom: " + c.from + "\r\nSubject: x\r\nMessage-ID: <1@x.test>\r\n\r\n"
		for content, want := range map[string]string{header + "Hello\r\n": c.small, header + strings.Repeat("0123456789\r\n", 20000): c.large} {
			for i, want := range strings.Fields(want) {
				if got := attempt(c.path, content); got != want {
					t.Errorf("%s, From %q, %d octets, attempt %d: %s, want %s", c.path, c.from, len(content), i+1, got, want)
				}
			}
		}
	}
}
