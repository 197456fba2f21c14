package web

import (
	"maps"
	"slices"

	"sluice/config/settings"
	"sluice/console/backend"
	"sluice/policy"
	"sluice/policy/mailaddr"
)

// A memo has what one request has looked up. Each answer costs as much as a tenant has domains, records or staff, and a
// request may have 100,000 changes that ask the same.
type memo struct {
	backend.Resolver
	tenants   map[string]*backend.Tenant   // nil: there is none
	aliases   map[string]map[string]string // by owner
	operators map[string]bool
	wide      map[string]Role            // in all tenants, by address
	staff     map[string]map[string]Role // by tenant and address
}

// WithMemo returns Rights that look each thing up once, as their Setup does. They are for one goroutine, and do not see
// later changes.
func (c *Rights) WithMemo() *Rights {
	if c.memo != nil {
		return c
	}
	m := &memo{Resolver: c.Setup.Resolver, tenants: map[string]*backend.Tenant{}, aliases: map[string]map[string]string{}, staff: map[string]map[string]Role{}}
	with := *c
	with.Setup = new(*c.Setup)
	with.Setup.Resolver, with.memo = m, m
	m.operators = map[string]bool{}
	for _, text := range c.conf.Operators() {
		if address, err := mailaddr.Normal(text); err == nil {
			m.operators[address] = true
		}
	}
	top := with.Setup.Tenant("")
	m.wide = indexRoles(top.Helpdesk, top.Admins)
	return &with
}

func indexRoles(helpers, admins []string) map[string]Role {
	all := make(map[string]Role, len(helpers)+len(admins))
	for _, address := range helpers {
		all[address] = Helpdesk
	}
	for _, address := range admins {
		all[address] = Admin
	}
	return all
}

func (m *memo) Tenant(name string) (backend.Tenant, bool) {
	found, asked := m.tenants[name]
	if !asked {
		if t, ok := m.Resolver.Tenant(name); ok {
			found = &t
		}
		m.tenants[name] = found
	}
	if found == nil {
		return backend.Tenant{}, false
	}
	return *found, true
}

// StaffOf returns the roles that the file and people have given in a tenant, by address. It needs WithMemo.
func (c *Rights) StaffOf(name string) map[string]Role {
	all, asked := c.memo.staff[name]
	if t, known := c.Setup.Resolver.Tenant(name); !asked && known {
		owner := policy.TenantOwner + name
		all = indexRoles(slices.Concat(t.Helpdesk, c.Setup.Names(owner, settings.Helpdesk)), slices.Concat(t.Admins, c.Setup.Names(owner, settings.Admin)))
		c.memo.staff[name] = all
	}
	return all
}

// aliasesOf returns the aliases that people have made for an owner. It needs WithMemo.
func (c *Rights) aliasesOf(owner string) map[string]string {
	all, asked := c.memo.aliases[owner]
	if !asked {
		all = map[string]string{}
		for _, r := range c.conf.Book.Of(owner, settings.Alias) {
			all[r.Name] = r.Value
		}
		c.memo.aliases[owner] = all
	}
	return all
}

// ListOperators returns the addresses of the operators, in their canonical form and sorted. It needs WithMemo.
func (c *Rights) ListOperators() []string { return slices.Sorted(maps.Keys(c.memo.operators)) }
