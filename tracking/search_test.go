package tracking

import (
	"bytes"
	"fmt"
	"net/netip"
	"reflect"
	"slices"
	"testing"
	"time"
)

// few is some mail of two tenants, the oldest first.
func few() []*Outcome {
	at := func(minutes int) time.Time { return noon.Add(time.Duration(minutes-60) * time.Minute) }
	to := func(all ...string) (list []Recipient) {
		for _, a := range all {
			list = append(list, Recipient{Address: a, Code: 250})
		}
		return list
	}
	held := &Outcome{ID: "H.1", Time: at(3), Tenant: "school", From: "photos@vogt.test", To: to("ann@school.test"), Verdict: "held", Code: 451,
		Hold: "k", HeaderFrom: "Lena Vogt <photos@vogt.test>", Subject: "Photos from the Autumn concert in Köln"}
	mixed := &Outcome{ID: "M.1", Hold: "m", Time: at(4), Tenant: "school", From: "bounce+7@news.museum.test", Verdict: "delivered", Tagged: true, Score: 1,
		To: []Recipient{{Address: "ann@school.test", Code: 250}, {Address: "tom@school.test", Code: 250, Verdict: "rejected", Rule: "list.block", Score: 3}}}
	return []*Outcome{
		{ID: "A.1", Time: at(1), Tenant: "school", From: "info@partner.test", To: to("Ann@School.test"), Verdict: "delivered", Code: 250},
		{ID: "B.1", Time: at(2), Tenant: "school", From: "", To: to("ann+shop@school.test", "tom@school.test"), Verdict: "rejected", Rule: "headers.no_date", Code: 550},
		held, mixed,
		{ID: "C.1", Time: at(5), Tenant: "club", From: "info@partner.test", To: to("joann@school.test.club.test"), Verdict: "deferred_by_server", Code: 451, Reply: "451 4.2.0 Mailbox BUSY"},
		{ID: "U.1", Time: at(6), Tenant: "club", From: "jörg@bücher.test", To: to("ann@club.test"), Verdict: "delivered", Code: 250},
	}
}

func TestQueries(t *testing.T) {
	all := []string{"U.1", "C.1", "M.1", "H.1", "B.1", "A.1"}
	for _, c := range []struct {
		name string
		q    Query
		want []string
	}{
		{"everything", Query{}, all},
		{"an id", Query{IDs: []string{"B.1"}}, []string{"B.1"}},
		{"two ids", Query{IDs: []string{"B.1", "C.1", "X.1"}}, []string{"C.1", "B.1"}},
		// ann has what was sent to ann+shop, but not joann's, and not that of another ann.
		{"a mailbox in another writing", Query{Rcpt: "ANN@school.TEST"}, []string{"M.1", "H.1", "B.1", "A.1"}},
		{"a plus address as given", Query{Rcpt: "ann+shop@school.test"}, []string{"B.1"}},
		{"a domain", Query{Rcpt: "school.test"}, []string{"M.1", "H.1", "B.1", "A.1"}},
		{"a domain and what is below", Query{From: "@museum.test"}, []string{"M.1"}},
		{"the null sender", Query{From: "<>"}, []string{"B.1"}},
		{"U-labels", Query{From: "JÖRG@Bücher.test"}, []string{"U.1"}},
		{"A-labels", Query{From: "xn--bcher-kva.test"}, []string{"U.1"}},
		{"either side", Query{Addresses: []string{"info@partner.test", "ann@school.test"}}, []string{"A.1"}},
		{"words, in any case", Query{Words: []string{"AUTUMN", "photo"}}, []string{"H.1"}},
		{"words beyond ASCII", Query{Words: []string{"KÖLN"}}, []string{"H.1"}},
		{"a word of the reply", Query{Words: []string{"busy"}}, []string{"C.1"}},
		{"a rule", Query{Words: []string{"headers.no_date"}}, []string{"B.1"}},
		{"a verdict", Query{Verdict: "deferred_by_server"}, []string{"C.1"}},
		{"an ending", Query{Verdict: "delivered"}, []string{"U.1", "A.1"}},
		{"held for somebody", Query{Hold: true}, []string{"M.1", "H.1"}},
		{"marked", Query{Verdict: "marked"}, []string{"M.1"}},
		{"from a time on", Query{Since: noon.Add(-56 * time.Minute)}, []string{"U.1", "C.1", "M.1"}},
		{"until a time", Query{Until: noon.Add(-56 * time.Minute)}, []string{"H.1", "B.1", "A.1"}},
		{"nothing", Query{Words: []string{"nobody"}}, []string{}},
	} {
		for _, hashed := range []bool{false, true} {
			l := one(Config{Hashed: hashed}, few()...)
			c.q.Owners = everybody
			if got := ids(t, l, c.q); !slices.Equal(got, c.want) {
				t.Errorf("%s, hashed %t: %q, want %q", c.name, hashed, got, c.want)
			}
		}
	}
}

