package settings

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"time"

	"sluice/cluster/seal"
	"sluice/test/smtptest"
)

func allow(owner, entry string) Change {
	return Change{Owner: owner, Kind: Allow, Name: entry, Value: "yes"}
}

// has reports how many of the entries a0@, a1@ … Ann's list has.
func (p *pod) has(n int) (found int) {
	for i := range n {
		if _, ok := p.Get("ann@school.test", Allow, fmt.Sprintf("a%d@y.test", i)); ok {
			found++
		}
	}
	return found
}

// The changes of one form have different times, so that each can be listed and undone alone.
func TestChangesOfOneForm(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		pod := newWorld(t).grow(1)[0]
		var form []Change
		for i := range 5 {
			form = append(form, allow("ann@school.test", fmt.Sprintf("a%d@y.test", i)))
		}
		for range 2 { // the second time nothing changes
			if err := pod.Put(t.Context(), Author{Name: "ann@school.test"}, form...); err != nil {
				t.Fatal(err)
			}
		}
		found, before := map[string]bool{}, time.Time{}
		for page := pod.Changes(Filter{Limit: 2}); len(page) > 0; page = pod.Changes(Filter{Limit: 2, Before: before}) {
			for _, r := range page {
				found[r.Name], before = true, r.Time
			}
		}
		if len(found) != len(form) {
			t.Errorf("by pages of 2 there are %d changes, want %d", len(found), len(form))
		}
	})
}

// TestChangesAtOnce has three pods make 100 changes each at the same moment. All are on all pods
// within a second, and are there after all pods were killed, in any one of the stores.
func TestChangesAtOnce(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		one, two := newFaulty("one"), newFaulty("two")
		w := newWorld(t, one, two)
		pods := w.grow(3)
		began := time.Now()
		var putting sync.WaitGroup
		for i := range 300 {
			putting.Go(func() {
				if err := pods[i%3].Put(t.Context(), Author{Name: "ann@school.test"}, allow("ann@school.test", fmt.Sprintf("a%d@y.test", i))); err != nil {
					t.Error(err)
				}
			})
		}
		putting.Wait()
		if took := time.Since(began); took > time.Second {
			t.Errorf("all pods know it after %v", took)
		}
		for _, p := range pods {
			if n := p.has(300); n != 300 {
				t.Errorf("a pod has %d of 300", n)
			}
			if len(p.Changes(Filter{Limit: 1000})) != 300 {
				t.Error("the list of changes lacks some")
			}
		}
		for _, p := range pods {
			p.kill()
		}
		for _, s := range []*faulty{one, two} {
			one.down()
			two.down()
			s.set(nil)
			p := w.grow(1)[0]
			if n := p.has(300); n != 300 {
				t.Errorf("from the store %s come %d of 300", s.Name(), n)
			}
			p.kill()
		}
	})
}

// TestLaterStands has two people change one thing, on pods of which one has a clock that is wrong
// by ten minutes.
func TestLaterStands(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		s := newFaulty("one")
		w := newWorld(t, s)
		fast, slow := w.add(10*time.Minute), w.add(-10*time.Minute)
		time.Sleep(20 * time.Second)
		mark := func(p *pod, who, value string) {
			if err := p.Put(t.Context(), Author{Name: who}, Change{Owner: "school.test", Kind: SubjectMark, Value: value}); err != nil {
				t.Error(err)
			}
		}
		mark(fast, "it@school.test", "[spam]")
		mark(slow, "help@school.test", "[junk]")
		mark(fast, "it@school.test", "[spam?]")
		mark(slow, "help@school.test", "[bulk]")
		for range 600 { // more than a store has without a checkpoint
			mark(slow, "help@school.test", "[a]")
			mark(slow, "help@school.test", "[b]")
		}
		time.Sleep(3 * time.Minute)
		mark(slow, "help@school.test", "[end]")
		fast.kill()
		slow.kill()
		for _, p := range []*pod{fast, slow, w.grow(1)[0]} {
			r, ok := p.Get("School.test", SubjectMark, "")
			if !ok || r.Value != "[end]" || r.Who != "help@school.test" {
				t.Errorf("what stands is %+v, %v", r, ok)
			}
			if changes := p.Changes(Filter{}); len(changes) != maxVersions || changes[0].Before != "[b]" || changes[1].Stands {
				t.Errorf("%d changes, the last two %+v", len(changes), changes[:2])
			}
		}
	})
}

