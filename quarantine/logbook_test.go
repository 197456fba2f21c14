package quarantine

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"sluice/cluster"
	"sluice/cluster/seal"
	"sluice/cluster/store"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/test/smtptest"
	"sluice/test/storetest"
	"sluice/tracking"
)

// A fleet is a world whose pods call each other, and can be killed. Its held mail outlives them.
type fleet struct {
	*world
	stores []store.Store
	room   int // Config.Registers
	expect int // number of pods that there should be

	// world.mu guards these.
	handlers map[string]func(context.Context, []byte) []byte
	mail     []tracking.Outcome // the oldest first
	hidden   string             // subject of mail that only a silent pod has
	counts   map[string]int     // digests by reader
}

func inFleet(t *testing.T, f func(t *testing.T, w *fleet)) {
	t.Helper()
	smtptest.Bubble(t, func(t *testing.T) { f(t, newFleet(t, time.Now)) })
}

func newFleet(t *testing.T, now func() time.Time) *fleet {
	w := &fleet{world: newWorld(t, now), handlers: map[string]func(context.Context, []byte) []byte{}, counts: map[string]int{}}
	w.pods, w.room = nil, 1 // registers must not hide a fault of the logbook
	return w
}

// hold adds a held message for each mailbox.
func (w *fleet) hold(subject string, mailboxes ...string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, m := range mailboxes {
		w.mail = append(w.mail, tracking.Outcome{
			Time: w.now(), From: "info@partner.test", Verdict: "held", To: []tracking.Recipient{{Address: m, Code: 250}},
			Hold: policy.HoldKey("info@partner.test", subject), Subject: subject,
		})
	}
}

func mailboxes(n int) (all []string) {
	for i := range n {
		all = append(all, fmt.Sprintf("u%d@school.test", i))
	}
	return all
}

// Search implements Mail.
func (w *fleet) Search(_ context.Context, q tracking.Query) (r tracking.Result, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, o := range slices.Backward(w.mail) {
		if !o.Time.Before(q.Since) && o.Subject != w.hidden {
			r.Mail = append(r.Mail, o)
		}
	}
	r.Pods = []tracking.Pod{{Name: "other", OK: w.hidden == ""}}
	return r, nil
}

// A fleetPod is one process. Once it is dead, nothing that it does has an effect.
type fleetPod struct {
	podView
	fleet *fleet
	dead  atomic.Bool
	stop  func()
}

func (p *fleetPod) Expected() int { return p.fleet.expect }

func (p *fleetPod) Handle(_ byte, f func(context.Context, []byte) []byte) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.fleet.handlers[p.pod] = f
}

func (p *fleetPod) Call(ctx context.Context, _ byte, body []byte, to ...string) iter.Seq2[cluster.Member, []byte] {
	return func(yield func(cluster.Member, []byte) bool) {
		for _, name := range to {
			p.mu.Lock()
			f := p.fleet.handlers[name]
			p.mu.Unlock()
			var answer []byte
			if f != nil && !p.dead.Load() {
				answer = f(ctx, body)
			}
			if !yield(cluster.Member{Name: name}, answer) {
				return
			}
		}
	}
}

// deliver hands a digest to a server that has it at once, and answers after world.slow.
func (p *fleetPod) deliver(_ context.Context, _, to policy.Mailbox, message []byte) wire.Reply {
	if p.dead.Load() {
		return wire.Reply{}
	}
	p.mu.Lock()
	address := to.Local + "@" + to.Domain
	if p.fleet.counts[address]++; len(p.sent) < 100 {
		p.sent = append(p.sent, sentMail{p.pod, address, string(message), p.now()})
	}
	p.mu.Unlock()
	time.Sleep(p.slow)
	return wire.Reply{Code: 250}
}

// A gate is a store that fails while closed is set.
type gate struct {
	store.Store
	closed *atomic.Bool
	only   string // the one method that fails; "": all
}

func (g gate) check(method string) error {
	if g.closed.Load() && (g.only == "" || g.only == method) {
		return errors.New("down")
	}
	return nil
}

func (g gate) Put(ctx context.Context, name string, data []byte) error {
	if err := g.check("Put"); err != nil {
		return err
	}
	return g.Store.Put(ctx, name, data)
}

func (g gate) Get(ctx context.Context, name string) ([]byte, error) {
	if err := g.check("Get"); err != nil {
		return nil, err
	}
	return g.Store.Get(ctx, name)
}

