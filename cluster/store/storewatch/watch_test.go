package storewatch

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"sluice/cluster/store"
	"sluice/test/storetest"
)

var errFull = &store.Error{Problem: "the store is full", Remedy: "Make room.", Err: errors.New("507")}

// A faulty store has the fault that its field names, if any.
type faulty struct {
	*storetest.Memory
	fault atomic.Value
}

func newFaulty(fault string) *faulty {
	s := &faulty{Memory: storetest.NewMemory("eu")}
	s.fault.Store(fault)
	return s
}

func (s *faulty) Put(ctx context.Context, name string, data []byte) error {
	switch s.fault.Load() {
	case "full":
		return errFull
	case "forgets":
		return nil
	case "hangs":
		<-ctx.Done()
		return ctx.Err()
	}
	return s.Memory.Put(ctx, name, data)
}

func (s *faulty) List(ctx context.Context, prefix, after string) ([]string, error) {
	if s.fault.Load() == "lists late" {
		return nil, nil
	}
	return s.Memory.List(ctx, prefix, after)
}

func (s *faulty) Delete(ctx context.Context, name string) error {
	if s.fault.Load() == "keeps" {
		return errors.New("denied")
	}
	return s.Memory.Delete(ctx, name)
}

func TestFailuresAreSeen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		inner := newFaulty("full")
		s, began := Watch(inner, slog.New(slog.NewTextHandler(&log, nil))), time.Now()
		before := s.failed[put].Get()
		for range 100 {
			s.Put(t.Context(), "a", nil)
			s.Get(t.Context(), "a") // works, although there is no such object
			time.Sleep(time.Second)
		}
		if since, err := s.Failure(); err != errFull || !since.Equal(began) || s.failed[put].Get()-before != 100 {
			t.Errorf("it fails since %v with %v, %d times", since, err, s.failed[put].Get()-before)
		}
		if n := strings.Count(log.String(), `operation=put reason="the store is full (507)"`); n != 2 {
			t.Errorf("%d warnings in 100 s, want 2:\n%s", n, &log)
		}

		go s.Run(t.Context())
		synctest.Wait()
		inner.fault.Store("")
		time.Sleep(checkEvery)
		synctest.Wait()
		if _, err := s.Failure(); err != nil || strings.Count(log.String(), "a store works again") != 1 {
			t.Errorf("nobody writes, and the store has room again: %v\n%s", err, &log)
		}
		puts := s.ok[put].Get()
		time.Sleep(time.Hour)
		if n := s.ok[put].Get() - puts; n > 0 {
			t.Errorf("a store that works is tried %d times", n)
		}
	})
}

func TestImpatientCallerIsNoFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := Watch(newFaulty("hangs"), slog.New(slog.DiscardHandler))
		for _, patience := range []time.Duration{tooSlow / 2, 2 * tooSlow} {
			ctx, cancel := context.WithTimeout(t.Context(), patience)
			s.Put(ctx, "a", nil)
			cancel()
			if _, err := s.Failure(); (err != nil) != (patience > tooSlow) {
				t.Errorf("no answer in %v: %v", patience, err)
			}
		}
	})
}

func TestCheck(t *testing.T) {
	for fault, want := range map[string]string{
		"":           "store eu: writes, reads, lists and deletes",
		"full":       "store eu: put: the store is full (507). Make room.",
		"forgets":    "store eu: get: the store does not return what was just written.",
		"lists late": "store eu: list: the store does not list what was just written.",
		"keeps":      "store eu: delete: denied.",
		"hangs":      "store eu: put: context deadline exceeded.",
	} {
		synctest.Test(t, func(t *testing.T) {
			if r := Report(t.Context(), newFaulty(fault)); !strings.HasPrefix(r.String(), want) || r.Works != (fault == "") {
				t.Errorf("%q: %+v, want %s", fault, r, want)
			}
			s := Watch(newFaulty(fault), slog.New(slog.DiscardHandler))
			go s.Run(t.Context())
			time.Sleep(checkTime + time.Second)
			if _, err := s.Failure(); (err == nil) != (fault == "") {
				t.Errorf("%q: after the start the failure is %v", fault, err)
			}
		})
	}
}

func TestCheckLeavesNothing(t *testing.T) {
	s := newFaulty("")
	other := checkPrefix + time.Now().UTC().Format(checkLayout) + "-of-another-pod"
	for _, name := range []string{checkPrefix + "20200101T000000-cut-off", other, "state/a"} {
		s.Put(t.Context(), name, nil)
	}
	if err := Check(t.Context(), s); err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprint(s.List(t.Context(), "", "")); got != "["+other+" state/a] <nil>" {
		t.Errorf("the store has %s", got)
	}
}

type measured struct {
	*storetest.Memory
	free, all [2]uint64
}

func (m measured) MeasureRoom(context.Context) (free, all [2]uint64, err error) {
	return m.free, m.all, nil
}

func TestShortageOfRoom(t *testing.T) {
	const gib = 1 << 30
	for want, m := range map[string]measured{
		"10 of 20480 MiB are free":               {free: [2]uint64{10 << 20, 900}, all: [2]uint64{20 * gib, 1000}},
		"it has room for 99 more files, of 1000": {free: [2]uint64{9 * gib, 99}, all: [2]uint64{20 * gib, 1000}},
		"":                                       {free: [2]uint64{6 * gib, 0}, all: [2]uint64{2000 * gib, 0}},
	} {
		m.Memory = storetest.NewMemory("eu")
		s := Watch(m, slog.New(slog.DiscardHandler))
		if s.measure(t.Context()); s.Shortage() != want {
			t.Errorf("got %q, want %q", s.Shortage(), want)
		}
	}
	folder, err := store.Open(store.Config{Name: "here", URL: "file://" + t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	if free, all, err := folder.(measurer).MeasureRoom(t.Context()); err != nil || free[0] == 0 || free[0] > all[0] {
		t.Errorf("a folder has %v of %v: %v", free, all, err)
	}
}
