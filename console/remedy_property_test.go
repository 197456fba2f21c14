package console

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/config/settings"
	"sluice/console/backend"
	"sluice/console/internal/mail"
	"sluice/policy"
	"sluice/policy/catalog"
	"sluice/test/smtptest"
	"sluice/tracking"
	"sluice/tracking/remedy"
)

// A judgingSite has a real policy, made of a file and of the world's records.
type judgingSite struct {
	backend.Site
	w    *world
	file policy.Settings
	sent int
	spf  string // the result for each message; "": pass
}

func newJudgingSite(t *testing.T) *judgingSite {
	w := newWorld(t)
	s := &judgingSite{Site: w.Site, w: w}
	s.file.Routes = []policy.Route{{Name: "school", Tenant: "school", Domains: []string{"school.test"}, MX: true}}
	s.file.Thresholds, s.file.Quarantine = w.site.files[policy.Everybody].Thresholds, policy.AtSender
	w.setSite(s)
	return s
}

func (s *judgingSite) Adviser() remedy.Adviser {
	p, err := s.w.book.Policy(s.file, nil)
	if err != nil {
		s.w.t.Fatal(err)
	}
	return remedy.Adviser{Policy: p, Records: s.w.book.Of, People: s.w.book.People(), IsShared: s.IsShared, Relays: []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")}}
}

func (s *judgingSite) set(owner, list, entry, value string) {
	if err := s.w.book.Put(context.Background(), settings.Author{Name: "it"}, settings.Change{Owner: owner, Kind: list, Name: entry, Value: value}); err != nil {
		s.w.t.Fatal(err)
	}
}

// An incoming is a message for Ann.
type incoming struct {
	path, author, peer string
	proof              policy.Proof
	points             float64
	rules              []string
}

// judge has policy decide about a message, and records it. The action is that without shadow mode.
func (s *judgingSite) judge(m incoming) (id string, _ policy.Weight) {
	s.sent++
	o := outcome(time.Minute, fmt.Sprintf("4F4HGT0NQ0Y70.%d", s.sent), "", m.path, "ann@school.test")
	o.Author, o.Proof, o.Peer, o.Auth.SPF = m.author, m.proof, netip.MustParseAddr(m.peer), cmp.Or(s.spf, "pass")
	p, from, ann := s.Adviser().Policy, o.Origin(), policy.Mailbox{Local: "ann", Domain: "school.test"}
	c := policy.Case{Scope: p.Scope(ann), Sender: from.Sender, Peer: from.Peer, Author: from.Author, Personal: p.Personal(ann, from)}
	c.Findings = []policy.Finding{{Rule: "learned.score", Score: m.points}}
	for _, name := range m.rules {
		r := catalog.Find(name)
		c.Findings = append(c.Findings, policy.Finding{Rule: name, Score: r.Score, Force: r.Force, Class: r.Class})
	}
	d := p.Decide(&c)
	o.Verdict, o.Tagged, o.Rule, o.Threshold, o.To[0].Score, o.To[0].Weight = d.Action.Verdict(), d.Action == policy.Tag, d.Rule, d.Threshold, d.Score, c.Weight
	for _, f := range slices.Concat(c.Findings, c.Added) {
		o.Findings = append(o.Findings, tracking.Finding{Rule: f.Rule, Score: f.Score, Detail: f.Detail})
	}
	s.w.ring.Add(o)
	return o.ID, c.Weight
}

func TestEveryRemedyLetsTheNextCopyInAndNoForgery(t *testing.T) {
	smtptest.Slow(t)
	offered, withheld := 0, 0
	for seed := range uint64(400) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			pick := func(all ...string) string { return all[random.IntN(len(all))] }
			s := newJudgingSite(t)
			m := incoming{
				path: pick("bill@power.test", "bounce@power.test", "b-8f3a9c01de22@mailer.test", "www@hoster.test", ""), author: pick("bill@power.test", "Bill@Power.test", "web@school.test"),
				peer: pick("198.51.100.24", "2001:db8::24"), proof: policy.Proof(random.IntN(3)), points: float64(6 + random.IntN(12)),
			}
			for _, rule := range []string{"auth.forged", "protected.name", "antivirus.infected", "attachment.banned", "banned.word", "office.macro", "sender.first"} {
				if random.IntN(7) == 0 {
					m.rules = append(m.rules, rule)
				}
			}
			s.file.Shadow = random.IntN(4) == 0
			s.file.Rules = map[string]policy.RuleSetting{
				pick("auth.forged", "office.macro", "sender.first"): {Action: new(policy.Quarantine)},
				policy.RuleAllow: {Off: new(random.IntN(20) == 0)},
			}
			var blocks [][2]string
			for range random.IntN(3) {
				blocks = append(blocks, [2]string{pick("ann@school.test", "school.test", policy.Everybody), pick("bill@power.test", "power.test", "mailer.test", "198.51.0.0/16", m.peer)})
			}
			block := func() {
				for _, b := range blocks {
					s.set(b[0], settings.Block, b[1], "yes")
				}
			}
			block()
			id, before := s.judge(m)
			admin := s.w.as("operator", "")
			var story struct{ Remedies []mail.Remedy }
			if err := json.Unmarshal(admin.send("GET", "/mail/"+id, "").Body.Bytes(), &story); err != nil {
				t.Fatal(err)
			}
			arrives := func() bool {
				_, now := s.judge(m)
				return before.Action.Over(now.Action) && !now.Action.Over(policy.Tag)
			}
			for _, r := range story.Remedies {
				offered++
				if admin.press("/mail/"+id, "owner", r.Owner); !arrives() {
					t.Errorf("%+v with the blocks %v is still stopped after %v", m, blocks, r)
				}
				others := []incoming{
					{path: m.path, author: m.author, peer: "203.0.113.9", proof: policy.Forged},
					{path: "x@elsewhere.test", author: m.author, peer: "2001:db8:0:1::24"},
					{path: "www@hoster.test", author: "ads@stranger.test", peer: m.peer},
				}
				if m.proof != policy.Proven { // an entry without a network takes the envelope at its word
					others = append(others, incoming{path: m.path, author: m.author, peer: "203.0.113.9"})
				}
				for _, other := range others {
					if _, w := s.judge(other); w.Exempt {
						t.Errorf("%v lets %+v in", r, other)
					}
				}
				s.set(r.Owner, r.List, r.Entry, "")
				block()
			}
			if len(story.Remedies) == 0 && len(blocks) == 0 {
				withheld++
				if s.set("ann@school.test", settings.Allow, m.peer, "yes"); arrives() {
					t.Errorf("%+v has no remedy, although an entry helps", m)
				}
			}
		})
	}
	if offered < 200 || withheld < 20 {
		t.Errorf("only %d remedies were tried, and %d messages without one", offered, withheld)
	}
}

