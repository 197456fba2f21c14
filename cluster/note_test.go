package cluster

import (
	"context"
	"testing"
	"time"

	"sluice/cluster/numbering"
	"sluice/test/smtptest"
)

// smallMemory leaves room for some 900 registers and 2,300 deleted notes.
func smallMemory(c *Config) { c.Memory = 4 << 20 }

// noteKinds are the kinds of notes that a message with mixed replies leaves.
var noteKinds = []byte{numbering.TurnRegister, numbering.CopyRegister, numbering.RetryRegister}

// churnNotes writes and deletes more notes than fit into smallMemory.
func churnNotes(p *pod) {
	for n := range 3000 {
		for _, kind := range noteKinds {
			p.Put(kind, key(1e6+n), []byte("x"), 24*time.Hour)
			p.Put(kind, key(1e6+n), nil, 0)
		}
		if n%100 == 0 {
			p.AwaitPuts(context.Background())
		}
	}
}

func TestDeletedNotesLeaveRoom(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		w := newWorld(t)
		first := w.add(smallMemory)
		w.add(smallMemory)
		w.ready()
		kinds := append([]byte{numbering.SuspensionRegister}, noteKinds...)
		putAll := func(from, to int) {
			for n := from; n < to; n++ {
				for _, kind := range kinds {
					first.Put(kind, key(n), []byte("kept"), time.Hour)
				}
			}
		}
		putAll(0, 10)
		churnNotes(first)
		putAll(10, 20)
		first.AwaitPuts(context.Background())
		w.add(smallMemory)
		w.ready()
		for _, p := range w.alive() {
			missing := 0
			for n := range 20 {
				for _, kind := range kinds {
					if value, _ := p.Get(kind, key(n)); string(value) != "kept" {
						missing++
					}
				}
			}
			if missing > 0 {
				t.Errorf("%s lacks %d of %d values", p.name, missing, 20*len(kinds))
			}
		}
	})
}

// A deleted note must not return from a pod that has missed its deletion, even if only a pod that
// has started later knows of that.
func TestDeletedNoteStaysDeleted(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		w := newWorld(t)
		pods := w.grow(2)
		// It outlives the notes of churnNotes. These may fill its bucket, which then forgets what expires first.
		pods[0].Put(numbering.RetryRegister, key(1), []byte("x"), 25*time.Hour)
		time.Sleep(time.Second)
		w.part(func(a, b *pod) bool { return (a == pods[1]) != (b == pods[1]) })
		pods[0].Put(numbering.RetryRegister, key(1), nil, 0)
		churnNotes(pods[0])
		time.Sleep(30 * time.Minute)
		w.add()
		w.ready()
		w.kill(pods[0])
		w.part(nil)
		time.Sleep(2 * repairEvery)
		for _, p := range w.alive() {
			if _, ok := p.Get(numbering.RetryRegister, key(1)); ok {
				t.Errorf("%s has the note", p.name)
			}
		}
	})
}

// A deletion that overtakes its note must count, although there is no room for the note.
func TestDeletionNeedsNoRoom(t *testing.T) {
	r := newRegisters(1) // one bucket
	merge := func(n int, note register) {
		_, body, _, _ := cutRecord(encodeRegister(nil, registerKey{numbering.RetryRegister, key(n)}, &note, now))
		if err := r.merge(body, arrival{now: now, written: now}); err != nil {
			t.Fatal(err)
		}
	}
	for n := range kindShare {
		merge(n, newRegister(now+100, 1, []byte("x")))
	}
	merge(99, newRegister(now+100, 2, nil))
	merge(0, newRegister(now+100, 2, nil))
	merge(99, newRegister(now+100, 1, []byte("late")))
	merge(100, newRegister(now+100, 1, []byte("new")))
	for n, want := range map[int]string{0: "", 1: "x", 99: "", 100: "new"} {
		if got, _ := r.get(now, registerKey{numbering.RetryRegister, key(n)}); string(got.value()) != want {
			t.Errorf("note %d is %q, want %q", n, got.value(), want)
		}
	}
}