func TestNoStoreAnswers(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		one, two := newFaulty("one"), newFaulty("two")
		w := newWorld(t, one, two)
		p := w.grow(2)[0]
		one.down()
		if err := p.Put(t.Context(), Author{Name: "ann"}, allow("ann@school.test", "a0@y.test")); err != nil {
			t.Errorf("with one store that works: %v", err)
		}
		two.down()
		if err := p.Put(t.Context(), Author{Name: "ann"}, allow("ann@school.test", "a1@y.test")); err != ErrNotSaved {
			t.Errorf("without any store: %v", err)
		}
		if n := p.has(2); n != 1 {
			t.Errorf("%d changes are in force, want only the one that was saved", n)
		}
		one.set(func(operation, _ string) error { // full: it can only be read
			if operation == "put" {
				return errDown
			}
			return nil
		})
		time.Sleep(3 * time.Minute)
		if problems := fmt.Sprint(p.Problems()); !strings.Contains(problems, "store one has failed since") || !strings.Contains(problems, "Nobody can change") {
			t.Errorf("problems: %s", problems)
		}
		// The store that was down gets what it missed.
		one.set(nil)
		two.set(nil)
		time.Sleep(3 * time.Minute)
		if problems := p.Problems(); len(problems) > 0 {
			t.Errorf("still: %v", problems)
		}
		for _, p := range w.alive() {
			p.kill()
		}
		two.down()
		if p = w.grow(1)[0]; p.has(2) != 1 {
			t.Error("the store that was down lacks what was saved then")
		}
	})
}

// TestSlowStore has a person wait for the fastest store alone, and not for ever.
func TestSlowStore(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		one, two := newFaulty("one"), newFaulty("two")
		p := newWorld(t, one, two).grow(1)[0]
		slow := func(operation, _ string) error {
			if operation == "put" {
				return errSlow
			}
			return nil
		}
		one.set(slow)
		began := time.Now()
		if err := p.Put(t.Context(), Author{Name: "ann"}, allow("ann@school.test", "a0@y.test")); err != nil || time.Since(began) > time.Second {
			t.Errorf("with one slow store: %v after %v", err, time.Since(began))
		}
		two.set(slow)
		began = time.Now()
		if err := p.Put(t.Context(), Author{Name: "ann"}, allow("ann@school.test", "a1@y.test")); err != ErrNotSaved || time.Since(began) > saveTime+time.Second {
			t.Errorf("with slow stores alone: %v after %v", err, time.Since(began))
		}
	})
}

// TestStoresDownAtStart has a pod wait for a minute, and then serve without refusing anybody.
func TestStoresDownAtStart(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		s := newFaulty("one")
		w := newWorld(t, s)
		p := w.grow(1)[0]
		if err := p.Put(t.Context(), Author{Name: "ann"}, allow("ann@school.test", "a0@y.test")); err != nil {
			t.Fatal(err)
		}
		p.kill()
		s.down()
		p = w.add(0)
		time.Sleep(59 * time.Second)
		if p.Book.Ready() == nil {
			t.Error("ready without the records, before its time")
		}
		time.Sleep(time.Second)
		if p.Book.Ready() != nil || !p.Incomplete() || len(p.Problems()) != 3 {
			t.Errorf("after a minute: %v, incomplete: %v, problems: %v", p.Book.Ready(), p.Incomplete(), p.Problems())
		}
		if !p.settingsOf(newBaseline(file())).Soft {
			t.Error("somebody can be refused for good, though a list may be missing")
		}
		s.set(nil)
		time.Sleep(7 * time.Second)
		if p.changed.Load() != 1 || p.settingsOf(newBaseline(file())).Soft {
			t.Errorf("refusals are still temporary; told %d times that this is over", p.changed.Load())
		}
		if p.Incomplete() || p.has(1) != 1 {
			t.Error("the records are not there, though the store is")
		}
	})
}

