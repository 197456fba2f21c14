package config

import "slices"

// Provision has the settings of tenants and domains that are added by the API or in the console.
type Provision struct {
	Route string     `key:"route" doc:"Name of a route without domains. Each tenant gets a copy of it for the domains that are added to it. It needs stores. Unset: tenants come only from this file, and an added domain gets the first route of its tenant."`
	MX    []HostName `key:"mx" single:"yes" doc:"The hosts that a domain's page in the console names for its MX records. Unset: hostname."`
}

func (l *File) checkProvision() {
	const path = "provision.route"
	name := l.Provision.Route
	if name == "" || l.faulty[path] {
		return
	}
	if len(l.Stores) == 0 {
		l.Errorf(path, "provision needs stores: without one, all tenants are lost when the pods stop")
	}
	i := slices.IndexFunc(l.Routes, func(r Route) bool { return r.Name == name })
	if i < 0 {
		var known []string
		for _, r := range l.Routes {
			if len(r.Domains) == 0 {
				known = append(known, r.Name)
			}
		}
		l.Errorf(path, "no route without domains has this name%s", nearest(name, known))
		return
	}
	switch r := &l.Routes[i]; {
	case len(r.Domains) > 0 || r.Tenant != "" || r.Recipient != "":
		l.Errorf(path, "the route %q is copied for each tenant, so it cannot have domains, tenant or recipient", name)
	case r.MX:
		l.Errorf(path, "the route %q needs servers: the MX records of these domains lead to Sluice", name)
	}
}
