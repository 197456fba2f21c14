//go:build integration

package vault

import (
	"context"
	"slices"
	"testing"
	"time"

	"sluice/cluster/store"
	"sluice/test/storetest"
)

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
