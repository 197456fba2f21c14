package directory

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"sluice/cluster"
	"sluice/cluster/shard"
	"sluice/config/tenant/mailboxes"
	"sluice/test/smtptest"
)

func apply(x *mailboxes.Index, p *mailboxes.Plan) {
	x.Update(func(u mailboxes.Update) {
		for _, c := range p.Changes {
			u.Set(c)
		}
	})
}

// A world has pods in memory that share one Index, and one directory of pupils at dc.test. Other hosts hang.
type world struct {
	t     *testing.T
	index mailboxes.Index

	mu       sync.Mutex // guards the rest
	sources  map[string]string
	pods     []*pod
	pupils   int
	down     bool
	firstID  int // 0: the pupils have none
	unsaved  bool
	readings map[string]int // of dc.test, by pod
	saves    int
}

type pod struct {
	*Follower
	w       *world
	name    string
	handler func(context.Context, []byte) []byte // nil: an older version
	kill    func()
}

func newWorld(t *testing.T) *world {
	return &world{t: t, pupils: 20, sources: map[string]string{"school": sourceAt("ldaps://dc.test").Text()}, readings: map[string]int{}}
}

func (w *world) with(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
}

func (w *world) start(name string) *pod {
	p := &pod{w: w, name: name}
	serve := scripted(func(a reply) {
		var n, firstID int
		w.with(func() { n, firstID = w.pupils, w.firstID })
		for i := range n {
			var id []string
			if firstID > 0 {
				id = []string{"entryUUID", fmt.Sprint(firstID + i)}
			}
			a.entry(fmt.Sprint("pupil", i), id...)
		}
		a.end("")
	})
	p.Follower = NewFollower(Config{
		Sources: func() (all iter.Seq2[string, string]) {
			w.with(func() { all = maps.All(maps.Clone(w.sources)) })
			return all
		},
		Source: func(tenant string) (text string) { w.with(func() { text = w.sources[tenant] }); return text },
		List: func(tenant string) (mailboxes.List, func(string) bool) {
			return mailboxes.List{Index: &w.index, Tenant: tenant, Owns: school.Owns}, school.Reserved
		},
		Save: func(_ context.Context, plan *mailboxes.Plan) error {
			w.mu.Lock()
			defer w.mu.Unlock()
			if w.unsaved {
				return errors.New("no store answers")
			}
			w.saves++
			apply(&w.index, plan)
			return nil
		},
		Dial: func(ctx context.Context, address string) (net.Conn, error) {
			if address != "dc.test:636" {
				silent, _ := net.Pipe()
				return silent, nil
			}
			w.mu.Lock()
			defer w.mu.Unlock()
			if w.readings[name]++; w.down {
				return nil, errors.New("connection refused")
			}
			return serve(ctx, address)
		},
		Ready: func() bool { return true }, Pods: p, Log: slog.New(slog.DiscardHandler),
	})
	w.with(func() { w.pods = append(w.pods, p) })
	ctx, cancel := context.WithCancel(w.t.Context())
	var running sync.WaitGroup
	running.Go(func() { p.Run(ctx) })
	p.kill = func() {
		w.with(func() { w.pods = slices.DeleteFunc(w.pods, func(q *pod) bool { return q == p }) })
		cancel()
		running.Wait()
	}
	w.t.Cleanup(p.kill)
	return p
}

func (p *pod) others() (all []*pod) {
	p.w.with(func() { all = slices.DeleteFunc(slices.Clone(p.w.pods), func(q *pod) bool { return q == p }) })
	return all
}

func (p *pod) Members() (all []cluster.Member) {
	for _, q := range append([]*pod{p}, p.others()...) {
		all = append(all, cluster.Member{Name: q.name, State: cluster.Ready})
	}
	return all
}

func (p *pod) Handle(_ byte, f func(context.Context, []byte) []byte) { p.handler = f }

func (p *pod) Call(ctx context.Context, _ byte, body []byte, _ ...string) iter.Seq2[cluster.Member, []byte] {
	return func(yield func(cluster.Member, []byte) bool) {
		for _, q := range p.others() {
			var answer []byte
			if q.handler != nil {
				answer = q.handler(ctx, body)
			}
			if !yield(cluster.Member{Name: q.name}, answer) {
				return
			}
		}
	}
}

func (p *pod) trusts() bool {
	_, current := p.Reading("school", p.w.index.Sum("school"))
	return current
}

// count returns the readings since its last call.
func (w *world) count() (readings map[string]int) {
	w.with(func() { readings, w.readings = w.readings, map[string]int{} })
	return readings
}

func TestNewIDsWaitForAnAdmin(t *testing.T) {
	for _, c := range []struct {
		before, after, firstID int
		want                   string
	}{
		{60, 60, 100, "60 mailboxes have new IDs"},
		{8, 8, 100, "8 mailboxes have new IDs"},
		{8, 7, 100, "7 mailboxes have new IDs, and it lacks 1 of the mailboxes and addresses that it had"},
		{2, 2, 100, ""},
		// Each has a colleague's address now, and must not be taken for that colleague meanwhile.
		{60, 60, 2, ""},
	} {
		smtptest.Bubble(t, func(t *testing.T) {
			w := newWorld(t)
			w.pupils, w.firstID = c.before, 1
			p := w.start("a")
			time.Sleep(time.Minute)
			w.with(func() { w.pupils, w.firstID = c.after, c.firstID })
			for i, want := range []string{c.want, c.want, "", ""} {
				o, err := p.Sync(t.Context(), "school", i == 2)
				if got, _, _ := strings.Cut(o.Error, "."); err != nil || got != want || o.Doubted != (want != "") {
					t.Errorf("%v, sync %d: %q, %v", c, i, o.Error, err)
				}
			}
		})
	}
}

