package policy

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"sync"
)

// A Tenant is one customer of an installation.
type Tenant struct {
	Name string
	// Domains are recipient domains, as in Route.Domains. The domains of routes with this
	// tenant belong to it as well.
	Domains []string
	Level
	// DomainLevels is like Settings.DomainLevels, for the tenant's domains.
	DomainLevels map[string]Level
	// Mailboxes has settings by address, in the tenant's domains.
	Mailboxes map[string]Level
	// Aliases is like Settings.Aliases. The aliases must be in the tenant's domains, their
	// targets need not.
	Aliases map[string]string
}

// Tenants returns the names of all tenants, sorted. The slice must not be changed. After WithTenants, the first
// call may take time for all tenants.
func (s *Snapshot) Tenants() []string { return s.tenantNames.all() }

// HasTenant reports whether Tenants has a name.
func (s *Snapshot) HasTenant(name string) bool { return s.tenants.get(name) != nil }

// CountTenants returns the length of Tenants.
func (s *Snapshot) CountTenants() int { return s.tenantNames.len() }

// DomainsOf returns the domains and patterns that belong to a tenant, canonical and sorted. The slice
// must not be changed.
func (s *Snapshot) DomainsOf(tenant string) []string {
	if o := s.tenants.get(tenant); o != nil {
		return o.patterns
	}
	return nil
}

// An owner is a Snapshot's record of a tenant.
type owner struct {
	name     string
	patterns []string
	domains  []string // for Scope.TenantDomains
	place    place
	zone     zone      // of its domains without settings
	groups   *groupSet // nil: none

	// Most customers of a provider have no settings. Their Scopes, which take 2 kB and cannot have
	// errors, are made when they are first needed.
	once  sync.Once
	top   *Scope
	scope *Scope
}

// resolve returns the tenant's Scope. A builder calls layOwner instead until it has interned them.
func (o *owner) resolve() *Scope {
	o.once.Do(func() {
		if o.scope == nil {
			b := newBuilder(&Snapshot{}, nil)
			o.scope = b.internDomain(b.layOwner(o))
		}
	})
	return o.scope
}

// layOwner returns the Scope of a new tenant, before it is interned.
func (b *builder) layOwner(o *owner) *Scope {
	if o.scope == nil {
		b.layTenant(o, &Level{}, "tenants[]")
	}
	return o.scope
}

func (b *builder) layTenant(o *owner, level *Level, path string) {
	o.scope = b.lay(o.top, o.name, level, path)
	o.scope.domains = &o.domains
}

// A zone has what holds for the domains of a pattern.
type zone struct {
	owner *owner // nil: they have no tenant
	scope *Scope // nil: they have no settings, and the Scope is the owner's
	place *place // the same
	laid  *Scope // scope before it was interned; nil unless there are groups to lay over it
	main  string // of an alias domain; "": it is none
}

// source returns the Source of a key in the settings of o. A nil o stands for the top level.
func (o *owner) source(key string) Source {
	if o == nil {
		return Source{Key: key}
	}
	return Source{o.name, key}
}

// A domainLevel is a Snapshot's record of the settings for a domain.
type domainLevel struct {
	*Level
	path   string
	source Source
}

// layTop makes the Scope of the whole installation. Call it after addRoute.
func (b *builder) layTop(level *Level) {
	level = b.edited(Everybody, level)
	b.global = b.lay(nil, "", level, "")
	b.global.domains = new([]string)
	b.top, b.topPlace = new(*b.global), &place{own: level, values: b.global.values}
	b.topGroups = b.addGroups("", level, b.top, "")
}

// addScopes makes the Scopes of the levels below the top. Call it after layTop.
func (b *builder) addScopes(settings *Settings) {
	b.addOwners(settings)
	b.addTenantDomains()
	b.addDomainLevels(settings.DomainLevels, nil, "")
	for i := range settings.Tenants {
		t := &settings.Tenants[i]
		if o := b.tenants.get(t.Name); o != nil && t.hasParts() {
			b.addDomainLevels(t.DomainLevels, o, index("tenants", i)+".")
		}
	}
	b.editDomains()
	b.joinDomains()
	b.addAliasDomains()
	b.addMembers()
	b.addMailboxes(settings.Mailboxes, nil, "")
	b.addAliases(settings.Aliases, nil, "")
	for i := range settings.Tenants {
		t := &settings.Tenants[i]
		if o := b.tenants.get(t.Name); o != nil && t.hasParts() {
			b.addMailboxes(t.Mailboxes, o, index("tenants", i)+".")
			b.addAliases(t.Aliases, o, index("tenants", i)+".")
		}
	}
	b.addEditedMailboxes()
	for _, a := range b.aliasOrder {
		b.follow(a)
	}
	b.internDomains()
}

