package quarantine

import (
	"testing"
	"time"

	"sluice/policy/tenure"
	"sluice/tracking"
)

// A tenuredSite has one tenure for all addresses.
type tenuredSite struct {
	Site
	tenure tracking.Tenure
}

func (s tenuredSite) Tenure(string) *tracking.Tenure { return &s.tenure }

func TestPreviousTenantsMailIsHidden(t *testing.T) {
	w := newVaulted(t)
	of := func(tenant string) func(*tracking.Outcome) { return func(o *tracking.Outcome) { o.Tenant = tenant } }
	since := w.clock.Add(time.Hour)
	w.keep(ann, "stored-before")
	w.hold(w.clock.Add(-time.Minute), ann, "held-before", of("school"))
	w.clock = since.Add(time.Hour)
	w.keep(ann, "stored-since")
	w.hold(since.Add(time.Minute), ann, "held-since", of("school"))
	w.hold(since, ann, "held-for-club", of("club"))

	d := w.start()
	check := func(want string) {
		t.Helper()
		held, _, err := d.List(t.Context(), Query{Owners: []string{ann}})
		if got := subjects(held); err != nil || got != want {
			t.Errorf("%q, want %q (%v)", got, want, err)
		}
	}
	check("stored-since held-since held-for-club stored-before held-before")
	limited := tenure.Whole("school")
	limited.Spans[0].Since = since.UnixMicro()
	d.Site = tenuredSite{w.world, tracking.Tenure{Tenant: "school", Since: since}}
	d.Vault.TenureOf = func(string) tenure.Tenure { return limited }
	check("stored-since held-since")
}
