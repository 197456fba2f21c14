package reported

import (
	"slices"

	"sluice/internal/tenant/tenure"
	"sluice/policy"
)

// A Scope says whose reports somebody sees. Those of a name's earlier holders are not part of it.
type Scope struct {
	All     bool
	Tenants []string // those of their staff and users
	Mailbox string
}

// IsIn reports whether a record is within a scope.
func (x *Index) IsIn(s Scope, r *Record) bool {
	if s.All || r.Bare || r.Role == Operator {
		return s.All
	}
	return r.Role == User && r.Reporter() == Hide(s.Mailbox) && x.speaksFor(r, s.Mailbox) || slices.ContainsFunc(s.Tenants, func(name string) bool {
		t := x.Names.TenureOf(policy.TenantOwner + name)
		return t.IsTenants(r.Filing())
	})
}

// speaksFor reports whether a report counts for the present holder of a mailbox. A user's must have its name.
func (x *Index) speaksFor(r *Record, mailbox string) bool {
	if r.Everywhere {
		return true
	}
	whose, standing := tenure.Place(x.Names, mailbox, r.Filing())
	return standing == tenure.Owned && (whose == mailbox || whose == x.Names.Mailbox(mailbox)) || r.Role == Staff && standing != tenure.Stray
}

// List returns the newest records of a scope, at most so many. With before, of which Time and ID count, it returns
// older ones. Its cost does not depend on how many there are.
func (x *Index) List(s Scope, before *Record, most int) (page []*Record) {
	keys := []key{{kind: ofAll}}
	if !s.All {
		own := mailboxKeys(s.Mailbox)
		keys = own[:]
		for _, tenant := range s.Tenants {
			for _, name := range x.Names.TenureOf(policy.TenantOwner + tenant).Names {
				keys = append(keys, key{kind: ofTenant, who: name})
			}
		}
	}
	for _, k := range keys {
		full := len(page) + most
		for r := range x.walk(k, before) {
			if len(page) == full {
				break
			}
			if x.IsIn(s, r) {
				page = append(page, r)
			}
		}
	}
	slices.SortFunc(page, func(a, b *Record) int { return Compare(b, a) })
	page = slices.Compact(page)
	return page[:min(len(page), most)]
}
