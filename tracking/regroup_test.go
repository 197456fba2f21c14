package tracking

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"sluice/test/smtptest"
)

// addTenants adds n outcomes of 101 tenants in turn. Every 50th also has a recipient of the tenant "guest", and every
// 100th one of the main organisation.
func addTenants(l *Log, n int) {
	l.ring.config.CountTenants = func() int { return 102 }
	for i := range n {
		o := ordinary(i, noon.Add(time.Duration(i)*time.Millisecond-time.Hour))
		o.Tenant = fmt.Sprint("t", i%101)
		if o.To[0].Address = "ann@" + o.Tenant + ".test"; i%50 == 0 {
			o.To = append(o.To, Recipient{Address: "bea@guest.test", Tenant: "guest", Code: 452})
		} else if i%100 == 1 {
			o.To = append(o.To, Recipient{Address: "boss@main.test", Tenant: noTenant, Code: 452})
		}
		l.ring.Add(o)
	}
}

// depotOfTenants returns a store with what a pod has left there.
func depotOfTenants(t *testing.T, n int) *depot {
	d := newDepot("eu")
	l := podOn(atNoon(), d)
	addTenants(l, n)
	flush(t, l)
	return d
}

func TestTenantReadsItsGroup(t *testing.T) {
	const n = 10_100
	d := depotOfTenants(t, n)
	find := func(owners ...string) (found []string, read int) {
		l := podOn(atNoon(), d)
		l.ring.config.TenantsOf = func(owner string) []string { return map[string][]string{"ann@t7.test": {"t7"}}[owner] }
		l.ring.config.TenureOf = func(owner string) *Tenure {
			return map[string]*Tenure{"t9.test": {Tenant: "t9"}, "main.test": {}}[owner]
		}
		d.set(0, nil)
		return ids(t, l, Query{Owners: owners, Limit: maxLimit}), d.octets
	}
	cases := []struct {
		owners  []string
		grouped bool
		want    []string
	}{
		{owners: []string{"tenant:t0"}, grouped: true},
		{owners: []string{"tenant:guest"}, grouped: true},
		{owners: []string{"tenant:t7", "ann@t7.test"}, grouped: true},
		{owners: []string{"t9.test"}, grouped: true},
		{owners: []string{"main.test"}, grouped: true},
		{owners: []string{"tenant:t7", "ann@t8.test"}},
	}
	all := 0
	for i := range cases {
		cases[i].want, all = find(cases[i].owners...)
	}
	tidyAll(t, podOn(atNoon(), d))
	for _, c := range cases {
		if got, read := find(c.owners...); len(got) < 100 || !slices.Equal(got, c.want) || c.grouped != (read <= all/5) {
			t.Errorf("%v: %d of %d outcomes, for %d of %d octets", c.owners, len(got), len(c.want), read, all)
		}
	}
	found, _ := podOn(atNoon(), d).Search(t.Context(), Query{Owners: everybody, Count: true})
	if got := len(stored(t, atNoon(), d)); got != n || found.Counts[Delivered] != n || found.Uncounted {
		t.Errorf("%d outcomes are found and %v counted", got, found.Counts)
	}
}

func TestRegroupingIsKilledAtEachStep(t *testing.T) {
	smtptest.Slow(t)
	const n = 2500
	for steps, done := 0, false; !done; steps++ {
		d := newDepot("eu")
		l := podOn(atNoon(), d)
		addTenants(l, n)
		l.HandOver(t.Context())
		left := steps
		d.set(0, func(string, string) error {
			if left--; left < 0 {
				return errGone
			}
			return nil
		})
		done = newTidier(podOn(atNoon(), d), 0).tidy(t.Context(), today) == nil
		d.set(0, nil)
		if got := len(stored(t, atNoon(), d)); got != n {
			t.Fatalf("killed after %d requests: %d outcomes", steps, got)
		}
		tidyAll(t, podOn(atNoon(), d))
		if names := d.names(""); len(names) < 2 || len(names) > 5 || len(names) != len(d.names(today.prefix()+classFolders[classGroup])) {
			t.Fatalf("killed after %d requests, and tidied again: %q", steps, names)
		}
	}
}

func TestWhatIsNotRegrouped(t *testing.T) {
	for name, fill := range map[string]func(*depot) *Log{
		"one tenant": func(d *depot) *Log {
			l := podOn(atNoon(), d)
			addTenants(l, 7000)
			l.ring.config.CountTenants = func() int { return 1 }
			flush(t, l)
			return podOn(atNoon(), d)
		},
		"in memory": func(d *depot) *Log {
			l := podOn(atNoon(), d)
			addTenants(l, 7000)
			flush(t, l)
			return l
		},
	} {
		d := newDepot("eu")
		l := fill(d)
		d.set(0, nil)
		if tidyAll(t, l); d.count("GET")+d.count("PUT") > 0 || len(d.names("")) != 2 {
			t.Errorf("%s: %q with %q", name, d.calls, d.names(""))
		}
	}
}

func TestChooseRegrouped(t *testing.T) {
	for _, c := range []struct {
		ungrouped, small int
		moreFollow       bool
		want             int
	}{{0, 5, false, 0}, {15, 5, true, 0}, {15, 5, false, 20}, {40, 5, true, 16}, {1, 100, false, 17}} {
		if got := chooseRegrouped(make([]object, c.ungrouped), make([]object, c.small), c.moreFollow); len(got) != c.want {
			t.Errorf("%+v: %d", c, len(got))
		}
	}
}
