package stream_test

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/cluster"
	"sluice/filter"
	"sluice/filter/learning"
	"sluice/filter/links"
	"sluice/filter/reputation"
	"sluice/filter/sender"
	"sluice/policy"
	"sluice/test/smtptest"
)

// A remarker has a harmless finding at each stage. That at the end of data is the assessor's.
type remarker struct{}

func (remarker) Name() string { return "remark" }

func (remarker) CheckSession(_ context.Context, s *filter.Session, ch *filter.Channel) {
	if s.Helo == "" {
		ch.Publish(policy.Finding{Rule: "remark.connect", Score: 0.25})
	}
}

func (remarker) CheckSender(_ context.Context, _ *filter.Session, _ *filter.Envelope, ch *filter.Channel) {
	ch.Publish(policy.Finding{Rule: "remark.mail", Score: 0.25})
}

func (remarker) CheckRecipient(_ context.Context, _ *filter.Session, _ *filter.Envelope, _ filter.Recipient, ch *filter.Channel) {
	ch.Publish(policy.Finding{Rule: "remark.rcpt", Score: 0.25})
}

func (remarker) Open(_ *filter.Session, _ *filter.Envelope, ch *filter.Channel) filter.Scanner {
	ch.Publish(policy.Finding{Rule: "remark.data", Score: 0.25})
	return nil
}

// neighbourPlaces has the places for settings that hold at z.test only.
var neighbourPlaces = map[string]func(*policy.Settings, policy.Level){
	"tenant": func(s *policy.Settings, l policy.Level) {
		s.Tenants = []policy.Tenant{{Name: "neighbour", Domains: []string{"z.test"}, Level: l}}
	},
	"second recipient": func(s *policy.Settings, l policy.Level) {
		s.Tenants = []policy.Tenant{{Name: "neighbour", Domains: []string{"z.test"}, Mailboxes: map[string]policy.Level{"eve@z.test": l}}}
	},
	"domain without a tenant": func(s *policy.Settings, l policy.Level) { s.DomainLevels = map[string]policy.Level{"z.test": l} },
}

// isBlamed sends z.test a small message, a large one, and a large one without its end. It reports whether one has
// counted against the client or the sender.
func isBlamed(t *testing.T, settings func(*policy.Settings)) bool {
	past := reputation.Module{Memory: cluster.New(cluster.Config{}), OnlyKnown: true}
	modules := withModules(t, filter.Entry{Module: filter.Content{}}, filter.Entry{Module: remarker{}},
		sender.Module{Known: &sender.Known{Memory: cluster.New(cluster.Config{})}}.Entry(), past.Entry(), filter.Entry{Module: assessor{}})
	s := startSluice(t, startServer(t, nil), modules, lookahead(64<<10), func(c *config) {
		c.Route.Domains, c.more = []string{"y.test", "z.test"}, settings
	})
	for n, lines := range []int{1, 2000, 2000} {
		c := s.dial()
		c.Envelope("1@bounce.shop.test")
		content := fmt.Sprintf("Message-ID: <%d@x.test>\r\n\r\n", n) + strings.Repeat(strings.Repeat("x", 70)+"\r\n", lines)
		switch first, second := c.Do("RCPT TO:<bob@z.test>"), c.Do("RCPT TO:<eve@z.test>"); {
		case first[0] != '2' && second[0] != '2':
		case n == 2:
			c.Do("DATA")
			c.Write(content)
		default:
			c.Data(content)
		}
		c.Close()
		s.records(n + 1)
	}
	return past.Standing("127.0.0.1").Bad+past.Standing("shop.test").Bad > 0
}

func TestNeighbourBlamesNobodyAtAnyStage(t *testing.T) {
	smtptest.Slow(t)
	checkBlame(t, 1)
}

// Every seventh case still has each rule, each setting and each place.
func TestNeighbourBlamesNobody(t *testing.T) { checkBlame(t, 7) }

