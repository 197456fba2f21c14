package web

import (
	"cmp"
	"net/url"
	"slices"
	"strings"

	"sluice/config/tenant/mailboxes"
	"sluice/console/backend"
	"sluice/policy"
	"sluice/policy/mailaddr"
)

const (
	chooserPath = "/choose"
	// maxChoices is how many owners the chooser lists: 30.
	maxChoices = 30
)

// A chooserPage lists the owners that staff can choose as their scope.
type chooserPage struct {
	Page    string // of the menu, to which each choice leads
	Choices []choice
	More    bool // some are left out
}

type choice struct{ Owner, Kind, Tenant string }

// Path returns the page in an owner's scope; "" stands for all.
func (p *chooserPage) Path(owner string) string {
	return p.Page + "?" + scopeField + "=" + url.QueryEscape(owner)
}

// AskOwner leads to the chooser, and from there to a page of the menu.
func AskOwner(page string) Redirect { return Redirect(chooserPath + "?page=" + url.QueryEscape(page)) }

// Chooser returns the page on which the scope is chosen.
func (c *Rights) Chooser() Subject {
	return Subject{Endpoints: []Endpoint{{Method: "GET", Path: chooserPath, Serve: c.showChooser, Least: Helpdesk, Page: "chooser"}}}
}

func (c *Rights) showChooser(q *Call) (any, error) {
	fields := q.URL.Query()
	page, text := &chooserPage{Page: "/mail"}, strings.ToLower(strings.TrimSpace(Plain(fields.Get("q"))))
	if to := fields.Get("page"); strings.TrimRight(to, "abcdefghijklmnopqrstuvwxyz") == "/" {
		page.Page = to
	}
	all := c.findChoices(q.Who, q.Scope, text)
	if len(all) == 1 && text != "" && !fields.Has("typing") {
		return Redirect(page.Path(all[0].Owner)), nil
	}
	page.Choices, page.More = all[:min(len(all), maxChoices)], len(all) > maxChoices
	return page, nil
}

// findChoices returns the owners that p may see and whose names contain a text, but no more than one beyond maxChoices.
func (c *Rights) findChoices(p *Person, scope, text string) (all []choice) {
	folded := mailaddr.Fold(text) // for U-labels, in a domain or an address
	has := func(name string) bool {
		return strings.Contains(strings.ToLower(name), text) || strings.Contains(name, folded)
	}
	add := func(owner, kind string) {
		if len(all) <= maxChoices && c.Over(p, owner) != Nobody && !slices.ContainsFunc(all, func(o choice) bool { return o.Owner == owner }) {
			tenant, _ := c.Setup.TenantOf(owner)
			all = append(all, choice{owner, kind, tenant})
		}
	}
	addTenant := func(t backend.Tenant, withDomains bool) {
		isNamed := t.Name != "" && (has(t.Name) || has(t.Title))
		if isNamed {
			add(policy.TenantOwner+t.Name, "Tenant")
		}
		for _, domain := range t.Domains {
			if has(domain) && (withDomains || !isNamed) {
				add(domain, "Domain")
			}
		}
	}
	if text == "" || text == "everybody" {
		add(policy.Everybody, "")
	}
	if has(p.Mailbox) && p.Mailbox != "" {
		add(p.Mailbox, "Only me")
	}
	if owner, err := c.Owner(p, text); err == nil && IsMailbox(owner) { // a mailbox need not be in any list
		add(owner, "Mailbox")
	} else if t, is := c.Setup.Resolver.Tenant(text); is && text != "" {
		addTenant(t, false)
	}
	near := c.listNearTenants(p, scope)
	for _, t := range near {
		addTenant(t, true)
		for _, name := range c.conf.Site.GroupNames(t.Name) {
			if has(name) {
				add(policy.GroupOwner(t.Name, name), "Group")
			}
		}
	}
	if p.SeesAll() {
		for _, name := range c.conf.Site.FindTenants(folded, maxChoices+1) {
			addTenant(c.Setup.Tenant(name), false)
		}
	}
	for _, t := range near {
		if len(all) <= maxChoices {
			found, _ := c.Setup.MailboxesOf(t.Name).Page("", text, maxChoices+1)
			for _, m := range found {
				add(m.Address, "Mailbox")
			}
		}
	}
	if owner, err := c.Owner(p, text); err == nil && len(all) == 0 && strings.Contains(text, ".") { // a route's pattern takes it
		add(owner, "Domain")
	}
	return all
}

// listNearTenants returns the tenants whose groups and mailboxes the chooser searches: all, unless they are many.
func (c *Rights) listNearTenants(p *Person, scope string) []backend.Tenant {
	chosen, _ := c.Setup.TenantOf(cmp.Or(scope, policy.Everybody))
	if named, _ := c.conf.Site.CountTenants(); p.SeesAll() && named > maxChoices {
		return slices.CompactFunc([]backend.Tenant{c.Setup.Tenant(chosen), c.Setup.Tenant("")}, func(a, b backend.Tenant) bool { return a.Name == b.Name })
	}
	all := slices.Collect(c.TenantsOf(p))
	if i := slices.IndexFunc(all, func(t backend.Tenant) bool { return t.Name == chosen }); i > 0 {
		return slices.Concat(all[i:i+1], all[:i], all[i+1:])
	}
	return all
}

// CountMailboxes returns the number of mailboxes in a tenant's list, without their further addresses.
func (c *Setup) CountMailboxes(tenant string) int {
	return c.MailboxesOf(tenant).Count()
}

// MailboxesOf returns a tenant's list of mailboxes.
func (c *Setup) MailboxesOf(tenant string) mailboxes.List {
	owns := func(domain string) bool { name, ok := c.conf.Site.TenantOf(domain); return ok && name == tenant }
	return mailboxes.List{Index: c.MailboxIndex(), Tenant: tenant, Owns: owns, Groups: c.conf.Site.GroupNames(tenant)}
}
