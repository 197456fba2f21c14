package cluster

import (
	"bytes"
	"context"
	"fmt"
	"testing"
	"time"

	"sluice/test/smtptest"
)

// took returns how much virtual time f takes.
func took(f func()) time.Duration {
	began := time.Now()
	f()
	return time.Since(began)
}

func within(t *testing.T, what string, d, least, most time.Duration) {
	t.Helper()
	if d < least || d > most {
		t.Errorf("%s took %v, want %v to %v", what, d, least, most)
	}
}

// TestReady checks how long a new pod looks for others before it serves.
func TestReady(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		w := newWorld(t)
		w.add()
		within(t, "the first pod", took(w.ready), searchTime, searchTime+50*time.Millisecond)
		for n := range 1000 {
			w.pods[0].FirstSeen(context.Background(), triplet(n))
		}
		w.add()
		within(t, "the second pod", took(w.ready), 0, 200*time.Millisecond)
		same(t, w.pods, 0)
		if age := w.pods[1].Remembers(); age < searchTime {
			t.Errorf("the second pod remembers %v, want what the first does", age)
		}

		third := w.add()
		w.stall(func(from, to *pod) bool { return true })
		within(t, "a pod that learns nothing", took(w.ready), startTime, startTime+50*time.Millisecond)
		if len(third.tables.pieces()) == 0 || third.Remembers() > startTime+time.Second {
			t.Errorf("the third pod says that it remembers %v", third.Remembers())
		}
	})
}

// TestLateNames starts two pods before DNS lists the older ones, so that they take themselves for
// the first. Once they find the others, they soon have their entries, and those of a pod that has
// died before.
func TestLateNames(t *testing.T) {
	for _, age := range []time.Duration{time.Second, 3 * time.Hour} {
		smtptest.Bubble(t, func(t *testing.T) {
			w := newWorld(t)
			pods := w.grow(3)
			pods[0].FirstSeen(context.Background(), triplet(1))
			pods[1].FirstSeen(context.Background(), triplet(2))
			w.kill(pods[0])
			time.Sleep(age)
			w.part(func(a, b *pod) bool { return (a.at < "10.0.0.4") != (b.at < "10.0.0.4") })
			w.add()
			w.add()
			w.ready()
			time.Sleep(age)
			w.part(nil)
			time.Sleep(3 * repairDelay)
			same(t, w.alive(), 0)
		})
	}
}

// TestOnePause checks that replies wait only once for a pod that hangs for 10 s, and that it has
// all entries afterwards.
func TestOnePause(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		w := newWorld(t)
		pods := w.grow(4)
		see := func(n int) func() {
			return func() { pods[0].FirstSeen(context.Background(), triplet(n)) }
		}
		within(t, "a new triplet", took(see(0)), 1, 20*time.Millisecond)
		hung := pods[3]
		w.stall(func(from, to *pod) bool { return from == hung || to == hung })
		within(t, "the first while a pod hangs", took(see(1)), confirmTime, confirmTime)
		for n := 2; n < 50; n++ {
			within(t, "another", took(see(n)), 1, 20*time.Millisecond)
		}
		time.Sleep(9 * time.Second)
		w.stall(nil)
		time.Sleep(100 * time.Millisecond)
		same(t, pods, 0)
		see(50)()
		same(t, pods, 0) // it is waited for again
	})
}

// TestToldOnlySome checks that a change soon reaches all pods even if the pod that made it died
// after sending it to only one.
func TestToldOnlySome(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		w := newWorld(t)
		pods := w.grow(6)
		dies, knows := pods[1], pods[4]
		w.stall(func(from, to *pod) bool { return from == dies && to != knows })
		dies.FirstSeen(context.Background(), triplet(1))
		w.kill(dies)
		if difference(knows.Peer, pods[0].Peer, 0) == "" {
			t.Fatal("all knew it at once: this test tests nothing")
		}
		time.Sleep(streamTimeout + 2*repairDelay)
		same(t, w.alive(), 0)
	})
}

