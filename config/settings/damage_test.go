package settings

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/cluster/seal"
	"sluice/test/smtptest"
)

// names returns the names of a store's objects, whatever its faults.
func (f *faulty) names(prefix string) []string {
	names, _ := f.Memory.List(context.Background(), prefix, "")
	return names
}

// halveLatest cuts the latest object with a prefix in half, and returns its name.
func (f *faulty) halveLatest(prefix string) string {
	name := slices.Max(f.names(prefix))
	data, _ := f.Memory.Get(context.Background(), name)
	f.Memory.Put(context.Background(), name, data[:len(data)/2])
	return name
}

// putEvery makes the changes from and up to before n, with a pause after each.
func (p *pod) putEvery(pause time.Duration, from, n int) {
	for i := from; i < n; i++ {
		if err := p.Put(context.Background(), Author{Name: "ann"}, allow("ann@school.test", fmt.Sprintf("a%d@y.test", i))); err != nil {
			p.world.t.Fatal(err)
		}
		time.Sleep(pause)
	}
}

// TestSeveralEntriesNeedNoCheckpoint has forms with two entries each, made at the same moment. Only
// one that the store has lost causes a checkpoint.
func TestSeveralEntriesNeedNoCheckpoint(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		s := newFaulty("one")
		p := newWorld(t, s).grow(2)[0]
		p.putEvery(3*time.Minute, 0, 1)
		before := s.names(checkpointPrefix)
		for _, owner := range []string{"bea@school.test", "cem@school.test"} {
			if err := p.Put(t.Context(), Author{Name: "ann"}, allow(owner, "a@y.test"), allow(owner, "b@y.test")); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(5 * time.Minute)
		if now := s.names(checkpointPrefix); !slices.Equal(now, before) {
			t.Errorf("checkpoints %v, before %v", now, before)
		}
		s.Memory.Delete(t.Context(), slices.Max(s.names(journalPrefix)))
		time.Sleep(time.Minute)
		if now := s.names(checkpointPrefix); slices.Equal(now, before) {
			t.Error("no checkpoint has the change that the store has lost")
		}
	})
}

// A pod whose clock is ahead writes a checkpoint. Before the other pod has seen it, that one saves a change.
func TestChangeWithAnEarlierNameThanTheCheckpoint(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		s := newFaulty("one")
		w := newWorld(t, s)
		p := w.grow(1)[0]
		p.putEvery(time.Minute, 0, 1)
		ahead := w.add(30 * time.Hour)
		for len(s.names(checkpointPrefix)) < 2 {
			time.Sleep(time.Millisecond)
		}
		p.putEvery(0, 1, 2)
		ahead.kill()
		p.kill()
		if _, has := w.grow(1)[0].Get("ann@school.test", Allow, "a1@y.test"); !has {
			t.Error("the confirmed change is lost")
		}
	})
}

// A checkpoint that is written during a change can have its first owner's records, and not the others'.
func TestCheckpointWithPartOfChange(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		s := newFaulty("one")
		w := newWorld(t, s)
		p := w.grow(1)[0]
		saveAll(t, p.Book, allow("bea@school.test", "a@y.test"), allow("cem@school.test", "a@y.test"))
		p.kill()
		name := slices.Max(s.names(journalPrefix))
		writer := Open(p.config)
		var records []byte
		err := writer.journals[0].objects.Get(t.Context(), name, func(content []byte) error { records = content; return nil })
		if err != nil {
			t.Fatal(err)
		}
		for owner, first := range batch(records).all() {
			writer.take(batch(nil).add(owner, first))
			break
		}
		if err := writer.journals[0].writeCheckpoint(t.Context()); err != nil {
			t.Fatal(err)
		}
		p = w.grow(1)[0]
		for _, owner := range []string{"bea@school.test", "cem@school.test"} {
			if _, has := p.Get(owner, Allow, "a@y.test"); !has {
				t.Errorf("the entry of %s is lost", owner)
			}
		}
	})
}

func TestHalfWrittenChange(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		s := newFaulty("one")
		w := newWorld(t, s)
		p := w.grow(1)[0]
		p.putEvery(time.Minute, 0, 3)
		p.kill()
		name := s.halveLatest(journalPrefix)
		p = w.grow(1)[0]
		if problems := fmt.Sprint(p.Problems()); p.has(3) != 2 || !strings.Contains(problems, name) {
			t.Errorf("%d of 2 whole changes; %s", p.has(3), problems)
		}
		time.Sleep(2 * day)
		if len(p.Problems()) > 0 {
			t.Errorf("after two days: %v", p.Problems())
		}
	})
}

