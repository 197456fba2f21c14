package console

import (
	"maps"
	"slices"

	"sluice/internal/mail/mailaddr"
	"sluice/policy"
	"sluice/settings"
)

// A memo has what one request has looked up. Each answer costs as much as a tenant has domains, records or staff, and a
// request may have 100,000 changes that ask the same.
type memo struct {
	Resolver
	tenants   map[string]*Tenant           // nil: there is none
	aliases   map[string]map[string]string // by owner
	operators map[string]bool
	wide      map[string]role            // in all tenants, by address
	staff     map[string]map[string]role // by tenant and address
}

// withMemo returns rights that look each thing up once, as their setup does. They are for one goroutine, and do not see later changes.
func (c *rights) withMemo() *rights {
	if c.memo != nil {
		return c
	}
	m := &memo{Resolver: c.setup.resolver, tenants: map[string]*Tenant{}, aliases: map[string]map[string]string{}, staff: map[string]map[string]role{}}
	with := *c
	with.setup = new(*c.setup)
	with.setup.resolver, with.memo = m, m
	m.operators = map[string]bool{}
	for _, text := range c.conf.Operators() {
		if address, err := mailaddr.Normal(text); err == nil {
			m.operators[address] = true
		}
	}
	top := with.setup.tenant("")
	m.wide = indexRoles(top.Helpdesk, top.Admins)
	return &with
}

func indexRoles(helpers, admins []string) map[string]role {
	all := make(map[string]role, len(helpers)+len(admins))
	for _, address := range helpers {
		all[address] = helpdesk
	}
	for _, address := range admins {
		all[address] = admin
	}
	return all
}

func (m *memo) Tenant(name string) (Tenant, bool) {
	found, asked := m.tenants[name]
	if !asked {
		if t, ok := m.Resolver.Tenant(name); ok {
			found = &t
		}
		m.tenants[name] = found
	}
	if found == nil {
		return Tenant{}, false
	}
	return *found, true
}

// staffOf returns the roles that the file and people have given in a tenant, by address. It needs withMemo.
func (c *rights) staffOf(name string) map[string]role {
	all, asked := c.memo.staff[name]
	if t, known := c.setup.resolver.Tenant(name); !asked && known {
		owner := policy.TenantOwner + name
		all = indexRoles(slices.Concat(t.Helpdesk, c.setup.names(owner, settings.Helpdesk)), slices.Concat(t.Admins, c.setup.names(owner, settings.Admin)))
		c.memo.staff[name] = all
	}
	return all
}

// aliasesOf returns the aliases that people have made for an owner. It needs withMemo.
func (c *rights) aliasesOf(owner string) map[string]string {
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

// listOperators returns the addresses of the operators, in their canonical form and sorted. It needs withMemo.
func (c *rights) listOperators() []string { return slices.Sorted(maps.Keys(c.memo.operators)) }