func TestOnePodReads(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		w := newWorld(t)
		pods := map[string]*pod{"a": w.start("a"), "b": w.start("b"), "c": w.start("c")}
		if pods["a"].trusts() {
			t.Error("trusted before any reading")
		}
		for len(pods) > 0 {
			time.Sleep(3 * defaultEvery)
			readings := w.count()
			reader := slices.Collect(maps.Keys(readings))[0]
			if len(readings) != 1 || readings[reader] != 3 || w.saves != 1 {
				t.Fatalf("%d pods: readings %v, %d saves", len(pods), readings, w.saves)
			}
			for name, p := range pods {
				if !p.trusts() || len(p.Problems()) > 0 {
					t.Errorf("%s does not trust the reading of %s: %v", name, reader, p.Problems())
				}
			}
			if _, current := pods[reader].Reading("school", 1); current {
				t.Error("trusted by a pod that has other entries")
			}
			pods[reader].kill()
			delete(pods, reader)
		}
	})
}

func TestNewPodLearnsAndOlderPodIsPassedOver(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		w := newWorld(t)
		for i := range 20 { // one of them is before the new pods in the line
			if old := fmt.Sprint("old", i); place(shard.Pods{"a", old}, "school") == 1 && len(w.pods) == 0 {
				w.pods = append(w.pods, &pod{w: w, name: old})
			}
		}
		a := w.start("a")
		if time.Sleep(standIn - time.Second); len(w.count()) > 0 {
			t.Error("read out of turn")
		}
		time.Sleep(3 * time.Second)
		b := w.start("b")
		if time.Sleep(2 * time.Second); !a.trusts() || !b.trusts() || w.count()["b"] > 0 {
			t.Errorf("trusted: %t, %t", a.trusts(), b.trusts())
		}
	})
}

func TestFailuresEndTheTrust(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		w := newWorld(t)
		a, b := w.start("a"), w.start("b")
		list := mailboxes.List{Index: &w.index, Tenant: "school", Owns: school.Owns}
		for _, c := range []struct {
			change  func()
			problem string
			size    int
		}{
			{func() {}, "", 20},
			{func() { w.down = true }, "The directory of school cannot be read: connect to dc.test:636: connection refused", 20},
			{func() { w.down, w.pupils = false, 0 }, "not applied, so no mailbox is removed: the filter finds no entry", 20},
			{func() { w.pupils, w.unsaved = 21, true }, "save the sync: no store answers", 20},
			{func() { w.unsaved = false }, "", 21},
			{func() { w.pupils = 5 }, "it lacks 16", 21},
		} {
			w.with(c.change)
			time.Sleep(defaultEvery + 2*time.Second)
			for _, p := range []*pod{a, b} {
				var gauges strings.Builder
				p.WriteGauges(&gauges)
				problems, works := p.Problems(), c.problem == ""
				if p.trusts() != works || (len(problems) == 0) != works || !strings.Contains(fmt.Sprint(problems), c.problem) || list.Size() != c.size ||
					strings.Contains(gauges.String(), "sluice_directories_failing 0") != works {
					t.Errorf("%q: trusted %t, %d addresses, %v\n%s", c.problem, p.trusts(), list.Size(), problems, &gauges)
				}
			}
		}
		if o, err := a.Sync(t.Context(), "school", true); err != nil || o.Removed != 16 || !b.trusts() {
			t.Errorf("with force: %+v, %v", o, err)
		}
		if _, err := a.Sync(t.Context(), "clinic", false); !errors.Is(err, ErrNone) {
			t.Errorf("without a directory: %v", err)
		}
		w.with(func() { w.sources["school"] = sourceAt("ldaps://other.test").Text() })
		if a.trusts() {
			t.Error("a reading with other settings is trusted")
		}
	})
}

func TestSuccessDoesNotCountForEver(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		p := newWorld(t).start("a")
		time.Sleep(time.Second)
		p.kill()
		if time.Sleep(defaultEvery + overdue); p.trusts() || !strings.Contains(fmt.Sprint(p.Problems()), "not been read in time") {
			t.Errorf("trusted %t, %v", p.trusts(), p.Problems())
		}
	})
}

func TestHangingDirectoriesDelayNoOther(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		w := newWorld(t)
		hanging := (&Source{URL: "ldap://hangs.test", Base: "dc=test"}).Text()
		for i := range 200 {
			w.sources[fmt.Sprint("tenant", i)] = hanging
		}
		p := w.start("a")
		if time.Sleep(answerTime / 2); !p.trusts() {
			t.Error("not read before the first of the others has failed")
		}
		time.Sleep(answerTime + time.Second)
		if problems := p.Problems(); len(problems) != maxProblems+1 || !strings.Contains(problems[0].What, "no answer within 30 s") ||
			!strings.HasPrefix(problems[maxProblems].Remedy, "180 more") {
			t.Errorf("%v", problems)
		}
	})
}
