package stats

import (
	"context"
	"fmt"
	"iter"
	"log/slog"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"sluice/cluster"
	"sluice/cluster/numbering"
	"sluice/cluster/seal"
	"sluice/cluster/store"
	"sluice/test/smtptest"
	"sluice/test/storetest"
)

const today, thisMonth = "2026-12-26", "2026-12"

// A world is some pods with a clock that tests move, and with as many stores as they want.
type world struct {
	t      testing.TB
	now    time.Time
	stores []*storetest.Faulty
	pods   []*testPod
}

type testPod struct {
	*compactor
	w      *world
	name   string
	silent bool
}

func newWorld(t testing.TB, stores int) *world {
	w := &world{t: t, now: time.Date(2026, 12, 26, 12, 0, 0, 0, time.UTC)}
	for i := range stores {
		w.stores = append(w.stores, storetest.NewFaulty(fmt.Sprint("store-", i)))
	}
	return w
}

func (w *world) start() *testPod {
	p := &testPod{w: w, name: fmt.Sprint("pod-", len(w.pods))}
	var stores []store.Store
	for _, s := range w.stores {
		stores = append(stores, s)
	}
	p.compactor = &compactor{Counter: New(Config{
		Stores: store.NewSet(stores...), Keys: seal.New([]byte("secret")), Pods: p, Now: func() time.Time { return w.now }, Log: slog.New(slog.DiscardHandler),
	})}
	w.pods = append(w.pods, p)
	return p
}

func (p *testPod) kill() {
	p.w.pods = slices.DeleteFunc(p.w.pods, func(other *testPod) bool { return other == p })
}

func (p *testPod) Handle(byte, func(context.Context, []byte) []byte) {}

func (p *testPod) Call(ctx context.Context, kind byte, body []byte, to ...string) iter.Seq2[cluster.Member, []byte] {
	return func(yield func(cluster.Member, []byte) bool) {
		for _, other := range p.w.pods {
			var answer []byte
			if other == p || len(to) > 0 && !slices.Contains(to, other.name) {
				continue
			}
			if !other.silent && kind == numbering.BatchesCall {
				answer = other.takeBatches(ctx, body)
			} else if !other.silent {
				answer = other.answerCall(ctx, body)
			}
			if !yield(cluster.Member{Name: other.name}, answer) {
				return
			}
		}
	}
}

// save counts a message and writes it.
func (p *testPod) save(tenant string) {
	p.w.t.Helper()
	p.AddOne(tenant, Delivered)
	if err := p.Flush(p.w.t.Context()); err != nil {
		p.w.t.Fatal(err)
	}
}

func (p *testPod) rounds(n int) {
	p.w.t.Helper()
	for range n {
		if err := p.compact(p.w.t.Context()); err != nil {
			p.w.t.Fatal(err)
		}
	}
}

func (p *testPod) delivered(period, tenant string) (int64, Result) {
	r := p.Read(p.w.t.Context(), []string{period}, Selection{Tenant: tenant})
	return r.Tables[period].rowOf(tenant).Counts[Delivered], r
}

// want checks the day and the month, and that nothing is said to be missing.
func (p *testPod) want(tenant string, want int64) {
	p.w.t.Helper()
	for _, period := range []string{today, thisMonth} {
		if n, r := p.delivered(period, tenant); n != want || r.Lost || r.Silent != nil {
			p.w.t.Fatalf("%q in %s: %d, want %d; lost %v, silent %q", tenant, period, n, want, r.Lost, r.Silent)
		}
	}
}

func TestWithoutStores(t *testing.T) {
	w := newWorld(t, 0)
	w.now = w.now.AddDate(0, 0, -1)
	a := w.start()
	a.save("school")
	w.now = w.now.AddDate(0, 0, 1)
	b := w.start()
	a.save("school")
	b.AddOne("school", Delivered)
	b.AddOne("club", Delivered)
	for ask, want := range map[[2]string]int64{{today, "school"}: 2, {today, All}: 3, {thisMonth, "school"}: 3, {"2026-11", All}: 0, {today, ""}: 0} {
		if n, r := a.delivered(ask[0], ask[1]); n != want || !r.Since.Equal(w.now) {
			t.Errorf("%q: %d since %v, want %d", ask, n, r.Since, want)
		}
	}
	b.silent = true
	if n, r := a.delivered(today, All); n != 1 || !slices.Equal(r.Silent, []string{"pod-1"}) {
		t.Errorf("%d, silent %q", n, r.Silent)
	}
}