func (g gate) List(ctx context.Context, prefix, after string) ([]string, error) {
	if err := g.check("List"); err != nil {
		return nil, err
	}
	return g.Store.List(ctx, prefix, after)
}

func (g gate) ListPage(ctx context.Context, prefix, after string, limit int) ([]string, error) {
	if err := g.check("List"); err != nil {
		return nil, err
	}
	return store.ListPage(ctx, g.Store, prefix, after, limit)
}

func (g gate) Delete(ctx context.Context, name string) error {
	if err := g.check("Delete"); err != nil {
		return err
	}
	return g.Store.Delete(ctx, name)
}

// join adds a pod to the members. The first one remembers nothing but what stores have.
func (w *fleet) join(name string) *fleetPod {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.pods) == 0 {
		w.notes, w.began = map[[16]byte][]byte{}, w.now()
	}
	w.pods = append(w.pods, name)
	return &fleetPod{podView: podView{w.world, name}, fleet: w}
}

func (p *fleetPod) config() Config {
	var stores []store.Store
	for _, s := range p.fleet.stores {
		stores = append(stores, gate{Store: s, closed: &p.dead})
	}
	return Config{
		Site: p.world, Mail: p.fleet, Records: p.book, Pods: p, Stores: store.NewSet(stores...), Registers: p.fleet.room,
		Keys: seal.New([]byte("secret")), Now: p.now, Log: slog.New(slog.DiscardHandler), Deliver: p.deliver,
	}
}

func (w *fleet) start(name string) *fleetPod {
	p := w.join(name)
	return w.run(p, New(p.config()))
}

func (w *fleet) run(p *fleetPod, d *Desk) *fleetPod {
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { d.Run(ctx) })
	p.stop = func() {
		cancel()
		running.Wait()
		p.part()
	}
	w.t.Cleanup(p.stop)
	return p
}

func (p *fleetPod) part() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.pods = slices.DeleteFunc(p.pods, func(name string) bool { return name == p.pod })
	delete(p.fleet.handlers, p.pod)
}

func (p *fleetPod) kill() {
	p.dead.Store(true)
	p.part()
	p.stop()
}

// wantEach checks that n mailboxes got a digest since the last call, and at most twice of them a second one.
func (w *fleet) wantEach(what string, n, twice int) {
	w.t.Helper()
	w.mu.Lock()
	defer w.mu.Unlock()
	sum := 0
	for _, count := range w.counts {
		sum += count
	}
	if len(w.counts) != n || sum > n+twice {
		w.t.Errorf("%s: %d digests for %d mailboxes, want one each for %d, and at most %d more", what, sum, len(w.counts), n, twice)
	}
	clear(w.counts)
}

// wantPartly checks that a round is under way.
func (w *fleet) wantPartly(n int) {
	w.t.Helper()
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.counts) == 0 || len(w.counts) > n*3/4 {
		w.t.Fatalf("%d of %d digests have left: this is not the middle of a round", len(w.counts), n)
	}
}

func (w *fleet) objects() []string {
	names, _ := w.stores[0].List(context.Background(), pagePrefix, "")
	return names
}

func TestMoreMailboxesThanRegisters(t *testing.T) {
	inFleet(t, func(t *testing.T, w *fleet) {
		w.stores, w.room, w.slow = []store.Store{storetest.NewMemory("disk")}, 1000, time.Second
		w.start("pod-1")
		until(t, "1 07:00")
		w.hold("offer", mailboxes(1200)...)
		until(t, "1 08:00")
		time.Sleep(30500 * time.Millisecond)
		w.wantPartly(1200)
		w.start("pod-2")
		until(t, "1 08:25")
		w.wantEach("with a pod that starts just after their time", 1200, 0)
		if len(w.notes) > 0 {
			t.Errorf("%d registers, though not all mailboxes can have one", len(w.notes))
		}
		if n := len(w.objects()); n > 6 {
			t.Errorf("%d objects for 2,400 keys", n)
		}
	})
}

