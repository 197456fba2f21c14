package origin

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"runtime"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"sluice/cluster"
	"sluice/cluster/seal"
	"sluice/cluster/store"
	"sluice/cluster/store/memstore"
	"sluice/cluster/store/sealed"
	"sluice/fingerprint"
)

// A slowStore takes time for each object, and counts their bytes.
type slowStore struct {
	store.Store
	delay time.Duration
	read  atomic.Int64
}

func (s *slowStore) Get(ctx context.Context, name string) ([]byte, error) {
	select {
	case <-time.After(s.delay):
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	data, err := s.Store.Get(ctx, name)
	s.read.Add(int64(len(data)))
	return data, err
}

func archiveIn(s store.Store) *Archive {
	return &Archive{Objects: sealed.Objects{Stores: store.NewSet(s), Keys: seal.New([]byte("secret"))}, Keep: 24 * time.Hour, Conceal: func(name string) string { return name }}
}

// fillDay stores the origins of the last 24 hours. In each of their minutes but the present one, the first has a sketch.
func fillDay(t testing.TB, a *Archive, w writer, perMinute int, s *fingerprint.Sketch) (copies []string) {
	others := make([][]byte, 100)
	for i := range others {
		others[i], _ = w.sketch(w.words(200), fmt.Sprintf("a%d.test", i), "b.test").AppendBinary(nil)
	}
	for ago := 1; ago < 24*60; ago++ {
		minute := time.Now().Add(-time.Duration(ago) * time.Minute)
		all := make([]Origin, perMinute)
		for i := range all {
			all[i] = Origin{ID: fmt.Sprintf("%013d.%d", ago, i+1), Name: "shop.test", Author: "news@shop.test", Text: 1 << 62, Sketch: others[w.IntN(len(others))]}
		}
		all[0].Sketch, _ = s.AppendBinary(nil)
		content, _ := json.Marshal(all)
		if err := a.Objects.Put(t.Context(), prefixOf(minute)+"00000000", content, 1); err != nil {
			t.Fatal(err)
		}
		copies = append(copies, all[0].ID)
	}
	return copies
}

func idsOf(f Found) (ids []string) {
	for _, c := range f.Copies {
		ids = append(ids, c.ID)
	}
	return slices.Sorted(slices.Values(ids))
}

func TestStepsFindEachCopyOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, disk := newWriter(t), &slowStore{Store: memstore.New("disk", 1<<30), delay: 100 * time.Millisecond}
		a, s := archiveIn(disk), w.sketch(w.words(70))
		want, m := fillDay(t, a, w, 2, s), New(beside{}, a)
		m.Add(Origin{ID: want[1400]}, s, s) // it is far away, and in memory too
		search := Search{Of: originOf(s), Time: time.Now().Add(-10 * time.Hour)}
		first := m.FindCopies(t.Context(), search)
		if !first.HasMore || first.Silent != nil || !slices.Contains(idsOf(first), want[1400]) ||
			search.Time.Sub(first.Since) < time.Hour || first.Until.Sub(search.Time) < time.Hour || len(first.Copies) != int(first.Until.Sub(first.Since)/time.Minute)+1 {
			t.Fatalf("the first step has %d copies, from %v to %v, and %v is silent", len(first.Copies), first.Since, first.Until, first.Silent)
		}
		disk.delay = 0
		if again := m.FindCopies(t.Context(), Search{Of: originOf(s), Time: search.Time, To: first.Reach}); !slices.Equal(idsOf(again), idsOf(first)) {
			t.Errorf("the same step again has %d copies, want %d", len(again.Copies), len(first.Copies))
		}
		disk.delay = 100 * time.Millisecond
		got := idsOf(first)
		for f := first; f.HasMore; got = append(got, idsOf(f)...) {
			search.From = f.Reach
			f = m.FindCopies(t.Context(), search)
		}
		if slices.Sort(got); !slices.Equal(got, want) {
			t.Errorf("all steps have %d copies, want %d", len(got), len(want))
		}
	})
}

// others are pods that answer from their memory. One without a memory is of an earlier version.
type others map[string]*Memory

func (others) Handle(byte, func(context.Context, []byte) []byte) {}

func (o others) Call(ctx context.Context, _ byte, body []byte, _ ...string) iter.Seq2[cluster.Member, []byte] {
	return func(yield func(cluster.Member, []byte) bool) {
		for name, m := range o {
			var answer []byte
			if m != nil {
				answer = m.answerCopies(ctx, body)
			}
			if !yield(cluster.Member{Name: name}, answer) {
				return
			}
		}
	}
}

func TestWhatIsNotSearchedIsNamed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWriter(t)
		s, id, other := w.sketch(w.words(70)), newID(), New(beside{}, nil)
		other.Add(Origin{ID: id}, s, s)
		other.addNumbered(newID(), 1)
		damaged, hanging := memstore.New("damaged", 1<<20), &slowStore{Store: memstore.New("hanging", 1<<20), delay: time.Hour}
		for _, disk := range []store.Store{damaged, hanging} {
			if err := disk.Put(t.Context(), prefixOf(time.Now())+"00000000", []byte("damaged")); err != nil {
				t.Fatal(err)
			}
		}
		for want, a := range map[string]*Archive{
			"[old]": nil, "[old damaged]": archiveIn(damaged), "[old hanging]": archiveIn(hanging),
			"[old down]": archiveIn(&failingStore{memstore.New("down", 1<<20), errors.New("down")}),
		} {
			f := New(others{"other": other, "old": nil}, a).FindCopies(t.Context(), Search{Of: originOf(s), Time: time.Now()})
			if fmt.Sprint(f.Silent) != want || !slices.Equal(idsOf(f), []string{id}) || f.IsStored != (a != nil) {
				t.Errorf("want %s silent: %+v", want, f)
			}
		}
	})
}

// BenchmarkCopies searches a day in a store that answers at once.
func BenchmarkCopies(b *testing.B) {
	for _, perDay := range []int{20_000, 200_000} {
		w, disk := newWriter(b), &slowStore{Store: memstore.New("disk", 1<<30)}
		a, s := archiveIn(disk), w.sketch(w.words(70))
		fillDay(b, a, w, (perDay+720)/1440, s)
		m := New(beside{}, a)
		for _, whole := range []bool{false, true} {
			b.Run(fmt.Sprintf("%d/wholeDay=%t", perDay, whole), func(b *testing.B) {
				b.ReportAllocs()
				disk.read.Store(0)
				runtime.GC()
				var f Found
				for b.Loop() {
					search := Search{Of: originOf(s), Time: time.Now().Add(-12 * time.Hour)}
					for f = m.FindCopies(b.Context(), search); whole && f.HasMore; f = m.FindCopies(b.Context(), search) {
						search.From = f.Reach
					}
				}
				b.ReportMetric(float64(disk.read.Load())/float64(b.N)/(1<<20), "MiB-read/op")
				b.ReportMetric(f.Until.Sub(f.Since).Hours(), "hours")
			})
		}
	}
}