// edited returns an owner's level with its edit, if it has one. level may be nil.
func (b *builder) edited(owner string, level *Level) *Level {
	edit := b.edits[owner]
	if edit == nil {
		return level
	}
	own := *cmp.Or(level, &Level{})
	edit(&own)
	return &own
}

// hasParts reports whether a tenant has anything for single domains or addresses.
func (t *Tenant) hasParts() bool { return len(t.DomainLevels)+len(t.Mailboxes)+len(t.Aliases) > 0 }

// addTenant adds a tenant without domains. level may be nil.
func (b *builder) addTenant(name string, level *Level, path string) *owner {
	level = b.edited(TenantOwner+name, level)
	o := &owner{name: name, top: b.top, place: place{own: level, values: b.top.values}}
	o.zone.owner = o
	if level == nil || reflect.ValueOf(level).Elem().IsZero() {
		o.place.values.lay(&Level{})
	} else {
		b.layTenant(o, level, path)
		o.place.values, o.groups = o.scope.values, b.addGroups(name, level, o.scope, path+".")
	}
	b.tenants.set(name, o)
	b.newTenants = append(b.newTenants, o)
	return o
}

func (b *builder) sortTenants() {
	var names []string
	for _, o := range b.newTenants {
		names = append(names, o.name)
	}
	slices.Sort(names)
	b.tenantNames = &nameList{count: len(names), sorted: names}
}

// editDomains applies the edits of domains. A domain whose settings were those of a pattern begins
// with a copy of these, because the pattern no longer counts for it.
func (b *builder) editDomains() {
	for owner := range b.edits {
		domain, err := NormalDomain(owner)
		if err != nil {
			continue // another kind of owner
		}
		d := *cmp.Or(b.levels.findPattern(domain), &domainLevel{})
		if b.levels.get(domain) == nil {
			d.path, b.leveled = "domain_settings["+domain+"]", append(b.leveled, domain)
		}
		d.Level = b.edited(owner, d.Level)
		b.levels.set(domain, &d)
	}
}

// addEditedMailboxes adds the mailboxes that have only edits. Call it after addMailboxes.
func (b *builder) addEditedMailboxes() {
	for _, owner := range slices.Sorted(maps.Keys(b.edits)) { // for a fixed order of errors
		if m, err := ParseMailbox(owner); err == nil && find(b.mailboxes, m) == nil {
			b.addMailbox(m, nil, Source{}, "mailboxes["+owner+"]")
		}
	}
}

// internDomains interns the Scopes of domains. Call it after addMailboxes, which lays the settings
// of mailboxes over them.
func (b *builder) internDomains() {
	if b.global.forPostmaster == nil { // else it is that of an earlier Snapshot
		b.global = b.internDomain(b.global)
	}
	for _, o := range b.newTenants {
		if o.scope != nil {
			o.scope = b.internDomain(o.scope)
		}
	}
	for _, pattern := range slices.Concat(b.patterns, b.leveled) {
		if z := b.zones.get(pattern); z != nil && z.scope != nil {
			z.scope = b.internDomain(z.scope)
		}
	}
}

func (b *builder) internDomain(sc *Scope) *Scope {
	if sc.forPostmaster != nil {
		return sc // already interned for another domain
	}
	sc = b.intern(sc)
	sc.forPostmaster = b.postmasterScope(sc)
	return sc
}

// addOwners notes the tenant of each domain, from tenants and from routes with a tenant.
func (b *builder) addOwners(settings *Settings) {
	for i := range settings.Tenants {
		t, path := &settings.Tenants[i], index("tenants", i)
		switch {
		case t.Name == "":
			b.fail(path, "needs a name")
			continue
		case b.tenants.get(t.Name) != nil:
			b.fail(path+".name", "another tenant has this name")
			continue
		}
		o := b.addTenant(t.Name, &t.Level, path)
		for j, text := range t.Domains {
			b.own(index(path+".domains", j), text, o)
		}
	}
	for i, rt := range b.routes {
		if rt.Tenant == "" {
			continue
		}
		o := b.tenants.get(rt.Tenant)
		if o == nil {
			o = b.addTenant(rt.Tenant, nil, index("tenants", len(b.newTenants)))
		}
		for _, text := range rt.Domains {
			b.own(index("routes", i)+".tenant", text, o)
		}
	}
}

