package abuse

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"testing"
	"time"

	"sluice/cluster"
	"sluice/cluster/numbering"
	"sluice/filter"
	"sluice/policy"
	"sluice/test/smtptest"
)

const (
	bySender  = RuleRate + " sender"
	byTenant  = RuleRate + " tenant"
	byUnknown = RuleSuspended + " unknown"
	byRefused = RuleSuspended + " refused"
)

func TestRates(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		w := newWorld(t, 20, 50)
		p, q := w.start(), w.start()
		p.send(ann, w.some(20, "grey"), 20, "")
		p.send(ann, w.some(15, "p"), 15, "")
		pass(time.Second)
		q.send("Ann+x@School.test", w.some(15, "p"), 5, bySender)
		pass(time.Second)
		p.send(ann, w.some(1, "p"), 0, bySender)
		w.wantLetters(1, "Subject: ann@school.test has reached", "20 recipients within 1h,")

		q.send("", w.some(12, "p"), 12, "")
		q.send("x@elsewhere.test", w.some(12, "p"), 8, bySender)
		w.wantLetters(2, "The server school-mail")
		q.send(bea, w.some(12, "p"), 10, byTenant)
		w.wantLetters(3, "The tenant school", "per_tenant")
		q.send(fred, w.some(20, "p"), 20, "")

		// A new pod gets all counts, also those of one that has gone.
		p.stop()
		p = w.start()
		pass(44 * time.Minute)
		p.send(ann, w.some(1, "p"), 0, bySender)
		pass(5 * time.Minute)
		p.send(ann, w.some(21, "p"), 20, bySender)
		w.wantLetters(3)
		pass(24 * time.Hour)
		if p.counts.load+q.counts.load+len(p.counts.held)+len(p.open) != 0 {
			t.Errorf("left: %+v", p.counts)
		}
		p.send(ann, w.some(21, "p"), 20, bySender)
		w.wantLetters(4)
	})
}

func TestOpenTransactionsHoldRoom(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		w := newWorld(t, 10, 0)
		p := w.start()
		first := p.begin(ann, false, w.some(10, "grey")...)
		p.send(ann, w.some(1, "p"), 0, bySender)
		if !p.Release(first.id, first.let[0]) || p.Release(first.id, first.let[0]) {
			t.Error("a recipient has room exactly once")
		}
		p.send(ann, w.some(2, "p"), 1, bySender)
		first.end(filter.Outcome{Verdict: "deferred_by_server"}, false)
		p.send(ann, w.some(9, "p"), 9, "")
		w.wantLetters(0)
	})
}

func TestRetryIsNotCountedTwice(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		w := newWorld(t, 10, 0)
		p, q := w.start(), w.start()
		have := w.some(9, "p")
		p.begin(ann, false, append(w.some(1, "grey"), have...)...).end(filter.Outcome{Verdict: "deferred"}, false)
		pass(time.Second)
		retry := q.begin(ann, false, have...)
		if retry.end(filter.Outcome{Verdict: delivered}, true); len(retry.let) != 9 {
			t.Fatalf("%d of those who have the message are let in", len(retry.let))
		}
		q.send(ann, have, 1, bySender) // another message has no credit
	})
}

func TestNothingCountsBeforeTheProof(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		w := newWorld(t, 30, 30)
		p := w.start()
		a := p.begin(ann, true, w.some(31, "gone")...)
		p.send(ann, w.some(10, "p"), 10, "")
		a.end(filter.Outcome{Verdict: rejected, Threshold: 15}, false)
		p.send(ann, w.some(20, "p"), 20, "")
		if w.wantLetters(0); len(a.let) != 30 {
			t.Errorf("%d were let in", len(a.let))
		}
	})
}

