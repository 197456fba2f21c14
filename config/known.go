package config

import (
	"cmp"
	"crypto/x509"
	"slices"
	"strings"

	"sluice/mail/dnsname"
)

// known has what the checks look up for each of many tenants and routes.
type known struct {
	tenants        map[string]int      // by name: the index
	routes         map[string]int      // by name: the index of the first
	domainsOf      map[string][]string // by tenant: those of its routes
	routed         map[string]bool     // the domains of all routes, in lower case
	authorities    map[string]*x509.CertPool
	rules          map[string]bool
	suggestionWork int
}

// index returns the maps of a decoded configuration.
func (l *File) index() *known {
	if l.known != nil {
		return l.known
	}
	k := &known{
		tenants: make(map[string]int, len(l.Tenants)), routes: make(map[string]int, len(l.Routes)), domainsOf: map[string][]string{},
		routed: make(map[string]bool, len(l.Routes)), authorities: map[string]*x509.CertPool{},
	}
	for i := range l.Tenants {
		k.tenants[l.Tenants[i].Name] = i
	}
	for i := len(l.Routes) - 1; i >= 0; i-- {
		k.routes[nameOf(&l.Routes[i])] = i
	}
	for i := range l.Routes {
		r := &l.Routes[i]
		k.domainsOf[r.Tenant] = append(k.domainsOf[r.Tenant], r.Domains...)
		for _, domain := range r.Domains {
			k.routed[dnsname.Fold(domain)] = true
		}
	}
	l.known = k
	return k
}

func nameOf(r *Route) string {
	return cmp.Or(r.Name, strings.Join(r.Domains[:min(1, len(r.Domains))], ""))
}

// maxSuggestionWork is the number of names that are compared to find what was meant: a million, about
// a second. One mistake repeated for each of 100,000 tenants would take hours.
const maxSuggestionWork = 1_000_000

// maySuggest reports whether there is time to compare a name with n others.
func (l *File) maySuggest(n int) bool {
	k := l.index()
	k.suggestionWork += n
	return k.suggestionWork <= maxSuggestionWork
}

// nearestIn is nearest for the names of the elements of a list that may be long, and some more words.
func nearestIn[T any](l *File, name string, all []T, nameOf func(*T) string, more ...string) string {
	if !l.maySuggest(len(all)) {
		return nearest(name, more)
	}
	names := slices.Grow([]string(nil), len(all))
	for i := range all {
		names = append(names, nameOf(&all[i]))
	}
	return nearest(name, append(names, more...))
}
