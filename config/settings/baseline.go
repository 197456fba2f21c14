package settings

import (
	"slices"
	"strings"
	"sync"

	"sluice/policy"
	"sluice/policy/routing"
)

// A baseline is the settings of the configuration file, with maps that find what concerns one tenant.
// It never changes.
type baseline struct {
	policy.Settings
	tenants   map[string]int                  // by name: the index in Tenants, or implied
	patterns  map[string]int                  // canonical, of routes and tenants: the index in Routes, or unrouted
	names     map[string]bool                 // of all routes
	addressed map[string]*topKeys             // by canonical domain
	template  *policy.Route                   // provision.route; nil: there is none
	homes     func() map[string]*policy.Route // see routing.FindHomes
	built     *policy.Snapshot                // of Settings alone; nil: not known
}

const (
	implied  = -1 // only routes name the tenant
	unrouted = -1 // only a tenant names the pattern
)

// topKeys are the keys that the file's top level has for one domain.
type topKeys struct{ levels, mailboxes, aliases []string }

func newBaseline(s policy.Settings) *baseline {
	f := &baseline{
		Settings: s, tenants: make(map[string]int, len(s.Tenants)), patterns: make(map[string]int, len(s.Routes)),
		names: make(map[string]bool, len(s.Routes)), addressed: map[string]*topKeys{},
	}
	f.homes = sync.OnceValue(func() map[string]*policy.Route { return routing.FindHomes(s.Routes, s.Tenants) })
	for i := range s.Tenants {
		f.tenants[s.Tenants[i].Name] = i
		for _, domain := range s.Tenants[i].Domains {
			f.patterns[normalPattern(domain)] = unrouted
		}
	}
	for i := range s.Routes {
		r := &s.Routes[i]
		f.names[routeName(r)] = true
		if _, known := f.tenants[r.Tenant]; !known && r.Tenant != "" {
			f.tenants[r.Tenant] = implied
		}
		for _, domain := range r.Domains {
			f.patterns[normalPattern(domain)] = i
		}
		if s.Provision != "" && r.Name == s.Provision {
			f.template = r
		}
	}
	for i := range s.Relay.Routes {
		f.names[s.Relay.Routes[i].Name] = true
	}
	for key := range s.DomainLevels {
		k := f.keysAt(key)
		k.levels = append(k.levels, key)
	}
	for key := range s.Mailboxes {
		k := f.keysAt(key)
		k.mailboxes = append(k.mailboxes, key)
	}
	for key := range s.Aliases {
		k := f.keysAt(key)
		k.aliases = append(k.aliases, key)
	}
	return f
}

func (f *baseline) keysAt(key string) *topKeys {
	domain := normalPattern(policy.DomainOf(key))
	if f.addressed[domain] == nil {
		f.addressed[domain] = new(topKeys)
	}
	return f.addressed[domain]
}

// has reports whether a route or a tenant names a canonical domain, itself or by a pattern other than "*".
func (f *baseline) has(domain string) bool {
	for i := range len(domain) {
		if (domain[i] == '.') == (i > 0) {
			if _, is := f.patterns[domain[i:]]; is {
				return true
			}
		}
	}
	return false
}

// FileNames reports whether the configuration file has a canonical domain in a route or a tenant,
// itself or by a pattern other than "*". Such a domain cannot be provisioned.
func (b *Book) FileNames(domain string) bool {
	f := b.file.Load()
	return f != nil && f.has(domain)
}

// Reasons why a record of the kind Domain is not in force.
const (
	claimedByFile = "the file has this domain itself"
	noTemplate    = "it has no provision.route, so no provisioned domain gets mail"
)

// templateFor returns the route of which a tenant gets a copy for its added domains, or nil.
func (f *baseline) templateFor(tenant string) *policy.Route {
	if f.template != nil {
		return f.template
	}
	return f.homes()[tenant]
}

// refuses returns why a domain cannot be provisioned for a tenant, or "".
func (f *baseline) refuses(domain, tenant string) string {
	switch {
	case f.has(domain):
		return claimedByFile
	case f.templateFor(tenant) == nil:
		return noTemplate
	}
	return ""
}

// voidClaims returns the parts of the kind Domain that the file does not allow.
func (f *baseline) voidClaims(parts []part) (all []refusal) {
	for _, p := range parts {
		if p.kind != domainNumber {
			continue
		}
		if reason := f.refuses(p.owner, string(p.records[0].value)); reason != "" {
			all = append(all, refusal{p, reason})
		}
	}
	return all
}

func checkRouted(owner, name, value string) (string, string, error) {
	domain, err := policy.NormalDomain(name)
	if err != nil || owner != policy.Everybody {
		return "", "", invalid("name", "not a domain without a tenant")
	}
	return domain, value, checkYes(value)
}

