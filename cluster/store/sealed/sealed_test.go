package sealed

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"sluice/cluster/seal"
	"sluice/cluster/store"
	"sluice/test/smtptest"
	"sluice/test/storetest"
)

var ourKeys, theirKeys = seal.New([]byte("a secret")), seal.New([]byte("another secret"))

// Released versions read these purposes and plain texts.
func TestKindsKeepTheirFormats(t *testing.T) {
	for name, want := range map[string]struct{ purpose, plain string }{
		"checkpoint/x":     {"settings", "checkpoint/x\ncontent"},
		"state/x":          {"settings", "state/x\ncontent"},
		"registers/1/x":    {"kept", "registers/1/x\ncontent"},
		"certificates/1/x": {"certificates", "certificates/1/x\ncontent"},
		"tables/1/x":       {"kept", "tables/1/x\ncontent"},
		"counts/x":         {"counts/x", "content"},
		"told/1/x":         {"told", "content"},
		"learned/1/x":      {"learned examples", "content"},
		"held/x":           {"tracking", "content"},
		"tracking/x":       {"tracking", "content"},
	} {
		s := storetest.NewMemory("one")
		o, got := Objects{store.NewSet(s), ourKeys}, ""
		err := errors.Join(o.Put(t.Context(), name, []byte("content"), 1), o.Get(t.Context(), name, func(content []byte) error { got = string(content); return nil }))
		object, _ := s.Get(t.Context(), name)
		if plain, _ := ourKeys.Open(want.purpose, object); string(plain) != want.plain || got != "content" || err != nil {
			t.Errorf("%s has the plain text %q, and is read as %q: %v", name, plain, got, err)
		}
	}
}

// A Resealer would never meet such an object.
func TestPutRefusesANameOfNoKind(t *testing.T) {
	s := storetest.NewFaulty("one")
	if err := (Objects{store.NewSet(s), ourKeys}).Put(t.Context(), "new/state/x", nil, 1); err == nil || len(s.Names("")) > 0 {
		t.Errorf("%v; the store has %q", err, s.Names(""))
	}
}

func TestFetch(t *testing.T) {
	const name = "state/of-a-test-of-fetch"
	k := findKind(name)
	good := k.seal(ourKeys, name, []byte("known"))
	copies := map[string][]byte{
		"good": good, "half": good[:len(good)-1], "empty": {}, "newer": k.seal(ourKeys, name, []byte("unknown")),
		"renamed": k.seal(ourKeys, name+"2", []byte("known")), "theirs": k.seal(theirKeys, name, []byte("known")),
	}
	for stored, want := range map[string]string{
		"good": "taken", "half": "damaged", "empty": "damaged", "newer": "sealed", "renamed": "sealed", "theirs": "sealed", "none": "vanished", "down": "failed",
		"half good": "taken", "newer good": "taken", "down good": "taken", "none half": "damaged", "half theirs": "sealed",
		"half down": "failed", "none down": "failed",
	} {
		var stores []store.Store
		for word := range strings.FieldsSeq(stored) {
			s := storetest.NewFaulty(word)
			if object, is := copies[word]; is {
				_ = s.Put(t.Context(), name, object)
			} else if word == "down" {
				s.Set(storetest.Down)
			}
			stores = append(stores, s)
		}
		got := ""
		missed, err := Objects{store.NewSet(stores...), ourKeys}.Fetch(t.Context(), []string{name}, func(_ int, content []byte) error {
			if string(content) != "known" {
				return errors.New("not understood")
			}
			got = "taken"
			return nil
		})
		for word, is := range map[string]bool{
			"sealed": slices.Contains(missed.Sealed, name), "damaged": slices.Contains(missed.Damaged, name),
			"vanished": errors.Is(err, store.ErrNone), "failed": errors.Is(err, storetest.ErrDown),
		} {
			if is {
				got += word
			}
		}
		if got != want {
			t.Errorf("stores that have %q: %q, want %q", stored, got, want)
		}
	}
}

// Only a name in the plain text can prove that no secret will open an object.
func TestOtherBindingsNeverShowDamage(t *testing.T) {
	for _, name := range []string{"counts/x", "told/1/x"} {
		k := findKind(name)
		if _, err := k.open(ourKeys, name, k.seal(theirKeys, name, []byte("content"))); !errors.Is(err, ErrUnopened) || errors.Is(err, ErrDamaged) {
			t.Errorf("%s: %v; damaged: %t", name, err, errors.Is(err, ErrDamaged))
		}
	}
}

// fill returns a store with 100 objects, and their names.
func fill(t *testing.T) (s *storetest.Faulty, o Objects, names []string) {
	s = storetest.NewFaulty("one")
	o = Objects{store.NewSet(s), ourKeys}
	for i := range 100 {
		names = append(names, fmt.Sprintf("state/%03d", i))
		if err := o.Put(t.Context(), names[i], []byte(names[i]), 1); err != nil {
			t.Fatal(err)
		}
	}
	return s, o, names
}

func TestSomeObjectsHoldUpNoOthers(t *testing.T) {
	s, o, names := fill(t)
	if err := o.Delete(t.Context(), names[:20]...); err != nil {
		t.Fatal(err)
	}
	s.Set(func(_ context.Context, _, name string) error {
		if name == names[30] {
			return storetest.ErrDown
		}
		return nil
	})
	var taken atomic.Int64
	_, err := o.Fetch(t.Context(), names, func(i int, content []byte) error {
		if string(content) == names[i] {
			taken.Add(1)
		}
		return nil
	})
	if taken.Load() != 79 || !errors.Is(err, storetest.ErrDown) {
		t.Errorf("with 20 that have vanished and one that fails, %d of 100 were read: %v", taken.Load(), err)
	}
	if err := o.Delete(t.Context(), names...); err == nil || !slices.Equal(s.Names(""), names[30:31]) {
		t.Errorf("%q are left: %v", s.Names(""), err)
	}
}

func TestCallsEndIfAStoreHangs(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		s, o, names := fill(t)
		s.Set(storetest.Hang)
		_, unlisted := o.List(t.Context(), "state/", "")
		_, unread := o.Fetch(t.Context(), names, nil)
		for op, err := range map[string]error{"list": unlisted, "get": unread, "delete": o.Delete(t.Context(), names...), "put": o.Put(t.Context(), names[0], nil, 1)} {
			if n := s.Requests(op); err == nil || op != "put" && n >= 2*maxFailures {
				t.Errorf("%s: %d requests, %v", op, n, err)
			}
		}
	})
}

func TestFetchFailsIfItsContextHasEnded(t *testing.T) {
	_, o, names := fill(t)
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := o.Fetch(ended, names, nil); err == nil {
		t.Error("no error, although nothing was read")
	}
}

func TestNamesSortAlthoughAClockIsWrong(t *testing.T) {
	now := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	first := NewName("p/", now, "")
	if made, ok := TimeOf("p/", first); !ok || !made.Equal(now) || first[:25] != "p/20260102T030405.000000-" {
		t.Errorf("%s was made at %v", first, made)
	}
	for _, later := range []time.Duration{-time.Hour, 0, time.Nanosecond} {
		if made, _ := TimeOf("p/", NewName("p/", now.Add(later), first)); !made.After(now) {
			t.Errorf("a name of %v later has the time %v", later, made)
		}
	}
}
