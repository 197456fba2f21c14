package persist

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/cluster/numbering"
	"sluice/cluster/seal"
	"sluice/cluster/store/sealed"
	"sluice/internal/pace"
	"sluice/test/smtptest"
)

const testKind = numbering.ListRegister

// A pod is one process with Registers. Its keys are names.
type pod struct {
	*Registers
	t      *testing.T
	memory *sharedMemory
	kill   func()
}

func startPod(t *testing.T, m *sharedMemory, stores ...*shaky) *pod {
	return startWith(t, Config{Keys: testKeys}, m, stores...)
}

func startWith(t *testing.T, c Config, m *sharedMemory, stores ...*shaky) *pod {
	c.Stores, c.Memory, c.Kinds, c.Log = setOf(stores), m, []byte{testKind}, noLog
	p := &pod{Registers: NewRegisters(c), t: t, memory: m}
	p.kill = runUntilKilled(t, p.Run)
	<-p.Tried()
	return p
}

func keyOf(name string) (key [16]byte) {
	copy(key[:], name)
	return key
}

// try makes a change as a command does.
func (p *pod) try(name, value string, life time.Duration) error {
	err := p.Save(p.t.Context(), testKind, Write{keyOf(name), []byte(value), life})
	if err == nil {
		p.memory.Put(testKind, keyOf(name), []byte(value), life)
	}
	return err
}

func (p *pod) set(name, value string, life time.Duration) {
	p.t.Helper()
	if err := p.try(name, value, life); err != nil {
		p.t.Fatal(err)
	}
}

// want checks all registers, given as "name=value" in order.
func (p *pod) want(when string, want ...string) {
	p.t.Helper()
	var got []string
	p.memory.ReadAll(p.t.Context(), testKind, func(key [16]byte, value []byte, _ time.Duration) {
		got = append(got, fmt.Sprintf("%s=%s", bytes.TrimRight(key[:], "\x00"), value))
	})
	if slices.Sort(got); !slices.Equal(got, want) {
		p.t.Errorf("%s: %v, want %v", when, got, want)
	}
}

// restart kills the only pod, and starts another after a pause.
func (p *pod) restart(pause time.Duration, stores ...*shaky) *pod {
	p.kill()
	time.Sleep(pause + time.Millisecond)
	return startPod(p.t, newMemory(), stores...)
}

func TestSavedOutlastsAKill(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		s := newShaky("one")
		p := startPod(t, newMemory(), s)
		p.set("stays", "1", 30*day)
		p.set("removed", "1", 30*day)
		p.set("removed", "", 0)
		p.set("shortened", "1", 30*day)
		p.set("shortened", "1", 2*time.Hour)
		p = p.restart(time.Hour, s)
		p.want("after an hour", "shortened=1", "stays=1")
		if left := p.memory.Left(testKind, keyOf("shortened")); (left - time.Hour).Abs() > time.Second {
			t.Errorf("%v are left of two hours", left)
		}
		p = p.restart(20*day, s)
		p.want("after 20 days", "stays=1")
		p = p.restart(17*day, s)
		time.Sleep(time.Minute)
		if p.want("after 37 days"); len(s.names()) > 0 {
			t.Errorf("the store still has %v", s.names())
		}
	})
}

func TestNotSaved(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		s := newShaky("one")
		p := startPod(t, newMemory(), s)
		s.mute.Store(true)
		if err := p.try("a", "1", day); !errors.Is(err, ErrNotSaved) || !strings.Contains(err.Error(), "store one: it is down") {
			t.Errorf("without a confirmation: %v", err)
		}
		time.Sleep(time.Minute)
		p.want("later")
		p.restart(0, s).want("after a restart")
	})
}

func TestSaveLaterWaitsForNoStore(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		s := newShaky("one")
		p := startPod(t, newMemory(), s)
		s.down.Store(true)
		p.SaveLater(testKind, Write{keyOf("a"), []byte("1"), day})
		time.Sleep(time.Minute)
		s.down.Store(false)
		time.Sleep(10 * time.Second)
		p = p.restart(0, s)
		p.SaveLater(testKind, Write{keyOf("b"), []byte("1"), day})
		p.kill()
		if err := p.Stop(t.Context()); err != nil {
			t.Error(err)
		}
		p.restart(0, s).want("after a kill and a stop", "a=1", "b=1")
	})
}