// TestHandOver has the only pod replaced by another process, without a store.
func TestHandOver(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		w := newWorld(t)
		before := w.grow(1)[0]
		before.Put(t.Context(), Author{Name: "ann"}, allow("ann@school.test", "a0@y.test"))
		after := w.add(0)
		time.Sleep(time.Second)
		if after.Book.Ready() != nil || after.has(1) != 1 {
			t.Errorf("%v, and it has %d", after.Book.Ready(), after.has(1))
		}
		before.Put(t.Context(), Author{Name: "ann"}, allow("ann@school.test", "a1@y.test"))
		before.kill()
		if after.has(2) != 2 {
			t.Error("what was changed last is forgotten")
		}
	})
}

// TestPodThatHearsNothing gets what it missed when it compares.
func TestPodThatHearsNothing(t *testing.T) {
	for _, stores := range []int{0, 1} {
		t.Run(fmt.Sprint(stores, " stores"), func(t *testing.T) {
			smtptest.Bubble(t, func(t *testing.T) {
				w := newWorld(t)
				if stores > 0 {
					w = newWorld(t, newFaulty("one"))
				}
				pods := w.grow(3)
				pods[2].cut.Store(true)
				began := time.Now()
				pods[0].Put(t.Context(), Author{Name: "ann"}, allow("ann@school.test", "a0@y.test"))
				if took := time.Since(began); took > 1100*time.Millisecond {
					t.Errorf("one pod that does not answer keeps a person waiting for %v", took)
				}
				if stores == 0 {
					pods[2].cut.Store(false)
				}
				time.Sleep(2 * time.Minute)
				if pods[2].has(1) != 1 {
					t.Error("it still lacks the change")
				}
			})
		})
	}
}

func TestSecretChanged(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		w := newWorld(t, newFaulty("one"))
		p := w.grow(1)[0]
		p.Put(t.Context(), Author{Name: "ann"}, allow("ann@school.test", "a0@y.test"))
		time.Sleep(time.Minute)
		p.kill()
		w.keys = seal.New([]byte("another"))
		p = w.add(0)
		time.Sleep(2 * time.Minute)
		if problems := fmt.Sprint(p.Problems()); !p.Incomplete() || !strings.Contains(problems, "console.secret") {
			t.Errorf("records that nobody can open are no alarm: incomplete %v, %s", p.Incomplete(), problems)
		}
		p.kill()
		w.keys = seal.New([]byte("another"), []byte("a secret"))
		if p = w.grow(1)[0]; p.has(1) != 1 {
			t.Error("with the old secret in the list the record is not there")
		}
		time.Sleep(8 * day) // by then all is sealed with the new one
		p.kill()
		w.keys = seal.New([]byte("another"))
		if p = w.grow(1)[0]; p.has(1) != 1 {
			t.Error("after eight days the old secret is still needed")
		}
	})
}

// TestLyingStore has a store that confirms what it does not keep, and gives back half of what it
// has.
func TestLyingStore(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		s := newFaulty("one")
		w := newWorld(t, s)
		p := w.grow(1)[0]
		s.set(func(operation, name string) error {
			if operation == "put" {
				return errLie
			}
			return nil
		})
		p.Put(t.Context(), Author{Name: "ann"}, allow("ann@school.test", "a0@y.test"))
		s.set(nil)
		time.Sleep(3 * time.Minute)
		p.kill()
		if p = w.grow(1)[0]; p.has(1) != 1 {
			t.Error("what the store had not kept did not get there again")
		}
		p.kill()
		s.set(func(operation, name string) error {
			if operation == "get" {
				return errLie
			}
			return nil
		})
		p = w.add(0)
		time.Sleep(2 * time.Minute)
		if !p.Incomplete() || len(p.Problems()) == 0 {
			t.Error("damaged records are taken for none")
		}
		s.set(nil)
		time.Sleep(unopenedEvery)
		if p.Incomplete() || len(p.Problems()) > 0 || p.has(1) != 1 {
			t.Errorf("the store is sound again, and still: %v", p.Problems())
		}
	})
}

// TestStoreStaysSmall has many changes in many days.
func TestStoreStaysSmall(t *testing.T) {
	smtptest.Slow(t)
	smtptest.Bubble(t, func(t *testing.T) {
		s := newFaulty("one")
		w := newWorld(t, s)
		p := w.grow(1)[0]
		for i := range 1200 {
			if err := p.Put(t.Context(), Author{Name: "ann"}, allow(fmt.Sprintf("ann%d@school.test", i%100), fmt.Sprintf("a%d@y.test", i))); err != nil {
				t.Fatal(err)
			}
			time.Sleep(2 * time.Minute)
		}
		time.Sleep(time.Minute)
		names, _ := s.Memory.List(context.Background(), "", "")
		if len(names) > 720+maxObjects+10 {
			t.Errorf("the store has %d objects", len(names))
		}
		for _, p := range w.alive() {
			p.kill()
		}
		if n := len(w.grow(1)[0].Changes(Filter{Limit: 5000})); n != 1200 {
			t.Errorf("%d of 1200 changes are there", n)
		}
	})
}

