package reports

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/cluster"
	"sluice/filter"
	"sluice/filter/fuzzy"
	"sluice/filter/links"
	"sluice/filter/reports/reported"
	"sluice/filter/reputation"
	"sluice/filter/sender"
	"sluice/fingerprint"
	"sluice/policy"
	"sluice/test/smtptest"
)

// withRecords is the memory that the program gives to modules.
type withRecords struct {
	*cluster.Peer
	sender.Reports
}

// A recordingPod keeps records, and judges mail as the program does.
type recordingPod struct {
	*Desk
	t       *testing.T
	chain   func(from string) (*filter.Chain, error)
	policy  *policy.Snapshot
	lessons map[string]Lesson // the last of each message and tenant
}

func newRecordingPods(t *testing.T, memory *cluster.Peer, n int) (pods []recordingPod) {
	clock, lessons := noon(), map[string]Lesson{}
	rules, err := policy.New(policy.Settings{Level: policy.Level{Thresholds: policy.Thresholds{Tag: new(6.0), Reject: new(15.0)}}})
	if err != nil {
		t.Fatal(err)
	}
	for range n {
		c := newDesk(t, cluster.New(cluster.Config{}), clock).config
		c.Memory, c.Records = memory, &reported.Index{Names: domainNames{}, Counts: memory, Now: time.Now}
		c.Now = time.Now
		d := New(c)
		d.Teach(func(_ context.Context, l Lesson) { lessons[l.ID+" "+l.Tenant] = l })
		both := withRecords{memory, c.Records}
		learning := &Module{Desk: d, Authenticates: true}
		finding := &fuzzy.Module{Catalogue: d.catalogue, Authenticates: true, Sketched: learning.Sketched, Refuses: d.Refuses, Objects: d.Objects, IsLocal: d.IsLocal, Spares: d.Spares}
		pods = append(pods, recordingPod{d, t, func(from string) (*filter.Chain, error) {
			return filter.New(filter.Entry{Module: filter.Content{}}, filter.Entry{Module: links.Module{}}, sender.Module{Known: &sender.Known{Memory: both}}.Entry(),
				finding.Entry(), learning.Entry(), reputation.Module{Memory: both, OnlyKnown: true}.Entry(), filter.Entry{Module: signer(from)})
		}, rules, lessons})
	}
	return pods
}

// A probe is a message from news@ at a domain. Other modules give it some points.
type probe struct {
	from, to string
	text     int
	points   float64
}

func (m probe) id() string { return fmt.Sprint(m.from, m.to, m.text) }

// judge returns the disposition of a message. Modules learn from it if ends says so.
func (p recordingPod) judge(m probe, ends func(policy.Disposition) bool) policy.Disposition {
	chain, err := p.chain(m.from)
	if err != nil {
		p.t.Fatal(err)
	}
	ctx, visit, to := p.t.Context(), chain.Visit(), []filter.Recipient{{To: path(p.t, m.to)}}
	defer visit.Close()
	visit.Connect(ctx, filter.Session{Peer: netip.MustParseAddrPort("192.0.2.1:1")})
	run := visit.Begin(ctx, filter.Envelope{ID: m.id(), Size: -1, From: path(p.t, "news@"+m.from)})
	defer run.Close()
	run.Recipients(ctx, to)
	run.Open(to)
	run.Write([]byte("From: news@" + m.from + "\r\n\r\n" + textOf(m.text)))
	findings := slices.Concat(run.Finish(ctx), run.AboutRecipients()[0], []policy.Finding{{Module: "text", Rule: "text.odd", Score: m.points}})
	d := p.policy.Decide(&policy.Case{Findings: findings, Stage: policy.AtEnd})
	if ends != nil && ends(d) {
		run.Ended(filter.Outcome{
			Verdict: d.Action.Verdict(), Rule: d.Rule, Score: d.Score, Threshold: d.Threshold, Tagged: d.Action == policy.Tag, Findings: findings,
			Recipients: []filter.RecipientOutcome{{To: to[0].To, Verdict: d.Action.Verdict()}},
		})
	}
	return d
}