func (b *builder) own(path, text string, o *owner) {
	pattern, problem := parsePattern(text)
	other := b.owners.get(pattern)
	if problem == "" && other != nil && other != o {
		problem = "a domain of another tenant as well"
	}
	if problem != "" {
		b.fail(path, problem)
		return
	}
	if other == nil {
		b.owners.set(pattern, o)
		o.patterns, b.patterns = append(o.patterns, pattern), append(b.patterns, pattern)
	}
}

// addDomainLevels adds the settings of domains. o is the tenant whose settings they are, or nil if
// they may be for any domain.
func (b *builder) addDomainLevels(levels map[string]Level, o *owner, path string) {
	for _, text := range slices.Sorted(maps.Keys(levels)) { // for a fixed order of errors
		at := path + "domain_settings[" + text + "]"
		pattern, problem := parsePattern(text)
		switch {
		case problem != "":
		case b.levels.get(pattern) != nil:
			problem = "the same domain as " + b.levels.get(pattern).path
		case o != nil && b.owners.findPattern(pattern) != o:
			problem = "not a domain of this tenant"
		}
		if problem != "" {
			b.fail(at, problem)
			continue
		}
		level := levels[text]
		b.levels.set(pattern, &domainLevel{&level, at, o.source(text)})
		b.leveled = append(b.leveled, pattern)
	}
}

// joinDomains makes a Scope for each domain pattern that belongs to a tenant or has settings. It
// uses the most exact tenant and the most exact settings that match the pattern.
func (b *builder) joinDomains() {
	patterns := slices.Clone(b.leveled)
	for _, o := range b.newTenants {
		for _, pattern := range o.patterns {
			if b.levels.findPattern(pattern) == nil {
				b.zones.set(pattern, &o.zone)
			} else {
				patterns = append(patterns, pattern)
			}
		}
	}
	slices.Sort(patterns) // for a fixed order of errors
	for _, pattern := range slices.Compact(patterns) {
		sc, o, d := b.top, b.owners.findPattern(pattern), b.levels.findPattern(pattern)
		if o != nil {
			sc = b.layOwner(o)
		}
		sc = b.lay(sc, sc.Tenant, d.Level, d.path)
		z := &zone{owner: o, scope: sc, place: &place{d.Level, d.source, sc.values}}
		if b.groupsOf(sc.Tenant) != nil {
			z.laid = new(*sc)
		}
		b.zones.set(pattern, z)
	}
}

// laidScope returns the Scope of a domain before it is interned.
func (b *builder) laidScope(domain string) *Scope {
	switch z := b.zones.find(domain); {
	case z == nil:
		return b.top
	case z.scope == nil:
		return b.layOwner(z.owner)
	default:
		return z.scope
	}
}

func (b *builder) addMailboxes(levels map[string]Level, o *owner, path string) {
	for _, text := range slices.Sorted(maps.Keys(levels)) {
		at := path + "mailboxes[" + text + "]"
		m, key, ok := b.address(at, text, o)
		if !ok {
			continue
		}
		if b.mailboxes.get(key) != nil {
			b.fail(at, "the same mailbox again")
			continue
		}
		level := levels[text]
		b.addMailbox(m, &level, o.source(text), at)
	}
}

// addMailbox adds the settings of a mailbox. level is nil if it has only an edit.
func (b *builder) addMailbox(m Mailbox, level *Level, source Source, path string) {
	level = cmp.Or(b.edited(string(m.AppendAddress(nil)), level), &Level{})
	base, key := b.withNamedGroup(b.laidScope(m.Domain), m), string(m.AppendTo(nil))
	sc := b.lay(base, base.Tenant, level, path)
	b.mailboxPlaces.set(key, &place{level, source, sc.values})
	b.mailboxes.set(key, b.intern(sc))
	r := b.resident(m.Domain)
	r.mailboxes = append(r.mailboxes, key)
	if isPostmaster(m) {
		b.postmasters = append(b.postmasters, m)
	}
}

// address returns the Mailbox of an address and its key for maps. If the address is not valid, or
// not in a domain of o, it notes an error and ok is false. A nil o allows all domains.
func (b *builder) address(path, text string, o *owner) (m Mailbox, key string, ok bool) {
	m, err := ParseMailbox(text)
	if err != nil {
		b.fail(path, err.Error())
		return m, "", false
	}
	if o != nil && b.owners.find(m.Domain) != o {
		b.fail(path, "not in a domain of this tenant")
		return m, "", false
	}
	return m, string(m.AppendTo(nil)), true
}