func TestUnknownRecipientsSuspend(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		w := newWorld(t, 0, 0)
		p, q, third := w.start(), w.start(), w.start()
		p.send(bea, slices.Concat(w.some(29, "gone"), w.some(71, "p")), 100, "")
		p.send("", w.some(50, "gone"), 50, "")
		for round := range 2 {
			p.send(ann, w.some(10, "gone"), 10, "") // neither has enough, and both find out at once
			q.send(ann, w.some(10, "gone"), 10, "")
			pass(time.Second)
			third.send(ann, w.some(1, "p"), 0, byUnknown)
			w.wantLetters(round+1, "Subject: Outgoing mail of ann@school.test is suspended", "20 of its 20", "resume ann@school.test")
			if all := q.List(); len(all) != 1 || all[0].Address != ann || q.Unshared() != 0 {
				t.Fatalf("%+v", all)
			}
			if err := third.Resume(t.Context(), "firm", ann); err != ErrNotSuspended {
				t.Errorf("in another tenant: %v", err)
			}
			if err := third.Resume(t.Context(), "school", ann); err != nil {
				t.Fatal(err)
			}
			pass(2 * time.Second)
		}
		for _, kind := range []byte{numbering.SuspensionRegister, numbering.NoticeRegister} {
			for _, sealed := range w.shared.All(kind) {
				if _, readable := parseRecord(sealed); readable {
					t.Errorf("%q is not sealed", sealed)
				}
			}
		}
		p.send(ann, w.some(19, "gone"), 19, "")
		p.send(ann, w.some(1, "p"), 1, "")
		p.send(bea, w.some(2, "gone"), 2, "")
		p.send(bea, w.some(1, "p"), 0, byUnknown)
	})
}

// A pod may get the counts before it reads the suspension, and suspend the sender a second time.
func TestFirstSuspensionStays(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		w := newWorld(t, 0, 0)
		p, q := w.start(), w.start()
		q.send(ann, w.some(10, "gone"), 10, "")
		pass(time.Second)
		q.late.Store(true)
		p.send(ann, w.some(10, "gone"), 10, "")
		first := p.List()
		q.send(ann, w.some(1, "p"), 1, "")
		pass(time.Second)
		if second := q.List(); len(first) != 1 || first[0].Of != 20 || len(second) != 1 || second[0].Of != 21 {
			t.Fatalf("the pods have suspended %+v and %+v", first, second)
		}
		q.late.Store(false)
		w.wantLetters(1, "20 of its 20")
		fresh := w.start()
		pass(time.Second)
		for _, at := range []*pod{p, q, fresh} {
			if got := at.List(); !slices.Equal(got, first) {
				t.Errorf("%s has %+v, want %+v", at.name, got, first)
			}
		}
		plain, _ := q.Keys.Open(sealPurpose, q.stored.Load().Value)
		if got, _ := parseRecord(plain); got != first[0] {
			t.Errorf("the stores have %+v, want %+v", got, first[0])
		}
	})
}

func TestWhatCountsAsRefused(t *testing.T) {
	found := func(rules ...string) (all []policy.Finding) {
		for _, r := range rules {
			all = append(all, policy.Finding{Rule: r})
		}
		return all
	}
	for i, c := range []struct {
		o      filter.Outcome
		counts bool
	}{
		{filter.Outcome{Verdict: rejected, Rule: "links.fake", Threshold: 15}, true},
		{filter.Outcome{Verdict: rejected, Rule: "dnsbl.links"}, true},
		{filter.Outcome{Verdict: rejected, Rule: "attachment.banned", Findings: found("attachment.banned", "antivirus.infected")}, true},
		{filter.Outcome{Verdict: delivered, Shadow: policy.Reject, Rule: "literal.gtube", Findings: found("literal.gtube")}, true},
		{filter.Outcome{Verdict: rejected, Rule: "attachment.banned", Findings: found("attachment.banned")}, false},
		{filter.Outcome{Verdict: rejected, Rule: "leak.card", Threshold: 15}, false},
		{filter.Outcome{Verdict: rejected, Rule: "literal.gtube", Findings: found("literal.gtube", policy.RuleOutgoingAuthor)}, false},
		{filter.Outcome{Verdict: "deferred", Rule: "literal.gtube", Findings: found("literal.gtube")}, false},
	} {
		smtptest.Bubble(t, func(t *testing.T) {
			w := newWorld(t, 0, 0)
			p := w.start()
			for n := range 5 {
				if len(p.List()) > 0 {
					t.Errorf("case %d: suspended after %d", i, n)
				}
				p.begin(ann, false, w.some(1, "p")...).end(c.o, false)
			}
			if a := p.begin(ann, false, "p@far.test"); (a.stopped[byRefused] == 1) != c.counts {
				t.Errorf("case %d: %v", i, a.stopped)
			}
		})
	}
}