// Who reports a message.
const (
	asRecipient = iota
	asHelpdesk
	asOperator
	asRejecter
)

func (p recordingPod) report(m probe, who int, ham bool) (*reported.Record, Result) {
	tenant := policy.DomainOf(m.to)
	r := Report{Ham: ham, ID: m.id(), Sketch: p.sketch([]string{textOf(m.text)}), Domain: m.from, address: "news@" + m.from, traced: true, Gentle: who != asRejecter}
	switch who {
	case asRecipient:
		r.User, r.Tenant = m.to, tenant
	case asHelpdesk:
		r.User, r.Tenant, r.Staff, r.StaffDomain = "help", tenant, "help", tenant
	}
	taken, _ := p.Take(p.t.Context(), r)
	return taken.Record, taken.Result
}

func (p recordingPod) listAll() []*reported.Record {
	return p.records.List(reported.Scope{All: true}, nil, 1<<20)
}

func listProbes(points float64) (all []probe) {
	for _, to := range []string{"a@y.test", "b@y.test", "c@y.test", "a@z.test", "a@w.test"} {
		for text := range 2 {
			all = append(all, probe{"known.test", to, text, points}, probe{"new.test", to, text, points})
		}
	}
	return all
}

// meet makes known.test a known sender with a good reputation.
func (p recordingPod) meet() {
	for n := range 10 {
		p.judge(probe{"known.test", "a@y.test", 10 + n, 0}, func(policy.Disposition) bool { return true })
	}
}

// People report and undo at random on two pods, while mail is stopped for it. In the end nothing is left of that.
func TestUndoneReportsLeaveNothing(t *testing.T) {
	smtptest.Slow(t)
	stopped := map[string]bool{}
	for seed := range uint64(60) {
		random, memory, probes := rand.New(rand.NewPCG(seed, 53)), cluster.New(cluster.Config{}), listProbes(2)
		pods := newRecordingPods(t, memory, 2)
		pods[0].meet()
		judgeAll := func() (all []string) {
			for _, p := range pods {
				p.Renew()
				for _, m := range probes {
					d := p.judge(m, nil)
					all = append(all, fmt.Sprint(m, d.Action, d.Score))
				}
			}
			return all
		}
		before := judgeAll()
		var made []string
		for step := 0; step < 40 || len(made) > 0; step++ {
			p := pods[random.IntN(2)]
			if p.Renew(); step < 40 && (len(made) == 0 || random.IntN(4) > 0) {
				if r, _ := p.report(probes[random.IntN(len(probes))], max(0, random.IntN(8)-4), random.IntN(4) == 0); r != nil {
					made = append(made, r.ID)
				}
			} else {
				at := random.IntN(len(made))
				if _, err := p.Undo(t.Context(), made[at]); err != nil {
					t.Fatal(err)
				}
				made = slices.Delete(made, at, at+1)
			}
			d := p.judge(probes[random.IntN(len(probes))], func(d policy.Disposition) bool { return d.Action != policy.Deliver })
			stopped[d.Rule] = true
		}
		for i, got := range judgeAll() {
			if got != before[i] {
				t.Fatalf("seed %d: %s, was %s", seed, got, before[i])
			}
		}
		for _, m := range probes { // a contradicted report has left its message reviewed
			for r := pods[0].records.FindReview(m.id()); r != nil && r.Neutral; r = pods[0].records.FindReview(m.id()) {
				pods[0].Undo(t.Context(), r.ID)
			}
		}
		if left := len(maps.Collect(memory.All(register))) + len(pods[0].listAll()) + len(pods[1].listAll()); left > 0 {
			t.Fatalf("seed %d: %d votes or records are left", seed, left)
		}
		for _, l := range pods[0].lessons {
			if !l.Undo {
				t.Fatalf("seed %d: still taught: %+v", seed, l)
			}
		}
	}
	for _, rule := range []string{reported.RuleCopy, reported.RuleSender, reported.RuleStaff, "fuzzy.campaign", "fuzzy.similar"} {
		if !stopped[rule] {
			t.Errorf("nothing was stopped by %s", rule)
		}
	}
}