// TestExpiry has an entry for a domain end by itself.
func TestExpiry(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		p := newWorld(t).grow(1)[0]
		p.Policy(file(), nil)
		c := allow("school.test", "y.test")
		c.Until = time.Now().Add(time.Hour)
		if err := p.Put(t.Context(), Author{Name: "it"}, c); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		if p.changed.Load() != 1 {
			t.Errorf("told %d times of a change", p.changed.Load())
		}
		p.Policy(file(), nil)
		time.Sleep(59 * time.Minute)
		if p.changed.Load() != 1 {
			t.Error("told of a change too early")
		}
		time.Sleep(2 * time.Minute)
		if p.changed.Load() != 2 || len(p.parts(p.laidOwners(), nil, nil)) != 0 {
			t.Errorf("told %d times; the entry is still in force", p.changed.Load())
		}
	})
}

// TestReadyMeansInForce has Changed take its time at the start.
func TestReadyMeansInForce(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		w := newWorld(t, newFaulty("one"))
		p := w.grow(1)[0]
		p.Put(t.Context(), Author{Name: "it"}, allow("school.test", "y.test"))
		p.kill()
		w.changeTime = 5 * time.Second
		p = w.add(0)
		time.Sleep(4 * time.Second)
		if p.Incomplete() || p.Book.Ready() == nil {
			t.Error("ready before the records are in force")
		}
		time.Sleep(2 * time.Second)
		if p.Book.Ready() != nil {
			t.Error("they are in force, and it is not ready")
		}
	})
}

func TestPutRefuses(t *testing.T) {
	b := Open(Config{})
	for _, c := range []struct {
		change Change
		field  string
	}{
		{Change{"ann@school.test", "colour", "", "red", time.Time{}}, "kind"},
		{Change{"ann@", Allow, "y.test", "yes", time.Time{}}, "owner"},
		{Change{"tenant:school", Sensitivity, "", "strict", time.Time{}}, "owner"},
		{Change{strings.Repeat("a", 500), Allow, "y.test", "yes", time.Time{}}, "owner"},
		{Change{"school.test", Allow, "*@y.test", "yes", time.Time{}}, "name"},
		{Change{"school.test", Allow, "y.test\n", "yes", time.Time{}}, "name"},
		{Change{"school.test", Allow, "y.test，", "yes", time.Time{}}, "name"},
		{Change{"school.test，", Allow, "y.test", "yes", time.Time{}}, "owner"},
		{Change{"ann@school.test，", Allow, "y.test", "yes", time.Time{}}, "owner"},
		{Change{"school.test", Alias, "info@school.test", "ann@school.test；", time.Time{}}, "value"},
		{Change{"school.test", Allow, "y.test", "no", time.Time{}}, "value"},
		{Change{"school.test", Threshold, "tag", "-1", time.Time{}}, "value"},
		{Change{"school.test", Threshold, "tag", "NaN", time.Time{}}, "value"},
		{Change{"school.test", Threshold, "delete", "1", time.Time{}}, "name"},
		{Change{"ann@school.test", Sensitivity, "", "0.1", time.Time{}}, "value"},
		{Change{"school.test", Digest, "", `{"at":["25:00"]}`, time.Time{}}, "value"},
		{Change{"school.test", Digest, "", `{"zone":"Moon/Sea"}`, time.Time{}}, "value"},
		{Change{"school.test", Alias, "info@other.test", "ann@school.test", time.Time{}}, "name"},
		{Change{"school.test", Alias, "info@school.test", "info@school.test", time.Time{}}, "value"},
		{Change{"school.test", Servers, "", "mx1", time.Time{}}, "value"},
		{Change{"ann@school.test", Release, "", "yes", time.Time{}}, "name"},
		{Change{"ann@school.test", Release, "k", "yes", time.Unix(1, 0)}, "until"},
	} {
		good := allow("ann@school.test", "a0@y.test")
		err := b.Put(t.Context(), Author{Name: "ann"}, good, c.change)
		if e, ok := errors.AsType[*Invalid](err); !ok || e.Field != c.field || e.Change != 1 {
			t.Errorf("%+v: %v, want a complaint about the %s", c.change, err, c.field)
		}
	}
	if len(b.Changes(Filter{})) > 0 {
		t.Error("something was changed all the same")
	}
}

