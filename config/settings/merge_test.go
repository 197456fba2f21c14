package settings

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"sluice/policy"
	"sluice/test/smtptest"
)

// some returns random records of one owner. They have few names and times, so that some are alike.
func some(chance *rand.Rand) packed {
	var p packed
	for range chance.IntN(20) {
		v := version{int64(chance.IntN(100)), uint32(chance.IntN(2))}
		c := Change{Owner: "ann@school.test", Name: fmt.Sprint("n", chance.IntN(3)), Value: []string{"", yes}[chance.IntN(2)]}
		if v.time%3 == 0 {
			c.Until = time.UnixMicro(v.time*2 + 1)
		}
		who := []string{c.Owner, "it@school.test"}[v.origin]
		p = merge(p, pack(c, byte(1+chance.IntN(2)), who, v), 0)
	}
	return p
}

// TestMergeLaws merges in another order, in other groups, and twice.
func TestMergeLaws(t *testing.T) {
	smtptest.Unraced(t, "there is one goroutine")
	chance := rand.New(rand.NewPCG(1, 2))
	for range 4000 {
		a, b, c := some(chance), some(chance), some(chance)
		before := [][]byte{bytes.Clone(a), bytes.Clone(b)}
		ab, horizon := merge(a, b, 0), int64(chance.IntN(100))
		if !bytes.Equal(a, before[0]) || !bytes.Equal(b, before[1]) {
			t.Fatal("merge has changed what it got")
		}
		if ab.check() != nil {
			t.Fatal("the result is out of order")
		}
		for name, other := range map[string]packed{
			"the other way round": merge(b, a, 0),
			"twice":               merge(ab, b, 0),
		} {
			if !bytes.Equal(ab, other) {
				t.Fatalf("%s: %q, want %q", name, other, ab)
			}
		}
		if x, y := merge(ab, c, 0), merge(a, merge(b, c, 0), 0); !bytes.Equal(x, y) {
			t.Fatalf("in other groups: %q, want %q", y, x)
		}
		if x, y := merge(ab, nil, horizon), merge(b, a, horizon); !bytes.Equal(x, y) {
			t.Fatalf("forgotten at once %q, later %q", y, x)
		}
	}
}

// TestForget: the list of changes reaches back 90 days, and what is in force stays.
func TestForget(t *testing.T) {
	now := time.Now()
	b := Open(Config{Now: func() time.Time { return now }})
	put := func(kind, name, value string) {
		t.Helper()
		if err := b.Put(t.Context(), Author{Name: "it"}, Change{Owner: "ann@school.test", Kind: kind, Name: name, Value: value}); err != nil {
			t.Fatal(err)
		}
	}
	put(Allow, "y.test", yes)
	put(Allow, "z.test", yes)
	put(Release, "key", yes)
	now = now.Add(80 * day)
	put(Allow, "y.test", "")
	now = now.Add(20 * day)
	b.memory.forget(horizon(now))
	if all := b.Changes(Filter{}); len(all) != 1 || all[0].Before != yes {
		t.Errorf("after 100 days the changes are %+v", all)
	}
	if n := recordsOf(&b.memory, "ann@school.test").count(); n != 3 || len(b.Of("ann@school.test", Allow)) != 1 {
		t.Errorf("%d records are left", n)
	}
	now = now.Add(80 * day)
	b.memory.forget(horizon(now))
	if n := recordsOf(&b.memory, "ann@school.test").count(); n != 1 {
		t.Errorf("in the end %d records are left, want what stands", n)
	}
}

// FuzzBatch passes arbitrary octets to all code that reads records from stores and pods.
func FuzzBatch(f *testing.F) {
	good := encode([]checked{
		{Change: Change{Owner: "ann@school.test", Name: "y.test", Value: yes}, kind: kindOf(Allow)},
		{Change: Change{Owner: "ann@school.test", Name: "k", Value: yes, Until: time.Now().Add(time.Hour)}, kind: kindOf(Release)},
		{Change: Change{Owner: "school.test", Name: "tag", Value: "5"}, kind: kindOf(Threshold)},
		{Change: Change{Owner: "school.test", Value: "mx1.test:25 mx2.test:25"}, kind: kindOf(Servers)},
		{Change: Change{Owner: "tenant:school", Name: "info@school.test", Value: "ann@school.test"}, kind: kindOf(Alias)},
	}, "it@school.test", version{time.Now().UnixMicro(), 7})
	f.Add([]byte(good))
	f.Add([]byte(good[:len(good)-3]))
	f.Add([]byte{})
	f.Fuzz(func(t *testing.T, data []byte) { use(t, data) })
}

// FuzzRecord has records with texts that no check of Put has seen: another version of this program
// may have made them.
func FuzzRecord(f *testing.F) {
	f.Add("ann@school.test", byte(1), "y.test 192.0.2.0/24", yes, int64(0))
	f.Add("school.test", byte(5), "reject", "-1", int64(1<<60))
	f.Add("tenant:school", byte(8), "info@school.test", "info@school.test", int64(0))
	f.Add("x.school.test", byte(9), "", "mx", int64(0))
	f.Add("*", byte(6), "", "\n", int64(0))
	f.Fuzz(func(t *testing.T, owner string, kind byte, name, value string, until int64) {
		c := Change{Owner: owner, Name: name, Value: value}
		if until != 0 {
			c.Until = time.UnixMicro(until)
		}
		use(t, batch{}.add(owner, pack(c, kind, "it@school.test", version{time.Now().UnixMicro(), 7})))
	})
}

// use passes records to all code that reads them.
func use(t *testing.T, records batch) {
	if records.check() != nil {
		return
	}
	b := Open(Config{})
	b.take(slices.Clone(records))
	before := b.memory.digests()
	b.take(records)
	if b.memory.digests() != before {
		t.Error("the same records once more are others")
	}
	b.Changes(Filter{})
	for owner := range records.all() {
		for _, k := range kinds {
			b.Of(owner, k.name)
		}
	}
	ann := policy.Mailbox{Local: "ann", Domain: "school.test"}
	b.People().Of(ann, policy.Origin{Sender: ann})
	b.People().ReleasedDespite(ann, "k", "")
	if _, err := b.Policy(file(), nil); err != nil {
		t.Errorf("records spoil the file's settings: %v", err)
	}
	b.Problems()
	var again batch
	for i := range b.memory {
		again = append(again, b.memory.encode(i)...)
	}
	if again.check() != nil {
		t.Error("what is sent on cannot be read")
	}
}