// BenchmarkDigests sends the digests of 20,000 mailboxes. A pod that starts after that sends none.
func BenchmarkDigests(b *testing.B) {
	for b.Loop() {
		now, sent := at("15 07:00"), atomic.Int64{}
		w := newFleet(nil, func() time.Time { return now })
		w.stores = []store.Store{storetest.NewMemory("disk")}
		w.hold("offer", mailboxes(20_000)...)
		for _, name := range []string{"pod-1", "pod-2"} {
			p := w.join(name)
			c := p.config()
			c.Deliver = func(context.Context, policy.Mailbox, policy.Mailbox, []byte) wire.Reply {
				sent.Add(1)
				return wire.Reply{Code: 250}
			}
			d := New(c)
			for _, clock := range []string{"15 07:00", "15 08:00", "15 08:10"} {
				now = at(clock)
				d.round(b.Context(), now)
			}
			p.part()
			now = at("15 07:00")
		}
		if sent.Load() != 20_000 {
			b.Fatalf("%d digests", sent.Load())
		}
	}
}

func TestPodLeavesInARound(t *testing.T) {
	for _, c := range []struct {
		name         string
		store, other bool
		leave        func(*fleetPod)
		twice        int
	}{
		{"killed, beside another pod", false, true, (*fleetPod).kill, sendersAtOnce},
		{"killed, with a store", true, false, (*fleetPod).kill, sendersAtOnce},
		{"stopped, beside another pod", false, true, func(p *fleetPod) { p.stop() }, 0},
		{"stopped, with a store", true, false, func(p *fleetPod) { p.stop() }, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			inFleet(t, func(t *testing.T, w *fleet) {
				if w.slow = time.Second; c.store {
					w.stores = []store.Store{storetest.NewMemory("disk")}
				}
				first := w.start("pod-1")
				if c.other {
					w.start("pod-2")
				}
				w.hold("offer", mailboxes(200)...)
				until(t, "1 08:00")
				time.Sleep(4500 * time.Millisecond)
				w.wantPartly(200)
				if c.leave(first); !c.other {
					w.start("pod-3")
				}
				until(t, "1 08:05")
				w.wantEach("that day", 200, c.twice)
				w.hold("offer", mailboxes(200)...) // the senders try again
				until(t, "2 12:00")
				w.wantEach("the next day", 0, 0)
			})
		})
	}
}

// Each pod is replaced before its successor has had a round.
func TestRollingUpdateKeepsTheLogbook(t *testing.T) {
	inFleet(t, func(t *testing.T, w *fleet) {
		old := w.start("pod-1")
		w.hold("offer", ann, tom)
		until(t, "1 08:05")
		w.wantEach("before", 2, 0)
		next := w.join("pod-2")
		d := New(next.config())
		old.stop()
		if end := d.round(t.Context(), time.Now()); end != finished {
			t.Errorf("the round ends with %d", end)
		}
		w.wantEach("after", 0, 0)
	})
}

func TestPodThatWasDownSendsLateAndOnce(t *testing.T) {
	for _, back := range []string{"1 08:01", "1 15:00", "4 15:00"} {
		inFleet(t, func(t *testing.T, w *fleet) {
			w.stores = []store.Store{storetest.NewMemory("disk")}
			first := w.start("pod-1")
			until(t, "1 07:00")
			w.hold("offer", ann, tom)
			first.kill()
			until(t, back)
			second := w.start("pod-2")
			time.Sleep(time.Minute)
			w.want("at its start", back+" ann, "+back+" tom")
			second.kill()
			w.start("pod-3")
			until(t, "6 12:00")
			w.want("after another kill", "")
		})
	}
}

func TestNewPodLooksForOthersFirst(t *testing.T) {
	inFleet(t, func(t *testing.T, w *fleet) {
		w.expect = 2
		w.hold("offer", ann, tom)
		until(t, "1 07:59")
		time.Sleep(50 * time.Second)
		w.start("pod-1")
		time.Sleep(aloneWait - time.Second)
		w.wantEach("while the other may still be found", 0, 0)
		until(t, "1 08:01")
		w.wantEach("without it", 2, 0)
	})
}

// A store that was filled by a version without a logbook does not say which digests were sent.
func TestFirstStartSendsNothingLate(t *testing.T) {
	inFleet(t, func(t *testing.T, w *fleet) {
		w.stores = []store.Store{storetest.NewMemory("disk")}
		w.hold("offer", ann, tom)
		until(t, "1 08:05")
		w.start("pod-1")
		w.hold("photos", tom)
		until(t, "1 09:00")
		w.hold("offer", ann, tom) // their first attempts will be out of reach
		until(t, "3 07:30")
		w.hold("offer", ann, tom)
		until(t, "5 12:00")
		if len(w.sent) != 1 || strings.Contains(w.sent[0].text, "offer") {
			t.Errorf("%d digests, or one with the old message", len(w.sent))
		}
		w.want("only what came later", "2 08:00 tom")
	})
}