func TestPut(t *testing.T) {
	b := Open(Config{})
	ann := "ann@school.test"
	put := func(changes ...Change) {
		t.Helper()
		if err := b.Put(t.Context(), Author{Name: ann}, changes...); err != nil {
			t.Fatal(err)
		}
	}
	put(allow("Ann+shop@School.test", "Bob@Y.test"), allow(ann, "bob@y.test"), Change{Owner: ann, Kind: Block, Name: "z.test", Value: "yes"})
	if all := b.Of(ann, Allow); len(all) != 1 || all[0].Name != "bob@y.test" {
		t.Errorf("the list is %+v", all)
	}
	put(allow(ann, "bob@y.test"))
	if n := len(b.Changes(Filter{})); n != 2 {
		t.Errorf("what was so already is a change, the %d.", n)
	}
	put(allow(ann, "z.test"))
	if _, blocked := b.Get(ann, Block, "z.test"); blocked {
		t.Error("a sender who is allowed now is still blocked")
	}
	put(Change{Owner: ann, Kind: Allow, Name: "z.test"})
	if _, ok := b.Get(ann, Allow, "z.test"); ok {
		t.Error("an entry that was taken back is there")
	}
	put(Change{Owner: ann, Kind: Release, Name: "key", Value: "yes"})
	r, _ := b.Get(ann, Release, "key")
	if life := time.Until(r.Until); life < 5*day-time.Minute || life > 5*day {
		t.Errorf("a release holds for %v", life)
	}
	n := 0
	for r := range b.All(Release) {
		if r.Owner == ann {
			n++
		}
	}
	if n != 1 {
		t.Errorf("%d releases", n)
	}
	if all := b.Changes(Filter{Owner: func(owner string) bool { return owner != ann }}); len(all) > 0 {
		t.Errorf("somebody else's changes: %+v", all)
	}
}

// TestReadsOnce has a store with a week of changes. A pod reads each of them once, not every time
// that it lists them.
func TestReadsOnce(t *testing.T) {
	smtptest.Slow(t)
	smtptest.Bubble(t, func(t *testing.T) {
		s, reads := newFaulty("one"), 0
		pods := newWorld(t, s).grow(2)
		s.set(func(operation, name string) error {
			if operation == "get" {
				reads++
			}
			return nil
		})
		const changes = 70
		for i := range changes {
			if err := pods[0].Put(t.Context(), Author{Name: "ann@school.test"}, allow("ann@school.test", fmt.Sprintf("a%d@y.test", i))); err != nil {
				t.Fatal(err)
			}
			time.Sleep(7 * day / changes)
		}
		if reads > 2*changes {
			t.Errorf("%d reads for %d changes", reads, changes)
		}
	})
}

// Changes reads few owners, and finds what reading all would.
func TestPagesOfChangesAmongManyOwners(t *testing.T) {
	b, chance := Open(Config{}), rand.New(rand.NewPCG(1, 1))
	for i := range 6000 {
		c := Change{Owner: fmt.Sprintf("u%d@y.test", chance.IntN(4000)), Kind: Allow, Name: fmt.Sprintf("d%d.test", i), Value: yes}
		if err := b.Put(t.Context(), Author{Name: "it"}, c); err != nil {
			t.Fatal(err)
		}
	}
	asked, before := 0, time.Time{}
	count := func(string) bool { asked++; return true }
	for page := range 5 {
		found := b.Changes(Filter{Owner: count, Before: before})
		for i, r := range found {
			if want := fmt.Sprintf("d%d.test", 5999-page*defaultLimit-i); r.Name != want {
				t.Fatalf("page %d has %s, want %s", page, r.Name, want)
			}
		}
		if len(found) != defaultLimit || page == 0 && asked > 2*defaultLimit {
			t.Fatalf("page %d has %d changes, after reading %d owners", page, len(found), asked)
		}
		before = found[len(found)-1].Time
	}
}
