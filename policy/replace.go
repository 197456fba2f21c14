package policy

import (
	"errors"
	"maps"
	"reflect"
	"slices"
	"strings"
)

// ErrShared is returned by WithTenants if a change may affect other tenants. Use New then.
var ErrShared = errors.New("the change is not confined to these tenants")

// WithTenants returns a Snapshot in which the named tenants have other settings. It answers as New
// would for the whole, but for the order of Routes, and shares all else with s. So the time that it
// takes hardly depends on the number of other tenants.
//
// own has all that Settings would have about these tenants and their domains: Tenants, Routes,
// DomainLevels, Mailboxes, Aliases and Edits. Its other fields are ignored. A tenant that it does not
// have is removed. A domain that is in none of its Routes keeps the route that it has. Contacts
// cannot be removed in this way.
//
// The error is of type Errors, or it is ErrShared: for a tenant with a domain pattern, a route that
// changes while rules name it, a new contact, and a domain that comes or goes while other settings
// refer to it.
func (s *Snapshot) WithTenants(names []string, own Settings) (*Snapshot, error) {
	if s.top == nil {
		return nil, ErrShared
	}
	c := change{builder: newBuilder(s.fork(), own.Edits), before: s, names: map[string]bool{}, kept: map[string]bool{}}
	if !c.findDomains(names, &own) || !c.isConfined(&own) {
		return nil, ErrShared
	}
	c.clear()
	if !c.replaceRoutes(own.Routes) {
		return nil, ErrShared
	}
	c.addScopes(&own)
	switch {
	case len(c.errors) > 0:
		return nil, c.errors
	case c.newContact:
		return nil, ErrShared
	}
	c.addPostmasters()
	c.replaceNames()
	return c.Snapshot, nil
}

// fork returns a copy of s that a builder can change.
func (s *Snapshot) fork() *Snapshot {
	f := *s
	f.byName, f.domains, f.targets = s.byName.fork(), s.domains.fork(), s.targets.fork()
	f.tenants, f.owners, f.levels, f.zones = s.tenants.fork(), s.owners.fork(), s.levels.fork(), s.zones.fork()
	f.mailboxes, f.mailboxPlaces = s.mailboxes.fork(), s.mailboxPlaces.fork()
	f.aliases, f.residents = s.aliases.fork(), s.residents.fork()
	f.opaques = maps.Clone(s.opaques)
	return &f
}

// A change is a builder that replaces some tenants.
type change struct {
	*builder
	before *Snapshot
	names  map[string]bool // of the tenants
	kept   map[string]bool // the domains that they had or get: whether they have them afterwards
}

// findDomains fills in names and kept. It reports whether the domains are these tenants' alone.
func (c *change) findDomains(names []string, own *Settings) bool {
	for _, name := range names {
		c.names[name] = true
		for _, domain := range c.before.DomainsOf(name) {
			c.kept[domain] = false
		}
	}
	take := func(tenant string, domains []string) bool {
		for _, text := range domains {
			domain, problem := parsePattern(text)
			if _, had := c.kept[domain]; problem != "" || !had && c.before.mentions(domain) {
				return false
			}
			c.kept[domain] = true
		}
		return c.names[tenant]
	}
	for i := range own.Tenants {
		if !take(own.Tenants[i].Name, own.Tenants[i].Domains) {
			return false
		}
	}
	for i := range own.Routes {
		if rt := &own.Routes[i]; rt.Tenant != "" && !take(rt.Tenant, rt.Domains) {
			return false
		}
	}
	for domain := range c.kept {
		if IsPattern(domain) {
			return false
		}
	}
	return !c.names[""]
}

// mentions reports whether s has anything for exactly this domain, other than contacts.
func (s *Snapshot) mentions(domain string) bool {
	r := s.residents.get(domain)
	return s.zones.get(domain) != nil || s.domains.get(domain) != nil || r != nil && len(r.mailboxes)+len(r.aliases) > 0
}

