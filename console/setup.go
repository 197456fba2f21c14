package console

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"sluice/internal/filter/catalog"
	"sluice/internal/tenant/group"
	"sluice/internal/tenant/mailboxes"
	"sluice/internal/tenant/tenure"
	"sluice/policy"
)

// A setup answers what the configuration file and people's changes say together: which tenant an owner has, and which
// settings. It knows no rights.
type setup struct {
	*needs
	resolver Resolver
	plan     *plan // nil, but in the result of withPlan
}

// Now returns the time.
func (c *setup) Now() time.Time { return c.conf.Now() }

// Operators returns the addresses of the operators, as they are configured.
func (c *setup) Operators() []string { return c.conf.Operators() }

// hasVault reports whether messages are stored.
func (c *setup) hasVault() bool { return c.conf.Desk != nil && c.conf.Desk.Vault != nil }

// takesReports reports whether there is a Config.Report.
func (c *setup) takesReports() bool { return c.conf.Report != nil }

// sender returns the From address of sign-in mail.
func (c *setup) sender() string { return cmp.Or(c.conf.Sender, c.site.Sender()) }

// mailboxIndex returns the lists of mailboxes, or nil if the Book has none.
func (c *setup) mailboxIndex() *mailboxes.Index { return c.lists.MailboxIndex() }

// tenures returns what package tenure asks about addresses.
func (c *setup) tenures() tenure.Names { return names{c} }

// tenantOf returns the tenant of an owner. ok is false if there is no such owner here.
func (c *setup) tenantOf(owner string) (tenant string, ok bool) {
	if tenant, ok = c.plan.tenantOf(owner); ok {
		return tenant, true
	}
	if name, is := strings.CutPrefix(owner, policy.TenantOwner); is {
		_, known := c.resolver.Tenant(name)
		return name, known
	}
	if tenant, name, is := group.ParseOwner(owner); is {
		return tenant, slices.Contains(c.site.GroupNames(tenant), name)
	}
	return c.conf.Site.TenantOf(policy.DomainOf(owner))
}

func (c *setup) tenant(name string) Tenant {
	if t, ok := c.resolver.Tenant(name); ok {
		return t
	}
	return Tenant{Name: name}
}

func isMailbox(owner string) bool {
	return strings.Contains(owner, "@") && !strings.HasPrefix(owner, policy.TenantOwner) && !group.IsOwner(owner)
}

// maxDetours is how often an alias may lead to another by an address with a "+": 8. Such ways can
// be circles.
const maxDetours = 8

// recordOwner returns the owner whose records the Book reads and writes for an owner: for an alias,
// its mailbox. Rights for the alias say nothing about those. It returns "" if there is none.
func (c *setup) recordOwner(owner string) string {
	for range maxDetours {
		if !isMailbox(owner) {
			return owner
		}
		mailbox := c.conf.Site.Mailbox(owner)
		if mailbox == owner {
			return owner
		}
		owner = mailbox // info+shop@ becomes info@, which may be an alias
	}
	return ""
}

// homeOf returns the tenant of a mailbox whose domain the API has given away, and otherwise "". A session
// ends when that changes: the address is somebody else's then.
func (c *setup) homeOf(mailbox string) string {
	if mailbox == "" {
		return ""
	}
	if domain := policy.DomainOf(mailbox); c.site.WasClaimed(domain) {
		tenant, _ := c.tenantOf(domain)
		return tenant
	}
	return ""
}

// markOf returns the tenure.Tenure.Mark of a mailbox, or else of a tenant. A session ends when that changes, too.
func (c *setup) markOf(mailbox, tenant string) string {
	return c.site.TenureOf(cmp.Or(mailbox, policy.TenantOwner+tenant)).Mark
}

// ownersIn returns the owners that stand for a tenant's mail.
func (c *setup) ownersIn(t Tenant) []string {
	if named, _ := c.site.CountTenants(); t.Name == "" && named > 0 { // an empty name would stand for everybody
		return t.Domains
	}
	return []string{policy.TenantOwner + t.Name}
}

// names implements tenure.Names.
type names struct{ c *setup }

func (n names) TenantOf(domain string) (string, bool) { return n.c.conf.Site.TenantOf(domain) }

func (n names) Mailbox(address string) string { return n.c.conf.Site.Mailbox(address) }

func (n names) Addresses(mailbox string) []string { return n.c.conf.Site.Addresses(mailbox) }

func (n names) TenureOf(owner string) tenure.Tenure { return n.c.site.TenureOf(owner) }

// meaning returns a sentence that says what a rule has found in a message. Only the site knows a module's own rules.
func (c *setup) meaning(rule string) string {
	return strings.ReplaceAll(cmp.Or(catalog.Find(rule).Text, c.conf.Site.Rule(rule)), "`", "")
}