func TestPageSaysWhoSentItAndWhyAnEntryDidNotCount(t *testing.T) {
	const entry = "The allow entry <bdi>club.test"
	for _, c := range []struct{ allow, block, rule, peer, want string }{
		{want: "The address in From is not authenticated: this message came from <bdi>mailer.test (198.51.100.24)"},
		{want: `SPF <b class="pass">pass</b> <bdi>(mailer.test)`},
		{want: "Anybody who sends from 198.51.100.0/24 could use"},
		{peer: "10.0.0.7", want: "others use the same service or relay"},
		{rule: "antivirus.infected", want: "would not help, because of the rule <bdi>antivirus.infected"},
		{allow: "club.test", want: entry + "</bdi> does not count, because it names no network"},
		{allow: "club.test 192.0.2.0/24", want: entry + " 192.0.2.0/24</bdi> does not count, because this message came from"},
		{allow: "club.test 198.51.100.0/24", block: "mailer.test", want: "a block entry outranks it"},
		{allow: "club.test 198.51.100.0/24", rule: "antivirus.infected", want: "does not help against the rule"},
	} {
		for _, owner := range []string{"ann@school.test", "school.test"} {
			s := newJudgingSite(t)
			if c.block != "" {
				s.set(owner, settings.Block, c.block, "yes")
			}
			id, _ := s.judge(incoming{path: "b-1@mailer.test", author: "news@club.test", peer: cmp.Or(c.peer, "198.51.100.24"), points: 16, rules: strings.Fields(c.rule)})
			admin := s.w.as("operator", "")
			if c.allow != "" {
				if page := text(admin.press("/lists/"+owner, "to", "allow", "entries", c.allow)); strings.Contains(page, "is on the allow list") || !strings.Contains(page, "/mail/"+id) {
					t.Errorf("%+v for %s: the note: %s", c, owner, page)
				}
			}
			if page := text(admin.get("/mail/" + id)); !strings.Contains(page, c.want) {
				t.Errorf("%+v for %s: %s", c, owner, page)
			}
			page := text(s.w.as("user", "ann@school.test").get("/mail/" + id))
			if strings.Contains(page, "from this network") || strings.Contains(page, entry) != (c.allow != "" && owner == "ann@school.test") {
				t.Errorf("%+v for %s: Ann sees %s", c, owner, page)
			}
		}
	}
}

func TestFileExceptionIsOfferedOnlyIfItIsEnough(t *testing.T) {
	s := newJudgingSite(t)
	for _, c := range []struct {
		points float64
		also   string
		want   bool
	}{{1, "", true}, {16, "", false}, {1, "antivirus.infected", false}} {
		id, _ := s.judge(incoming{"bo@shop.test", "bo@shop.test", "198.51.100.24", policy.Proven, c.points, strings.Fields("attachment.banned " + c.also)})
		if page := text(s.w.as("operator", "").get("/mail/" + id)); strings.Contains(page, "Accept such files") != c.want {
			t.Errorf("%+v: %s", c, page)
		}
	}
}

func TestAnEntryIsAdvisedForASendersOwnReportedText(t *testing.T) {
	for _, c := range []struct {
		path, spf, rules string
		helps            bool
	}{
		{"b-1@mailer.test", "pass", "fuzzy.reported", true},
		{"bounce@power.test", "none", "fuzzy.reported", true},
		{"b-1@mailer.test", "none", "fuzzy.reported", false},
		{"bill@power.test", "pass", "fuzzy.reported fuzzy.similar", false},
	} {
		s := newJudgingSite(t)
		s.spf = c.spf
		id, _ := s.judge(incoming{path: c.path, author: "bill@power.test", peer: "198.51.100.24", proof: policy.Proven, rules: strings.Fields(c.rules)})
		var story struct{ Remedies []mail.Remedy }
		if err := json.Unmarshal(s.w.as("operator", "").send("GET", "/mail/"+id, "").Body.Bytes(), &story); err != nil {
			t.Fatal(err)
		}
		if len(story.Remedies) > 0 != c.helps {
			t.Errorf("%+v: %+v", c, story.Remedies)
		}
	}
}
