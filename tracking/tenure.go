package tracking

import (
	"slices"
	"strings"
	"time"

	"sluice/policy/tenure"
)

// A Tenure limits an owner to the mail that came for one tenant since some time. A domain may have
// had another tenant before, and a tenant's name may have been another's.
type Tenure struct {
	Tenant string    // within this module it may also list other names of the tenant, each with its period
	Since  time.Time // zero: any time
}

// Covers reports whether mail that came for a tenant at a time is within t. A nil Tenure covers all.
func (t *Tenure) Covers(tenant string, at time.Time) bool {
	return t == nil || anyHas(t.spans(), tenant, at)
}

// spans returns the periods of t, to the millisecond, as outcomes have their times.
func (t *Tenure) spans() []tenure.Span {
	all := tenure.Split(t.Tenant)
	for i := range all {
		if !t.Since.IsZero() {
			all[i].Since = max(all[i].Since, t.Since.UnixMicro())
		}
		all[i].Since -= all[i].Since % 1000
	}
	return all
}

func anyHas(spans []tenure.Span, tenant string, at time.Time) bool {
	return slices.ContainsFunc(spans, func(s tenure.Span) bool { return s.Has(tenure.Filing{Tenant: tenant, Time: at}) })
}

// findTenures returns the value of Query.Tenures.
func (l *Log) findTenures(owners ...string) (all map[string]*Tenure) {
	tenureOf := l.ring.config.TenureOf
	if tenureOf == nil {
		return nil
	}
	for _, owner := range owners {
		if t := tenureOf(owner); t != nil {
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
	name    string
	limited bool
	spans   []tenure.Span
}

func newOwnerFilter(name string, limit *Tenure, h []*hasher) ownerFilter {
	f := ownerFilter{addressFilter: newAddressFilter(name, h), name: name, limited: limit != nil}
	if f.limited {
		f.spans = limit.spans()
	}
	return f
}

// covers reports whether mail that came for a tenant at a time is within the tenure.
func (f *ownerFilter) covers(tenant string, at time.Time) bool {
	return !f.limited || anyHas(f.spans, tenant, at)
}

// hasTenant reports whether the owners include a tenant, for mail of a time in milliseconds.
func (m *matcher) hasTenant(name string, at int64) bool {
	return anyHas(m.tenants[name], name, time.UnixMilli(at))
}

// hasOwner reports whether the owners include an address, for mail that came for a tenant at a time.
func (m *matcher) hasOwner(address, tenant string, at time.Time) bool {
	for i := range m.owners {
		if o := &m.owners[i]; o.matches(address) && o.covers(tenant, at) {
			return true
		}
	}
	return false
}

// addOwners sets all, tenants and owners.
func (m *matcher) addOwners(q *Query, h []*hasher) {
	for _, o := range q.Owners {
		tenant, is := strings.CutPrefix(o, tenantOwner)
		limit, spans := q.Tenures[o], []tenure.Span{{Name: tenant}}
		if limit != nil {
			spans = limit.spans()
		}
		switch {
		case is && tenant == "":
			m.all = true
		case is:
			if m.tenants == nil {
				m.tenants = map[string][]tenure.Span{}
			}
			for _, s := range spans { // no name is empty, so it never matches mail without a tenant
				m.tenants[s.Name] = append(m.tenants[s.Name], s)
			}
		case o != "":
			m.owners = append(m.owners, newOwnerFilter(o, limit, h))
		}
	}
}
