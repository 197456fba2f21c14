package quarantine

import (
	"time"

	"sluice/tracking"
)

// A tenuredSite is a Site whose domains can pass from one tenant to another.
type tenuredSite interface {
	// Tenure returns which mail to an address is its present owner's, or nil if all is.
	Tenure(owner string) *tracking.Tenure
}

// isPresentOwners reports whether mail that came for an address and a tenant at a time belongs to who
// has the address now.
func (d *Desk) isPresentOwners(address, tenant string, at time.Time) bool {
	site, is := d.Site.(tenuredSite)
	return !is || site.Tenure(address).Covers(tenant, at)
}
