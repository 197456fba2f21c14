package policy

import (
	"strings"
)

// An owner is what settings or mail belong to. It is a text in lower case with A-labels: an address
// "ann@school.test", a domain "school.test", a group "group:school/finance", a tenant
// "tenant:school", or Everybody.
const (
	// TenantOwner is the prefix of an owner that is a tenant.
	TenantOwner = "tenant:"
	// Everybody is the owner of everything that is set for the whole installation.
	Everybody = TenantOwner
)

// DomainOf returns the domain of an address. It returns a domain unchanged.
func DomainOf(owner string) string { return owner[strings.LastIndexByte(owner, '@')+1:] }

// Levels returns the owners whose settings hold for an owner: Everybody first, then ever more
// specific ones, and the owner itself last. tenant is the tenant of the owner's domain, or "". A mailbox's
// group is missing: see Snapshot.LevelsOf.
func Levels(owner, tenant string) []string {
	levels := []string{Everybody}
	name, isTenant := strings.CutPrefix(owner, TenantOwner)
	if isTenant {
		tenant = name
	}
	if of, _, isGroup := ParseGroupOwner(owner); isGroup {
		return append(Levels(TenantOwner+of, ""), owner)
	}
	if tenant != "" {
		levels = append(levels, TenantOwner+tenant)
	}
	if isTenant {
		return levels
	}
	if domain := DomainOf(owner); domain != owner {
		levels = append(levels, domain)
	}
	return append(levels, owner)
}
