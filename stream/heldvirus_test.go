package stream_test

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"

	"sluice/filter"
	"sluice/filter/literal"
	"sluice/policy"
)

// A lateScanner finds a virus in every message, once it has learned it.
type lateScanner struct {
	knows   *atomic.Bool
	channel *filter.Channel
}

func (lateScanner) Name() string { return "antivirus" }
func (lateScanner) Write([]byte) {}
func (lateScanner) Close()       {}

func (s lateScanner) Open(_ *filter.Session, _ *filter.Envelope, ch *filter.Channel) filter.Scanner {
	return lateScanner{s.knows, ch}
}

func (s lateScanner) Finish(context.Context) error {
	if s.knows.Load() {
		s.channel.Publish(policy.Finding{Rule: "antivirus.infected", Force: policy.Quarantine})
	}
	return nil
}

// beaKnows are deciders of whom only Bea's release knew of the virus.
type beaKnows struct{ *deciders }

func (p beaKnows) ReleasedDespite(to policy.Mailbox, hold, rule string) bool {
	return p.deciders.ReleasedDespite(to, hold, "") && (rule == "" || to.Local == "bea")
}

func TestReleaseForgivesNoNewVirus(t *testing.T) {
	for _, lines := range []int{0, 30_000} { // the second is larger than its window
		people, scanner := &deciders{}, lateScanner{knows: new(atomic.Bool)}
		s := startHolding(t, startServer(t, nil), people, withModules(t, filter.Entry{Module: literal.Module{}}, filter.Entry{Module: scanner}), func(c *config) {
			c.more = func(all *policy.Settings) {
				hold(all, people)
				all.People = beaKnows{people}
			}
		})
		message := doubtful("1") + strings.Repeat("a line of some forty octets, or less\r\n", lines)
		wantReply(t, s.offer(message, "ann@y.test"), "451")
		people.release("ann", s.records(1)[0].Hold)
		people.release("bea", s.records(1)[0].Hold)
		scanner.knows.Store(true)
		wantReply(t, s.offer(message, "ann@y.test"), "451 4.7.1 [antivirus.infected]")
		wantReply(t, s.offer(message, "ann@y.test", "bea@y.test"), "45")
		wantReply(t, s.offer(message, "ann@y.test", "bea@y.test"), "250") // Ann has to wait
		if got := s.up.Messages(); len(got) != 1 || len(got[0].To) != 1 || !strings.Contains(got[0].To[0], "bea") {
			t.Errorf("%d lines: the server has %d messages, or one for Ann", lines, len(got))
		}
	}
}

// A void release ends one wait. If it ended each, another tenant's recipient would never get a transaction.
func TestVoidReleaseKeepsNobodyWaiting(t *testing.T) {
	people, scanner := &deciders{}, lateScanner{knows: new(atomic.Bool)}
	s := startHolding(t, startServer(t, nil), people, withModules(t, filter.Entry{Module: literal.Module{}}, filter.Entry{Module: scanner}), func(c *config) {
		c.Route.Domains = append(c.Route.Domains, "other.test")
		c.more = func(all *policy.Settings) {
			hold(all, people)
			all.People, all.Tenants = beaKnows{people}, []policy.Tenant{{Name: "other", Domains: []string{"other.test"}}}
		}
	})
	attempt := func() string { return s.offer(doubtful("1"), "ann@y.test", "bea@other.test") }
	wantReply(t, attempt(), "451 4.7.1 [literal.gtube]")
	people.release("ann", s.records(1)[0].Hold)
	people.release("bea", s.records(1)[0].Hold)
	scanner.knows.Store(true)
	wantReply(t, attempt(), "451 4.7.1 [antivirus.infected]")
	wantReply(t, attempt(), "250")
	if got := s.up.Messages(); len(got) != 1 || strings.Join(got[0].To, " ") != "bea@other.test" {
		t.Errorf("the server has %d messages, or one for Ann", len(got))
	}
}