func TestRefusalsCountOnceForTheSameRecipients(t *testing.T) {
	for rule, suspends := range map[string]bool{"dnsbl.links": false, "links.listed": false, "literal.gtube": true} {
		smtptest.Bubble(t, func(t *testing.T) {
			w := newWorld(t, 0, 0)
			pods, o := []*pod{w.start(), w.start()}, filter.Outcome{Verdict: rejected, Rule: rule, Threshold: 15}
			for n := range 10 {
				desk := []string{"help@it.test", "boss@it.test"}
				pods[n%2].begin(ann, false, desk[n%2], desk[1-n%2]).end(o, false)
				pods[n%2].begin(bea, false, append(w.some(1, "p"), desk...)...).end(o, false)
				pass(time.Second)
			}
			if a := pods[0].begin(ann, false, "p@far.test"); (a.stopped[byRefused] == 1) != suspends {
				t.Errorf("%s, to the same recipients: %v", rule, a.stopped)
			}
			if a := pods[0].begin(bea, false, "p@far.test"); a.stopped[byRefused] != 1 {
				t.Errorf("%s, with a new victim each time: %v", rule, a.stopped)
			}
		})
	}
}

func TestRedisDown(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		w := newWorld(t, 30, 0)
		p, q := w.start(), w.start()
		w.down.Store(true)
		p.send(bea, w.some(31, "p"), 30, bySender)
		p.send(ann, w.some(20, "gone"), 20, "")
		w.wantLetters(2)
		p.send(ann, w.some(1, "p"), 0, byUnknown)
		q.send(ann, w.some(1, "p"), 1, "")
		q.send(bea, w.some(1, "p"), 1, "")
		if err := p.Resume(t.Context(), "school", ann); !errors.Is(err, cluster.ErrRedis) || p.Unshared() != 1 {
			t.Errorf("%v, %d unshared", err, p.Unshared())
		}
		w.down.Store(false)
		pass(2 * time.Second)
		q.send(ann, w.some(1, "p"), 0, byUnknown)
		q.send(bea, w.some(1, "p"), 0, bySender)
		w.wantLetters(2)
	})
}

func TestAnotherPodTellsTheAdmins(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		w := newWorld(t, 0, 0)
		w.effect = Watched
		p, _, _ := w.start(), w.start(), w.start()
		w.reply.Store(451)
		p.send("a'$(b)@school.test", w.some(20, "gone"), 20, "")
		w.wantLetters(0)
		p.stop()
		w.reply.Store(250)
		w.wantLetters(1, "would be suspended", `resume -- '"a'\''$(b)"@school.test'`)
	})
}

// An older pod answers no call, so it gets no more than a question a second.
func TestOlderPod(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		w := newWorld(t, 20, 0)
		p, old := w.start(), w.start()
		old.handle = nil
		p.send(ann, w.some(5, "p"), 5, "")
		if pass(time.Minute); old.got.Load() > 60 {
			t.Errorf("it got %d octets", old.got.Load())
		}
	})
}

func TestInventedSendersAreNoFlood(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		w := newWorld(t, 0, 0)
		p := w.start()
		for i := range MaxSuspended + 10 {
			p.send(fmt.Sprint(i, ann), w.some(20, "gone"), 20, "")
		}
		p.send(fred, w.some(20, "gone"), 20, "")
		p.send(fred, w.some(1, "p"), 0, byUnknown)
		if w.wantLetters(maxNotices + 1); len(p.List()) != MaxSuspended+1 {
			t.Errorf("%d suspensions", len(p.List()))
		}
	})
}

