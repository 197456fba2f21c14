package settings

import (
	"slices"
	"strings"

	"sluice/policy"
	"sluice/policy/routing"
)

// layerRoutes is what a layer knows of its routes. The maps are made for the first change of servers.
type layerRoutes struct {
	originals []policy.Route  // before any such change
	fileNames map[string]bool // of all routes in the file

	origins  []int            // of the routes that split added: the index in originals
	byDomain map[string]share // by canonical pattern
	byTenant map[string][]int // the indexes of the routes that name it
	names    map[string]bool  // of the routes that split added
}

// indexRoutes prepares for changes of l.Routes.
func (l *layer) indexRoutes() {
	l.Routes = slices.Clone(l.Routes)
	l.byDomain, l.byTenant, l.names = make(map[string]share, len(l.Routes)), make(map[string][]int, len(l.Routes)), map[string]bool{}
	for i := range l.Routes {
		l.indexRoute(i)
	}
}

func (l *layer) indexRoute(i int) {
	r := &l.Routes[i]
	for j, domain := range r.Domains {
		l.byDomain[normalPattern(domain)] = share{i, r.Domains[j : j+1 : j+1]}
	}
	if r.Tenant != "" {
		l.byTenant[r.Tenant] = append(l.byTenant[r.Tenant], i)
	}
}

// setServers replaces the servers of a domain, or of all domains of a tenant. If a route has
// other domains as well, it is split.
func (l *layer) setServers(p part) {
	if l.byDomain == nil {
		l.indexRoutes()
	}
	addresses, chosen := strings.Fields(string(p.records[0].value)), slices.Clip(p.chosen)
	shares := l.sharesOf(p)
	for _, s := range shares { // the file gives the owner these servers, if only for another of his domains
		for _, address := range addresses {
			if _, is := l.originals[l.origin(s.route)].Named(address); is {
				chosen = append(chosen, address)
			}
		}
	}
	for _, s := range shares {
		useServers(l.split(s), &l.originals[l.origin(s.route)], addresses, chosen)
	}
}

// setTLS is setServers for the TLS mode.
func (l *layer) setTLS(p part) {
	if l.byDomain == nil {
		l.indexRoutes()
	}
	for _, s := range l.sharesOf(p) {
		routing.SetTLS(l.split(s), string(p.records[0].value))
	}
}

func checkTLS(_, name, value string) (string, string, error) {
	if _, ok := routing.Modes[value]; !ok && value != "" {
		return "", "", invalid("value", "must be verify, may or none")
	}
	return "", value, checkNoName(name)
}

// split returns a route that has the domains of a share, and no others.
func (l *layer) split(s share) *policy.Route {
	r := &l.Routes[s.route]
	if others := slices.DeleteFunc(slices.Clone(r.Domains), func(d string) bool { return slices.Contains(s.domains, d) }); len(others) > 0 {
		r.Name, r.Domains = routeName(r), others
		r = l.addRoute(*r, s.domains)
		l.origins = append(l.origins, l.origin(s.route))
	}
	return r
}

// A share is the domains of a route that belong to one owner.
type share struct {
	route   int // index in layer.Routes
	domains []string
}

// sharesOf returns the routes that take the mail of p's owner.
func (l *layer) sharesOf(p part) (all []share) {
	if p.whose == domains {
		if s, ok := l.byDomain[p.owner]; ok {
			return []share{s}
		}
		if i := l.routeBelow(p.owner); i >= 0 {
			return []share{{i, []string{p.owner}}}
		}
		return nil
	}
	name, listed := strings.TrimPrefix(p.owner, policy.TenantOwner), []string(nil)
	routes := slices.Clone(l.byTenant[name])
	if t := l.tenant(name); t != nil {
		listed = t.Domains
	}
	for _, domain := range listed {
		if s, ok := l.byDomain[normalPattern(domain)]; ok {
			routes = append(routes, s.route)
		}
	}
	for i := 0; name == "" && i < len(l.Routes); i++ {
		routes = append(routes, i)
	}
	slices.Sort(routes)
	for _, i := range slices.Compact(routes) {
		r := &l.Routes[i]
		foreign := func(domain string) bool { return r.Tenant != name && !slices.Contains(listed, domain) }
		if own := slices.DeleteFunc(slices.Clone(r.Domains), foreign); len(own) > 0 {
			all = append(all, share{i, own})
		}
	}
	return all
}

// origin returns the index of the original from which l.Routes[i] was made.
func (l *layer) origin(i int) int {
	if i < len(l.originals) {
		return i
	}
	return l.origins[i-len(l.originals)]
}

// routeBelow returns the index of the route with the most specific pattern that matches a domain,
// or -1.
func (l *layer) routeBelow(domain string) int {
	for i := range len(domain) {
		if s, ok := l.byDomain[domain[i:]]; ok && domain[i] == '.' {
			return s.route
		}
	}
	if s, ok := l.byDomain["*"]; ok {
		return s.route
	}
	return -1
}

// addRoute adds a copy of a route for these domains, and returns it.
func (l *layer) addRoute(r policy.Route, domains []string) *policy.Route {
	r.Name, r.Domains = domains[0], domains
	for l.fileNames[r.Name] || l.names[r.Name] {
		r.Name += "-servers"
	}
	l.Routes, l.names[r.Name] = append(l.Routes, r), true
	l.indexRoute(len(l.Routes) - 1)
	return &l.Routes[len(l.Routes)-1]
}

// routeName returns the name that package policy gives a route.
func routeName(r *policy.Route) string {
	if r.Name == "" && len(r.Domains) > 0 {
		return r.Domains[0]
	}
	return r.Name
}

// useServers replaces a route's servers, in order of priority. Those that the file names for the
// route are the file's, with its limits and credentials. The others may be at private addresses
// only if they are in chosen, or if an operator chose them for the level above.
func useServers(r, file *policy.Route, addresses, chosen []string) {
	above := *r
	r.Servers, r.MX, r.Typed, r.PublicOnly = nil, false, nil, nil
	for i, address := range addresses {
		s, named := file.Named(address)
		if !named {
			s.Address, r.Typed = address, append(r.Typed, address)
			inherited := slices.Contains(above.Typed, address) && !slices.Contains(above.PublicOnly, address)
			if !inherited && !slices.Contains(chosen, address) {
				r.PublicOnly = append(r.PublicOnly, address)
			}
		}
		s.Priority = i
		r.Servers = append(r.Servers, s)
	}
}
