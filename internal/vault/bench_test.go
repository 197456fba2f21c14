package vault

import (
	"context"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"sluice/internal/testkit/storetest"
	"sluice/store"
)

// These benchmarks use messages of 50 kB with 2 kB of text. cpu-ms/op leaves out the time of the S3 servers.

func measureCPU() time.Duration {
	var u syscall.Rusage
	syscall.Getrusage(syscall.RUSAGE_SELF, &u)
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

func loopWithCPU(b *testing.B, work func()) {
	b.ReportAllocs()
	before := measureCPU()
	for b.Loop() {
		work()
	}
	b.ReportMetric((measureCPU()-before).Seconds()*1000/float64(b.N), "cpu-ms/op")
}

func usualCard() Card {
	card := fullCard
	card.NeverExpires, card.Text = false, strings.Repeat("We meet in Zürich, as agreed on Monday. ", 50)
	return card
}

func newRealWorld(b *testing.B, wrap func(int, store.Store) store.Store) *world {
	w := newWorld(b)
	b.Setenv("VGW_KEEP_ALIVE", "true") // as providers do; by default versitygw closes each connection
	_, stores := startServers(b)
	for i, s := range stores {
		if wrap != nil {
			stores[i] = wrap(i, s)
		}
	}
	w.set = store.NewSet(stores...)
	w.Vault = w.addPod(Settings{})
	return w
}

func BenchmarkWriteToThreeStores(b *testing.B) {
	w, content := newRealWorld(b, nil), noise(50_000)
	loopWithCPU(b, func() { w.putContent(Held, content, usualCard()) })
}

type delayed struct {
	store.Store
	by time.Duration
}

func (s delayed) Put(ctx context.Context, name string, data []byte) error {
	if err := storetest.Slow(s.by)(ctx, "put", name); err != nil {
		return err
	}
	return s.Store.Put(ctx, name, data)
}

// BenchmarkWaitForStores adds 20, 40 and 100 ms to the three servers.
func BenchmarkWaitForStores(b *testing.B) {
	w := newRealWorld(b, func(i int, s store.Store) store.Store {
		return delayed{s, []time.Duration{20, 40, 100}[i] * time.Millisecond}
	})
	content, waits := noise(50_000), []time.Duration(nil)
	for b.Loop() {
		began := time.Now()
		must(write(w.ctx, w.Vault, Held, content, usualCard()))
		waits = append(waits, time.Since(began))
	}
	slices.Sort(waits)
	b.ReportMetric(waits[len(waits)/2].Seconds()*1000, "median-ms")
}

func BenchmarkOpenCard(b *testing.B) {
	w := newWorld(b)
	n := must(parseID(w.putContent(Copy, noise(50_000), usualCard())[0].ID))
	data := must(w.a.Get(w.ctx, n.path))
	loopWithCPU(b, func() { must(w.ring.Load().openRecord(n, data)) })
}

func BenchmarkWordIn2000Copies(b *testing.B) {
	w, content, card := newRealWorld(b, nil), noise(50_000), usualCard()
	card.Text += "Needle"
	for range 2000 {
		must(write(w.ctx, w.Vault, Copy, content, card))
		card = usualCard()
	}
	w.Settle(w.ctx)
	loopWithCPU(b, func() {
		w.want("found", len(w.subjects(w.Vault, Query{Shelf: Copy, Scope: anns, Words: "needle", InText: true})), 1)
	})
}

// BenchmarkWalk100000 walks the names of 100,000 waiting entries in memory.
func BenchmarkWalk100000(b *testing.B) {
	w := newWorld(b)
	w.plant(Waiting, 100_000)
	before, most := weigh(), uint64(0)
	loopWithCPU(b, func() {
		n := 0
		for _, err := range w.Walk(w.ctx, Query{Shelf: Waiting, Scope: OfAll()}) {
			w.wantError(err, nil)
			if n++; n == 99_000 {
				most = max(most, weigh())
			}
		}
		w.want("entries", n, 100_000)
	})
	b.ReportMetric((float64(most)-float64(before))/1e6, "MB-held")
}
