package tracking

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"syscall"
	"testing"
	"time"
)

func mustSearch(t testing.TB, l *Log, q Query) Result {
	t.Helper()
	r, err := l.Search(t.Context(), q)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func minutesAgo(n int) time.Time { return noon.Add(-time.Duration(n) * time.Minute) }

// A busy neighbour does not use up the depth.
func TestDepthIsOfTheOwners(t *testing.T) {
	remembering, d := one(Config{Now: func() time.Time { return minutesAgo(200) }}), newDepot("eu")
	var some []*Outcome
	for n := 100; n > 0; n-- {
		own, other := ordinary(n, minutesAgo(n)), ordinary(1000+n, minutesAgo(n))
		own.To[0].Address, other.From, other.Tenant, other.To[0].Address = "ann@school.test", "ann@school.test", "firm", "bo@firm.test"
		remembering.ring.Add(own)
		remembering.ring.Add(other)
		if some = append(some, own, other); len(some) == 8 {
			d.putAs(classFull, segmentOf(some...))
			some = nil
		}
	}
	for name, l := range map[string]*Log{"memory": remembering, "store": podOn(atNoon(), d)} {
		for _, owner := range []string{"tenant:school", "school.test", "ann@school.test"} {
			t.Run(name+" "+owner, func(t *testing.T) {
				q := Query{Owners: []string{owner}, Depth: 10, Count: true}
				r := Union(0, mustSearch(t, l, q))
				if r.Shown[Delivered] != 10 || !r.Uncounted || !r.CountedSince.Equal(minutesAgo(10)) || len(r.Mail) != defaultLimit || r.Unfinished {
					t.Errorf("%v since %v, %d found, unfinished %t", r.Shown, r.CountedSince, len(r.Mail), r.Unfinished)
				}
				q.MinScore = new(1.0)
				for _, end := range []int{10, 20} {
					d.set(0, nil)
					r = mustSearch(t, l, q)
					if q.Next = r.Next; len(r.Mail) != 10 || !r.Unfinished || !r.Since.Equal(minutesAgo(end)) || r.Shown[Delivered] != 10 || d.count("GET") > 14 {
						t.Errorf("by score: %d found since %v, unfinished %t, %v, %d read", len(r.Mail), r.Since, r.Unfinished, r.Shown, d.count("GET"))
					}
				}
				q.Next, q.Depth, q.Limit = "", 100, 100
				if r = mustSearch(t, l, q); r.Shown[Delivered] != 100 || r.Uncounted || !r.CountedSince.IsZero() || r.Unfinished || r.Next != "" {
					t.Errorf("deep enough: %v since %v, next %q", r.Shown, r.CountedSince, r.Next)
				}
			})
		}
	}
}

// Times repeat and are out of order, and segments of two pods and a store overlap.
func TestDepthLosesNoMail(t *testing.T) {
	for seed := range uint64(20) {
		random, d := rand.New(rand.NewPCG(seed, 1)), newDepot("eu")
		logs, _ := pods(atNoon(), "a", "b")
		l := logs[0]
		l.archive = archiveOf(d)
		var objects [5][]*Outcome
		for n := range 150 {
			o := ordinary(n, minutesAgo(30-n/5+random.IntN(3)))
			o.Score = float64(random.IntN(10))
			if i := random.IntN(7); i < len(objects) {
				objects[i] = append(objects[i], o)
			} else {
				logs[i%2].ring.Add(o)
			}
		}
		for _, some := range objects {
			d.putAs(classSmall, segmentOf(some...))
		}
		q := Query{Owners: everybody, MinScore: new(7.0), Limit: maxLimit, Count: true}
		want, bounded := ids(t, l, q), q
		bounded.Depth, bounded.Limit = 1+random.IntN(30), 3+random.IntN(20)
		if got := pages(t, l, bounded); !slices.Equal(got, want) {
			t.Errorf("seed %d: got %v, want %v", seed, got, want)
		}
		r := mustSearch(t, l, bounded)
		if q.Since = r.CountedSince; r.Counts[Delivered] < len(ids(t, l, q)) || r.Counts[Delivered] > len(want) {
			t.Errorf("seed %d: %v since %v", seed, r.Counts, r.CountedSince)
		}
	}
}

func TestDepthCountsTheNewestOfManyObjects(t *testing.T) {
	d := newDepot("eu")
	for n := range 2 * maxCounted {
		d.putAs(classFull, segmentOf(ordinary(n, minutesAgo(n))))
	}
	r := mustSearch(t, podOn(atNoon(), d), Query{Owners: everybody, Count: true, Depth: 1000})
	if r.Counts[Delivered] != loadsAtOnce || !r.Uncounted || !r.CountedSince.Equal(minutesAgo(loadsAtOnce).Add(time.Millisecond)) {
		t.Errorf("%v since %v", r.Counts, r.CountedSince)
	}
}

// readCPU returns the CPU time of this process in nanoseconds.
func readCPU(b *testing.B) int64 {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		b.Fatal(err)
	}
	return u.Utime.Nano() + u.Stime.Nano()
}

// BenchmarkDepth reports the CPU time of a page with counts at 100,000 messages, and its ratio to that at 10,000.
//
//	go test ./tracking -run '^$' -bench Depth -benchtime 30x
func BenchmarkDepth(b *testing.B) {
	var logs [2][2]*Log // by place and size
	for size, count := range []int{10_000, 100_000} {
		d := newDepot("eu")
		l := podOn(atNoon(), d)
		for n := range count {
			l.ring.Add(ordinary(n, noon.Add(time.Duration(n-count)*time.Second/4)))
		}
		flush(b, l)
		logs[0][size], logs[1][size] = l, podOn(atNoon(), d)
	}
	for place, name := range []string{"memory", "store"} {
		for _, owner := range []string{"tenant:", "tenant:school", "school.test"} {
			for _, least := range []*float64{nil, new(4.0)} {
				b.Run(fmt.Sprintf("%s/%s/by score %t", name, owner, least != nil), func(b *testing.B) {
					var spent [2]int64
					for b.Loop() {
						for size, l := range logs[place] {
							before := readCPU(b)
							mustSearch(b, l, Query{Owners: []string{owner}, MinScore: least, Count: true, Depth: 15_000})
							spent[size] += readCPU(b) - before
						}
					}
					b.ReportMetric(float64(spent[1])/float64(b.N), "ns/op")
					b.ReportMetric(float64(spent[1])/float64(spent[0]), "ratio")
				})
			}
		}
	}
}
