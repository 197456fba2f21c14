package web

import (
	"slices"

	"sluice/policy"
)

// A Resolver is a Site that has the policy by which mail is judged, and finds tenants and aliases
// without reading them all. Every Site should be one. Only Refresh waits.
type Resolver interface {
	// Refresh puts all changes in force that this pod has. The console calls it before it answers,
	// and after it has saved.
	Refresh()
	// InForce returns the settings in force for an owner, but for admins, helpdesk, aliases, lists
	// and a tenant's servers.
	InForce(owner string) Values
	// Tenant returns the element of Tenants with this name.
	Tenant(name string) (t Tenant, ok bool)
	// TenantsNaming returns the tenants that have an address as admin or helpdesk, in the file or by
	// a change. It may return more.
	TenantsNaming(address string) []string
	// AliasesThrough returns the aliases whose mail goes to an address, or passes it on its way.
	AliasesThrough(address string) []string
	// FileMailbox is Mailbox without the aliases that people have made.
	FileMailbox(address string) string
}

// A plainSite has the defaults for a Site that is no Resolver, or lacks a part of backend.Site. It works
// with the methods of Site alone, so it is slow with many tenants, and takes every alias for one of the file.
type plainSite struct{ *Setup }

func (plainSite) Refresh() {}

func (s plainSite) InForce(owner string) (v Values) {
	tenant, _ := s.conf.Site.TenantOf(policy.DomainOf(owner))
	for _, level := range policy.Levels(owner, tenant) {
		v = v.under(s.At(level))
	}
	v.Digest = new(s.conf.Site.Digest(owner))
	return v
}

func (s plainSite) Tenant(name string) (Tenant, bool) {
	all := s.conf.Site.Tenants()
	if i := slices.IndexFunc(all, func(t Tenant) bool { return t.Name == name }); i >= 0 {
		return all[i], true
	}
	return Tenant{}, false
}

func (s plainSite) TenantsNaming(string) (names []string) {
	for _, t := range s.conf.Site.Tenants() {
		names = append(names, t.Name)
	}
	return names
}

func (s plainSite) AliasesThrough(address string) []string {
	mailbox := s.conf.Site.Mailbox(address)
	return slices.DeleteFunc(slices.Clone(s.conf.Site.Addresses(mailbox)), func(a string) bool { return a == mailbox || a == address })
}

func (s plainSite) FileMailbox(address string) string { return s.conf.Site.Mailbox(address) }