// Pods count, write, compact, stop and start in any order, while writes fail that have arrived.
func TestNothingCountsTwice(t *testing.T) {
	for seed := range uint64(20) {
		random, w := rand.New(rand.NewPCG(seed, 1)), newWorld(t, 1)
		w.start()
		w.start()
		w.start()
		var want int64
		for range 150 {
			switch p := w.pods[random.IntN(3)]; random.IntN(10) {
			case 0, 1, 2:
				p.AddOne("school", Delivered)
				want++
			case 3, 4:
				_ = p.Flush(t.Context())
			case 5: // the store has the batch, and its answer is lost
				p.closeBatches()
				if name, rows := p.nextUnstored(); rows != nil {
					_ = p.objects.Put(t.Context(), name.String(), (&object{rows: rows}).encode(), 1)
				}
			case 6, 7, 8:
				p.rounds(1)
			case 9:
				p.save("school")
				want++
				p.kill()
				w.start()
			}
			w.pods[random.IntN(3)].want("school", want)
		}
	}
}

// Two pods make a sum from the same one, of different batches.
func TestRivalSums(t *testing.T) {
	for range 8 { // either may win
		w := newWorld(t, 1)
		a, b := w.start(), w.start()
		a.save("school")
		a.rounds(1)
		first := map[string][]byte{}
		for _, name := range w.stores[0].Names(folder + "sum") {
			first[name], _ = w.stores[0].Get(t.Context(), name)
			_ = w.stores[0].Delete(t.Context(), name)
		}
		b.save("school")
		b.rounds(1)
		for name, data := range first {
			_ = w.stores[0].Put(t.Context(), name, data)
		}
		a.kill()
		for range 4 {
			b.rounds(1)
			b.want("school", 2)
		}
		if names := w.stores[0].Names(folder); len(names) != 2 {
			t.Fatalf("left: %q", names)
		}
	}
}

func TestIdlePodWritesNothing(t *testing.T) {
	w := newWorld(t, 1)
	p := w.start()
	for range 50 {
		p.save("school")
	}
	p.rounds(2)
	s := w.stores[0]
	puts := s.Requests("put")
	p.rounds(3)
	if err := p.Flush(t.Context()); err != nil || puts != 52 || s.Requests("put") != puts || len(s.Names(folder)) != 2 || p.size != 0 {
		t.Errorf("%v, %d writes, then %d; %d bytes in memory; objects %q", err, puts, s.Requests("put"), p.size, s.Names(folder))
	}
	for _, name := range s.Names(folder) {
		if data, _ := s.Get(t.Context(), name); strings.Contains(string(data), "school") {
			t.Errorf("%s is not sealed", name)
		}
	}
}

// A slowStore takes time for each request, so that the rounds of pods can overlap. It counts the names that it lists.
type slowStore struct {
	*storetest.Faulty
	listed *atomic.Int64
}

func (s slowStore) List(ctx context.Context, prefix, after string) ([]string, error) {
	names, err := s.Faulty.List(ctx, prefix, after)
	s.listed.Add(int64(len(names)))
	time.Sleep(time.Millisecond)
	return names, err
}

func TestRequestsGrowWithThePods(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		const pods, batches = 16, 90
		s := slowStore{storetest.NewFaulty("eu"), new(atomic.Int64)}
		ctx, cancel := context.WithCancel(t.Context())
		var running sync.WaitGroup
		var all []*Counter
		for range pods {
			c := New(Config{Stores: store.NewSet(s), Keys: seal.New([]byte("secret"))})
			all = append(all, c)
			running.Go(func() { c.Run(ctx) })
		}
		for range batches {
			for _, c := range all {
				c.AddOne("school", Delivered)
			}
			time.Sleep(30 * time.Second)
		}
		time.Sleep(4 * compactEvery)
		cancel()
		running.Wait()
		// Each batch is read and deleted once. Each pod reads the sums, and lists all in its first and last rounds.
		if gets, deletes, listed := s.Requests("get"), s.Requests("delete"), s.listed.Load(); gets > 2*pods*batches || deletes > 2*pods*batches || listed > 12*pods*batches {
			t.Errorf("%d GET, %d DELETE and %d listed names for %d batches", gets, deletes, listed, pods*batches)
		}
		month := time.Now().Format(MonthLayout)
		for _, c := range all {
			if n := c.Read(t.Context(), []string{month}, Selection{Tenant: All}).Tables[month].rowOf(All).Counts[Delivered]; n != pods*batches || c.size != 0 {
				t.Errorf("%d are counted, and %d bytes in memory", n, c.size)
			}
		}
	})
}

