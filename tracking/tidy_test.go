package tracking

import (
	"reflect"
	"slices"
	"sync"
	"testing"
	"time"

	"sluice/test/smtptest"
)

// leftovers makes some pods store some outcomes each, and die. It returns the ids, the oldest first.
func leftovers(t *testing.T, pods, each int, depots ...*depot) (want []string) {
	for p := range pods {
		r := New(atNoon())
		for n := p * each; n < (p+1)*each; n++ {
			r.Add(ordinary(n, noon.Add(time.Duration(n)*time.Millisecond-time.Hour)))
			want = append(want, number(n))
		}
		for _, d := range depots {
			if err := (&flusher{archive: archiveOf(d), ring: r, wrote: func(folder) {}}).flush(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
	}
	return want
}

var today = folder{allMail, dayOf(noon.UnixMilli())}

func TestMergeKeepsEveryField(t *testing.T) {
	d := newDepot("eu")
	leftovers(t, 30, 200, d)
	q := Query{Owners: everybody, Rcpt: "teacher7@school.test"}
	before, _ := podOn(atNoon(), d).Search(t.Context(), q)
	tidyAll(t, podOn(atNoon(), d))
	after, _ := podOn(atNoon(), d).Search(t.Context(), q)
	if len(before.Mail) != 6 || !reflect.DeepEqual(before.Mail, after.Mail) {
		t.Errorf("%+v became %+v", before.Mail, after.Mail)
	}
	if names := d.names(""); len(names) != 2 || len(stored(t, atNoon(), d)) != 6000 {
		t.Errorf("the store has %q", names)
	}
}

func TestMergeIsKilledAtEachStep(t *testing.T) {
	for steps, done := 0, false; !done; steps++ {
		d := newDepot("eu")
		want := leftovers(t, 4, 3, d)
		left := steps
		d.set(0, func(string, string) error {
			if left--; left < 0 {
				return errGone
			}
			return nil
		})
		done = newTidier(podOn(atNoon(), d), 0).tidy(t.Context(), today) == nil
		d.set(0, nil)
		if got := stored(t, atNoon(), d); !slices.Equal(got, want) {
			t.Fatalf("killed after %d requests: %q", steps, got)
		}
		tidyAll(t, podOn(atNoon(), d))
		if got := stored(t, atNoon(), d); !slices.Equal(got, want) || len(d.names("")) != 1 {
			t.Fatalf("killed after %d requests, and tidied again: %q in %q", steps, got, d.names(""))
		}
	}
}

func TestPodsMergeAtOnce(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		d := newDepot("eu")
		want := leftovers(t, 6, 3, d)
		d.set(10*time.Millisecond, nil)
		var all sync.WaitGroup
		for i := range 4 {
			all.Go(func() {
				time.Sleep(time.Duration(i) * 25 * time.Millisecond)
				for range 3 {
					if err := newTidier(podOn(atNoon(), d), 0).tidy(t.Context(), today); err != nil {
						t.Error(err)
					}
				}
			})
		}
		for range 10 {
			r, err := podOn(atNoon(), d).Search(t.Context(), Query{Owners: everybody})
			if err != nil || len(r.Mail) != len(want) || silentOf(r.Pods) != "" {
				t.Errorf("meanwhile %d are found, %+v, %v", len(r.Mail), r.Pods, err)
			}
		}
		all.Wait()
		tidyAll(t, podOn(atNoon(), d))
		if got := stored(t, atNoon(), d); !slices.Equal(got, want) || len(d.names("")) != 1 {
			t.Errorf("%q in %q", got, d.names(""))
		}
	})
}

// Pods that start together, beside what others have left. The first by name is idle.
func TestEachObjectIsTidiedByOnePod(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		d, c := newDepot("eu"), runningFrom(noon)
		want := leftovers(t, 20, 1, d)
		var mu sync.Mutex
		requests := map[[2]string]int{}
		d.set(500*time.Millisecond, func(method, name string) error {
			mu.Lock()
			defer mu.Unlock()
			requests[[2]string{method, name}]++
			return nil
		})
		var n ether
		var logs []*Log
		for _, c.Pod = range []string{"a", "b", "c", "d", "e", "f"} {
			logs = append(logs, NewLog(New(c), n.join(c.Pod), archiveOf(d)))
		}
		var kills []func()
		for _, l := range logs[1:] {
			kills = append(kills, start(t, l))
		}
		for range 60 {
			for _, l := range logs[1:] {
				want = append(want, number(len(want)))
				l.ring.Add(ordinary(len(want)-1, c.Now()))
				time.Sleep(time.Second)
			}
		}
		time.Sleep(3 * tidyEvery)
		for _, kill := range kills {
			kill()
		}
		d.set(0, nil)
		for request, times := range requests {
			if request[0] != "LIST" && times > 1 {
				t.Fatalf("%d times %s", times, request)
			}
		}
		needed, replaced := splitReplaced(parseObjects(d.names("")))
		leftOver := slices.DeleteFunc(needed, func(o object) bool { return o.first >= noon.UnixMilli() })
		if got := stored(t, c, d); !slices.Equal(got, want) || len(replaced) > 0 || len(leftOver) != 1 {
			t.Errorf("%d of %d outcomes, %d replaced parts, %d objects of earlier pods", len(got), len(want), len(replaced), len(leftOver))
		}
	})
}

// A store that cannot take the merged object keeps the small ones.
func TestMergeInSeveralStores(t *testing.T) {
	full, works := newDepot("disk"), newDepot("eu")
	want := leftovers(t, 5, 3, full, works)
	full.set(0, failing("PUT"))
	l := podOn(atNoon(), full, works)
	if newTidier(l, 0).tidy(t.Context(), today) == nil || newTidier(l, 1).tidy(t.Context(), today) != nil {
		t.Error("the wrong store has failed")
	}
	if a, b := len(full.names("")), len(works.names("")); a != 5 || b != 1 {
		t.Errorf("%d and %d objects, want 5 and 1", a, b)
	}
	for _, depots := range [][]*depot{{full}, {works}, {full, works}} {
		if got := stored(t, atNoon(), depots...); !slices.Equal(got, want) {
			t.Errorf("%q in %d stores", got, len(depots))
		}
	}
}

func TestMergeLeavesWhatItCannotOpen(t *testing.T) {
	d := newDepot("eu")
	leftovers(t, 3, 1, d)
	damaged := d.names("")[1]
	if err := d.Put(t.Context(), damaged, []byte("half")); err != nil {
		t.Fatal(err)
	}
	old := d.putAs(classOld, segmentOf(ordinary(9, noon)))
	tidyAll(t, podOn(atNoon(), d))
	if names := d.names("tracking/"); len(names) != 3 || !slices.Contains(names, damaged) || !slices.Contains(names, old) {
		t.Errorf("the store has %q", names)
	}
}

// A search whose listing is older than a merge lists again.
func TestSearchAfterMerge(t *testing.T) {
	d := newDepot("eu")
	want := leftovers(t, 5, 3, d)
	l := podOn(atNoon(), d)
	ids(t, l, Query{Owners: everybody})
	tidyAll(t, podOn(atNoon(), d))
	if r, err := l.Search(t.Context(), Query{Owners: everybody}); err != nil || len(r.Mail) != len(want) || silentOf(r.Pods) != "" {
		t.Errorf("%d of %d found, %+v, %v", len(r.Mail), len(want), r.Pods, err)
	}
}
