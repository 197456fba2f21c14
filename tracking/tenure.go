package tracking

import (
	"math"
	"strings"
	"time"
)

// A Tenure limits an owner to the mail that came for one tenant since some time. A domain may have
// had another tenant before, and a tenant's name may have been another's.
type Tenure struct {
	Tenant string
	Since  time.Time // zero: any time
}

// Covers reports whether mail that came for a tenant at a time is within t. A nil Tenure covers all.
func (t *Tenure) Covers(tenant string, at time.Time) bool {
	return t == nil || tenant == t.Tenant && !at.Before(t.Since)
}

// SetTenures makes searches and WhatIf limit each owner for whom tenureOf returns a Tenure. Call it
// before the Log is used.
func (l *Log) SetTenures(tenureOf func(owner string) *Tenure) { l.tenureOf = &tenureOf }

// findTenures returns the value of Query.Tenures.
func (l *Log) findTenures(owners ...string) (all map[string]*Tenure) {
	if l.tenureOf == nil {
		return nil
	}
	for _, owner := range owners {
		if t := (*l.tenureOf)(owner); t != nil {
			if all == nil {
				all = map[string]*Tenure{}
			}
			all[owner] = t
		}
	}
	return all
}

// An ownerFilter matches the mail of an address or a domain.
type ownerFilter struct {
	addressFilter
	tenure *Tenure
}

// hasTenant reports whether the owners include a tenant, for mail of a time in milliseconds.
func (m *matcher) hasTenant(name string, at int64) bool {
	since, is := m.tenants[name]
	return is && at >= since
}

// hasOwner reports whether the owners include an address, for mail that came for a tenant at a time.
func (m *matcher) hasOwner(address, tenant string, at time.Time) bool {
	for i := range m.owners {
		if o := &m.owners[i]; o.matches(address) && o.tenure.Covers(tenant, at) {
			return true
		}
	}
	return false
}

// addOwners sets all, tenants and owners.
func (m *matcher) addOwners(q *Query, h []*hasher) {
	for _, o := range q.Owners {
		tenant, is := strings.CutPrefix(o, tenantOwner)
		switch tenure := q.Tenures[o]; {
		case is && tenant == "":
			m.all = true
		case is: // not empty, so it never matches mail without a tenant
			if m.tenants == nil {
				m.tenants = map[string]int64{}
			}
			if m.tenants[tenant] = math.MinInt64; tenure != nil {
				m.tenants[tenant] = tenure.Since.UnixMilli()
			}
		case o != "":
			m.owners = append(m.owners, ownerFilter{newAddressFilter(o, h), tenure})
		}
	}
}

// ownerAddresses returns the filters of the owners that are no tenants.
func (m *matcher) ownerAddresses() (all []addressFilter) {
	for _, o := range m.owners {
		all = append(all, o.addressFilter)
	}
	return all
}