func TestMonthsOutliveDays(t *testing.T) {
	w := newWorld(t, 1)
	began := w.now
	p := w.start()
	p.save("gone")
	p.rounds(1)
	p.save("gone")
	p.kill()
	w.now = w.now.AddDate(2, 0, 0)
	p = w.start()
	p.rounds(3)
	if n, r := p.delivered(thisMonth, "gone"); n != 2 || r.Lost || len(w.stores[0].Names(folder)) != 1 {
		t.Errorf("%d, %+v, objects %q", n, r, w.stores[0].Names(folder))
	}
	if _, r := p.delivered("2028-12", All); !r.Since.Equal(began) {
		t.Errorf("since %v", r.Since)
	}
}

func TestStoreFails(t *testing.T) {
	w := newWorld(t, 1)
	a, b := w.start(), w.start()
	w.stores[0].Set(storetest.Down)
	for range 20 {
		a.AddOne("school", Delivered)
		if a.Flush(t.Context()) == nil {
			t.Fatal("no error")
		}
	}
	if n, r := b.delivered(today, "school"); n != 20 || !slices.Equal(r.Silent, []string{"store-0"}) || r.Lost || b.compact(t.Context()) == nil {
		t.Errorf("%d, %+v", n, r)
	}
	w.stores[0].Set(nil)
	a.save("school")
	a.kill()
	b.want("school", 21)
	if names := w.stores[0].Names(folder); len(names) != 2 {
		t.Errorf("objects %q", names)
	}
}

func TestNewStoreGetsTheSums(t *testing.T) {
	w := newWorld(t, 1)
	p := w.start()
	p.save("school")
	p.rounds(2)
	p.kill()
	w.stores = append(w.stores, storetest.NewFaulty("new"))
	p = w.start()
	p.rounds(3)
	w.stores[0].Empty()
	w.start().want("school", 1)
}

func TestLossIsTold(t *testing.T) {
	for what, spoil := range map[string]func(s store.Store, name string) error{
		"deleted": func(s store.Store, name string) error { return s.Delete(t.Context(), name) },
		"damaged": func(s store.Store, name string) error { return s.Put(t.Context(), name, []byte("rubbish")) },
	} {
		w := newWorld(t, 1)
		p := w.start()
		for range 3 {
			p.save("school")
		}
		p.kill()
		if err := spoil(w.stores[0], w.stores[0].Names(folder)[1]); err != nil {
			t.Fatal(err)
		}
		p = w.start()
		for round := range 4 {
			if n, r := p.delivered(thisMonth, "school"); n != 2 || !r.Lost || r.Silent != nil {
				t.Errorf("%s, after %d rounds: %d, %+v", what, round, n, r)
			}
			_ = p.compact(t.Context())
		}
	}
}

func TestPagesOfManyTenants(t *testing.T) {
	w := newWorld(t, 1)
	a, b := w.start(), w.start()
	name := func(i int) string { return fmt.Sprintf("t%05d", i) }
	for i := range 2 * shardRows {
		a.AddOne(name(i), Delivered)
	}
	a.save("")
	a.rounds(1)
	for i := 1; i < 2*shardRows; i += 2 {
		b.AddOne(name(i), Delivered)
	}
	a.want(name(7), 2)
	seen := map[string]int64{}
	for from := 0; from < 2*shardRows; from += 1000 {
		table := a.Read(t.Context(), []string{thisMonth}, Selection{From: name(from), Limit: 1000}).Tables[thisMonth]
		for tenant, row := range table {
			seen[tenant] = row.Counts[Delivered]
		}
		if len(table) > 1001 {
			t.Fatalf("%d rows", len(table))
		}
	}
	for i := range 2 * shardRows {
		if seen[name(i)] != int64(1+i%2) {
			t.Fatalf("%s: %d", name(i), seen[name(i)])
		}
	}
	if seen[All] != 3*shardRows+1 {
		t.Errorf("all: %d", seen[All])
	}
}

