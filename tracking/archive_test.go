package tracking

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"sluice/cluster/seal"
	"sluice/cluster/store"
	"sluice/test/smtptest"
	"sluice/test/storetest"
)

// A shelf is a Store with faults.
type shelf struct {
	*storetest.Memory
	gone atomic.Bool   // it answers nothing but errors
	slow time.Duration // how long it takes for an object
}

func newShelf() *shelf { return &shelf{Memory: storetest.NewMemory("eu")} }

var errGone = errors.New("gone")

func (s *shelf) Put(ctx context.Context, name string, data []byte) error {
	if s.gone.Load() {
		return errGone
	}
	return s.Memory.Put(ctx, name, data)
}

func (s *shelf) List(ctx context.Context, prefix, after string) ([]string, error) {
	if s.gone.Load() {
		return nil, errGone
	}
	return s.Memory.List(ctx, prefix, after)
}

func (s *shelf) Get(ctx context.Context, name string) ([]byte, error) {
	select {
	case <-time.After(s.slow):
		return s.Memory.Get(ctx, name)
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// names returns the names of all objects on the shelf.
func (s *shelf) names(t *testing.T) []string {
	names, err := s.Memory.List(t.Context(), "", "")
	if err != nil {
		t.Fatal(err)
	}
	return names
}

// flush stores all that a pod has not stored yet.
func flush(t testing.TB, l *Log) {
	for _, in := range allSeries {
		_ = (&flusher{archive: l.archive, ring: l.ring.of(in), wrote: func(folder) {}}).flush(t.Context()) // callers look at the store
	}
}

// tidyAll does what a pod does in each store once an hour.
func tidyAll(t testing.TB, l *Log) {
	t.Helper()
	for i := range l.archive.Stores {
		tidier := newTidier(l, i)
		if err := errors.Join(tidier.survey(t.Context()), tidier.tidyTouched(t.Context())); err != nil {
			t.Fatal(err)
		}
	}
}

func archived(s *shelf, c *clock, secret string) *Log {
	return NewLog(New(Config{Now: c.now}), nil, &Archive{Stores: []store.Store{s}, Keys: seal.New([]byte(secret))})
}

// history makes a pod record the mail of some days and store all of it.
func history(t *testing.T, s *shelf, c *clock, days int) (want []string) {
	l := archived(s, c, "one")
	for day := range days {
		for n := range 6000 {
			o := ordinary(day*6000+n, noon.AddDate(0, 0, day).Add(time.Duration(n)*time.Second))
			c.set(o.Time)
			l.ring.Add(o)
			want = append(want, o.ID)
		}
		flush(t, l)
	}
	l.HandOver(t.Context()) // nobody else is there
	tidyAll(t, l)
	slices.Reverse(want)
	return want
}

// What a pod stored is found by one that never saw it, page by page.
func TestOlderDays(t *testing.T) {
	s := newShelf()
	c := clock{at: noon}
	want := history(t, s, &c, 3)
	for _, name := range s.names(t) {
		if object, err := s.Get(t.Context(), name); err != nil || !strings.HasPrefix(name, "tracking/202612") || strings.Contains(string(object), "school.test") {
			t.Errorf("%s is not as it should be", name)
		}
	}
	l := archived(s, &c, "one")
	if got := pages(t, l, Query{Owners: everybody, Limit: 1000}); !slices.Equal(got, want) {
		t.Errorf("%d found, want %d", len(got), len(want))
	}
	if found, _ := l.Get(t.Context(), want[len(want)-1], everybody...); found == nil {
		t.Error("the oldest is not found by its id")
	}
	other := archived(s, &c, "two")
	if got := ids(t, other, Query{Owners: everybody}); len(got) != 0 {
		t.Errorf("with another secret %d are found", len(got))
	}
}

// Outcomes are found once, even if their segment is in memory and in the store.
func TestStoredAndRemembered(t *testing.T) {
	s := newShelf()
	c := clock{at: noon}
	l := archived(s, &c, "one")
	want := fill(l, 0, 12_000)
	flush(t, l)
	if n := len(s.names(t)); n != 3 { // two segments and a part
		t.Errorf("%d objects", n)
	}
	r, err := l.Search(t.Context(), Query{Owners: everybody, Until: noon.Add(2 * time.Second), Limit: 10})
	if err != nil || len(r.Mail) != 10 || r.Mail[0].ID != want[10_000] {
		t.Errorf("%d found, %v", len(r.Mail), err)
	}
}

func TestStoreForgets(t *testing.T) {
	s := newShelf()
	c := clock{at: noon}
	history(t, s, &c, 2)
	before := len(s.names(t))
	c.set(noon.AddDate(0, 0, 31))
	l := archived(s, &c, "one")
	tidyAll(t, l)
	if left := len(s.names(t)); left == 0 || left >= before {
		t.Errorf("%d of %d objects are left after 31 days", left, before)
	}
	c.set(noon.AddDate(0, 0, 32))
	tidyAll(t, l)
	if n := len(s.names(t)); n > 0 {
		t.Errorf("%d objects are left after 32 days", n)
	}
}

// While a store is gone, memory is searched as usual, the store is named, and nothing is lost.
func TestStoreGone(t *testing.T) {
	s := newShelf()
	s.gone.Store(true)
	c := clock{at: noon}
	l := archived(s, &c, "one")
	want := fill(l, 0, 12_000)
	flush(t, l)
	r, err := l.Search(t.Context(), Query{Owners: everybody, IDs: []string{strings.TrimSuffix(want[3], ".1")}})
	if err != nil || len(r.Mail) != 1 || len(r.Pods) != 2 || r.Pods[1] != (Pod{Name: "eu"}) {
		t.Errorf("%+v, %v", r, err)
	}
	s.gone.Store(false)
	flush(t, l)
	if n := len(s.names(t)); n != 3 {
		t.Errorf("%d objects are stored later, want 3", n)
	}
}

// If time is up before all segments are read, the next page goes on there.
func TestSlowStore(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		s := newShelf()
		c := clock{at: noon}
		want := history(t, s, &c, 12)
		s.slow = 2500 * time.Millisecond
		l := archived(s, &c, "one")
		if got := pages(t, l, Query{Owners: everybody, Rcpt: "teacher7@school.test"}); len(got) != len(want)/1009+1 {
			t.Errorf("%d found, want %d", len(got), len(want)/1009+1)
		}
		oldest := want[len(want)-1]
		if o, _ := l.Get(t.Context(), oldest, everybody...); o == nil {
			t.Error("the oldest is not found by its id")
		}
		if o, _ := l.Recent(t.Context(), oldest); o != nil {
			t.Error("a stranger can have the stores searched")
		}
		s.slow = time.Hour
		r, err := l.Search(t.Context(), Query{Owners: everybody})
		if err != nil || r.Next != "" || len(r.Pods) != 2 || r.Pods[1].OK {
			t.Errorf("nothing can be read in time: %+v, %v", r, err)
		}
	})
}

// Run stores what is full as soon as it is, and again after some seconds if that failed.
func TestRun(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		s := newShelf()
		s.gone.Store(true)
		c := clock{at: noon}
		l := archived(s, &c, "one")
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan struct{})
		go func() { l.Run(ctx); close(done) }()
		stored := func() int {
			synctest.Wait()
			return strings.Count(strings.Join(s.names(t), " "), classFolders[classFull])
		}
		fill(l, 0, 6000)
		if n := stored(); n != 0 {
			t.Errorf("%d objects in a store that is gone", n)
		}
		s.gone.Store(false)
		time.Sleep(flushEvery)
		if n := stored(); n != 1 {
			t.Errorf("%d segments after some seconds, want 1", n)
		}
		fill(l, 6000, 6000)
		if n := stored(); n != 2 {
			t.Errorf("%d objects at once, want 2", n)
		}
		cancel()
		<-done
	})
}