// TestStoreDownAtStart has the only store with some values come back after one was removed.
func TestStoreDownAtStart(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		one, two := newShaky("one"), newShaky("two")
		p := startPod(t, newMemory(), one)
		p.set("a", "1", day)
		p.set("b", "1", day)
		one.down.Store(true)
		two.down.Store(true)
		p = p.restart(0, one, two)
		if !p.Unread() || len(p.Problems()) != 1 {
			t.Errorf("unread: %v, %v", p.Unread(), p.Problems())
		}
		two.down.Store(false)
		p.set("a", "", 0)
		time.Sleep(time.Hour)
		if p.Unread() || p.Complete() {
			t.Errorf("with one of two stores: unread %v, complete %v", p.Unread(), p.Complete())
		}
		one.down.Store(false)
		time.Sleep(3 * time.Minute)
		p.want("with both", "b=1")
		p = p.restart(0, one)
		p.want("from the first alone", "b=1")
		p.restart(0, two).want("from the second alone", "b=1")
	})
}

func TestEmptiedMemory(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		s, m := newShaky("one"), newMemory()
		p, other := startPod(t, m, s), startPod(t, m, s)
		p.set("a", "1", day)
		p.set("b", "1", day)
		other.set("b", "", 0)
		for range 20 { // at any moment between two rounds
			time.Sleep(pace.Jitter(time.Minute))
			m.empty()
			time.Sleep(2 * retryEvery)
			p.want("after it was emptied", "a=1")
		}
		time.Sleep(2 * strayTime)
		other.kill()
		p.restart(0, s).want("after a restart", "a=1")
	})
}

// TestPodWithoutStores has a pod of an older version, which only writes registers.
func TestPodWithoutStores(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		s, m := newShaky("one"), newMemory()
		older := func(name, value string) { m.Put(testKind, keyOf(name), []byte(value), 2*day) }
		older("before", "old")
		p := startPod(t, m, s)
		for _, name := range []string{"removed", "changed", "again"} {
			p.set(name, "new", day)
		}
		p.set("again", "", 0)
		older("again", "old")
		time.Sleep(time.Minute)
		older("removed", "")
		older("changed", "old")
		older("later", "old")
		want := []string{"again=old", "before=old", "changed=old", "later=old"}
		for range 24 {
			time.Sleep(10 * time.Second)
			p.want("side by side", want...)
		}
		p.restart(0, s).want("after a restart", want...)
	})
}

// TestStaleRegister has a pod killed between saving a removal and making it.
func TestStaleRegister(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		s, m := newShaky("one"), newMemory()
		p, other := startPod(t, m, s), startPod(t, m, s)
		p.set("a", "1", day)
		time.Sleep(time.Minute)
		p.kill()
		if err := p.Save(t.Context(), testKind, Write{Key: keyOf("a")}); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		other.want("on the other pod")
	})
}

// TestClockAhead has a value removed by a pod that has not read it, and whose clock is behind.
func TestClockAhead(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		s, m := newShaky("one"), newMemory()
		p, other := startPod(t, m, s), startPod(t, m, s)
		p.mu.Lock()
		p.last = time.Now().Add(5 * time.Minute).UnixMicro()
		p.mu.Unlock()
		p.set("a", "1", day)
		other.set("a", "", 0)
		other.kill()
		p.restart(0, s).want("after a restart")
	})
}

func TestStoreStaysSmall(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		s, m := newShaky("one"), newMemory()
		pods, most := []*pod{startPod(t, m, s), startPod(t, m, s)}, 0
		for i := range 1000 {
			pods[i%2].set(fmt.Sprint("a", i%2), fmt.Sprint(i), day)
			time.Sleep(time.Second)
			most = max(most, len(s.names()))
		}
		time.Sleep(time.Minute)
		puts := s.puts.Load()
		if time.Sleep(time.Hour); most > 3*maxObjects || s.puts.Load() != puts {
			t.Errorf("up to %d objects, and %d writes in an idle hour", most, s.puts.Load()-puts)
		}
		pods[1].kill()
		pods[0].restart(0, s).want("after a restart", "a0=998", "a1=999")
	})
}

