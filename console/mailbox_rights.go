package console

import (
	"fmt"
	"net/http"
	"slices"

	"sluice/internal/tenant/mailboxes"
	"sluice/policy"
	"sluice/settings"
)

// A listEdit is a change of a list of mailboxes.
type listEdit struct {
	plan  *mailboxes.Plan
	force bool // it may drop too many
}

// applyPlan saves a plan, and returns what it has changed.
func (c *Console) applyPlan(q *call, plan *mailboxes.Plan, force bool) (*listChange, error) {
	change := settings.Change{Owner: policy.TenantOwner + plan.Tenant, Kind: settings.Mailboxes}
	plan.Roles = c.site.Roles()
	if err := c.saveEdit(q, []settings.Change{change}, &listEdit{plan, force}); err != nil {
		return nil, err
	}
	var done listChange
	done.Added, done.Changed, done.Removed = plan.Counts()
	return &done, nil
}

// checkMailboxes returns nil if somebody may carry out a plan. Whoever gets the mail of a mailbox has the roles
// of all its addresses, so moving an address that has a role is like giving that role.
func (c *Console) checkMailboxes(a *attempt) error {
	if a.list == nil {
		return errForbidden
	}
	p, owner, plan := a.who, a.Owner, a.list.plan
	appoints, reserved := c.may(p, owner, peopleRight), c.ReservedIn(plan.Tenant)
	refuse := func(address string) error {
		return &failure{Status: http.StatusForbidden, Field: address, Text: "This would change who is admin or helpdesk, which you may not do."}
	}
	if len(plan.Appointed) > 0 && !appoints {
		return refuse(plan.Appointed[0])
	}
	for _, e := range plan.Effects {
		moves := e.Before.Of != e.After.Of
		switch {
		case moves && e.After.Of != "" && reserved(e.Address):
			return lackOfRights(e.Address, "This address has rights beyond these domains, so it can only be a mailbox of its own.")
		case appoints:
		case e.Before.Role != e.After.Role, moves && c.holderAt(e.Address).tenants[plan.Tenant] != nobody:
			return refuse(e.Address)
		}
	}
	if plan.TooMany && !a.list.force {
		return conflict("force", fmt.Sprintf(`This would drop %d mailboxes or addresses, so nothing was changed. If you mean it, add "force": true.`, plan.Dropped))
	}
	return nil
}

// holderAt returns a person with the roles of an address, and of all that lead through it.
func (c *Console) holderAt(address string) *person {
	return c.holderOfAll(c.withoutForeign(append(c.resolver.AliasesThrough(address), address), address))
}

// ReservedIn returns a function that reports whether an address has rights beyond a tenant, itself or by an
// alias that leads to it. Such an address must not become a further address of a mailbox. The function is for one
// goroutine and one plan.
func (c *Console) ReservedIn(tenant string) func(address string) bool {
	c = c.withMemo()
	return func(address string) bool {
		if c.memo.operators[address] || c.memo.wide[address] != nobody {
			return true
		}
		if len(c.resolver.TenantsNaming(address)) == 0 && len(c.resolver.AliasesThrough(address)) == 0 {
			return false // as nearly all are
		}
		p := c.holderAt(address)
		delete(p.tenants, tenant)
		return p.highest() != nobody
	}
}

// isDetached reports whether an address is a further one that has since got rights beyond its tenant. For
// signing in it stands alone.
func (c *Console) isDetached(address string) bool {
	index := c.lists.MailboxIndex()
	if index == nil || !index.Used() {
		return false
	}
	m, err := policy.ParseMailbox(address)
	tenant, _ := c.tenantOf(address)
	if mailbox, _ := index.MailboxOf(tenant, m); err != nil || mailbox == m {
		return false
	}
	return c.ReservedIn(tenant)(address)
}

// withoutDetached returns the addresses of a mailbox without detached ones, and without the aliases that
// lead through those.
func (c *Console) withoutDetached(addresses []string, mailbox string) []string {
	detached := map[string]bool{}
	for _, a := range addresses {
		if a != mailbox && c.isDetached(a) {
			for _, one := range append(c.resolver.AliasesThrough(a), a) {
				detached[one] = true
			}
		}
	}
	return slices.DeleteFunc(addresses, func(a string) bool { return detached[a] })
}

// addListedRoles gives p the roles that his addresses have in lists of mailboxes.
func (c *Console) addListedRoles(p *person) {
	index := c.lists.MailboxIndex()
	if index == nil || !index.Used() {
		return
	}
	for _, address := range p.addresses {
		if tenant, ours := c.tenantOf(address); ours {
			if r := roleNamed(index.Role(tenant, address)); r > p.tenants[tenant] {
				p.tenants[tenant] = r
			}
		}
	}
}
