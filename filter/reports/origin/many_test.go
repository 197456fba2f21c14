package origin

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"sluice/cluster/seal"
	"sluice/cluster/store"
	"sluice/cluster/store/memstore"
	"sluice/cluster/store/sealed"
)

// A readCountingStore counts the requests that read.
type readCountingStore struct {
	store.Store
	requests atomic.Int64
}

func (s *readCountingStore) Get(ctx context.Context, name string) ([]byte, error) {
	s.requests.Add(1)
	return s.Store.Get(ctx, name)
}

func (s *readCountingStore) List(ctx context.Context, prefix, after string) ([]string, error) {
	s.requests.Add(1)
	return s.Store.List(ctx, prefix, after)
}

func TestFindManyIsBoundedAndGetsFurther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, disk := t.Context(), &readCountingStore{Store: memstore.New("disk", 1<<20)}
		a := &Archive{Objects: sealed.Objects{Stores: store.NewSet(disk), Keys: seal.New([]byte("secret"))}, Keep: 24 * time.Hour, Conceal: strings.ToUpper}
		before := New(beside{}, a)
		ids := []string{newID()} // it is in no object of its minute
		for i := range 30 {
			ids = append(ids, newID())
			before.addNumbered(ids[i+1], i)
			time.Sleep(10 * time.Minute)
		}
		before.Flush(ctx)
		time.Sleep(time.Hour)
		if found := NewFinder(New(beside{before}, a)).FindMany(ctx, ids[1:], 16); len(found) != 30 || disk.requests.Load() > 0 {
			t.Errorf("while another pod remembers: %d found, with %d requests", len(found), disk.requests.Load())
		}
		restarted := NewFinder(New(beside{}, a))
		for look, want := range []struct{ found, mostRequests int }{{12, 16}, {25, 16}, {30, 8}, {30, 0}} {
			found := restarted.FindMany(ctx, ids, 16)
			if n := int(disk.requests.Swap(0)); len(found) != want.found || n > want.mostRequests || found[ids[1]].Name != "SHOP.TEST" {
				t.Errorf("look %d: %d found, with %d requests", look, len(found), n)
			}
		}
	})
}