// TestDamagedCheckpoint has changes so old that only checkpoints have them.
func TestDamagedCheckpoint(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		s := newFaulty("one")
		w := newWorld(t, s)
		p := w.grow(1)[0]
		p.putEvery(10*time.Hour, 0, 10)
		if changes, whole := s.names(journalPrefix), s.names(checkpointPrefix); len(changes) > 5 || len(whole) != 2 {
			t.Fatalf("the store has %v and %v", changes, whole)
		}
		for range 2 { // the second time, the one before it is damaged too
			p.kill()
			name := s.halveLatest(checkpointPrefix)
			if p = w.grow(1)[0]; p.has(10) != 10 || len(p.Problems()) > 0 || slices.Max(s.names(checkpointPrefix)) == name {
				t.Fatalf("%d of 10 changes; %v; %v", p.has(10), p.Problems(), s.names(checkpointPrefix))
			}
		}
	})
}

// TestOnlyCheckpointDamaged has a pod say what holds it up, and go on when that is deleted.
func TestOnlyCheckpointDamaged(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		s := newFaulty("one")
		w := newWorld(t, s)
		p := w.grow(1)[0]
		p.putEvery(time.Minute, 0, 2)
		p.kill()
		name := s.halveLatest(checkpointPrefix)
		p = w.add(0)
		time.Sleep(2 * time.Minute)
		if problems := fmt.Sprint(p.Problems()); !p.Incomplete() || p.has(2) != 2 || !strings.Contains(problems, name) || !strings.Contains(problems, "delete") {
			t.Errorf("incomplete: %v, %d of 2 changes; %s", p.Incomplete(), p.has(2), problems)
		}
		s.Memory.Delete(t.Context(), name)
		time.Sleep(time.Minute)
		if p.Incomplete() || len(p.Problems()) > 0 {
			t.Errorf("without the object: %v", p.Problems())
		}
	})
}

func TestOldSecretIsNeededForTwoDays(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		w := newWorld(t, newFaulty("one"))
		p := w.grow(1)[0]
		p.putEvery(day-10*time.Minute, 0, 1)
		p.putEvery(0, 1, 2) // just before the first checkpoint with the new secret
		p.kill()
		w.keys = seal.New([]byte("another"), []byte("a secret"))
		p = w.grow(1)[0]
		time.Sleep(2 * day)
		p.kill()
		w.keys = seal.New([]byte("another"))
		if p = w.grow(1)[0]; p.has(2) != 2 || len(p.Problems()) > 0 {
			t.Errorf("%d of 2 changes; %v", p.has(2), p.Problems())
		}
	})
}

// TestTakesOverWithoutStore replaces a process that has never reached its store.
func TestTakesOverWithoutStore(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		s := newFaulty("one")
		s.down()
		w := newWorld(t, s)
		w.add(0)
		time.Sleep(patience)
		w.takesOver = true
		p := w.add(0)
		time.Sleep(10 * time.Second)
		if p.Book.Ready() != nil || !p.Incomplete() {
			t.Errorf("%v; incomplete: %v", p.Book.Ready(), p.Incomplete())
		}
	})
}

// A mute store keeps each change, and reports that it has failed.
type mute struct{ *faulty }

func (m mute) Put(ctx context.Context, name string, data []byte) error {
	err := m.faulty.Put(ctx, name, data)
	if strings.HasPrefix(name, journalPrefix) {
		return errDown
	}
	return err
}

func TestChangeThatWasNotSavedStaysOut(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		s := mute{newFaulty("one")}
		p := newWorld(t, s).grow(1)[0]
		if err := p.Put(t.Context(), Author{Name: "ann"}, allow("ann@school.test", "a0@y.test")); err != ErrNotSaved {
			t.Fatal(err)
		}
		time.Sleep(5 * settled)
		if p.has(1) > 0 || len(s.names(journalPrefix)) > 0 {
			t.Errorf("%d changes are in force, and the store has %q", p.has(1), s.names(journalPrefix))
		}
	})
}
