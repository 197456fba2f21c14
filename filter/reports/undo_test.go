package reports

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"sluice/cluster"
	"sluice/filter/reports/reported"
	"sluice/fingerprint"
	"sluice/policy"
	"sluice/test/smtptest"
)

// A deed is one thing that happens to a site: a report, its undo, or a message.
type deed struct {
	probe
	pod, who int
	ham      bool
	isMail   bool
	undoes   int // the number of an earlier deed, from 1
}

// Texts of deeds: known.test has sent its letter many times, and three senders have sent the wave.
const letterText, waveText, unseenText, texts = 0, 1, 2, 3

func listAllProbes() (all []probe) {
	for _, to := range []string{"a@y.test", "b@y.test", "c@y.test", "a@z.test", "a@w.test"} {
		for text := range texts {
			all = append(all, probe{"known.test", to, text, 0}, probe{"new.test", to, text, 0})
		}
	}
	return all
}

func makeDeeds(random *rand.Rand) (all []deed) {
	probes := listAllProbes()
	for len(all) < 24 {
		d := deed{probe: probes[random.IntN(len(probes))], pod: random.IntN(2), who: max(0, random.IntN(7)-3), ham: random.IntN(3) == 0}
		switch n := random.IntN(10); {
		case n < 3 && len(all) > 0:
			d.undoes = 1 + random.IntN(len(all))
		case n < 5:
			if d.isMail = true; d.from != "known.test" || d.text != letterText {
				d.text = 30 + len(all) // a copy of reported mail teaches nothing, and no undo makes up for that
			}
		}
		all = append(all, d)
	}
	return all
}

// A history is two pods that have had good mail, and what deeds have left with them.
type history struct {
	pods    []recordingPod
	memory  *cluster.Peer
	records map[int]*reported.Record // by the number of their deed
}

func newHistory(t *testing.T) *history {
	h := &history{memory: cluster.New(cluster.Config{}), records: map[int]*reported.Record{}}
	h.pods = newRecordingPods(t, h.memory, 2)
	for _, p := range h.pods {
		p.meet()
		for _, from := range []string{"known.test", "other.test", "new.test"} {
			p.judge(probe{"known.test", "a@y.test", letterText, 0}, isAlways)
			p.judge(probe{from, "a@z.test", waveText, 0}, isAlways)
		}
		p.learnGood()
	}
	return h
}

func isAlways(policy.Disposition) bool { return true }

func (h *history) do(n int, d deed) {
	p := h.pods[d.pod]
	if r := h.records[d.undoes]; r != nil && d.undoes > 0 {
		p.Undo(p.t.Context(), r.ID)
	} else if d.undoes == 0 && !d.isMail {
		began := time.Now().Truncate(time.Microsecond)
		if r, _ := p.report(d.probe, d.who, d.ham); r != nil && !r.Time.Before(began) { // else it repeats one
			h.records[n] = r
		}
	}
	for _, p := range h.pods {
		p.Renew()
	}
}

// weigh returns how badly each probe fares at a pod: its score, and more if it is tagged or rejected.
func (h *history) weigh(pod int) map[probe]float64 {
	all := map[probe]float64{}
	for _, m := range listAllProbes() {
		d := h.pods[pod].judge(m, nil)
		all[m] = d.Score + map[policy.Action]float64{policy.Tag: 100, policy.Reject: 200}[d.Action]
		if d.Refuses() {
			all[m] = 200
		}
	}
	return all
}

// People report and undo at random on two pods, between good mail. A twin site only gets the reports that last.
func TestUndoneReportsWereNeverMade(t *testing.T) {
	smtptest.Slow(t)
	for seed := range uint64(seedsOfUndo) {
		deeds := makeDeeds(rand.New(rand.NewPCG(seed, 64)))
		trial, site, twin := newHistory(t), newHistory(t), newHistory(t)
		for i, d := range deeds {
			trial.do(i+1, d)
		}
		before := site.weigh(0)
		for i, d := range deeds {
			if site.do(i+1, d); d.isMail {
				isGood := site.pods[d.pod].judge(d.probe, nil).Action == policy.Deliver && twin.pods[d.pod].judge(d.probe, nil).Action == policy.Deliver
				for _, h := range []*history{site, twin} {
					h.pods[d.pod].judge(d.probe, func(got policy.Disposition) bool { return isGood || got.Action != policy.Deliver })
				}
			} else if r := trial.records[i+1]; r != nil && trial.isInForce(r) {
				twin.do(i+1, d)
			}
			now := site.weigh(0)
			for m := range now {
				if change := now[m] - before[m]; d.undoes == 0 && !d.isMail && (d.ham && change > 0.01 || !d.ham && change < -0.01) {
					t.Fatalf("seed %d: %v goes from %v to %v by the last of %+v", seed, m, before[m], now[m], deeds[:i+1])
				}
			}
			before = now
		}
		for round := range 4 {
			if round == 2 { // only this shows whether known.test still owns its letter
				forged := deed{probe: probe{"other.test", "a@y.test", letterText, 0}, who: asRejecter}
				site.do(0, forged)
				twin.do(0, forged)
			}
			pod := round % 2
			got, want := site.weigh(pod), twin.weigh(pod)
			for m := range got {
				if got[m] != want[m] {
					t.Fatalf("seed %d, pod %d: %v has %v, and %v at the twin, which had %v of %+v", seed, pod, m, got[m], want[m], slices.Sorted(maps.Keys(twin.records)), deeds)
				}
			}
		}
	}
}

const seedsOfUndo = 40

