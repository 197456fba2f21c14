package console

import (
	"context"
	"strings"

	"sluice/policy"
	"sluice/settings"
)

// A plan has what one request adds. Its other changes are judged as if that existed.
type plan struct {
	tenant  string            // "": none
	domains map[string]string // their tenants
}

// withPlan returns a setup for which the tenant and the domains that the changes add exist. It
// is for judging these changes: whether they may add them is not checked here.
func (c *setup) withPlan(changes []settings.Change) *setup {
	p := &plan{domains: map[string]string{}}
	for _, change := range changes {
		switch {
		case change.Value == "":
		case change.Kind == settings.Tenant:
			p.tenant = strings.TrimPrefix(change.Owner, policy.TenantOwner)
		case change.Kind == settings.Domain:
			p.domains[change.Owner] = change.Value
		}
	}
	if p.tenant == "" && len(p.domains) == 0 {
		return c
	}
	with := *c
	with.plan = p
	return &with
}

// withPlan returns the rights that people have once changes are made: see setup.withPlan.
func (c *rights) withPlan(changes []settings.Change) *rights {
	with := *c
	with.setup = c.setup.withPlan(changes)
	return &with
}

// tenantOf returns the tenant of an owner that p adds. p may be nil.
func (p *plan) tenantOf(owner string) (tenant string, ok bool) {
	if p == nil {
		return "", false
	}
	if name, is := strings.CutPrefix(owner, policy.TenantOwner); is {
		return name, name != "" && name == p.tenant
	}
	tenant, ok = p.domains[policy.DomainOf(owner)]
	return tenant, ok
}

// testServer is Site.Test, also for a tenant that has no domain yet.
func (c *setup) testServer(ctx context.Context, owner, server string, inside bool) error {
	name, isTenant := strings.CutPrefix(owner, policy.TenantOwner)
	if !isTenant || name == "" || len(c.tenant(name).Domains) > 0 || c.site.InFile(name) {
		return c.conf.Site.Test(ctx, owner, server, inside)
	}
	first := ""
	if c.plan != nil {
		for domain := range c.plan.domains {
			if first == "" || domain < first {
				first = domain
			}
		}
	}
	return c.site.TestNew(ctx, first, server, inside)
}
