package cluster

import (
	"context"
	"encoding/binary"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"sluice/test/smtptest"
)

// BenchmarkNewPod measures how long a new pod takes to become ready if the others know a million
// triplets.
func BenchmarkNewPod(b *testing.B) {
	first, _ := startLoop(b, Config{Memory: 128 << 20})
	for n := range 1_000_000 {
		first.tables.greylist.update(first.clock.moment(), subjectOf(n), func(v *firstSeen) { v.at = first.clock.moment() })
	}
	for b.Loop() {
		p, stop := startLoop(b, Config{Memory: 128 << 20}, first)
		b.StopTimer()
		if _, ok := p.tables.greylist.get(p.clock.moment(), subjectOf(999_999)); !ok {
			b.Error("it does not know them")
		}
		stop()
		b.StartTimer()
	}
}

// BenchmarkFirstSeen measures how long the reply for a new triplet waits for four other pods, while
// all pods together see 2,000 triplets a second.
func BenchmarkFirstSeen(b *testing.B) {
	first, _ := startLoop(b, Config{})
	pods := []*Peer{first}
	for range 4 {
		p, _ := startLoop(b, Config{}, first)
		pods = append(pods, p)
	}
	smtptest.Await(b, loopTime, "stream between all", func() bool {
		for _, p := range pods {
			for _, m := range p.Members() {
				if m.State != Ready {
					return false
				}
			}
		}
		return len(first.Members()) == len(pods)
	})
	const rate = 2000
	var mu sync.Mutex
	var took []time.Duration
	var waiting sync.WaitGroup
	tick := time.NewTicker(time.Second / rate)
	defer tick.Stop()
	for b.Loop() {
		<-tick.C
		waiting.Go(func() {
			began := time.Now()
			pods[rand.IntN(len(pods))].FirstSeen(context.Background(), binary.BigEndian.AppendUint64(nil, rand.Uint64()))
			mu.Lock()
			defer mu.Unlock()
			took = append(took, time.Since(began))
		})
	}
	waiting.Wait()
	slices.Sort(took)
	b.ReportMetric(float64(took[len(took)/2].Microseconds())/1000, "ms-p50")
	b.ReportMetric(float64(took[len(took)*99/100].Microseconds())/1000, "ms-p99")
}
