package quarantine

import (
	"testing"
	"time"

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

	c := w.start().Config
	for want, site := range map[string]Site{
		"stored-since held-since": tenuredSite{w.world, tracking.Tenure{Tenant: "school", Since: since}},
		"stored-since held-since held-for-club stored-before held-before": w.world,
	} {
		c.Site = site
		held, _, err := New(c).List(t.Context(), Query{Owners: []string{ann}})
		if got := subjects(held); err != nil || got != want {
			t.Errorf("%q, want %q (%v)", got, want, err)
		}
	}
}