// A list entry that was taken back must not return from a pod that has missed its deletion.
func TestOtherDeletionsStay(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		w := newWorld(t)
		pods := []*pod{w.add(smallMemory), w.add(smallMemory)}
		w.ready()
		pods[0].Put(numbering.ListRegister, key(1), []byte("blocked"), 12*time.Hour)
		pods[0].AwaitPuts(context.Background())
		w.part(func(a, b *pod) bool { return a != b })
		pods[0].Put(numbering.ListRegister, key(1), nil, 0)
		churnNotes(pods[0])
		time.Sleep(30 * time.Minute)
		w.part(nil)
		time.Sleep(2 * repairEvery)
		for _, p := range pods {
			if value, ok := p.Get(numbering.ListRegister, key(1)); ok {
				t.Errorf("%s has %q again", p.name, value)
			}
		}
	})
}

// A deletion is forgotten by one pod, and stays on another that has more memory.
func TestNewNoteBeatsOldDeletion(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		w := newWorld(t)
		small, large := w.add(smallMemory), w.add(func(c *Config) { c.Memory = 512 << 20 })
		w.ready()
		key := registerKey{numbering.RetryRegister, key(1)}
		small.Put(key.kind, key.key, []byte("old"), time.Hour)
		small.Put(key.kind, key.key, nil, 0)
		churnNotes(small)
		time.Sleep(time.Minute)
		_, here := small.tables.registers.deletions.get(small.clock.moment(), key)
		if _, there := large.tables.registers.deletions.get(large.clock.moment(), key); here || !there {
			t.Fatalf("the small pod has the deletion: %t, the large one: %t", here, there)
		}
		small.Put(key.kind, key.key, []byte("new"), time.Hour)
		small.AwaitPuts(context.Background())
		if value, _ := large.Get(key.kind, key.key); string(value) != "new" {
			t.Errorf("the other pod has %q", value)
		}
	})
}

// A full shard of registers must fit into a frame together with its deleted notes.
func TestDeletionsFitIntoFrames(t *testing.T) {
	longest, deleted := newRegister(now+1, 1, make([]byte, maxValue)), register{until: now + 1}
	for size := 1 << 16; size < 1<<30; size += size / 16 {
		r := newRegisters(size)
		shards := (r.deletions.len() + r.table.len() - 1) / r.table.len()
		octets := len(bucket[registerKey, register]{}) * (r.most*len(encodeRegister(nil, registerKey{}, &longest, now)) +
			shards*r.deletions.most*len(encodeRegister(nil, registerKey{}, &deleted, now)))
		if octets > maxFrame*3/4 { // the last frame also has the progress of each pod
			t.Errorf("registers of %d octets have pieces of %d", size, octets)
		}
	}
}

func TestAwaitPuts(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		w := newWorld(t)
		pods := w.grow(3)
		time.Sleep(time.Second)
		pods[0].Put(numbering.RetryRegister, key(1), []byte("x"), time.Hour)
		pods[0].AwaitPuts(context.Background())
		w.kill(pods[0])
		for _, p := range pods[1:] {
			if _, ok := p.Get(numbering.RetryRegister, key(1)); !ok {
				t.Errorf("%s lacks the value", p.name)
			}
		}
		w.stall(func(from, to *pod) bool { return true })
		pods[1].Put(numbering.RetryRegister, key(2), []byte("x"), time.Hour)
		within(t, "the wait for a silent pod", took(func() { pods[1].AwaitPuts(context.Background()) }), putTime, putTime)
		w.stall(nil)
		time.Sleep(time.Second) // so that the pods need not wait for each other when they stop
	})
}

// A pod that is busy with a snapshot confirms late, but takes mail meanwhile.
func TestAwaitPutsOfSlowPod(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		w := newWorld(t)
		pods := w.grow(3)
		time.Sleep(time.Second)
		w.stall(func(from, to *pod) bool { return to == pods[2] })
		pods[0].FirstSeen(context.Background(), triplet(1)) // finds it too slow
		time.AfterFunc(2*time.Second, func() { w.stall(nil) })
		pods[0].Put(numbering.RetryRegister, key(1), []byte("x"), time.Hour)
		pods[0].AwaitPuts(context.Background())
		if _, ok := pods[2].Get(numbering.RetryRegister, key(1)); !ok {
			t.Error("the slow pod lacks the value")
		}

		w.stall(func(from, to *pod) bool { return to == pods[2] })
		time.AfterFunc(time.Second, func() { w.kill(pods[2]) })
		pods[0].Put(numbering.RetryRegister, key(2), []byte("x"), time.Hour)
		within(t, "the wait for a pod that dies", took(func() { pods[0].AwaitPuts(context.Background()) }), time.Second, 2*time.Second)
		time.Sleep(3 * time.Second)
	})
}