// isConfined reports whether own is only about the tenants and the domains that they keep, and
// whether no other tenant's alias leads to a domain that goes.
func (c *change) isConfined(own *Settings) bool {
	owners := slices.Collect(maps.Keys(own.Edits))
	owners = slices.AppendSeq(slices.AppendSeq(owners, maps.Keys(own.DomainLevels)), maps.Keys(own.Mailboxes))
	owners = slices.AppendSeq(owners, maps.Keys(own.Aliases))
	for i := range own.Routes {
		if len(own.Routes[i].Domains) == 0 {
			return false
		}
		owners = append(owners, own.Routes[i].Domains...)
	}
	for _, owner := range owners {
		if name, isTenant := strings.CutPrefix(owner, TenantOwner); isTenant {
			if !c.names[name] {
				return false
			}
		} else if tenant, _, isGroup := ParseGroupOwner(owner); isGroup {
			if !c.names[tenant] {
				return false
			}
		} else if domain, _ := parsePattern(DomainOf(owner)); !c.kept[domain] {
			return false
		}
	}
	for domain, kept := range c.kept {
		if r := c.residents.get(domain); r != nil && !kept && slices.ContainsFunc(r.incoming(), c.isForeign) {
			return false
		}
	}
	return true
}

// isForeign reports whether an alias is at a domain that the change is not about.
func (c *change) isForeign(a *alias) bool {
	_, ours := c.kept[a.from.Domain]
	return !ours
}

// clear removes the tenants and all that is at their domains, but for routes.
func (c *change) clear() {
	for name := range c.names {
		c.tenants.set(name, nil)
	}
	var aliases []*alias
	for domain := range c.kept {
		c.owners.set(domain, nil)
		c.levels.set(domain, nil)
		c.zones.set(domain, nil)
		if c.residents.get(domain) == nil {
			continue
		}
		r := c.resident(domain)
		for _, key := range r.mailboxes {
			c.mailboxes.set(key, nil)
			c.mailboxPlaces.set(key, nil)
		}
		for key, m := range r.contacts {
			c.mailboxes.set(key, nil)
			c.postmasters = append(c.postmasters, m)
		}
		aliases, r.mailboxes = append(append(aliases, r.aliases...), r.incoming()...), nil
		r.aliasDomains = nil
	}
	for _, a := range c.removeAliases(aliases) {
		if c.isForeign(a) { // its way may end elsewhere now, or at another Scope
			c.addAlias(&alias{from: a.from, next: a.next, path: a.path, postmaster: a.postmaster})
		}
	}
}

// replaceRoutes adds routes, and removes those that had their domains or a domain that goes. It
// reports whether that concerns nobody else.
func (c *change) replaceRoutes(routes []Route) bool {
	freed := map[string]bool{} // the domains that lose their routes
	for domain, kept := range c.kept {
		freed[domain] = !kept
	}
	for i := range routes {
		for _, text := range routes[i].Domains {
			domain, _ := parsePattern(text)
			freed[domain] = true
		}
	}
	old := map[*Route]*Route{} // each with its successor, or nil
	for domain, free := range freed {
		if rt := c.domains.get(domain); free && rt != nil {
			old[rt] = nil
			c.domains.set(domain, nil)
			c.byName.set(rt.Name, nil)
		}
	}
	c.routes = nil
	for i := range routes {
		c.addRoute(index("routes", i), routes[i])
	}
	var added []*Route
	for _, rt := range c.routes {
		before := c.before.byName.get(rt.Name)
		if _, replaces := old[before]; !replaces {
			added = append(added, rt)
		} else if old[before] = rt; reflect.DeepEqual(before, rt) {
			c.restoreRoute(before)
			delete(old, before)
		}
	}
	for rt := range old {
		stays := func(text string) bool { domain, _ := parsePattern(text); return !freed[domain] }
		if c.targets.get(rt.Name) != nil || slices.ContainsFunc(rt.Domains, stays) {
			return false
		}
	}
	c.Snapshot.routes = c.before.routes.splice(old, added)
	return true
}

// restoreRoute puts a route back in the place of an equal one. Scopes and pools of sessions point to it.
func (c *change) restoreRoute(rt *Route) {
	c.byName.set(rt.Name, rt)
	for _, text := range rt.Domains {
		domain, _ := parsePattern(text)
		c.domains.set(domain, rt)
	}
}

// replaceNames updates what Tenants returns.
func (c *change) replaceNames() {
	for name := range c.names {
		if is := c.HasTenant(name); is != c.before.HasTenant(name) {
			c.tenantNames = c.tenantNames.toggle(name, is)
		}
	}
}