// These bytes are version 1: stores have them for years.
func TestPackedRows(t *testing.T) {
	want := Table{"a": {Counts{Delivered: 1, Bytes: 300, SentRefused: 2}, map[string]Stops{"r": {3, 4, 5}}}}
	p := packed("\x01a\x19\x01\x00\x00\x00\x00\xac\x02" + strings.Repeat("\x00", 12) + "\x02\x01r\x03\x04\x05")
	got := Table{}
	if err := got.addPacked(p, everyRow); err != nil || !reflect.DeepEqual(got, want) || string(want.pack()) != string(p) {
		t.Errorf("%v, %+v, %q", err, got["a"], want.pack())
	}
	for cut := 1; cut < len(p); cut++ {
		if (Table{}).addPacked(p[:cut], everyRow) == nil {
			t.Errorf("no error for %d bytes", cut)
		}
	}
	random := rand.New(rand.NewPCG(1, 1))
	for range 2000 {
		changed := slices.Clone(p)
		changed[random.IntN(len(p))] = byte(random.Uint32())
		readAgain(t, changed)
	}
}

// Pods that do not know a kind keep it as a rule.
func TestKindsWithoutAPlace(t *testing.T) {
	want := Table{"a": {Counts: Counts{FromNew: 7}}}
	p := packed("\x01a\x34" + strings.Repeat("\x00", 19) + "\x1dsender.first (only a warning)\x00\x00\x07")
	got := Table{}
	if err := got.addPacked(p, everyRow); err != nil || !reflect.DeepEqual(got, want) || string(want.pack()) != string(p) {
		t.Errorf("%v, %+v, %q", err, got["a"], want.pack())
	}
}

// readAgain checks that rows which can be read are the same after packing them.
func readAgain(t *testing.T, p []byte) {
	first, second := Table{}, Table{}
	if len(p) > 1000 || first.addPacked(p, everyRow) != nil {
		return
	}
	if second.addPacked(first.pack(), everyRow) == nil && !reflect.DeepEqual(first, second) { // sums may overflow
		t.Errorf("%q changes", p)
	}
}

func FuzzPackedRows(f *testing.F) {
	f.Add([]byte(Table{"a": {Counts{1}, map[string]Stops{"r": {3, 4, 5}}}}.pack()))
	f.Fuzz(readAgain)
}

// BenchmarkTenants has 100,000 tenants, each with mail on each of 30 days.
func BenchmarkTenants(b *testing.B) {
	w := newWorld(b, 1)
	w.now = time.Date(2026, 11, 30, 12, 0, 0, 0, time.UTC)
	p := w.start()
	var names, days []string
	for i := range 100_000 {
		names = append(names, fmt.Sprintf("tenant-%06d", i))
	}
	e := Event{Counts: Counts{Delivered: 900, Refused: 200, Recipients: 1000, Bytes: 50e6}, Rule: "antivirus.infected", Stops: Stops{Refused: 200}}
	for range 30 {
		w.now = w.now.AddDate(0, 0, 1)
		days, e.Time = append(days, DayOf(w.now)), w.now
		for _, e.Tenant = range names {
			p.Add(&e)
		}
		p.save(names[0])
		p.rounds(1)
	}
	p.rounds(1)
	b.Run("overview", func(b *testing.B) {
		for b.Loop() {
			p.Read(b.Context(), days, Selection{Tenant: names[500]})
		}
	})
	b.Run("usage", func(b *testing.B) {
		for b.Loop() {
			p.Read(b.Context(), []string{thisMonth}, Selection{From: names[50_000], Limit: 101})
		}
	})
	b.Run("message", func(b *testing.B) {
		for i := 0; b.Loop(); i++ {
			e.Tenant = names[i*7919%len(names)]
			p.Add(&e)
		}
	})
}

func TestCountsOutlastStopsWithoutAStore(t *testing.T) {
	w := newWorld(t, 1)
	a, b, c := w.start(), w.start(), w.start()
	a.save("school")
	w.stores[0].Set(storetest.Down)
	for _, p := range []*testPod{a, b} {
		for range 2 { // a closed batch and an open one
			p.AddOne("school", Delivered)
			p.Flush(t.Context())
		}
		for range 2 { // as after a lost answer
			if !p.HandOver(t.Context()) {
				t.Fatal("no pod takes the counts")
			}
		}
		p.kill()
	}
	if c.HandOver(t.Context()) {
		t.Error("the last pod has handed its counts over")
	}
	if c.takeBatches(t.Context(), appendField(appendField([]byte{version}, []byte("journal/x")), []byte{1})) != nil {
		t.Error("a pod takes an object that is no batch")
	}
	w.stores[0].Set(nil)
	c.save("school")
	c.kill()
	w.start().want("school", 6)
}