func (h *history) isInForce(r *reported.Record) bool {
	now := h.pods[0].records.Get(r.ID)
	return now != nil && now.Time.Equal(r.Time)
}

// An operator rejects a bank's letter by mistake, before or after its forged copy, and undoes that.
func TestUndoGivesATextBackToItsOwner(t *testing.T) {
	real, forged := probe{"known.test", "a@y.test", letterText, 0}, probe{"other.test", "b@y.test", letterText, 0}
	for _, isForgedFirst := range []bool{false, true} {
		p := newHistory(t).pods[0]
		if isForgedFirst {
			p.report(forged, asRejecter, false)
		}
		mistake, _ := p.report(real, asRejecter, false)
		if !p.judge(real, nil).Refuses() {
			t.Fatal("the report has no effect")
		}
		if p.Undo(t.Context(), mistake.ID); !isForgedFirst {
			p.report(forged, asRejecter, false)
		}
		if hers, his := p.judge(real, nil), p.judge(forged, nil); hers.Action != policy.Deliver || !his.Refuses() {
			t.Errorf("forged first %t: the letter gets %v, its copy %v", isForgedFirst, hers.Action, his.Action)
		}
	}
}

// Two campaigns share most of a text that three senders had sent. The undo of one leaves the other its text.
func TestUndoLeavesTheTextOfAnotherCampaign(t *testing.T) {
	p := newRecordingPods(t, cluster.New(cluster.Config{}), 1)[0]
	shared := textOf(1)
	for i := range 3 {
		p.catalogue.Good.Add(p.sketch([]string{shared}), fmt.Sprint(i, ".test"))
	}
	var ids []string
	for _, more := range []string{"", "and a few more words at its end"} {
		s := p.sketch([]string{shared, more})
		r := Report{Sketch: s, campaign: s.ID()}
		taken, _ := p.Take(t.Context(), r)
		ids = append(ids, taken.Record.ID)
	}
	copied := p.sketch([]string{"Dear Ann", shared})
	for i, id := range ids {
		p.Undo(t.Context(), id)
		if found := p.catalogue.Lookup(copied, nil); len(found) != 1-i {
			t.Errorf("after %d undos a copy matches %+v", i+1, found)
		}
	}
}

// While a site is rolled back to 0.4.0, that ends reports by their votes, and leaves their records.
func TestReportsEndedByAnOldReleaseStayEnded(t *testing.T) {
	m := probe{"one.test", "a@y.test", 1, 0}
	for name, c := range map[string]struct {
		who int
		end func(*vote) (stays bool)
	}{
		"a user withdraws":      {asRecipient, func(*vote) bool { return false }},
		"an operator cancels":   {asRecipient, func(v *vote) bool { v.Wrong = true; return true }},
		"an operator withdraws": {asRejecter, func(*vote) bool { return false }},
	} {
		memory := cluster.New(cluster.Config{})
		p := newRecordingPods(t, memory, 1)[0]
		p.report(m, c.who, false)
		for key, value := range maps.Collect(memory.All(register)) {
			if v, err := parseVote(value); err == nil && c.end(&v) {
				memory.Put(register, key, v.append(nil), voteLife)
			} else if err == nil {
				memory.Put(register, key, nil, 0)
			}
		}
		p = newRecordingPods(t, memory, 1)[0]
		if p.Renew(); len(p.listAll()) > 0 || p.judge(m, nil).Action != policy.Deliver {
			t.Errorf("%s: %d reports are listed, and its mail gets %+v", name, len(p.listAll()), p.judge(m, nil))
		}
		if p.report(m, c.who, false); p.judge(m, nil).Action == policy.Deliver {
			t.Errorf("%s: a new report does nothing", name)
		}
	}
}

func TestMoveBackAtAnotherPodEndsTheReport(t *testing.T) {
	pods, m := newRecordingPods(t, cluster.New(cluster.Config{}), 2), probe{"one.test", "a@y.test", 1, 0}
	pods[0].report(m, asRecipient, false)
	pods[1].report(m, asRecipient, true)
	if pods[0].Renew(); pods[0].judge(m, nil).Action != policy.Deliver {
		t.Error("her mail is still tagged")
	}
}

// What an operator has cancelled does not come back with the undo of his later report.
func TestCancelledVotesStayCancelled(t *testing.T) {
	p, m := newRecordingPods(t, cluster.New(cluster.Config{}), 1)[0], probe{"one.test", "a@y.test", 1, 0}
	p.report(m, asRecipient, false)
	p.Take(t.Context(), Report{Undo: true, Sketch: p.sketch([]string{textOf(1)})})
	for _, ham := range []bool{false, true} {
		r, _ := p.report(m, asRejecter, ham)
		if p.Undo(t.Context(), r.ID); p.judge(probe{"two.test", "b@y.test", 1, 0}, nil).Score != 0 {
			t.Errorf("her vote counts again after ham=%t", ham)
		}
	}
}

// 0.5.0 has marked the votes that an operator overruled. Its report can be undone all the same.
func TestUndoOfAnOldRulingRestoresVotes(t *testing.T) {
	p := newRecordingPods(t, cluster.New(cluster.Config{}), 1)[0]
	s := p.message(1)
	p.putOldVote(vote{Source: byTrap, Wrong: true, Voter: subject{1}, Sketch: s})
	p.putOldVote(vote{Source: byOperator, Ham: true, Sketch: s})
	p.Renew()
	if p.Undo(t.Context(), p.listAll()[0].ID); p.stateOf(s) != fingerprint.Score {
		t.Errorf("the state is %s", p.stateOf(s))
	}
}