// addRouted returns s with the domains that parts add without a tenant. Those that the file or a tenant has got since
// are left out. Such parts come only with the whole file: see region.holds.
func (f *baseline) addRouted(s policy.Settings, parts []part) policy.Settings {
	i := slices.IndexFunc(parts, func(p part) bool { return p.kind == routedNumber })
	if i < 0 {
		return s
	}
	home := f.homes()[""]
	for j := range s.Routes {
		if &s.Routes[j] != home {
			continue
		}
		s.Routes = slices.Clone(s.Routes)
		for _, r := range parts[i].records {
			domain := string(r.name)
			if !f.has(domain) && !slices.ContainsFunc(parts, func(p part) bool { return p.kind == domainNumber && p.owner == domain }) {
				s.Routes[j].Domains = append(slices.Clip(s.Routes[j].Domains), domain)
			}
		}
	}
	return s
}

// provide returns s with a route for each tenant that parts give domains to, and the tenants that
// parts make.
func (f *baseline) provide(s policy.Settings, parts []part) (_ policy.Settings, made map[string]bool) {
	n := 0
	for i := range parts {
		if parts[i].kind == tenantNumber {
			n++
		}
	}
	made = make(map[string]bool, n)
	routes := make(map[string]int, n)    // by tenant: the index in s.Routes
	spools := map[string]*policy.Spool{} // by owner
	s.Routes = slices.Clip(s.Routes)
	for _, p := range parts { // tenants come first
		if p.kind == tenantNumber {
			made[strings.TrimPrefix(p.owner, policy.TenantOwner)] = true
		}
		if p.kind == spoolNumber {
			spools[p.owner] = p.spool
		}
		if p.kind != domainNumber {
			continue
		}
		tenant := string(p.records[0].value)
		if _, inFile := f.tenants[tenant]; !inFile && !made[tenant] || f.refuses(p.owner, tenant) != "" {
			continue
		}
		if i, has := routes[tenant]; has {
			s.Routes[i].Domains = append(s.Routes[i].Domains, p.owner)
			continue
		}
		if len(routes) == 0 {
			s.Routes = slices.Grow(s.Routes, len(made)+1)
		}
		r := *f.templateFor(tenant)
		r.Name, r.Template, r.Tenant, r.Domains = policy.TenantOwner+tenant, routeName(&r), tenant, []string{p.owner}
		if spool, isSet := spools[policy.TenantOwner+tenant]; isSet {
			r.Spool = spool
		}
		for f.names[r.Name] {
			r.Name += "+"
		}
		routes[tenant], s.Routes = len(s.Routes), append(s.Routes, r)
	}
	return s, made
}

// excerpt returns what the file has about some tenants and their domains. Of the routes it has
// those that take mail for one of these tenants alone. borrowing has the tenants that use others.
func (f *baseline) excerpt(r *region) (s policy.Settings, borrowing []string) {
	s = policy.Settings{DomainLevels: map[string]policy.Level{}, Mailboxes: map[string]policy.Level{}, Aliases: map[string]string{}}
	for _, name := range r.names {
		if i, inFile := f.tenants[name]; inFile && i != implied {
			s.Tenants = append(s.Tenants, f.Tenants[i])
		} else if inFile {
			s.Tenants = append(s.Tenants, policy.Tenant{Name: name})
		}
	}
	var routes []int
	for domain, tenant := range r.domains {
		if k := f.addressed[domain]; k != nil {
			copyKeys(s.DomainLevels, f.DomainLevels, k.levels)
			copyKeys(s.Mailboxes, f.Mailboxes, k.mailboxes)
			copyKeys(s.Aliases, f.Aliases, k.aliases)
		}
		if i, named := f.patterns[domain]; named && i != unrouted {
			routes = append(routes, i)
		} else if named {
			borrowing = append(borrowing, tenant)
		}
	}
	slices.Sort(routes)
	for _, i := range slices.Compact(routes) {
		domains := f.Routes[i].Domains
		tenantOf := func(domain string) string { return r.domains[normalPattern(domain)] }
		first := tenantOf(domains[0])
		if !slices.ContainsFunc(domains, func(domain string) bool { return tenantOf(domain) != first }) {
			s.Routes = append(s.Routes, f.Routes[i])
			continue
		}
		for domain, tenant := range r.domains {
			if f.patterns[domain] == i && f.has(domain) {
				borrowing = append(borrowing, tenant)
			}
		}
	}
	return s, borrowing
}

func copyKeys[V any](to, from map[string]V, keys []string) {
	for _, key := range keys {
		to[key] = from[key]
	}
}