func TestSearchForClients(t *testing.T) {
	mail := few()
	for i, client := range []string{"10.1.2.3", "10.1.2.200", "10.1.12.3", "2001:db8:1::7"} {
		mail[i].Peer = netip.MustParseAddr(client)
	}
	l := one(Config{}, mail...)
	for typed, want := range map[string][]string{
		"10.1.2.3":                      {"A.1"},
		"[10.1.2.3]":                    {"A.1"},
		"::ffff:10.1.2.3":               {"A.1"},
		"10.1.2.0/24":                   {"B.1", "A.1"},
		"10.1.2.3/25":                   {"A.1"},
		"10.1.12.0/22":                  {"H.1"},
		"10.0.0.0/8":                    {"H.1", "B.1", "A.1"},
		"10.1.2.0/24 info@partner.test": {"A.1"},
		"10.1.2.0/24 today":             {"B.1", "A.1"},
		"2001:DB8::/32":                 {"M.1"},
		"2001:db8:2::/48":               {},
	} {
		q := ParseQuery(typed, noon)
		q.Owners = everybody
		if got := ids(t, l, q); !slices.Equal(got, want) {
			t.Errorf("%s: %q, want %q", typed, got, want)
		}
	}
}

// Whatever somebody searches for, he finds only his own mail, and not who else got it.
func TestOwners(t *testing.T) {
	for _, c := range []struct {
		owners []string
		want   []string
	}{
		{nil, []string{}},
		{[]string{""}, []string{}},
		{[]string{"tenant:"}, []string{"U.1", "C.1", "M.1", "H.1", "B.1", "A.1"}},
		{[]string{"tenant:club"}, []string{"U.1", "C.1"}},
		{[]string{"tenant:clu"}, []string{}},
		{[]string{"school.test"}, []string{"M.1", "H.1", "B.1", "A.1"}},
		{[]string{"test"}, []string{}},
		{[]string{"tom@school.test"}, []string{"M.1", "B.1"}},
		{[]string{"ann@school.test"}, []string{"M.1", "H.1", "B.1", "A.1"}},
		{[]string{"shop@school.test"}, []string{}},
		{[]string{"ann@club.test", "tom@school.test"}, []string{"U.1", "M.1", "B.1"}},
	} {
		for _, hashed := range []bool{false, true} {
			l := one(Config{Hashed: hashed}, few()...)
			if got := ids(t, l, Query{Owners: c.owners}); !slices.Equal(got, c.want) {
				t.Errorf("%q, hashed %t: %q, want %q", c.owners, hashed, got, c.want)
			}
			for _, o := range few() {
				if found, _ := l.Get(t.Context(), o.ID, c.owners...); (found != nil) != slices.Contains(c.want, o.ID) {
					t.Errorf("%q, hashed %t: %s found: %t", c.owners, hashed, o.ID, found != nil)
				}
			}
		}
	}
	l := one(Config{}, few()...)
	tom, _ := l.Get(t.Context(), "M.1", "tom@school.test")
	if want := []Recipient{{Address: "tom@school.test", Code: 250, Score: 3}}; !reflect.DeepEqual(tom.To, want) || tom.Verdict != "rejected" || tom.Rule != "list.block" || tom.Ending() != Refused || tom.Score != 3 {
		t.Errorf("Tom sees %+v", tom)
	}
	if ann, _ := l.Get(t.Context(), "M.1", "ann@school.test"); len(ann.To) != 1 || ann.Ending() != Marked {
		t.Errorf("Ann sees %+v", ann)
	}
}

