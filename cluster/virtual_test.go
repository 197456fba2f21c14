package cluster

import (
	"context"
	"encoding/binary"
	"fmt"
	"math"
	"math/rand/v2"
	"net/netip"
	"sync"
	"testing"
	"time"

	"sluice/test/smtptest"
)

// These tests run many pods in virtual time. Faults are random. A failure prints its seed.

// key returns the n-th key of a register.
func key(n int) (k [16]byte) {
	binary.BigEndian.PutUint64(k[:], uint64(n))
	return k
}

func triplet(n int) []byte { return fmt.Appendf(nil, "triplet %d", n) }

func netOf(n int) netip.Prefix {
	return netip.PrefixFrom(netip.AddrFrom4([4]byte{192, 0, byte(n)}), 24)
}

// same checks that all pods have the same entries. Counts may differ by the share part, and times
// may differ.
func same(t testing.TB, pods []*pod, part float64) {
	t.Helper()
	for i, p := range pods[1:] {
		for _, pair := range [][2]*pod{{pods[0], p}, {p, pods[0]}} {
			if diff := difference(pair[0].Peer, pair[1].Peer, part); diff != "" {
				t.Errorf("pod %d of %d: %s", i+1, len(pods), diff)
			}
		}
	}
}

// difference describes an entry that a has and b does not have in the same form, or returns "".
func difference(a, b *Peer, part float64) (diff string) {
	now, there := a.clock.moment(), b.clock.moment()
	apart := func(x, y moment, most time.Duration) bool {
		return (now.since(x) - there.since(y)).Abs() > most
	}
	near := func(x, y float32) bool { return math.Abs(float64(x-y)) <= part*math.Abs(float64(x))+0.01 }
	for i := range a.tables.greylist.len() {
		a.tables.greylist.each(i, now, func(k subject, x *firstSeen) {
			if y, ok := b.tables.greylist.get(there, k); !ok || apart(x.at, y.at, streamTimeout+3*time.Second) {
				diff = fmt.Sprintf("triplet seen %v ago, or %v, %v", now.since(x.at), there.since(y.at), ok)
			}
		})
	}
	for i := range a.tables.known.len() {
		a.tables.known.each(i, now, func(k subject, x *known) {
			if y, ok := b.tables.known.get(there, k); !ok || x.seen != y.seen || apart(x.last, y.last, 3*time.Minute) {
				diff = fmt.Sprintf("known: %v, or %v, %v", *x, y, ok)
			}
		})
	}
	for i := range a.tables.reputation.len() {
		a.tables.reputation.each(i, now, func(k subject, x *counts) {
			y, _ := b.tables.reputation.get(there, k)
			if x, y := x.decayed(now), y.decayed(there); !near(x.good, y.good) || !near(x.bad, y.bad) {
				diff = fmt.Sprintf("counts: %v, or %v", x, y)
			}
		})
	}
	for i := range a.tables.registers.table.len() {
		a.tables.registers.each(i, now, func(k registerKey, x *register) {
			if y, ok := b.tables.registers.get(there, k); !ok || x.version != y.version || string(x.value()) != string(y.value()) {
				diff = fmt.Sprintf("register %q version %d, or %q version %d", x.value(), x.version, y.value(), y.version)
			}
		})
	}
	for i := range a.tables.registers.deletions.len() {
		a.tables.registers.deletions.each(i, now, func(k registerKey, x *deletion) {
			if y, _ := b.tables.registers.deletions.get(there, k); x.version != y.version {
				diff = fmt.Sprintf("deleted note of version %d, or %d", x.version, y.version)
			}
		})
	}
	return diff
}

// busy makes a pod store random entries, as mail would: for n triplets, keys and subjects in all.
func busy(p *Peer, chance *rand.Rand, n int) {
	i := chance.IntN(n)
	switch chance.IntN(6) {
	case 0, 1:
		p.FirstSeen(context.Background(), triplet(i))
	case 2:
		p.Passed(triplet(i), netOf(i%10), fmt.Sprintf("domain%d.test", i%7))
		p.Known(triplet(i))
	case 3:
		p.Count(triplet(i%20), 1, 2, 0)
	case 4:
		p.Put(byte(i%3), key(i%50), fmt.Appendf(nil, "%d", chance.IntN(100)), time.Duration(1+chance.IntN(100))*time.Hour)
	case 5:
		if i%10 == 0 {
			p.Put(byte(i%3), key(i%50), nil, 0)
		}
	}
}

// TestAllKnowTheSame lets pods work while connections are cut, and compares their entries.
func TestAllKnowTheSame(t *testing.T) {
	smtptest.Long(t)
	smtptest.Bubble(t, func(t *testing.T) {
		w, chance := newWorld(t), smtptest.Chance(t)
		pods := w.grow(5)
		for range 3000 {
			busy(pods[chance.IntN(len(pods))].Peer, chance, 500)
			if chance.IntN(100) == 0 {
				w.cut(chance)
			}
			time.Sleep(drawDelay(chance, 20*time.Millisecond))
		}
		time.Sleep(40 * time.Second) // the longest pause between two dials
		same(t, pods, 0.2)           // some counts may be in both a snapshot and a later change
		time.Sleep(2 * time.Hour)    // several snapshots each
		same(t, pods, 0.01)
	})
}

// TestNothingConfirmedIsLost kills pods and starts new ones while all see new triplets. When
// FirstSeen has returned, all pods that are ready must know the triplet.
func TestNothingConfirmedIsLost(t *testing.T) {
	smtptest.Long(t)
	smtptest.Bubble(t, func(t *testing.T) {
		w, chance := newWorld(t), smtptest.Chance(t)
		w.grow(5)
		var mu sync.Mutex
		var working sync.WaitGroup
		confirmed, next := []int{}, 0
		for round := range 30 {
			pods := w.alive()
			for _, p := range pods {
				for range 4 {
					working.Go(func() {
						for range 20 {
							mu.Lock()
							next++
							n := next
							mu.Unlock()
							p.FirstSeen(context.Background(), triplet(n))
							mu.Lock()
							if !p.dead {
								confirmed = append(confirmed, n)
							}
							mu.Unlock()
							time.Sleep(drawDelay(chance, 5*time.Millisecond))
						}
					})
				}
			}
			time.Sleep(drawDelay(chance, 40*time.Millisecond))
			w.kill(pods[chance.IntN(len(pods))])
			working.Wait()
			w.add()
			w.ready()
			if round%10 == 9 {
				time.Sleep(repairDelay + time.Second)
				check(t, w, confirmed)
			}
		}
	})
}

// check asks every pod for all triplets.
func check(t *testing.T, w *world, confirmed []int) {
	t.Helper()
	for _, p := range w.alive() {
		missing := 0
		for _, n := range confirmed {
			if _, ok := p.tables.greylist.get(p.clock.moment(), p.secrets[0].subject(greylistKind, triplet(n))); !ok {
				missing++
			}
		}
		if missing > 0 {
			t.Errorf("%s lacks %d of %d triplets", p.name, missing, len(confirmed))
		}
	}
}
