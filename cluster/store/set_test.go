package store_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"sluice/cluster/store"
	"sluice/test/storetest"
)

var errDown = errors.New("down")

// A troubled store takes delay for each request, and then fails with err, if that is not nil.
type troubled struct {
	*storetest.Memory
	delay time.Duration
	err   error
	gets  int
}

func (s *troubled) wait(ctx context.Context) error {
	select {
	case <-time.After(s.delay):
		return s.err
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (s *troubled) Put(ctx context.Context, name string, data []byte) error {
	if err := s.wait(ctx); err != nil {
		return err
	}
	return s.Memory.Put(ctx, name, data)
}

func (s *troubled) Get(ctx context.Context, name string) ([]byte, error) {
	s.gets++
	if err := s.wait(ctx); err != nil {
		return nil, err
	}
	return s.Memory.Get(ctx, name)
}

func (s *troubled) List(ctx context.Context, prefix, after string) ([]string, error) {
	if err := s.wait(ctx); err != nil {
		return nil, err
	}
	return s.Memory.List(ctx, prefix, after)
}

func (s *troubled) Delete(ctx context.Context, name string) error {
	if err := s.wait(ctx); err != nil {
		return err
	}
	return s.Memory.Delete(ctx, name)
}

// newTroubled returns a store with these objects, given as name and content in turn.
func newTroubled(name string, delay time.Duration, err error, objects ...string) *troubled {
	s := &troubled{Memory: storetest.NewMemory(name), delay: delay, err: err}
	for i := 0; i < len(objects); i += 2 {
		s.Memory.Put(context.Background(), objects[i], []byte(objects[i+1]))
	}
	return s
}

func (s *troubled) has(name string) bool {
	_, err := s.Memory.Get(context.Background(), name)
	return err == nil
}

func TestSetPut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		quick, slow, hung := newTroubled("quick", 0, nil), newTroubled("slow", 10*time.Second, nil), newTroubled("hung", time.Hour, nil)
		set := store.NewSet(hung, newTroubled("down", 0, errDown), slow, quick)

		ctx, cancel := context.WithCancel(t.Context())
		if err := set.Put(ctx, "one", nil, 1); err != nil || !quick.has("one") || slow.has("one") {
			t.Errorf("one store is needed: %v, the slow one was awaited: %v", err, slow.has("one"))
		}
		cancel()
		if err := set.Put(t.Context(), "two", nil, 2); err != nil || !slow.has("two") {
			t.Errorf("two stores are needed: %v, the slow one has it: %v", err, slow.has("two"))
		}
		ctx, cancel = context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		err := set.Put(ctx, "three", nil, 3)
		if got := fmt.Sprint(store.Failed(err)); got != "[{hung context canceled} {down down}]" || !errors.Is(err, errDown) {
			t.Errorf("three stores are needed: %s", got)
		}
		time.Sleep(2 * time.Hour)
		if !slow.has("one") || hung.has("one") {
			t.Errorf("after the caller has left, the slow store has it: %v, the one that hangs: %v", slow.has("one"), hung.has("one"))
		}
		if err := (store.Set{}).Put(t.Context(), "one", nil, 0); err == nil {
			t.Error("no store at all has confirmed a write")
		}
	})
}

func TestSetGet(t *testing.T) {
	for name, c := range map[string]struct {
		first, second *troubled
		want          string
	}{
		"first":          {newTroubled("a", 0, nil, "x", "good"), newTroubled("b", 0, nil, "x", "good"), "good <nil> 0"},
		"first lacks it": {newTroubled("a", 0, nil), newTroubled("b", 0, nil, "x", "good"), "good <nil> 1"},
		"first is down":  {newTroubled("a", 0, errDown), newTroubled("b", 0, nil, "x", "good"), "good <nil> 1"},
		"first hangs":    {newTroubled("a", time.Hour, nil), newTroubled("b", 0, nil, "x", "good"), "good <nil> 1"},
		"first is slow":  {newTroubled("a", time.Second, nil, "x", "good"), newTroubled("b", 0, nil), "good <nil> 1"},
		"first damaged":  {newTroubled("a", 0, nil, "x", "bad"), newTroubled("b", 0, nil, "x", "good"), "good <nil> 1"},
		"none has it":    {newTroubled("a", 0, nil), newTroubled("b", 0, nil), " there is no such object 1"},
		"one may have":   {newTroubled("a", 0, nil), newTroubled("b", 0, errDown), " store b: down 1"},
		"only damaged":   {newTroubled("a", 0, nil, "x", "bad"), newTroubled("b", 0, nil), " store a: damaged 1"},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
			defer cancel()
			var content string
			err := store.NewSet(c.first, c.second).Get(ctx, "x", func(data []byte) error {
				if string(data) == "bad" {
					return errors.New("damaged")
				}
				content = string(data)
				return nil
			})
			if got := fmt.Sprint(content, " ", err, " ", c.second.gets); got != c.want || ctx.Err() != nil {
				t.Errorf("%s: content, error and requests to the second store are %q, want %q; deadline: %v", name, got, c.want, ctx.Err())
			}
			if store.Failed(err) != nil && errors.Is(err, store.ErrNone) {
				t.Errorf("%s: a failure reads as a missing object", name)
			}
		})
	}
}

func TestSetListAndDelete(t *testing.T) {
	a, b := newTroubled("a", 0, nil, "x/1", "", "x/3", "", "y", ""), newTroubled("b", 0, nil, "x/2", "", "x/3", "")
	if got := fmt.Sprint(store.NewSet(a, b).List(t.Context(), "x/", "")); got != "[x/1 x/2 x/3] <nil>" {
		t.Errorf("all stores answer: %s", got)
	}
	set := store.NewSet(a, newTroubled("c", 0, errDown), b)
	if got := fmt.Sprint(set.List(t.Context(), "x/", "x/1")); got != "[x/2 x/3] store c: down" {
		t.Errorf("one store fails: %s", got)
	}
	if err := set.Delete(t.Context(), "x/3"); fmt.Sprint(err) != "store c: down" || a.has("x/3") || b.has("x/3") {
		t.Errorf("delete: %v; still there: %v, %v", err, a.has("x/3"), b.has("x/3"))
	}
}
