package stream_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"sluice/cluster"
	"sluice/filter"
	"sluice/filter/attachment"
	"sluice/filter/banned"
	"sluice/filter/impersonation"
	"sluice/filter/links"
	"sluice/filter/reputation"
	"sluice/filter/sender"
	"sluice/policy"
	"sluice/policy/banlist"
	"sluice/test/smtptest"
)

// An assessor proves that mail from 3@bounce.shop.test is shop.test's, and gives it 3 points.
type assessor struct {
	envelope *filter.Envelope
	channel  *filter.Channel
}

func (assessor) Name() string { return "assessor" }
func (assessor) Write([]byte) {}
func (assessor) Close()       {}

func (assessor) Open(_ *filter.Session, e *filter.Envelope, ch *filter.Channel) filter.Scanner {
	return assessor{e, ch}
}

func (a assessor) Finish(context.Context) error {
	points, err := strconv.ParseFloat(a.envelope.From.Local(), 64)
	a.channel.Publish(policy.Finding{Rule: "assessor.points", Score: points})
	sender.Found.Publish(a.channel, sender.Sender{Name: strings.TrimPrefix(a.envelope.From.Domain(), "bounce."), Outside: true})
	return err
}

// makeStrictLevel returns settings that are as long as they may be, and stop some of the mail of judgeBesideNeighbour.
func makeStrictLevel(t *testing.T, random *rand.Rand) (l policy.Level) {
	l.Banned = banlist.Entries{Words: []string{fmt.Sprint("word", random.IntN(6))}, Links: []string{fmt.Sprintf("site%d.test", random.IntN(6))}}
	for k, kind := range banlist.Kinds {
		for entries := l.Banned.Of(banlist.Kind(k)); len(*entries) < kind.Most; {
			*entries = append(*entries, fmt.Sprintf("other%d.test", len(*entries)))
		}
	}
	l.Block = listOf(t, fmt.Sprintf("news@shop%d.test", random.IntN(6)))
	for i := range 99_999 {
		if err := l.Block.Add(fmt.Sprintf("other%d.test", i)); err != nil {
			t.Fatal(err)
		}
	}
	files, err := attachment.ParseList(attachment.Settings{Ban: attachment.Choice{Extensions: []string{fmt.Sprint("x", random.IntN(6))}}})
	if err != nil {
		t.Fatal(err)
	}
	l.Attachments = &policy.Opaque{Name: "strict", Value: files}
	l.ProtectedNames = []policy.ProtectedName{{Name: "Pat Miller", Addresses: []string{"pat@z.test"}}}
	l.Thresholds.Tag = new(1 + 5*random.Float64())
	return l
}

// judgeBesideNeighbour sends the mail of a seed to a quiet tenant and its neighbour. It returns how each of the quiet
// one's messages has ended, and the rules that have decided about the neighbour's.
func judgeBesideNeighbour(t *testing.T, seed uint64, neighbour policy.Level, correspondents int) (quiet []string, rules map[string]bool) {
	now := time.Now()
	memory := cluster.New(cluster.Config{Now: func() time.Time { return now }})
	known := &sender.Known{Memory: memory}
	modules := withModules(t, filter.Entry{Module: filter.Content{}}, filter.Entry{Module: links.Module{}}, filter.Entry{Module: attachment.Module{}},
		filter.Entry{Module: banned.New(nil)}, sender.Module{Known: known}.Entry(), impersonation.New().Entry(),
		reputation.Module{Memory: memory, OnlyKnown: true}.Entry(), filter.Entry{Module: assessor{}})
	s := startSluice(t, startServer(t, nil), modules, func(c *config) {
		c.Route.Domains = []string{"y.test", "z.test"}
		c.more = func(s *policy.Settings) {
			s.Thresholds = policy.Thresholds{Tag: new(6.0), Reject: new(15.0)}
			s.Tenants = []policy.Tenant{{Name: "quiet", Domains: []string{"y.test"}}, {Name: "neighbour", Domains: []string{"z.test"}, Level: neighbour}}
		}
	})
	random, rules := rand.New(rand.NewPCG(seed, 1)), map[string]bool{}
	const messages = 150
	for n := range messages {
		if n == messages/2 {
			names := make([]string, correspondents)
			for i := range names {
				names[i] = fmt.Sprintf("shop%d.test", i)
			}
			if filed, err := known.File(t.Context(), "neighbour", names); filed < len(names) && err != sender.ErrShare {
				t.Fatal(err)
			}
		}
		shop, to := random.IntN(6), []string{"ann@y.test", "bob@z.test", "bob@z.test"}[random.IntN(3)]
		points := random.IntN(4)
		if shop == 0 {
			points = random.IntN(20)
		}
		c := s.dial()
		c.Envelope(fmt.Sprintf("%d@bounce.shop%d.test", points, shop), to)
		c.Data(fmt.Sprintf("From: Pat %s <news@shop%d.test>\r\nMessage-ID: <%d@x.test>\r\nContent-Type: text/plain; name=a.x%d\r\n\r\nword%d https://site%d.test/\r\n",
			[]string{"Miller", "Smith", "Jones", "Lee"}[random.IntN(4)], shop, n, random.IntN(6), random.IntN(6), random.IntN(6)))
		c.Quit()
		r := s.records(n + 1)[n]
		if to != "ann@y.test" {
			rules[r.Rule] = true
			continue
		}
		var found []string
		for _, f := range r.Findings {
			found = append(found, fmt.Sprint(f.Rule, "=", f.Score))
		}
		slices.Sort(found)
		quiet = append(quiet, fmt.Sprint(r.Verdict, r.Tagged, found, known.Standing("quiet", fmt.Sprintf("shop%d.test", shop))))
	}
	return quiet, rules
}

func TestNeighbourChangesNoVerdict(t *testing.T) {
	smtptest.Slow(t)
	compareNeighbours(t, 3)
}

func TestOneNeighbourChangesNoVerdict(t *testing.T) { compareNeighbours(t, 1) }

// compareNeighbours judges a tenant's mail beside a neighbour without settings, and beside a strict one.
func compareNeighbours(t *testing.T, seeds uint64) {
	for seed := range seeds {
		want, _ := judgeBesideNeighbour(t, seed, policy.Level{}, 0)
		got, rules := judgeBesideNeighbour(t, seed, makeStrictLevel(t, rand.New(rand.NewPCG(seed, 2))), 50_000)
		for i := range want {
			if got[i] != want[i] {
				t.Fatalf("seed %d, message %d: %s, want %s", seed, i, got[i], want[i])
			}
		}
		for _, rule := range []string{"banned.word", "banned.link", "attachment.banned", "protected.name", policy.RuleBlock} {
			if !rules[rule] {
				t.Errorf("seed %d: %s has decided nothing for the neighbour", seed, rule)
			}
		}
		if all := fmt.Sprint(want); !strings.Contains(all, "reputation.good") || !strings.Contains(all, "reputation.bad") {
			t.Errorf("seed %d: reputation plays no part in %s", seed, all)
		}
	}
}