// TestReplacedQuickly kills a pod that has told only one other of a change, and that one as soon as a
// new pod is ready. The change must survive, whichever pod gave the new one its first snapshot.
func TestReplacedQuickly(t *testing.T) {
	for range 5 {
		smtptest.Bubble(t, func(t *testing.T) {
			w := newWorld(t)
			pods := w.grow(5)
			dies, knows := pods[1], pods[4]
			knows.FirstSeen(context.Background(), triplet(2)) // a new pod waits only for those that have changes
			w.part(func(a, b *pod) bool { return (a == dies || b == dies) && a != knows && b != knows })
			dies.FirstSeen(context.Background(), triplet(1))
			w.kill(dies)
			w.add()
			w.ready()
			w.kill(knows)
			time.Sleep(time.Minute)
			same(t, w.alive(), 0)
			if _, known := pods[0].FirstSeen(context.Background(), triplet(1)); !known {
				t.Error("the triplet is lost")
			}
		})
	}
}

// TestStopsWhileSlow stops a pod while another one is too slow. It must wait until the slow one has
// all changes.
func TestStopsWhileSlow(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		w := newWorld(t)
		pods := w.grow(3)
		w.stall(func(from, to *pod) bool { return to == pods[2] })
		pods[0].FirstSeen(context.Background(), triplet(1))
		time.AfterFunc(drainTime/2, func() { w.stall(nil) })
		pods[0].stop()
		<-pods[0].done
		time.Sleep(time.Millisecond)
		same(t, w.alive(), 0)
	})
}

// TestPartition separates two halves of the pods, once for less time than changes are kept and once
// for more. Soon after they are connected again, all have the same entries.
func TestPartition(t *testing.T) {
	smtptest.Long(t)
	for _, length := range []time.Duration{5 * time.Minute, 30 * time.Minute} {
		smtptest.Bubble(t, func(t *testing.T) {
			w, chance := newWorld(t), smtptest.Chance(t)
			pods := w.grow(5)
			left := func(p *pod) bool { return p == pods[0] || p == pods[1] }
			w.part(func(a, b *pod) bool { return left(a) != left(b) })
			for range 1000 {
				busy(pods[chance.IntN(len(pods))].Peer, chance, 10_000)
				time.Sleep(length / 1000)
			}
			w.part(nil)
			time.Sleep(10 * time.Second)
			same(t, pods, 0.1)
		})
	}
}

// TestOneWay loses everything that one pod sends to another, but nothing in the other direction.
// All other pods work on. The two have the same entries once the connection works again.
func TestOneWay(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		w, chance := newWorld(t), smtptest.Chance(t)
		pods := w.grow(3)
		for range 60 {
			w.stall(func(from, to *pod) bool { return from == pods[0] && to == pods[1] })
			busy(pods[chance.IntN(3)].Peer, chance, 100)
			time.Sleep(time.Second)
		}
		pods[2].Put(9, key(0), []byte("x"), time.Hour)
		time.Sleep(time.Second)
		for _, p := range pods {
			if _, ok := p.Get(9, key(0)); !ok {
				t.Errorf("%s does not hear from who hears all", p.name)
			}
		}
		w.stall(nil)
		time.Sleep(time.Minute)
		same(t, pods, 0.1)
	})
}

// TestManyPods checks how long a value takes to reach 25 pods, if TCP has to resend one write in a
// hundred, 200 ms later.
func TestManyPods(t *testing.T) {
	smtptest.Long(t)
	smtptest.Bubble(t, func(t *testing.T) {
		w, chance := newWorld(t), smtptest.Chance(t)
		w.late = func() time.Duration {
			if chance.IntN(100) == 0 {
				return 200 * time.Millisecond
			}
			return drawDelay(chance, 2*time.Millisecond)
		}
		pods := w.grow(25)
		for n := range 200 {
			pods[n%len(pods)].Put(1, key(n), []byte("x"), time.Hour)
			time.Sleep(time.Millisecond)
		}
		time.Sleep(600*time.Millisecond - time.Millisecond)
		for _, p := range pods {
			n := 0
			for range p.All(1) {
				n++
			}
			if n != 200 {
				t.Errorf("%s has %d of 200 values", p.name, n)
			}
		}
	})
}

