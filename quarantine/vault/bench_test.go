package vault

import (
	"strings"
	"syscall"
	"testing"
	"time"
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

func BenchmarkOpenCard(b *testing.B) {
	w := newWorld(b)
	n := must(parseID(w.putContent(Copy, noise(50_000), usualCard())[0].ID))
	data := must(w.a.Get(w.ctx, n.path))
	loopWithCPU(b, func() { must(w.ring.Load().openRecord(n, data)) })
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
