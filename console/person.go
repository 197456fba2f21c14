package console

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"time"
)

// A role says what somebody may do with an owner's mail, lists and settings. Each role includes the
// rights of those before it.
type role int

const (
	nobody   role = iota // may not even see that it exists
	user                 // gets the mailbox's mail
	helpdesk             // sees a tenant's mail, releases it, changes a mailbox's lists
	admin                // changes a tenant's settings
	operator             // everything
)

var roleNames = [...]string{"", "user", "helpdesk", "admin", "operator"}

func (r role) String() string { return roleNames[r] }

// roleNamed returns the role with this name, or nobody.
func roleNamed(name string) role {
	return role(max(0, slices.Index(roleNames[:], name)))
}

// A person is a visitor: somebody with a session, or a program with a token.
type person struct {
	name      string          // for the list of changes
	mailbox   string          // "": none
	addresses []string        // the mailbox and its aliases, see withoutForeign
	tenants   map[string]role // helpdesk or admin, by the tenant's name
	// everywhere is his role in all tenants: helpdesk or admin. Only the configuration file gives
	// one, at its top level. Whoever is appointed there in the console has the tenant "".
	everywhere role
	all        bool // an operator
	byLink     bool // he has only the link of a digest
	// confinedTo is the tenant whose issuer has signed him in, or "". He has no rights outside it.
	confinedTo string
	// withheld has the tenants whose setting oidc.required has cost him a role; "" is the top level.
	withheld  []string
	lacksCode bool // the want of a second factor has cost him a role
	lacksLink bool // so has a second factor that was set up without a tenant's enrolment link
	session   pass // zero unless a link has signed him in
}

// in returns the role of p in a tenant, without regard to his own mailbox.
func (p *person) in(tenant string) role {
	if p.all {
		return operator
	}
	return max(p.everywhere, p.tenants[tenant])
}

// seesAll reports whether p sees the mail of all tenants.
func (p *person) seesAll() bool { return p.all || p.everywhere != nobody }

// highest returns the highest role that p has for any owner.
func (p *person) highest() role {
	if p == nil {
		return nobody
	}
	most := p.in("")
	if p.mailbox != "" {
		most = max(most, user)
	}
	for _, r := range p.tenants {
		most = max(most, r)
	}
	return most
}

// covers reports whether p has all roles that other has, apart from mailboxes.
func (p *person) covers(other *person) bool {
	if p.all || other.all {
		return p.all
	}
	for tenant, r := range other.tenants {
		if p.in(tenant) < r {
			return false
		}
	}
	return p.everywhere >= other.everywhere
}

// personAt returns the person who gets the mail of a mailbox, with the rights that he has now.
func (c *rights) personAt(mailbox string) *person {
	c = c.withMemo()
	p := c.holderOfAll(c.withoutDetached(c.withoutForeign(c.conf.Site.Addresses(mailbox), mailbox), mailbox))
	p.name, p.mailbox = mailbox, mailbox
	return p
}

// withoutForeign returns those of the addresses leading to a mailbox that are its own. An alias that
// was made in the console and leads into another tenant only forwards mail: it passes on no role,
// and shows nothing of its tenant's mail. Nor do aliases that lead through it.
func (c *rights) withoutForeign(addresses []string, mailbox string) []string {
	home, _ := c.setup.tenantOf(mailbox)
	atHome := func(address string) bool {
		tenant, _ := c.setup.tenantOf(address)
		return tenant == home
	}
	foreign := map[string]bool{}
	for _, a := range addresses {
		if !atHome(a) && !atHome(c.setup.resolver.FileMailbox(a)) {
			foreign[a] = true
			for _, before := range c.setup.resolver.AliasesThrough(a) {
				foreign[before] = true
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(addresses), func(a string) bool { return foreign[a] })
}

// holderOfAll returns a person with the roles of all these addresses.
func (c *rights) holderOfAll(addresses []string) *person {
	c = c.withMemo()
	p := &person{addresses: addresses, tenants: map[string]role{}}
	for _, address := range addresses {
		p.all, p.everywhere = p.all || c.memo.operators[address], max(p.everywhere, c.memo.wide[address])
		for _, name := range c.setup.resolver.TenantsNaming(address) {
			if r := c.staffOf(name)[address]; r > p.tenants[name] {
				p.tenants[name] = r
			}
		}
	}
	c.addListedRoles(p)
	return p
}

// tenantsOf yields the tenants in which p has a role, the one without a name first.
func (c *rights) tenantsOf(p *person) iter.Seq[Tenant] {
	if p.seesAll() {
		return c.site.EachTenant
	}
	return func(yield func(Tenant) bool) {
		for _, name := range slices.Sorted(maps.Keys(p.tenants)) {
			if t, ok := c.setup.resolver.Tenant(name); ok && !yield(t) {
				return
			}
		}
	}
}

// nowFor returns the time in the time zone of a visitor.
func (c *rights) nowFor(p *person) time.Time {
	name, _ := c.setup.tenantOf(readerOf(&call{who: p}, nil))
	return c.conf.Now().In(cmp.Or(c.setup.tenant(name).Zone, time.UTC))
}

// dropRoles takes from p his roles in the tenants for which goes is true, and returns these. "" is the top level.
func (p *person) dropRoles(goes func(tenant string) bool) (tenants []string) {
	drops := func(tenant string) bool {
		is := goes(tenant)
		if is {
			tenants = append(tenants, tenant)
		}
		return is
	}
	if p.seesAll() && drops("") {
		p.all, p.everywhere = false, nobody
	}
	maps.DeleteFunc(p.tenants, func(tenant string, _ role) bool { return drops(tenant) })
	return tenants
}

// clone returns a copy of p from which roles can be taken.
func (p *person) clone() *person {
	other := *p
	other.tenants = maps.Clone(p.tenants)
	return &other
}

// isBeyond reports whether p is confined to another tenant than that of an address.
func (c *rights) isBeyond(p *person, address string) bool {
	if p.confinedTo == "" {
		return false
	}
	tenant, _ := c.setup.tenantOf(address)
	return tenant != p.confinedTo
}

// vouchedPerson returns the person at a mailbox with the rights that a tenant's issuer can give.
func (c *rights) vouchedPerson(tenant, mailbox string) *person {
	p := c.personAt(mailbox)
	if tenant == "" {
		return p
	}
	// Whoever runs a tenant's issuer can name any of its addresses, also an operator's.
	confined := &person{name: p.name, mailbox: p.mailbox, tenants: map[string]role{}, confinedTo: tenant}
	if r := p.tenants[tenant]; r != nobody {
		confined.tenants[tenant] = r
	}
	confined.addresses = slices.DeleteFunc(slices.Clone(p.addresses), func(a string) bool { return c.isBeyond(confined, a) })
	return confined
}
