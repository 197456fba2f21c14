package origin

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"sluice/cluster"
	"sluice/cluster/seal"
	"sluice/cluster/store"
	"sluice/cluster/store/memstore"
	"sluice/cluster/store/sealed"
	"sluice/fingerprint"
	"sluice/mail/sessionid"
)

// beside has one other pod, or none if that is nil.
type beside struct{ other *Memory }

func (beside) Handle(byte, func(context.Context, []byte) []byte) {}

func (b beside) Call(ctx context.Context, _ byte, body []byte, _ ...string) iter.Seq2[cluster.Member, []byte] {
	return func(yield func(cluster.Member, []byte) bool) {
		if b.other != nil {
			yield(cluster.Member{}, b.other.answerMany(ctx, body))
		}
	}
}

func (m *Memory) addNumbered(id string, n int) {
	s := &fingerprint.Sketch{Marks: fingerprint.Marks{Links: []uint64{uint64(n)}}}
	m.Add(Origin{ID: id, Name: "shop.test"}, s, s)
}

// The place of an old sketch has another message's, which must not be reported in its stead.
func TestSketchesAreBounded(t *testing.T) {
	m := New(beside{}, nil)
	for i := range mostSketches + 1 {
		m.addNumbered(fmt.Sprint(i), i)
	}
	if first, ok := m.get("0"); !ok || first.Name != "shop.test" || first.Sketch != nil || len(m.sketches) != mostSketches {
		t.Errorf("the oldest: %+v, %t", first, ok)
	}
	second, _ := m.get("1")
	if s, err := fingerprint.ParseSketch(second.Sketch); err != nil || s.ID() != 1 {
		t.Errorf("the next: %+v, %v", s, err)
	}
}

func TestOddCallsGetNoOrigin(t *testing.T) {
	m := New(beside{}, nil)
	m.addNumbered("known", 1)
	for _, call := range []string{"", "\x01", "\x02known", "\x01" + strings.Repeat("k", 16)} {
		if got := m.answerOne(t.Context(), []byte(call)); string(got) != "\x01" {
			t.Errorf("the answer to %q: %q", call, got)
		}
	}
}

func TestHandOverKeepsTheNewest(t *testing.T) {
	heir := New(beside{}, nil)
	old := New(beside{heir}, nil)
	for i := range mostSketches {
		old.addNumbered(fmt.Sprint(i), i)
	}
	heir.addNumbered("own", 1)
	old.HandOver(t.Context(), "heir")
	got := New(beside{heir}, nil).ListForgotten(t.Context(), []string{"0", "1", "19999", "own", "other"})
	o, _ := heir.get("7")
	if s, err := fingerprint.ParseSketch(o.Sketch); err != nil || s.ID() != 7 || !slices.Equal(got, []string{"0", "other"}) {
		t.Errorf("forgotten: %v; number 7: %+v", got, o)
	}
}

type failingStore struct {
	store.Store
	err error
}

func (s *failingStore) Put(ctx context.Context, name string, data []byte) error {
	if s.err != nil {
		return s.err
	}
	return s.Store.Put(ctx, name, data)
}

func (s *failingStore) List(ctx context.Context, prefix, after string) ([]string, error) {
	if s.err != nil {
		return nil, s.err
	}
	return s.Store.List(ctx, prefix, after)
}

func newID() string {
	id := ".1"
	for bits := sessionid.New(time.Now()); len(id) < 15; bits >>= 5 {
		id = string(sessionid.Digits[bits&31]) + id
	}
	return id
}

func TestArchive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, disk := t.Context(), &failingStore{memstore.New("disk", 1<<20), errors.New("down")}
		a := &Archive{Objects: sealed.Objects{Stores: store.NewSet(disk), Keys: seal.New([]byte("secret"))}, Keep: 24 * time.Hour, Conceal: strings.ToUpper}
		before, after := New(beside{}, a), New(beside{}, a)
		var ids []string
		for i := range 3 {
			if ids = append(ids, newID()); i < 2 {
				before.addNumbered(ids[i], i)
			}
			time.Sleep(5 * time.Hour)
		}
		if _, err := after.Find(ctx, ids[0]); before.Flush(ctx) == nil || err != ErrSilent || len(after.ListForgotten(ctx, ids)) > 0 {
			t.Errorf("while the store is down: %v", err)
		}
		disk.err = nil
		before.Flush(ctx)
		if o, err := after.Find(ctx, ids[0]); err != nil || o.Name != "SHOP.TEST" || !slices.Equal(after.ListForgotten(ctx, ids), ids[2:]) {
			t.Errorf("after a restart: %+v, %v", o, err)
		}
		time.Sleep(10 * time.Hour)
		a.Expire(ctx, time.Now())
		_, first := after.Find(ctx, ids[0])
		_, second := after.Find(ctx, ids[1])
		if left, _ := disk.List(ctx, "", ""); len(left) != 1 || first != ErrForgotten || second != nil {
			t.Errorf("a day later: %v, %v, %v", left, first, second)
		}
	})
}

func TestQuietPodsStoreAtOnceAndBusyOnesRarely(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := memstore.New("disk", 1<<20)
		m := New(beside{}, &Archive{Objects: sealed.Objects{Stores: store.NewSet(disk), Keys: seal.New([]byte("secret"))}, Keep: time.Hour, Conceal: strings.ToUpper})
		go m.Run(t.Context())
		for i := range 600 {
			m.addNumbered(newID(), i)
			time.Sleep(6 * time.Second)
			if names, _ := disk.List(t.Context(), "", ""); len(names) == 0 || len(names) > flushBurst+2*60 {
				t.Fatalf("%d objects for %d messages", len(names), i+1)
			}
		}
	})
}