// A transaction can name recipients of two tenants. Each tenant sees only what concerns its
// own.
func TestTwoTenants(t *testing.T) {
	o := full()
	o.To = []Recipient{{Address: "ann@school.test", Code: 250}, {Address: "bob@club.test", Tenant: "club", Code: 452, Verdict: "deferred", Rule: "smtp.separate"}}
	for _, owner := range []string{"tenant:school", "ann@school.test"} {
		got, _ := one(Config{}, o).Get(t.Context(), o.ID, owner)
		if got == nil || len(got.To) != 1 || got.To[0].Address != "ann@school.test" || got.Subject != o.Subject {
			t.Errorf("%s sees %+v", owner, got)
		}
	}
	for _, owner := range []string{"tenant:club", "bob@club.test"} {
		got, _ := one(Config{}, o).Get(t.Context(), o.ID, owner)
		if got == nil {
			t.Fatalf("%s sees nothing", owner)
		}
		got.Time, got.Findings = o.Time, nil
		want := &Outcome{ID: o.ID, Session: o.Session, Time: o.Time, Tenant: "club", Peer: o.Peer, Helo: o.Helo, TLS: o.TLS, From: o.From,
			To: []Recipient{{Address: "bob@club.test", Tenant: "club", Code: 452}}, Verdict: "deferred", Rule: "smtp.separate", Code: 452}
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%s sees\n     %+v\nwant %+v", owner, got, want)
		}
	}
}

func TestCounts(t *testing.T) {
	shared := full()
	shared.To = []Recipient{{Address: "ann@school.test", Code: 250}, {Address: "bob@club.test", Tenant: "club", Code: 452, Verdict: "deferred"}}
	l := one(Config{}, append(few(), shared)...)
	// Counts include all mail that the owners may see, not only that on the page.
	for _, owners := range [][]string{everybody, {"tenant:school"}, {"tenant:club"}, {"tenant:club", "ann@school.test"}, {"tom@school.test"}, nil} {
		all, _ := l.Search(t.Context(), Query{Owners: owners})
		want := map[Ending]int{Delivered: 0, Marked: 0, Held: 0, Waiting: 0, Refused: 0}
		for i := range all.Mail {
			want[all.Mail[i].Ending()]++
		}
		for _, verdict := range []string{"", "waiting"} {
			if r, err := l.Search(t.Context(), Query{Owners: owners, Count: true, Verdict: verdict, Limit: 1}); err != nil || !reflect.DeepEqual(r.Counts, want) {
				t.Errorf("%q: %v, %v; want %v", owners, r.Counts, err, want)
			}
		}
	}
	l = one(Config{}, few()...)
	r, err := l.Search(t.Context(), Query{Owners: everybody, Count: true, Verdict: "held", Limit: 1})
	want := map[Ending]int{Delivered: 2, Marked: 1, Held: 1, Waiting: 1, Refused: 1}
	if err != nil || !reflect.DeepEqual(r.Counts, want) || len(r.Mail) != 1 {
		t.Errorf("%v, %d found, %v; want %v", r.Counts, len(r.Mail), err, want)
	}
}

// Attempts of one held message count as one: its sender tries again for days.
func TestCountsHeldMailOnce(t *testing.T) {
	ring := New(Config{Memory: 4 << 20, Pod: "a", Now: func() time.Time { return noon }})
	for n := range 6 {
		o := ordinary(n, noon.Add(time.Duration(n)*time.Minute))
		o.Verdict, o.Code, o.Hold = "held", 451, []string{"one", "another"}[n%2]
		ring.Add(o)
	}
	r, err := NewLog(ring, nil, nil).Search(t.Context(), Query{Owners: []string{"tenant:"}, Count: true, Limit: 2})
	if err != nil || r.Counts[Held] != 2 {
		t.Errorf("%v are counted: %v", r.Counts, err)
	}
}

// Hashed addresses are not in memory in clear, except for those of held mail.
func TestHashed(t *testing.T) {
	l := one(Config{Hashed: true}, few()...)
	for _, id := range []string{"A.1", "H.1"} {
		o, _ := l.Get(t.Context(), id, "ann@school.test")
		if clear := o.To[0].Address == "ann@school.test"; clear != (id == "H.1") {
			t.Errorf("%s is to %s", id, o.To[0].Address)
		}
	}
	other := one(Config{Hashed: true, Key: []byte("another")}, few()...)
	a, _ := l.Get(t.Context(), "A.1", everybody...)
	b, _ := other.Get(t.Context(), "A.1", everybody...)
	if a.From == b.From {
		t.Error("the hash does not depend on the key")
	}
}

