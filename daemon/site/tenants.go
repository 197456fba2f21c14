package site

import (
	"iter"
	"slices"
	"sync"
	"sync/atomic"
	"time"
	"weak"

	"sluice/config"
	"sluice/console/backend"
	"sluice/daemon/assemble"
	"sluice/filter/llm"
	"sluice/policy"
	"sluice/policy/problem"
	"sluice/policy/routing"
)

// This file is the one place that knows all tenants: those of the file, those that only its routes
// name, and provisioned ones. Ask Site.Tenant and Site.section, and not the file's list.

// A siteIndex has what is known of the tenants. Its parts are made when somebody needs them.
type siteIndex struct {
	latest     atomic.Pointer[tenantIndex]
	making     sync.Mutex // so that many requests at once make only one
	refreshing sync.Mutex // the same for Site.Refresh
	servers    atomic.Pointer[serverCheck]
	search     tenantSearch
}

// A serverCheck is the result of serversNotInFile for a policy, which it does not keep in memory.
type serverCheck struct {
	policy   weak.Pointer[policy.Snapshot]
	problems []problem.Problem
}

// CheckServers is serversNotInFile, which compares all routes, once for each policy.
func (s *Site) CheckServers() []problem.Problem {
	x, state := &s.index, s.State()
	check, in := x.servers.Load(), weak.Make(state.Setup.Policy)
	if check == nil || check.policy != in {
		check = &serverCheck{in, serversNotInFile(state)}
		x.servers.Store(check)
	}
	return check.problems
}

// A tenantIndex finds the tenants of one configuration by name and by their staff. It never changes,
// but for zones.
type tenantIndex struct {
	conf      *assemble.Loaded
	top       config.Tenant                   // the top level of the file
	byName    map[string]int                  // the index in conf.Tenants
	implied   []string                        // those that only routes name, in their order
	byStaff   map[string][]string             // by the address of an admin or helpdesk: the names
	matched   map[string][]string             // by name: domains of routes that are the tenant's by a pattern; "": nobody's
	digesting []string                        // Everybody, and the owners that set a digest
	copying   []string                        // the owners that turn copies on
	asking    []string                        // the owners that turn the language model on or off
	spooling  map[string]bool                 // the tenants that have a route with a spool; "": any route has one
	patterned []*policy.Route                 // the routes that have a domain pattern
	homes     func() map[string]*policy.Route // see routing.FindHomes
	zones     sync.Map                        // by name: *time.Location, each of which takes a file to be read
}

func (s *Site) tenantIndex() *tenantIndex {
	if index := s.index.latest.Load(); index != nil && index.conf == s.conf() {
		return index
	}
	s.index.making.Lock()
	defer s.index.making.Unlock()
	index, conf := s.index.latest.Load(), s.conf()
	if index == nil || index.conf != conf {
		index = newTenantIndex(conf)
		s.index.latest.Store(index)
	}
	return index
}

func newTenantIndex(l *assemble.Loaded) *tenantIndex {
	x := &tenantIndex{conf: l, byName: make(map[string]int, len(l.Tenants)), byStaff: map[string][]string{}, matched: map[string][]string{}, spooling: map[string]bool{}}
	x.top = config.Tenant{Level: l.Level, People: l.People, DomainSettings: l.DomainSettings, Groups: l.Groups, Mailboxes: l.Mailboxes, Aliases: l.Aliases}
	x.homes = sync.OnceValue(func() map[string]*policy.Route { return routing.FindHomes(l.Settings.Routes, l.Settings.Tenants) })
	x.addStaff(&x.top)
	for i := range l.Tenants {
		x.byName[l.Tenants[i].Name] = i
		x.addStaff(&l.Tenants[i])
	}
	named := map[string]bool{"": true}
	for i := range l.Routes {
		r := &l.Routes[i]
		if _, written := x.byName[r.Tenant]; !written && !named[r.Tenant] {
			x.implied, named[r.Tenant] = append(x.implied, r.Tenant), true
		}
		for _, domain := range exact(r.Domains) {
			name := l.Policy.TenantOf(domain)
			if _, own := slices.BinarySearch(l.Policy.DomainsOf(name), domain); !own {
				x.matched[name] = append(x.matched[name], domain)
			}
		}
	}
	for _, rt := range l.Policy.Routes() {
		if slices.ContainsFunc(rt.Domains, policy.IsPattern) {
			x.patterned = append(x.patterned, rt)
		}
		if rt.Spool != nil {
			x.spooling[""], x.spooling[rt.Tenant] = true, true
		}
	}
	for _, domains := range x.matched {
		slices.Sort(domains)
	}
	for owner := range l.Policy.Owners() {
		own, _ := l.Policy.Own(owner)
		if owner == policy.Everybody || own != nil && own.Digest != nil {
			x.digesting = append(x.digesting, owner)
		}
		if own != nil && own.Copies != nil && *own.Copies {
			x.copying = append(x.copying, owner)
		}
		if llm.HasSwitch(own) {
			x.asking = append(x.asking, owner)
		}
	}
	return x
}