func TestDamagedObject(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		s := newShaky("one")
		p := startPod(t, newMemory(), s)
		p.set("a", "1", 30*day)
		for range 3 { // until only copies have it
			p = p.restart(day+time.Hour, s)
			time.Sleep(time.Minute)
		}
		names := s.names()
		if len(names) != 2 || !strings.Contains(names[0], copyMark) {
			t.Fatalf("the store has %v", names)
		}
		p.set("b", "1", day)
		p.set("half", "1", day)
		p.kill()
		s.halve(names[1])
		s.Put(t.Context(), registersPrefix+"notes.txt", nil)
		for _, name := range s.names() {
			data, _ := s.Get(t.Context(), name)
			if plain, _ := testKeys.Open("kept", data); bytes.Contains(plain, []byte("half")) {
				s.halve(name)
			}
		}
		p = p.restart(0, s)
		if p.want("with two damaged objects", "a=1", "b=1"); !strings.Contains(fmt.Sprint(p.Problems()), names[1]) || !p.Complete() {
			t.Errorf("complete: %v, %v", p.Complete(), p.Problems())
		}
	})
}

// A store that returns an object under another name could bring back a value that was removed.
func TestObjectUnderAnotherNameIsNotRead(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		first, second := newShaky("one"), newShaky("one")
		p := startPod(t, newMemory(), first)
		p.set("a", "1", day)
		p.kill()
		name, other := first.latest(), sealed.NewName(registersPrefix, time.Now(), first.latest())
		data, _ := first.Get(t.Context(), name)
		second.Put(t.Context(), other, data)
		p = p.restart(0, second)
		if p.want("under another name"); !strings.Contains(fmt.Sprint(p.Problems()), other) {
			t.Errorf("problems: %v", p.Problems())
		}
		second.Put(t.Context(), name, data)
		p.restart(0, second).want("under its own name", "a=1")
	})
}

func TestSecretChanged(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		s := newShaky("one")
		var seeds string
		start := func(seed string, secrets ...[]byte) *pod {
			time.Sleep(time.Millisecond)
			return startWith(t, Config{Keys: seal.New(secrets...), Seed: []byte(seed), Seeds: func(all [][]byte) { seeds = fmt.Sprintf("%s", all) }}, newMemory(), s)
		}
		old, next := []byte("old"), []byte("new")
		p := start("first", old)
		p.set("a", "1", 30*day)
		p.kill()
		p = start("second", next) // by mistake without the old one
		p.set("b", "1", 30*day)
		if time.Sleep(time.Hour); len(p.Problems()) != 1 {
			t.Errorf("problems: %v", p.Problems())
		}
		p.kill()
		p = start("second", next, old)
		time.Sleep(2*day + 5*time.Minute)
		p.kill()
		p = start("second", next)
		if p.want("after two days", "a=1", "b=1"); len(p.Problems()) > 0 || seeds != "[second first]" {
			t.Errorf("seeds %s, %v", seeds, p.Problems())
		}
	})
}

// TestRecords writes and reads random records, whole and cut off.
func TestRecords(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 200 {
		one := record{id{byte(random.Uint32()), keyOf("a")}, random.Int64(), -random.Int64(), random.Int64(), make([]byte, random.IntN(maxValue+1))}
		b := one.append(one.append(nil))
		if got, err := parseRecords(b); err != nil || !reflect.DeepEqual(got, []record{one, one}) {
			t.Fatalf("%v became %v: %v", one, got, err)
		}
		if cut := 1 + random.IntN(len(b)/2-1); func() error { _, err := parseRecords(b[:len(b)-cut]); return err }() == nil {
			t.Fatalf("no error without the last %d bytes", cut)
		}
	}
}

func FuzzRecords(f *testing.F) {
	f.Add((&record{value: []byte("block x.test")}).append(nil))
	f.Fuzz(func(t *testing.T, b []byte) {
		records, err := parseRecords(b)
		var again []byte
		for _, r := range records {
			again = r.append(again)
		}
		if err == nil && !bytes.Equal(again, b) {
			t.Errorf("%x became %x", b, again)
		}
	})
}