// checkBlame tries one in step of the combinations of a rule, its setting, and that setting's place.
func checkBlame(t *testing.T, step int) {
	usual := policy.Thresholds{Tag: new(6.0), Reject: new(15.0)}
	settings := map[string]policy.RuleSetting{
		"reject": {Action: new(policy.Reject)}, "discard": {Action: new(policy.Discard)}, "tag": {Action: new(policy.Tag)},
		"7 points": {Score: new(7.0)}, "15 points": {Score: new(15.0)}, "shadow": {Action: new(policy.Reject), Shadow: true},
	}
	n := 0
	for _, rule := range []string{"remark.connect", "remark.mail", "remark.rcpt", "remark.data", "assessor.points"} {
		for _, how := range slices.Sorted(maps.Keys(settings)) {
			strict := policy.Level{Thresholds: usual, Rules: map[string]policy.RuleSetting{rule: settings[how]}}
			for _, where := range slices.Sorted(maps.Keys(neighbourPlaces)) {
				if n++; n%step != 0 {
					continue
				}
				place := neighbourPlaces[where]
				t.Run(rule+"/"+how+"/"+where, func(t *testing.T) {
					for _, top := range []policy.Thresholds{usual, {}} {
						if isBlamed(t, func(s *policy.Settings) { s.Thresholds = top; place(s, strict) }) {
							t.Errorf("it counts for all; the top level has thresholds: %t", top == usual)
						}
					}
					if !isBlamed(t, func(s *policy.Settings) { s.Level = strict; place(s, policy.Level{Contact: "it@z.test"}) }) {
						t.Error("the same setting at the top level does not count")
					}
				})
			}
		}
	}
}

func TestNeighbourReportsTagOnlyItsOwnMail(t *testing.T) {
	learner := learning.New(learning.Config{Log: slog.New(slog.DiscardHandler)}, learning.Settings{On: true, Every: time.Hour, Memory: 64 << 20})
	memory := cluster.New(cluster.Config{})
	modules := withModules(t, filter.Entry{Module: filter.Content{}}, filter.Entry{Module: links.Module{}},
		sender.Module{Known: &sender.Known{Memory: memory}}.Entry(), learning.Module{Learner: learner}.Entry(), filter.Entry{Module: assessor{}})
	s := startSluice(t, startServer(t, nil), modules, func(c *config) {
		c.Route.Domains, c.more = []string{"y.test", "z.test"}, func(s *policy.Settings) { s.Thresholds.Tag = new(6.0) }
	})
	random, n := rand.New(rand.NewPCG(1, 1)), 0
	send := func(kind string, to ...string) (id string, tagged bool) {
		words := strings.Fields(kind)
		random.Shuffle(len(words), func(a, b int) { words[a], words[b] = words[b], words[a] })
		n++
		c := s.dial()
		c.Envelope(fmt.Sprintf("3@bounce.shop%d.test", n), to...)
		c.Data("Subject: news\r\n\r\n" + strings.Join(words, " ") + "\r\n")
		c.Quit()
		r := s.records(n)[n-1]
		return r.ID, r.Tagged
	}
	const office, casino, apply = "agenda minutes budget review draft", "jackpot voucher hurry unlock claim", "vacancy diploma salary referee career"
	for _, lesson := range [][2]string{{"y.test", office}, {"y.test", casino}, {"z.test", office}, {"z.test", apply}} {
		for range 40 {
			id, _ := send(lesson[1], "it@"+lesson[0])
			learner.Label(t.Context(), learning.Opinion{ID: id, Ham: lesson[1] == office, User: "it@" + lesson[0], Tenant: lesson[0]})
		}
	}
	if err := learner.Stop(t.Context()); err != nil { // it enters the reports, and Start fits the models
		t.Fatal(err)
	}
	learner.Start(t.Context())
	for kind, teacher := range map[string]string{casino: "ann@y.test", apply: "bob@z.test"} {
		for _, to := range []string{"ann@y.test", "bob@z.test", "bob@z.test ann@y.test"} {
			if _, tagged := send(kind, strings.Fields(to)...); tagged != (to == teacher) {
				t.Errorf("%q to %s: tagged: %t", kind, to, tagged)
			}
		}
	}
}