func TestOneReportRejectsNothing(t *testing.T) {
	p := newRecordingPods(t, cluster.New(cluster.Config{}), 1)[0]
	p.learnGood()
	p.meet()
	probes := slices.DeleteFunc(slices.Concat(listProbes(11), listProbes(14.9), listProbes(15.2)), func(m probe) bool { return p.judge(m, nil).Refuses() })
	for _, message := range listProbes(0)[:2] {
		for who := range asRejecter + 1 {
			r, _ := p.report(message, who, false)
			at := slices.IndexFunc(probes, func(m probe) bool { return p.judge(m, nil).Refuses() })
			if at >= 0 != (who == asRejecter) {
				t.Errorf("%v, reported by %d: probe %d is rejected", message, who, at)
			}
			if d := p.judge(probe{"other.test", "a@y.test", 0, 15}, nil); !d.Refuses() {
				t.Errorf("a report by %d saves spam that has enough points without it", who)
			}
			p.Undo(t.Context(), r.ID)
		}
	}
}

func TestUndoOverrulesNobody(t *testing.T) {
	p := newRecordingPods(t, cluster.New(cluster.Config{}), 1)[0]
	first, second, copied := probe{"one.test", "a@y.test", 1, 0}, probe{"two.test", "a@y.test", 1, 0}, probe{"other.test", "b@y.test", 1, 0}
	hers, _ := p.report(first, asRecipient, false)
	p.report(second, asRecipient, false)
	for _, ham := range []bool{false, true} {
		r, _ := p.report(first, asRejecter, ham)
		if d := p.judge(copied, nil); d.Refuses() == ham || d.Score != 0 {
			t.Errorf("an operator says ham=%t: %+v", ham, d)
		}
		if p.Undo(t.Context(), r.ID, hers.ID); p.judge(copied, nil).Score != 5 {
			t.Errorf("ham=%t is undone, and her other report no longer counts", ham)
		}
	}
}

func TestOneUserFillsOnlyHerShare(t *testing.T) {
	memory := cluster.New(cluster.Config{})
	p := newRecordingPods(t, memory, 1)[0]
	his, hers := probe{"one.test", "b@y.test", 1, 0}, probe{"two.test", "a@y.test", 2, 0}
	p.report(his, asRecipient, false)
	p.report(hers, asRecipient, false)
	for n := range uint64(1000) {
		p.Take(t.Context(), Report{ID: fmt.Sprint(n), Sketch: p.message(n), User: hers.to, Tenant: "y.test"})
	}
	if listed, used := len(p.listAll()), len(maps.Collect(memory.All(register))); listed != 201 || used != 402 || p.judge(his, nil).Action != policy.Tag {
		t.Errorf("%d reports in %d registers", listed, used)
	}
	if p.report(hers, asRecipient, false); p.judge(hers, nil).Action != policy.Tag {
		t.Error("at her limit a further report does nothing")
	}
	if p.report(hers, asRecipient, true); p.judge(hers, nil).Action != policy.Deliver {
		t.Error("at her limit she cannot take a message out of Junk")
	}
}

func TestDistrustedUserIsStillProtected(t *testing.T) {
	p := newRecordingPods(t, cluster.New(cluster.Config{}), 1)[0]
	for text := range 4 {
		m := probe{"one.test", "a@y.test", text, 0}
		if p.report(m, asRecipient, false); text == 1 || text == 2 {
			p.report(m, asOperator, true)
		}
	}
	for _, text := range []int{0, 3} { // before and after she was overruled twice
		hers, his := p.judge(probe{"two.test", "a@y.test", text, 0}, nil), p.judge(probe{"two.test", "b@y.test", text, 0}, nil)
		if hers.Rule != reported.RuleCopy || his.Score != 0 {
			t.Errorf("text %d: for her %+v, for a colleague %+v", text, hers, his)
		}
	}
}

