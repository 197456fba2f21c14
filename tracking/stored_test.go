package tracking

import (
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/cluster/store"
	"sluice/mail/sessionid"
	"sluice/test/smtptest"
)

func TestUnreadableObject(t *testing.T) {
	for name, spoil := range map[string]func(d *depot, object string){
		"refused": func(d *depot, _ string) { d.set(0, failing("GET")) },
		"cut":     func(d *depot, object string) { _ = d.Put(t.Context(), object, []byte("half")) },
		"not a segment": func(d *depot, object string) {
			_ = d.Put(t.Context(), object, testKeys.Seal("tracking", []byte("sluice9\n")))
		},
		"only listed": func(d *depot, _ string) {
			d.set(0, func(method, _ string) error { return map[string]error{"GET": store.ErrNone}[method] })
		},
	} {
		bad, good := newDepot("eu"), newDepot("us")
		s := segmentOf(ordinary(1, noon))
		good.putAs(classFull, s)
		spoil(bad, bad.putAs(classFull, s))
		if o, pods := podOn(atNoon(), bad).Get(t.Context(), number(1), everybody...); o != nil || silentOf(pods) != "eu" {
			t.Errorf("%s, one store: %v, %+v", name, o, pods)
		}
		if o, pods := podOn(atNoon(), bad, good).Get(t.Context(), number(1), everybody...); o == nil || silentOf(pods) != "" {
			t.Errorf("%s, two stores: %v, %+v", name, o, pods)
		}
	}
}

// A store that hangs is named, and the other one is searched.
func TestSearchWithHangingStore(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		hangs, works := newDepot("eu"), newDepot("us")
		hangs.set(time.Hour, nil)
		c := clock{at: noon}
		works.putAs(classFull, segmentOf(ordinary(1, noon.AddDate(0, 0, -20))))
		l := podOn(Config{Now: c.now}, hangs, works)
		if o, pods := l.Get(t.Context(), number(1), everybody...); o == nil || silentOf(pods) != "eu" {
			t.Errorf("%v, %+v", o, pods)
		}
		hangs.set(0, nil)
		c.set(noon.Add(restTime))
		if r, _ := l.Search(t.Context(), Query{Owners: everybody}); len(r.Mail) != 1 || silentOf(r.Pods) != "" {
			t.Errorf("when it is back: %+v", r)
		}
	})
}

// manyDays stores an object with one outcome every 15 minutes for 15 days, and returns the outcomes, the
// newest first. Their ids have their time.
func manyDays(d *depot) (all []*Outcome) {
	var p encoder
	for n := range 15 * 96 {
		o := ordinary(n, noon.Add(time.Duration(-n)*15*time.Minute-time.Minute))
		o.ID = id{session: sessionid.New(o.Time.Add(-time.Minute)), serial: 1}.String()
		p.begin(1024, newSerial())
		p.add(o)
		d.putAs(classFull, p.segment.compact())
		all = append(all, o)
	}
	return all
}

func TestSearchSaysHowFarItGot(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		d := newDepot("eu")
		all := manyDays(d)
		d.set(100*time.Millisecond, nil)
		l, began := podOn(runningFrom(noon), d), time.Now()
		q := Query{Owners: everybody, Rcpt: "teacher7@school.test"}
		r, err := l.Search(t.Context(), q)
		if err != nil || len(r.Mail) != 1 || !r.Unfinished || r.Next == "" || silentOf(r.Pods) != "" || time.Since(began) > 2*time.Second {
			t.Fatalf("after %v of virtual time: %+v, %v", time.Since(began), r, err)
		}
		if read := slices.IndexFunc(all, func(o *Outcome) bool { return o.Time.Before(r.Since) }); read != d.count("GET") {
			t.Errorf("it got back to %v, over %d objects, and has read %d", r.Since, read, d.count("GET"))
		}
		found := 1
		for before := r.Since; r.Next != ""; before = r.Since {
			q.Next = r.Next
			if r, err = l.Search(t.Context(), q); err != nil || !r.Since.Before(before) {
				t.Fatalf("from %v to %v, %v", before, r.Since, err)
			}
			found += len(r.Mail)
		}
		if found != 2 || r.Unfinished || r.Since.Sub(noon.Add(-defaultKeep)).Abs() > time.Minute || d.count("GET") != len(all) {
			t.Errorf("%d found with %d reads; the last page is %+v", found, d.count("GET"), r)
		}
	})
}