func TestMillionSenders(t *testing.T) {
	smtptest.Slow(t)
	heap := func() int64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return int64(m.HeapAlloc)
	}
	before, table := heap(), newCounts(1)
	busy, other := who{"school", ann}.key(""), who{"firm", fred}.key("")
	table.add(busy, sent, 100, time.Hour)
	table.add(other, sent, 1, time.Hour)
	for i := range uint64(1_000_000) {
		k := key{tenant: busy.tenant}
		binary.BigEndian.PutUint64(k.sender[:], i)
		table.add(k, unknown, 2, time.Hour)
		table.find(k).suspect = &suspect{who: who{"school", string(make([]byte, 254))}}
	}
	used := heap() - before
	if a, b := table.sum(busy, sent, time.Hour), table.sum(other, sent, time.Hour); a != 100 || b != 1 || used > 25<<20 {
		t.Errorf("counts %d and %d in %d octets", a, b, used)
	}
	t.Log(used, "octets")
}

// However often and in whatever order cells arrive, the sum is that of the latest.
func TestCellsMerge(t *testing.T) {
	random, k := rand.New(rand.NewPCG(1, 2)), who{"school", ann}.key("")
	here, tables := newCounts(9), []counts{newCounts(1), newCounts(2)}
	var sentCells [][]byte
	want := 0
	for range 200 {
		table, n := &tables[random.IntN(2)], 1+random.IntN(9)
		table.add(k, sent, n, 100*time.Hour)
		b := appendCell(nil, k, &table.find(k).cells[0], table.now())
		want, sentCells = want+n, append(sentCells, b, b)
	}
	random.Shuffle(len(sentCells), func(i, j int) { sentCells[i], sentCells[j] = sentCells[j], sentCells[i] })
	for _, b := range sentCells {
		if k, c, ok := parseCell(b, here.now()); ok {
			here.merge(k, c)
		}
	}
	if got := here.sum(k, sent, time.Hour); got != want {
		t.Errorf("%d, want %d", got, want)
	}
}

func FuzzFormats(f *testing.F) {
	f.Add((&Suspension{Tenant: "school", Address: ann, Since: time.UnixMilli(7), Reason: Unknown, Count: 20, Of: 30}).appendRecord(nil))
	f.Add(appendCell([]byte{countsVersion}, key{}, &cell{origin: 1, span: time.Hour, n: 3}, 0))
	f.Fuzz(func(t *testing.T, b []byte) {
		if s, ok := parseRecord(b); ok {
			if again, _ := parseRecord(s.appendRecord(nil)); again != s {
				t.Errorf("%+v became %+v", s, again)
			}
		}
		g := New(Config{Pods: link{new(pod)}})
		if g.takeCounts(t.Context(), b); g.counts.load > len(b)/cellSize*(1+accountLoad) {
			t.Errorf("load %d", g.counts.load)
		}
	})
}

func TestRecipientsCountOnce(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		w := newWorld(t, 0, 0)
		p, q := w.start(), w.start()
		closed, grey := w.some(19, "gone"), w.some(30, "grey")
		for range 5 {
			for _, at := range []*pod{p, q} {
				at.send(ann, slices.Concat(closed, grey), 49, "")
			}
			pass(time.Second)
		}
		p.send(ann, w.some(1, "gone"), 1, "") // 20 of 50, however often the others were tried
		pass(time.Second)
		q.send(ann, w.some(1, "p"), 0, byUnknown)

		p.send(bea, slices.Concat(w.some(24, "gone"), w.some(376, "grey")), 400, "")
		p.send(bea, w.some(1, "p"), 1, "")
		p.begin(fred, false, slices.Concat(w.some(24, "gone"), w.some(76, "p"))...).end(filter.Outcome{Verdict: rejected}, false)
		p.send(fred, w.some(1, "p"), 1, "")
	})
}

func TestSRSCountsAsTheFirstSender(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		w := newWorld(t, 0, 0)
		p := w.start()
		const forwarded = "SRS0=ab12=QX=far.test=pat@school.test"
		p.send(forwarded, w.some(25, "gone"), 25, "")
		p.send("SRS0=ab12=QX=school.test=ann@school.test", w.some(25, "gone"), 25, "")
		pass(time.Second)
		p.send(forwarded, w.some(1, "p"), 1, "")
		p.send(ann, w.some(1, "p"), 0, byUnknown)
	})
}
