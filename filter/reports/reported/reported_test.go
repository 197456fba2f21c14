package reported

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"sluice/cluster"
	"sluice/fingerprint"
	"sluice/policy/tenure"
)

func TestRecordsFitARegisterAndComeBack(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 500 {
		x := Index{Hashed: random.IntN(2) == 0}
		address := func() string {
			return x.Conceal(strings.Repeat("l", 1+random.IntN(64)) + "@" + strings.Repeat("d", random.IntN(1+random.IntN(253))))
		}
		r := &Record{
			Time: time.UnixMicro(random.Int64N(1 << 52)), Role: Role(random.IntN(3)), Who: address(), Sender: address(), Author: address(),
			Tenant: strings.Repeat("t", 63), Message: "4F4HGT0NQ0Y68.1", Text: fingerprint.ID(random.Uint64()), Campaigns: make([]fingerprint.ID, 9),
		}
		for _, flag := range r.flags() {
			*flag = random.IntN(2) == 0
		}
		if _, err := Parse(r.Encode()[:random.IntN(len(r.Encode()))]); err == nil {
			t.Fatal("a part of a record is taken")
		}
		if random.IntN(2) == 0 { // else it is of 0.5.0
			if r.Owner = new(fingerprint.Owner(random.Uint32())); r.Role == User {
				r.To, r.Campaigns = address(), r.Campaigns[:1]
			}
		}
		b := r.Encode()
		if back, err := Parse(b); err != nil || !reflect.DeepEqual(back, r) || len(b) > 512-29 || x.Hashed && strings.Contains(r.Who, "l@") {
			t.Fatalf("%+v in %d bytes: %+v, %v", r, len(b), back, err)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add((&Record{Who: "ann@y.test", Campaigns: []fingerprint.ID{1, 1}, Weighs: true}).Encode())
	f.Add((&Record{Who: "ann@y.test", Author: "a@x.test", To: "info@y.test", Owner: new(fingerprint.Owner(7))}).Encode())
	f.Add(append((&Record{Owner: new(fingerprint.Owner(7))}).Encode(), 0, 1, 't')) // a tenant without a flag
	f.Fuzz(func(t *testing.T, b []byte) {
		r, err := Parse(b)
		if err != nil {
			return
		}
		var x Index
		x.Put(r)
		x.Remove(r.ID)
		if back, _ := Parse(r.Encode()); !reflect.DeepEqual(back, r) || len(x.lists) > 0 {
			t.Errorf("%+v became %+v, and left %d lists", r, back, len(x.lists))
		}
	})
}

// oneTenure answers each question about a name alike, and counts them.
type oneTenure struct {
	tenure.Tenure
	asked int
}

func (*oneTenure) TenantOf(string) (string, bool)    { return "school", true }
func (*oneTenure) Mailbox(address string) string     { return address }
func (*oneTenure) Addresses(mailbox string) []string { return []string{mailbox} }
func (n *oneTenure) TenureOf(string) tenure.Tenure   { n.asked++; return n.Tenure }

// fillIndex returns an index with 120 reports of ann, and then so many of another tenant.
func fillIndex(others int) (*Index, *oneTenure) {
	names := &oneTenure{Tenure: tenure.Whole("school")}
	x := &Index{Names: names}
	for i := range 120 + others {
		r := &Record{ID: fmt.Sprint(i), Time: time.Unix(int64(i/3), 0), Who: "ann@school.test", Tenant: "school", Author: "a@x.test"}
		if i >= 120 {
			r.Who, r.Tenant = fmt.Sprint(i/200, "@firm.test"), "firm"
		}
		x.Put(r)
	}
	return x, names
}

func TestPagesReadOnlyTheirScope(t *testing.T) {
	x, names := fillIndex(10_000)
	seen, scope := 0, Scope{Tenants: []string{"school"}, Mailbox: "ann@school.test"}
	for page := x.List(scope, nil, 50); len(page) > 0; page = x.List(scope, page[len(page)-1], 50) {
		seen += len(page)
	}
	if seen != 120 || names.asked > 300 {
		t.Errorf("%d reports, after a look at %d", seen, names.asked)
	}
}

func BenchmarkList(b *testing.B) {
	for _, n := range []int{1000, 100_000} {
		x, _ := fillIndex(n)
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			for b.Loop() {
				x.List(Scope{All: true}, nil, 50)
				x.List(Scope{Tenants: []string{"school"}}, nil, 50)
			}
		})
	}
}

func TestNewHolderInheritsNoReport(t *testing.T) {
	x, names := fillIndex(0)
	for _, want := range []bool{true, false} {
		r, _ := x.FindTag(Message{Author: Hide("a@x.test")}, "ann@school.test")
		if listed := x.List(Scope{Mailbox: "ann@school.test"}, nil, 1); r != nil != want || len(listed) > 0 != want {
			t.Errorf("since %d: tagged for %v, listed %v", names.Since, r, listed)
		}
		names.Since = time.Unix(1000, 0).UnixMicro()
	}
}

func TestHitsDoNotFade(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		x, r := Index{Counts: cluster.New(cluster.Config{}), Now: time.Now}, &Record{ID: "1", Time: time.Now()}
		for range 29 {
			x.AddHit(r)
			time.Sleep(24 * time.Hour)
		}
		if n := x.CountHits(r); n != 29 {
			t.Errorf("%d hits", n)
		}
	})
}