func TestIDLeadsToItsTime(t *testing.T) {
	d := newDepot("eu")
	all := manyDays(d)
	old := all[14*96]
	session := strings.TrimSuffix(old.ID, ".1")
	for n, suffix := range []string{".2", ".3"} { // the session goes on for 50 minutes
		later := ordinary(n, old.Time.Add(time.Duration(n+1)*25*time.Minute))
		later.ID = session + suffix
		d.putAs(classFull, segmentOf(later))
	}
	for text, want := range map[string]int{old.ID: 1, session + ".2": 1, session: 3} {
		d.set(0, nil)
		r, err := podOn(atNoon(), d).Search(t.Context(), Query{Owners: everybody, IDs: []string{text}})
		if err != nil || len(r.Mail) != want || r.Next != "" || d.count("GET") > 9 || d.count("LIST") > 2 {
			t.Errorf("%s: %d found, %d reads, %d listings, %v", text, len(r.Mail), d.count("GET"), d.count("LIST"), err)
		}
	}
	// An id of an earlier version says nothing, also beside one that does.
	d.putAs(classOld, segmentOf(ordinary(1, noon.AddDate(0, 0, -3))))
	if got := pages(t, podOn(atNoon(), d), Query{Owners: everybody, IDs: []string{number(1)}}); len(got) != 1 {
		t.Errorf("%q found for a random id", got)
	}
	both := Query{Owners: everybody, IDs: []string{number(1), old.ID}}
	if got := pages(t, podOn(atNoon(), d), both); len(got) != 2 {
		t.Errorf("%q found for two ids", got)
	}
	smtptest.Bubble(t, func(t *testing.T) {
		d.set(500*time.Millisecond, nil)
		if r, _ := podOn(runningFrom(noon), d).Search(t.Context(), both); len(r.Mail) != 1 || silentOf(r.Pods) != "eu" {
			t.Errorf("without time for the random id: %+v", r)
		}
	})
}

// If Get gives up before the last day, the message may still be there.
func TestGetRunsOutOfTime(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		d := newDepot("eu")
		manyDays(d)
		d.set(time.Second, nil)
		if o, pods := podOn(atNoon(), d).Get(t.Context(), number(1), everybody...); o != nil || silentOf(pods) != "eu" {
			t.Errorf("%v, %+v", o, pods)
		}
	})
}

// A segment that began before midnight is in the folder of the next day.
func TestOutcomeBeforeMidnight(t *testing.T) {
	d := newDepot("eu")
	midnight := noon.Add(-12 * time.Hour)
	d.putAs(classFull, segmentOf(ordinary(1, midnight), ordinary(2, midnight.Add(-time.Second))))
	if got := ids(t, podOn(atNoon(), d), Query{Owners: everybody, Until: midnight.Add(-time.Millisecond)}); !slices.Equal(got, []string{number(2)}) {
		t.Errorf("%q found", got)
	}
}

func TestHashedWithSeveralKeys(t *testing.T) {
	config := func(key string, more ...string) Config {
		c := atNoon()
		c.Hashed, c.Key = true, []byte(key)
		for _, k := range more {
			c.MoreKeys = append(c.MoreKeys, []byte(k))
		}
		return c
	}
	d := newDepot("eu")
	for n, c := range []Config{config("cluster"), config("cluster", "console", "unused")} {
		l, o := podOn(c, d), ordinary(n, noon)
		o.To[0].Address = "ann+shop@school.test"
		l.ring.Add(o)
		flush(t, l)
	}
	tidyAll(t, podOn(atNoon(), d))
	for name, c := range map[string]struct {
		config Config
		want   int
	}{
		"only the first key":  {config("cluster"), 2},
		"after a restart":     {config("random", "console"), 1},
		"both keys are older": {config("new", "newer", "console", "cluster"), 2},
		"other keys":          {config("random", "unused"), 0},
	} {
		for address, times := range map[string]int{"ann@school.test": 1, "ann+shop@school.test": 1, "ann+bank@school.test": 0, "shop@school.test": 0} {
			for _, q := range []Query{{Owners: everybody, Rcpt: address}, {Owners: []string{address}}} {
				if got := ids(t, podOn(c.config, d), q); len(got) != c.want*times {
					t.Errorf("%s, %s: %d found, want %d", name, address, len(got), c.want*times)
				}
			}
		}
	}
}
