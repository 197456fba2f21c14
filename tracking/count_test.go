package tracking

import (
	"testing"
	"time"

	"sluice/policy"
)

// After a restart the counts have what only the stores have, and each outcome once.
func TestCountsIncludeTheStores(t *testing.T) {
	d := newDepot("eu")
	spared := ordinary(1, noon.AddDate(0, 0, -20))
	spared.Rule, spared.Score, spared.To[0].Weight.Action = "a.x", 12, policy.Quarantine
	d.putAs(classSmall, segmentOf(spared))
	d.putAs(classSmall, segmentOf(ordinary(2, noon.Add(-time.Hour))))
	d.putAs(classFull, segmentOf(ordinary(2, noon.Add(-time.Hour)))) // as during a merge
	l := podOn(atNoon(), d)
	for n := range 120 {
		l.ring.Add(ordinary(3+n, noon))
	}
	if err := (&flusher{archive: l.archive, ring: l.ring, wrote: func(folder) {}}).flush(t.Context()); err != nil {
		t.Fatal(err)
	}
	count := func(q Query) Result {
		q.Owners, q.Count = everybody, true
		l.archive = archiveOf(d) // without its listings
		r, err := l.Search(t.Context(), q)
		if err != nil {
			t.Fatal(err)
		}
		return r
	}
	if r := count(Query{Would: Held}); r.Counts[Delivered] != 122 || r.Forecasts[Held] != 1 || r.Forecasts[Delivered] != 121 || r.Uncounted || len(r.Mail) != 1 {
		t.Errorf("%v, %v, uncounted %t, %d found", r.Counts, r.Forecasts, r.Uncounted, len(r.Mail))
	}
	if r := count(Query{MinScore: new(12.0)}); r.Counts[Delivered] != 1 || len(r.Mail) != 1 {
		t.Errorf("by score: %v, %d found", r.Counts, len(r.Mail))
	}
	d.set(0, failing("GET"))
	if r := count(Query{}); r.Counts[Delivered] != 120 || !r.Uncounted {
		t.Errorf("with a store that fails: %v, uncounted %t", r.Counts, r.Uncounted)
	}
	d.set(0, nil)
	for n := range maxCounted {
		d.putAs(classFull, segmentOf(ordinary(200+n, noon.Add(-time.Hour))))
	}
	if r := count(Query{}); !r.Uncounted || d.count("GET") > 0 {
		t.Errorf("with many objects: uncounted %t, after %d requests", r.Uncounted, d.count("GET"))
	}
}
