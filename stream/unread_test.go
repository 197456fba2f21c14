package stream_test

import (
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"sluice/filter"
	"sluice/filter/sender"
	"sluice/policy"
	"sluice/test/smtptest"
)

// missingNotes are those of a Redis that may have left a look-up unanswered.
type missingNotes struct {
	smtptest.Notes
	missed atomic.Bool
}

func (n *missingNotes) MissedSince(time.Time) bool { return n.missed.Load() }

func TestI4UnreadStateDefersWhatItCouldChange(t *testing.T) {
	t.Parallel()
	notes, live := new(missingNotes), new(policy.LiveLists)
	var blocked policy.List
	if err := blocked.Add("ads.test"); err != nil {
		t.Fatal(err)
	}
	s := startSluice(t, startServer(t, nil), withModules(t, filter.Entry{Module: witnessing{}}), func(c *config) {
		c.notes = notes
		scoring := func(points float64) map[string]policy.RuleSetting {
			return map[string]policy.RuleSetting{"witness.good": {Score: &points}}
		}
		c.Route.Domains = []string{"near.test", "far.test", "virus.test"}
		c.Setup.Policy = newPolicy(t, policy.Settings{
			Routes: []policy.Route{c.Route}, Live: live, Level: policy.Level{Thresholds: policy.Thresholds{Reject: new(15.0)}},
			Tenants: []policy.Tenant{
				{Name: "near", Domains: []string{"near.test"}, Level: policy.Level{Rules: scoring(28), Block: &blocked}},
				{Name: "far", Domains: []string{"far.test"}, Level: policy.Level{Rules: scoring(29)}},
				{Name: "virus", Domains: []string{"virus.test"}, Level: policy.Level{Rules: map[string]policy.RuleSetting{"witness.good": {Action: new(policy.Reject)}}}},
			},
		})
	})
	for _, row := range []struct{ unread, from, to, want string }{
		{"", "proven@shop.test", "near", "5"},
		{"past", "proven@shop.test", "near", "451 4.3.5"},
		{"past", "proven@shop.test", "far", "5"},
		{"past", "anybody@shop.test", "near", "5"},
		{"lists", "anybody@shop.test", "far", "451 4.3.5"},
		{"lists", "listed@shop.test", "far", "451 4.3.5"}, // at RCPT
		{"lists", "anybody@ads.test", "near", "5"},        // a tenant's lists come first
		{"lists, past", "proven@shop.test", "virus", "5"},
	} {
		notes.missed.Store(strings.Contains(row.unread, "past"))
		live.SetIncomplete(strings.Contains(row.unread, "lists"))
		c := s.dial()
		c.Do("MAIL FROM:<" + row.from + ">")
		got := c.Do("RCPT TO:<ann@" + row.to + ".test>")
		if got[0] == '2' {
			got = c.Data("From: news@shop.test\r\nSubject: " + row.unread + "\r\n\r\nHello\r\n")
		}
		if c.Quit(); !strings.HasPrefix(got, row.want) {
			t.Errorf("%+v: %s", row, got)
		}
	}
}

// A copyFinder finds a campaign in each message.
type copyFinder struct{ witnessing }

func (copyFinder) Name() string { return "fuzzy" }

func (m copyFinder) Open(s *filter.Session, e *filter.Envelope, ch *filter.Channel) filter.Scanner {
	ch.Publish(policy.Finding{Rule: "fuzzy.campaign", Force: policy.Reject})
	if strings.Contains(e.From.Local(), "imposed") {
		sender.Imposed.Publish(ch, struct{}{})
	}
	return m.witnessing.Open(s, e, ch)
}

// A known sender's copy would only be tagged.
func TestUnreadStandingDefersACopy(t *testing.T) {
	t.Parallel()
	notes := new(missingNotes)
	s := startSluice(t, startServer(t, nil), withModules(t, filter.Entry{Module: copyFinder{}}), func(c *config) { c.notes = notes })
	for _, row := range []struct {
		isMissed   bool
		from, want string
	}{{false, "proven", "550 "}, {true, "proven", "451 4.3.5"}, {true, "anybody", "550 "}, {true, "proven-imposed", "550 "}} {
		notes.missed.Store(row.isMissed)
		c := s.dial()
		c.Do("MAIL FROM:<" + row.from + "@shop.test>")
		c.Do("RCPT TO:<ann@y.test>")
		got := c.Data("From: news@shop.test\r\n\r\nHello\r\n")
		if c.Quit(); !strings.HasPrefix(got, row.want) {
			t.Errorf("%+v: %s", row, got)
		}
	}
}

// A blaming module passes on whether each message counts against its sender.
type blaming struct {
	witnessing
	bad chan bool
}

func (m blaming) ObserveOutcome(_ *filter.Session, _ *filter.Envelope, o filter.Outcome) {
	_, bad := sender.Judge(&o)
	m.bad <- bad
}

func TestUnreadStateCostsNoStanding(t *testing.T) {
	t.Parallel()
	notes, module := new(missingNotes), blaming{bad: make(chan bool, 2)}
	s := startSluice(t, startServer(t, nil), withModules(t, filter.Entry{Module: module}), func(c *config) {
		c.notes = notes
		c.Setup.Policy = newPolicy(t, policy.Settings{Routes: []policy.Route{c.Route}, Level: policy.Level{Thresholds: policy.Thresholds{Tag: new(6.0)}}})
	})
	for _, missed := range []bool{false, true} {
		notes.missed.Store(missed)
		c := s.dial()
		c.Do("MAIL FROM:<doubtful-proven@shop.test>")
		c.Do("RCPT TO:<ann@y.test>")
		c.Data("From: news@shop.test\r\n\r\nHello\r\n")
		c.Quit()
		if bad := <-module.bad; bad == missed {
			t.Errorf("a look-up was missed: %t; the tag counts against the sender: %t", missed, bad)
		}
	}
}
