// Package routing has what admins change about routes apart from their servers: the TLS mode, domains that join
// a route of the configuration file, and alias domains. Package settings keeps these as records, and lays them over the file.
package routing

import (
	"slices"

	"sluice/policy"
)

// Kinds of changes.
const (
	TLS = "tls" // a domain or a tenant; Value: one of Modes
	// Domain adds a domain without a tenant, which the kind settings.Domain cannot say. The owner is policy.Everybody.
	// Name is the domain, Value is "yes".
	Domain = "routed_domain"
	// AliasOf makes a domain an alias of another. Value is that, the main domain.
	AliasOf = "alias_of"
)

// Modes are the TLS modes that need no further setting, by their words in the configuration file.
var Modes = map[string]policy.TLSMode{"verify": policy.TLSVerify, "may": policy.TLSMay, "none": policy.TLSNone}

// SetTLS gives a route one of Modes. Any other word changes nothing.
func SetTLS(r *policy.Route, word string) {
	mode, ok := Modes[word]
	if !ok {
		return
	}
	r.TLS, r.Pins = mode, nil
	if mode != policy.TLSVerify { // nothing proves who would get the password
		r.Username, r.Password = "", ""
	}
	if mode == policy.TLSNone {
		r.ClientCert, r.ImplicitTLS = nil, false
	}
}

// FindHomes returns, by tenant, the route that takes the mail of added domains if there is no provision.route: the first
// that names its servers and has a domain of the tenant.
func FindHomes(routes []policy.Route, tenants []policy.Tenant) map[string]*policy.Route {
	listed, homes := map[string]string{}, map[string]*policy.Route{}
	for i := range tenants {
		for _, domain := range tenants[i].Domains {
			listed[normal(domain)] = tenants[i].Name
		}
	}
	for i := range routes {
		r := &routes[i]
		if r.MX || slices.Contains(r.Domains, "*") {
			continue
		}
		for _, domain := range r.Domains {
			tenant := r.Tenant
			if tenant == "" {
				tenant = listed[normal(domain)]
			}
			if homes[tenant] == nil {
				homes[tenant] = r
			}
		}
	}
	return homes
}

// normal returns a domain in its canonical form, and a pattern as it is.
func normal(text string) string {
	if domain, err := policy.NormalDomain(text); err == nil {
		return domain
	}
	return text
}