func TestNothingIsSentThatCannotBeRecorded(t *testing.T) {
	for _, method := range []string{"", "Put", "Get", "List"} {
		t.Run("fails: "+method, func(t *testing.T) {
			inFleet(t, func(t *testing.T, w *fleet) {
				var down atomic.Bool
				w.stores = []store.Store{gate{storetest.NewMemory("disk"), &down, method}}
				first := w.start("pod-1")
				w.hold("offer", ann, tom)
				until(t, "1 07:00")
				first.kill()
				down.Store(true)
				second := w.start("pod-2")
				until(t, "1 13:00")
				w.want("while the store fails", "")
				down.Store(false)
				until(t, "1 13:15")
				w.wantEach("when it is back", 2, 0)
				second.kill()
				w.start("pod-3")
				until(t, "2 12:00")
				w.wantEach("after a kill", 0, 0)
			})
		})
	}
}

func TestStoreFailsInARound(t *testing.T) {
	for _, pods := range []int{1, 2} {
		inFleet(t, func(t *testing.T, w *fleet) {
			var down atomic.Bool
			w.stores, w.slow = []store.Store{gate{storetest.NewMemory("disk"), &down, "Put"}}, time.Second
			var all []*fleetPod
			for i := range pods {
				all = append(all, w.start(fmt.Sprint("pod-", i)))
			}
			w.hold("offer", mailboxes(200)...)
			until(t, "1 08:00")
			time.Sleep(2500 * time.Millisecond)
			down.Store(true)
			until(t, "1 08:05")
			if pods == 1 {
				w.wantPartly(200)
			} else {
				w.wantEach("pods record for each other", 200, 0)
			}
			down.Store(false)
			until(t, "1 08:15")
			for _, p := range all {
				p.dead.Store(true)
			}
			for _, p := range all {
				p.kill()
			}
			w.start("pod-9")
			until(t, "1 12:00")
			w.wantEach("the store has caught up", 200*(2-pods), 0)
		})
	}
}

func TestMailThatASearchMissedIsListedLater(t *testing.T) {
	for _, registers := range []int{1, 100} {
		inFleet(t, func(t *testing.T, w *fleet) {
			w.room, w.hidden = registers, "photos"
			w.start("pod-1")
			w.hold("photos", ann, tom)
			w.hold("offer", ann)
			w.hold("bikes", "jo@school.test")
			until(t, "1 08:35")
			w.mu.Lock()
			w.hidden = ""
			w.mu.Unlock()
			until(t, "1 12:00")
			w.want("one each", "1 08:30 ann, 1 08:30 jo, 1 08:36 tom")
			until(t, "2 12:00")
			if len(w.sent) != 1 || !strings.Contains(w.sent[0].text, "photos") || strings.Contains(w.sent[0].text, "offer") {
				t.Errorf("%d digests, or one with the wrong messages", len(w.sent))
			}
			w.want("what was missing", "2 08:00 ann")
		})
	}
}

// A pod that has never answered may have sent digests, or be sending them.
func TestDigestsWaitForAPodThatNeverAnswers(t *testing.T) {
	inFleet(t, func(t *testing.T, w *fleet) {
		mute := w.join("pod-0")
		w.start("pod-1")
		w.hold("offer", mailboxes(100)...)
		until(t, "1 08:05")
		w.wantEach("beside it", 0, 0)
		mute.part()
		until(t, "1 08:10")
		w.wantEach("once it has gone", 100, 0)
	})
}

func TestDamagedPageStopsNoDigests(t *testing.T) {
	inFleet(t, func(t *testing.T, w *fleet) {
		w.stores = []store.Store{storetest.NewMemory("eu"), storetest.NewMemory("us")}
		pod := w.start("pod-0")
		w.hold("offer", ann, tom)
		until(t, "1 09:00")
		w.wantEach("at first", 2, 0)
		for i, want := range []int{0, 2} { // the copy in one store, then both
			pod.kill()
			names := w.objects()
			if err := w.stores[i].Put(t.Context(), names[len(names)-1], []byte("half")); err != nil {
				t.Fatal(err)
			}
			pod = w.start(fmt.Sprint("pod-", i+1))
			time.Sleep(time.Minute)
			w.wantEach(fmt.Sprint(i+1, " damaged"), want, 0)
		}
	})
}

