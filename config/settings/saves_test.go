package settings

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

// openStopped returns a Book whose clock stands, as if it were behind.
func openStopped() *Book {
	return Open(Config{Now: func() time.Time { return time.Date(2026, 3, 4, 5, 6, 7, 0, time.UTC) }})
}

// describeSaves returns the names in each Save of a Book, sorted.
func describeSaves(b *Book) (all []string) {
	var times []time.Time
	for _, r := range b.Changes(Filter{}) {
		times = append(times, r.Time)
	}
	for _, s := range b.Saves(Filter{}, times...) {
		var names []string
		for _, r := range s.Records {
			names = append(names, r.Name)
		}
		all = append(all, strings.Join(names, " "))
	}
	slices.Sort(all)
	return all
}

func TestEachPutIsOneSave(t *testing.T) {
	const ann = "ann@school.test"
	b := openStopped()
	for _, form := range [][]Change{
		{allow(ann, "a.test"), allow("tom@school.test", "b.test")},
		{allow(ann, "c.test")},
		{{Owner: "school.test", Kind: Servers, Value: "mx.school.test:25"}, allow("school.test", "d.test"), allow("tenant:school", "e.test")},
	} {
		if err := b.Put(t.Context(), Author{Name: ann}, form...); err != nil {
			t.Fatal(err)
		}
	}
	if got, want := describeSaves(b), []string{"a.test b.test", "c.test", "d.test  e.test"}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestSavesOfOthersStayApart(t *testing.T) {
	b := openStopped()
	for _, r := range []struct {
		name, who string
		later     int64
		origin    uint32
		kind      byte
	}{
		{"a.test", "it", 0, 1, allowNumber}, {"b.test", "it", 1, 1, allowNumber}, {"c.test", "it", 2, 1, allowNumber},
		{"pod.test", "it", 1, 2, allowNumber}, {"pod2.test", "it", 3, 3, allowNumber}, // other pods, at the same moment
		{"old.test", "help", 3, 1, allowNumber}, // 0.12.0 left no gap
		{"x.test", "it", 10, 1, allowNumber}, {"", "it", 11, 1, idNumber}, {"y.test", "it", 12, 1, allowNumber},
	} {
		c := allow("ann@school.test", r.name)
		b.take(batch{}.add(c.Owner, pack(c, r.kind, r.who, version{b.now().UnixMicro() + r.later, r.origin})))
	}
	if got, want := describeSaves(b), []string{"a.test b.test c.test", "old.test", "pod.test", "pod2.test", "x.test y.test"}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
	both := b.Saves(Filter{}, b.now().Add(time.Microsecond))
	if len(both) != 2 || both[0].Records[0].Name != "pod.test" || both[1].Has(both[0].Records[0].Record) {
		t.Fatalf("a time that two pods have used: %+v", both)
	}
	if rest := b.Changes(Filter{Before: b.now().Add(2 * time.Microsecond), Except: both[1:]}); len(rest) != 1 || rest[0].Name != "pod.test" {
		t.Errorf("beside the longer Save there is %+v", rest)
	}
}

func TestChangesCostWhatTheyShow(t *testing.T) {
	b := openStopped()
	var changes []Change
	for i := range 5000 {
		changes = append(changes, allow("tenant:school", fmt.Sprintf("s%04d.test", i)))
		entry := Change{Owner: fmt.Sprintf("u%d@school.test", i), Value: "yes"}
		b.take(batch{}.add(entry.Owner, pack(entry, entryNumbers[0], "it", version{b.now().UnixMicro() + int64(i), 1})))
	}
	if err := b.Put(t.Context(), Author{Name: "it"}, changes...); err != nil {
		t.Fatal(err)
	}
	asked := 0
	f := Filter{Owner: func(string) bool { asked++; return true }, Present: true}
	found := b.Changes(f)
	if len(found) != 100 || found[0].Name != "s4999.test" || found[99].Name != "s4900.test" {
		t.Fatalf("%d changes: %v", len(found), found)
	}
	if saves := b.Saves(f, found[0].Time); len(saves) != 2 || len(saves[0].Records)+len(saves[1].Records) != 5000 {
		t.Errorf("%d Saves, want that of the list and that of the mailboxes", len(saves))
	}
	if asked != 2 {
		t.Errorf("the filter was asked %d times about one owner's changes", asked)
	}
	if n := testing.AllocsPerRun(3, func() { b.Changes(f) }); n > 7500 { // most are copies of the shards' maps
		t.Errorf("100 changes take %.0f allocations", n)
	}
}

func TestPutCopiesNoOtherRecord(t *testing.T) {
	b := openStopped()
	var changes []Change
	for i := range 5000 {
		changes = append(changes, allow("tenant:school", fmt.Sprintf("s%04d.test", i)))
	}
	put := func(changes ...Change) {
		if err := b.Put(t.Context(), Author{Name: "it"}, changes...); err != nil {
			t.Fatal(err)
		}
	}
	put(changes...)
	if n := testing.AllocsPerRun(3, func() { put(changes[2500]) }); n > 500 {
		t.Errorf("one change takes %.0f allocations", n)
	}
}