// putOldVote stores a vote as releases up to 0.4.0 do.
func (d *Desk) putOldVote(v vote) {
	v.Campaign = v.Sketch.ID()
	d.config.Memory.(*cluster.Peer).Put(register, d.keyOf(&v), v.append(nil), voteLife)
}

func TestVotesOfEarlierReleases(t *testing.T) {
	memory := cluster.New(cluster.Config{})
	p := newRecordingPods(t, memory, 1)[0]
	p.putOldVote(vote{Source: byOperator, Sketch: p.message(1)})
	p.Renew()
	all := p.listAll()
	if len(all) != 1 || !all[0].Rejects() || all[0].Time.IsZero() {
		t.Fatalf("%+v", all)
	}
	p.Undo(t.Context(), all[0].ID)
	if p.stateOf(p.message(1)) != fingerprint.None || len(maps.Collect(memory.All(register))) > 0 {
		t.Error("it is not undone")
	}
	p.report(probe{"one.test", "a@y.test", 1, 0}, asOperator, false)
	for _, value := range memory.All(register) {
		if value[0] == 1 && value[1] <= 4 || strings.Contains(string(value), "one.test") {
			t.Errorf("0.4.0 takes this for a vote, or it is not sealed: %x", value)
		}
	}
}

func TestRepeatedHamDisputesANewCampaign(t *testing.T) {
	p := newRecordingPods(t, cluster.New(cluster.Config{}), 1)[0]
	for _, to := range []string{"a@y.test", "b@y.test", "a@y.test"} {
		p.report(probe{"one.test", to, 1, 0}, asRecipient, to == "a@y.test")
	}
	if state := p.stateOf(p.sketch([]string{textOf(1)})); state != fingerprint.Disputed || len(p.listAll()) != 2 {
		t.Errorf("%s, with %d reports", state, len(p.listAll()))
	}
}

func TestNeutralRecordOnlySaysReviewed(t *testing.T) {
	pods := newRecordingPods(t, cluster.New(cluster.Config{}), 2)
	m := probe{from: "shop.test", to: "ann@a.test"}
	review := func(id string) Result {
		taken, _ := pods[0].Take(t.Context(), Report{ID: id, User: "help", Tenant: "a.test", Neutral: true, Gentle: true, Staff: "help", StaffDomain: "a.test"})
		return taken.Result
	}
	review(m.id())
	pods[1].Renew()
	r := pods[1].records.FindReview(m.id())
	if r == nil || !r.Neutral || r.Tenant != "a.test" || pods[1].judge(m, nil).Score != 0 || len(pods[1].records.List(reported.Scope{All: true}, nil, 9)) > 0 {
		t.Fatalf("at the other pod it is missing, listed or has an effect: %+v", r)
	}
	pods[1].Undo(t.Context(), r.ID)
	if pods[0].Renew(); pods[0].records.FindReview(m.id()) != nil || len(pods[0].lessons) > 0 {
		t.Errorf("it is not undone, or has taught %v", pods[0].lessons)
	}
	for i := range reported.MostNeutral + 1 {
		if got := review(fmt.Sprint(i)); got != Counted {
			t.Fatalf("review %d: %s", i, got)
		}
	}
	if pods[0].records.FindReview("0") != nil || pods[0].records.FindReview("1") == nil {
		t.Error("at the limit, the oldest review alone should give way")
	}
	if r, _ := pods[0].report(m, asHelpdesk, false); r == nil {
		t.Error("reviews have taken the room of reports")
	}
}

func TestContradictedReportStaysReviewed(t *testing.T) {
	pod := newRecordingPods(t, cluster.New(cluster.Config{}), 1)[0]
	first, second := probe{from: "shop.test", to: "ann@a.test"}, probe{from: "shop.test", to: "bob@a.test"}
	pod.report(first, asHelpdesk, false)
	pod.report(second, asHelpdesk, true)
	if r := pod.records.FindReview(first.id()); r == nil || !r.Neutral || pod.judge(first, nil).Action != policy.Deliver {
		t.Errorf("%+v", r)
	}
}