func (x *tenantIndex) addStaff(t *config.Tenant) {
	for _, address := range staff(slices.Concat(t.Admins, t.Helpdesk)) {
		x.byStaff[address] = append(x.byStaff[address], t.Name)
	}
}

// staff returns addresses of the file in the form of owners.
func staff(written []string) (addresses []string) {
	for _, text := range written {
		if m, err := policy.ParseMailbox(text); err == nil {
			addresses = append(addresses, string(m.AppendAddress(nil)))
		}
	}
	return addresses
}

// written returns what the file has for a tenant, for "" its top level, or nil.
func (x *tenantIndex) written(name string) *config.Tenant {
	if i, ok := x.byName[name]; ok {
		return &x.conf.Tenants[i]
	}
	if name == "" {
		return &x.top
	}
	return nil
}

// section returns the settings of any tenant in force in the form of the file, without people's
// changes, or nil if there is none. One that the file has no section for gets the top level's may.
func (s *Site) section(name string) *config.Tenant {
	x := s.tenantIndex()
	if t := x.written(name); t != nil {
		return t
	}
	if !s.Policy().HasTenant(name) {
		return nil
	}
	return &config.Tenant{Name: name, People: config.People{May: x.top.May}}
}

// inFile reports whether the file has a section for a tenant, or a route that names it.
func (s *Site) inFile(name string) bool {
	_, is := slices.BinarySearch(s.FilePolicy().Tenants(), name)
	return is
}

// Tenant implements backend.Site.
func (s *Site) Tenant(name string) (backend.Tenant, bool) {
	x, in, t := s.tenantIndex(), s.Policy(), s.section(name)
	if t == nil {
		return backend.Tenant{}, false
	}
	t = s.withProvided(t)
	domains := x.matched[name]
	own := exact(in.DomainsOf(name))
	if name == "" {
		own = s.listRouted()
	}
	if len(own) > 0 {
		domains = append(own, domains...)
		slices.Sort(domains)
	}
	return backend.Tenant{
		Name: name, Domains: domains, Admins: staff(t.Admins), Helpdesk: staff(t.Helpdesk), Contact: t.Contact,
		Implied: x.written(name) == nil && s.inFile(name) && !s.book.HasTenant(name),
		May:     backend.May{Users: chosen(t.May.Users), Admins: chosen(t.May.Admins)},
		Zone:    x.zone(in.InForce(policy.TenantOwner + name).Digest.Zone),
	}, true
}

// Tenants returns what EachTenant yields. It takes time for all tenants: pages use EachTenant.
func (s *Site) Tenants() []backend.Tenant { return slices.Collect(s.EachTenant) }

// EachTenant yields the top level, the tenants of the file in its order, those that only routes name,
// and provisioned ones by name.
func (s *Site) EachTenant(yield func(backend.Tenant) bool) {
	x := s.tenantIndex()
	next := func(name string) bool {
		t, ok := s.Tenant(name)
		return !ok || yield(t)
	}
	more := next("")
	for i := 0; more && i < len(x.conf.Tenants); i++ {
		more = next(x.conf.Tenants[i].Name)
	}
	for i := 0; more && i < len(x.implied); i++ {
		more = next(x.implied[i])
	}
	for _, name := range s.Policy().Tenants() {
		if !more || !s.inFile(name) && !next(name) {
			return
		}
	}
}

// TenantsFrom yields the tenants with a name from this one on, sorted by name.
func (s *Site) TenantsFrom(name string) iter.Seq[backend.Tenant] {
	names := s.Policy().Tenants()
	first, _ := slices.BinarySearch(names, name)
	return s.tenantsNamed(names[first:])
}

func (s *Site) tenantsNamed(names []string) iter.Seq[backend.Tenant] {
	return func(yield func(backend.Tenant) bool) {
		for _, name := range names {
			if t, ok := s.Tenant(name); ok && !yield(t) {
				return
			}
		}
	}
}

// CountTenants returns the number of tenants with a name, and how many of them only routes name.
func (s *Site) CountTenants() (all, implied int) {
	return s.Policy().CountTenants(), len(s.tenantIndex().implied)
}

// TenantsNaming implements backend.Site.
func (s *Site) TenantsNaming(address string) []string {
	return append(s.book.TenantsNaming(address), s.tenantIndex().byStaff[address]...)
}

func (x *tenantIndex) zone(name string) *time.Location {
	if zone, ok := x.zones.Load(name); ok {
		return zone.(*time.Location)
	}
	zone, err := time.LoadLocation(name)
	if err != nil {
		zone = time.UTC // not reached: names are checked
	}
	x.zones.Store(name, zone)
	return zone
}

// exact returns the patterns that name a single domain, in the form of owners.
func exact(patterns []string) (domains []string) {
	for _, p := range patterns {
		if domain, err := policy.NormalDomain(p); err == nil {
			domains = append(domains, domain)
		}
	}
	return domains
}