func TestOldPagesAreDeleted(t *testing.T) {
	inFleet(t, func(t *testing.T, w *fleet) {
		w.stores = []store.Store{storetest.NewMemory("disk")}
		first := w.start("pod-1")
		w.hold("offer", ann, tom)
		until(t, "20 07:00")
		if names := w.objects(); len(names) != 1 {
			t.Errorf("objects: %q, want the newest alone", names)
		}
		w.got()
		w.hold("photos", ann)
		first.kill()
		until(t, "20 15:00")
		w.start("pod-2")
		until(t, "20 16:00")
		w.want("it still says since when digests are recorded", "20 15:00 ann")
	})
}

func TestFullLogbook(t *testing.T) {
	var l logbook
	l.add(at("10 08:00"), make([]uint64, maxKeys))
	if l.expire(at("15 08:00"), listed) {
		t.Error("pages were dropped that a round may need")
	}
	if !l.expire(at("17 08:00"), listed) || l.size < maxKeys/2 {
		t.Errorf("%d keys are left", l.size)
	}
}

// Pods with different views of the crew run rounds at once, without virtual time for the race detector.
func TestRoundsOfJoiningPods(t *testing.T) {
	now := at("15 07:00")
	w := newFleet(t, func() time.Time { return now })
	w.stores = []store.Store{storetest.NewMemory("disk")}
	first := New(w.join("pod-0").config())
	w.hold("offer", mailboxes(100)...)
	now = at("15 08:00")
	desks := []*Desk{first}
	var running sync.WaitGroup
	running.Go(func() { first.round(t.Context(), now) })
	for i := range 3 {
		d := New(w.join(fmt.Sprint("pod-", i+1)).config())
		desks = append(desks, d)
		running.Go(func() { d.round(t.Context(), now) })
	}
	running.Wait()
	for _, d := range desks {
		d.round(t.Context(), now)
	}
	w.wantEach("four pods", 100, 0)
}

func TestPageFormat(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 200 {
		p := page{id: random.Uint64(), begun: time.Unix(int64(random.Uint32()), 0), since: time.Unix(int64(random.Uint32()), 0)}
		for range random.IntN(pageKeys + 1) {
			p.keys = append(p.keys, random.Uint64())
		}
		b := p.append(nil)
		got, err := readPage(b)
		if err != nil || got.name() != p.name() || !got.since.Equal(p.since) || !slices.Equal(got.keys, p.keys) {
			t.Fatalf("%s is read as %s: %v", p.name(), got.name(), err)
		}
		for _, bad := range [][]byte{b[:random.IntN(len(b))], append(b, 0), append([]byte{pageFormat + 1}, b[1:]...)} {
			if _, err := readPage(bad); err == nil {
				t.Fatalf("%d of the %d bytes of %s pass", len(bad), len(b), p.name())
			}
		}
	}
}

func FuzzPage(f *testing.F) {
	f.Add((&page{id: 1, begun: at("15 08:00"), since: at("14 08:00"), keys: []uint64{2, 3}}).append(nil))
	f.Fuzz(func(t *testing.T, b []byte) {
		if p, err := readPage(b); err == nil && !slices.Equal(p.append(nil), b) {
			t.Errorf("%x is written as %x", b, p.append(nil))
		}
	})
}

func TestRoundsListOnlyRecentPages(t *testing.T) {
	inFleet(t, func(t *testing.T, w *fleet) {
		s := storetest.NewFaulty("disk")
		w.stores = []store.Store{s}
		for i := range 3 {
			w.start(fmt.Sprint("pod-", i))
		}
		var names []int
		for day := 1; day <= 11; day++ {
			before := s.Listed()
			w.hold(fmt.Sprint("offer ", day), mailboxes(12)...)
			until(t, fmt.Sprint(day, " 12:00"))
			w.wantEach("that day", 12, 0)
			names = append(names, s.Listed()-before)
		}
		if names[10] > names[1]*3/2 {
			t.Errorf("names listed by day: %v", names)
		}
	})
}