// TestClocks runs pods whose clocks differ by an hour.
func TestClocks(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		w, chance := newWorld(t), smtptest.Chance(t)
		for _, wrong := range []time.Duration{0, time.Hour, -time.Hour} {
			w.add(func(c *Config) { c.Now = func() time.Time { return time.Now().Add(wrong) } })
		}
		w.ready()
		pods := w.alive()
		for range 500 {
			busy(pods[chance.IntN(3)].Peer, chance, 100)
			time.Sleep(time.Second)
		}
		time.Sleep(2 * gatherTime)
		same(t, pods, 0.1)
		pods[0].FirstSeen(context.Background(), []byte("x"))
		time.Sleep(time.Minute)
		for _, p := range pods {
			if age, known := p.FirstSeen(context.Background(), []byte("x")); !known || (age-time.Minute).Abs() > 2*time.Second {
				t.Errorf("%s saw it %v ago, %v", p.name, age, known)
			}
		}
	})
}

// TestAnotherSecret checks that a pod with another secret gets no entries and can send none.
func TestAnotherSecret(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		w := newWorld(t)
		w.grow(2)
		stranger := w.add(func(c *Config) { c.Secrets = [][]byte{bytes.Repeat([]byte("x"), 32)} })
		w.ready()
		w.pods[0].Put(1, key(1), []byte("ours"), time.Hour)
		stranger.Put(1, key(2), []byte("theirs"), time.Hour)
		time.Sleep(time.Minute)
		if _, ok := stranger.Get(1, key(1)); ok {
			t.Error("the stranger has our value")
		}
		if _, ok := w.pods[1].Get(1, key(2)); ok {
			t.Error("we have the stranger's value")
		}
		for _, m := range w.pods[0].Members() {
			if reachable := m.State != Unreachable; reachable != (m.Name != stranger.name) {
				t.Errorf("%s is %v", m.Name, m.State)
			}
		}
	})
}

// TestNewSecret changes the secret of all pods, one by one in three rounds, while mail arrives.
// Known senders stay known, and triplets keep their age.
func TestNewSecret(t *testing.T) {
	old, new := testSecret, bytes.Repeat([]byte("new "), 8)
	smtptest.Bubble(t, func(t *testing.T) {
		w := newWorld(t)
		w.grow(3)
		w.pods[0].Passed([]byte("friend"), netOf(1), "a.test")
		w.pods[0].FirstSeen(context.Background(), []byte("new friend"))
		w.pods[0].Count([]byte("sender"), 8, 0, 0)
		began := time.Now()
		for _, secrets := range [][][]byte{{old, new}, {new, old}, {new}} {
			for range 3 {
				time.Sleep(time.Minute)
				oldest := w.pods[0]
				oldest.stop()
				<-oldest.done
				w.add(func(c *Config) { c.Secrets = secrets })
				w.ready()
				for _, p := range w.pods {
					if !p.Known([]byte("friend")) {
						t.Errorf("%v: %s does not know the friend", secrets, p.name)
					}
					if age, known := p.FirstSeen(context.Background(), []byte("new friend")); !known || (age-time.Since(began)).Abs() > 20*time.Second {
						t.Errorf("%s saw the new friend %v ago, %v, want %v", p.name, age, known, time.Since(began))
					}
					if good, _, _ := p.Reputation([]byte("sender")); len(secrets) > 1 && (good < 7.5 || good > 8.5) {
						t.Errorf("%s counts %v", p.name, good)
					}
				}
			}
		}
	})
}

// TestRollingRestart replaces all pods one by one. Each sends all its changes before it stops.
func TestRollingRestart(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		w, chance := newWorld(t), smtptest.Chance(t)
		w.grow(5)
		all := map[int]bool{}
		for n := range 20 {
			for _, p := range w.alive() {
				i := chance.IntN(1e6)
				all[i] = true
				p.FirstSeen(context.Background(), triplet(i))
				p.Put(1, key(n), fmt.Append(nil, i), time.Hour)
			}
			goes := w.alive()[0]
			within(t, "a stop", took(func() { goes.stop(); <-goes.done }), 0, 3*time.Second)
			w.add()
			w.ready()
		}
		same(t, w.alive(), 0)
		for i := range all {
			if _, known := w.pods[0].FirstSeen(context.Background(), triplet(i)); !known {
				t.Errorf("triplet %d is forgotten", i)
			}
		}
	})
}