// Pages neither skip nor repeat anything while mail comes in on all pods, some of it late.
func TestPaging(t *testing.T) {
	c := clock{at: noon}
	logs, _ := pods(Config{Now: c.now}, "a", "b", "c")
	n := 0
	add := func(at time.Time) string {
		n++
		o := ordinary(n, at)
		logs[n%3].ring.Add(o)
		if n%10 == 0 { // two pods have it, as after a hand-over
			logs[(n+1)%3].ring.Add(o)
		}
		return o.ID
	}
	var want []string
	for i := range 500 {
		want = append(want, add(noon.Add(time.Duration(i/7)*time.Second))) // seven of one time
	}
	var got []string
	q := Query{Owners: everybody, Limit: 17}
	for {
		r, err := logs[0].Search(t.Context(), q)
		if err != nil {
			t.Fatal(err)
		}
		for i := range r.Mail {
			got = append(got, r.Mail[i].ID)
		}
		if r.Next == "" {
			break
		}
		if len(r.Mail) != q.Limit {
			t.Fatalf("a page of %d", len(r.Mail))
		}
		q.Next = r.Next
		for range 5 {
			add(noon.Add(time.Hour))
		}
	}
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		t.Errorf("%d outcomes, %d different, want %d", len(got), len(slices.Compact(got)), len(want))
	}
}

func TestSilentPodIsNamed(t *testing.T) {
	c := clock{at: noon}
	logs, nodes := pods(Config{Now: c.now}, "pod-2", "pod-1", "pod-3")
	nodes[2].silent = true
	logs[1].ring.Add(ordinary(1, noon))
	r, err := logs[0].Search(t.Context(), Query{Owners: everybody})
	want := []Pod{{"pod-2", true, r.Pods[0].Since}, {"pod-1", true, r.Pods[1].Since}, {Name: "pod-3"}}
	if err != nil || !reflect.DeepEqual(r.Pods, want) || !r.Pods[1].Since.Equal(noon) || len(r.Mail) != 1 || r.Mail[0].Pod != "pod-1" {
		t.Errorf("%+v, %v", r, err)
	}
}

func TestNextOfNobody(t *testing.T) {
	l := one(Config{})
	for _, next := range []string{"x", "-", "?-A.1"} {
		if _, err := l.Search(t.Context(), Query{Next: next}); err != ErrNext {
			t.Errorf("%q: %v", next, err)
		}
	}
}

func TestFold(t *testing.T) {
	var all []byte
	for c := range 256 {
		all = append(all, byte(c))
	}
	for from := range 9 { // each octet at each place of eight
		var want []byte
		for _, c := range all[from:] {
			if 'A' <= c && c <= 'Z' {
				c += 'a' - 'A'
			}
			want = append(want, c)
		}
		if got := appendLower(nil, all[from:]); !bytes.Equal(got, want) {
			t.Errorf("from %d:\n got %q\nwant %q", from, got, want)
		}
	}
}

// BenchmarkSearch searches 3 pods, which share this machine. The target is 300 ms.
func BenchmarkSearch(b *testing.B) {
	c := clock{at: noon}
	logs, _ := pods(Config{Now: c.now}, "a", "b", "c")
	const each = 340_000
	for _, l := range logs {
		for n := range each {
			l.ring.Add(ordinary(n, noon.Add(time.Duration(n-each)*time.Second)))
		}
	}
	for _, q := range []Query{
		{},
		{IDs: []string{"4F4HGT0NQ0Y68.1"}},
		{Rcpt: "nobody@school.test"},
		{Rcpt: "teacher7@school.test", Limit: 1000},
		{Words: []string{"nobody"}},
		{Count: true},
	} {
		q.Owners = everybody
		b.Run(fmt.Sprintf("%+v", q), func(b *testing.B) {
			for b.Loop() {
				if _, err := logs[0].Search(b.Context(), q); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
