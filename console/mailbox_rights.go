package console

import (
	"slices"

	"sluice/policy"
)

// holderAt returns a person with the roles of an address, and of all that lead through it.
func (c *rights) holderAt(address string) *person {
	return c.holderOfAll(c.withoutForeign(append(c.setup.resolver.AliasesThrough(address), address), address))
}

// ReservedIn returns a function that reports whether an address has rights beyond a tenant, itself or by an
// alias that leads to it. Such an address must not become a further address of a mailbox. The function is for one
// goroutine and one plan.
func (c *rights) ReservedIn(tenant string) func(address string) bool {
	c = c.withMemo()
	return func(address string) bool {
		if c.memo.operators[address] || c.memo.wide[address] != nobody {
			return true
		}
		if len(c.setup.resolver.TenantsNaming(address)) == 0 && len(c.setup.resolver.AliasesThrough(address)) == 0 {
			return false // as nearly all are
		}
		p := c.holderAt(address)
		delete(p.tenants, tenant)
		return p.highest() != nobody
	}
}

// isDetached reports whether an address is a further one that has since got rights beyond its tenant. For
// signing in it stands alone.
func (c *rights) isDetached(address string) bool {
	index := c.setup.mailboxIndex()
	if index == nil || !index.Used() {
		return false
	}
	m, err := policy.ParseMailbox(address)
	tenant, _ := c.setup.tenantOf(address)
	if mailbox, _ := index.MailboxOf(tenant, m); err != nil || mailbox == m {
		return false
	}
	return c.ReservedIn(tenant)(address)
}

// withoutDetached returns the addresses of a mailbox without detached ones, and without the aliases that
// lead through those.
func (c *rights) withoutDetached(addresses []string, mailbox string) []string {
	detached := map[string]bool{}
	for _, a := range addresses {
		if a != mailbox && c.isDetached(a) {
			for _, one := range append(c.setup.resolver.AliasesThrough(a), a) {
				detached[one] = true
			}
		}
	}
	return slices.DeleteFunc(addresses, func(a string) bool { return detached[a] })
}

// addListedRoles gives p the roles that his addresses have in lists of mailboxes.
func (c *rights) addListedRoles(p *person) {
	index := c.setup.mailboxIndex()
	if index == nil || !index.Used() {
		return
	}
	for _, address := range p.addresses {
		if tenant, ours := c.setup.tenantOf(address); ours {
			if r := roleNamed(index.Role(tenant, address)); r > p.tenants[tenant] {
				p.tenants[tenant] = r
			}
		}
	}
}
