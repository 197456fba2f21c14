package console

import (
	"context"
	"slices"
	"strings"

	"sluice/internal/tenant/routing"
	"sluice/policy"
	"sluice/settings"
)

// findTLS returns the TLS mode that people have set for an owner's servers, at its level or above, or "".
func (c *Console) findTLS(owner string) (mode string) {
	tenant, _ := c.tenantOf(owner)
	for _, level := range policy.Levels(owner, tenant) {
		if level == policy.Everybody && tenant != "" { // it stands for the routes without a tenant
			continue
		}
		for _, r := range c.Book.Of(level, routing.TLS) {
			mode = r.Value
		}
	}
	return mode
}

// findWith returns the value of the change of a kind that is saved with a, for the same owner.
func (a *attempt) findWith(kind string) (value string, ok bool) {
	i := slices.IndexFunc(a.with, func(c settings.Change) bool { return c.Owner == a.Owner && c.Kind == kind })
	if i < 0 {
		return "", false
	}
	return a.with[i].Value, true
}

// withPlannedTLS returns the context in which an attempt's servers are tested.
func (c *Console) withPlannedTLS(a *attempt) context.Context {
	mode, ok := a.findWith(routing.TLS)
	if !ok {
		mode = c.findTLS(a.Owner)
	}
	return routing.WithTLS(a.ctx, mode)
}

// checkTLS tests the servers that stay in use with a new mode, as a wrong one would stop all their mail. checkServers
// tests the others.
func (c *Console) checkTLS(a *attempt) error {
	if _, known := routing.Modes[a.Value]; !known || a.Value == c.findTLS(a.Owner) {
		return nil // the Book refuses an unknown word
	}
	servers := c.inForce(a.Owner).Servers
	if next, ok := a.findWith(settings.Servers); ok && next != "" {
		servers = slices.DeleteFunc(strings.Fields(next), func(s string) bool { return !slices.Contains(servers, s) })
	} else if name, is := strings.CutPrefix(a.Owner, policy.TenantOwner); is && len(servers) == 0 && len(c.tenant(name).Domains) > 0 {
		servers = c.inForce(c.tenant(name).Domains[0]).Servers
	}
	return c.tryServers(c.withPlannedTLS(a), a.who, a.Owner, servers, nil)
}

// A menuItem is an option of a select element.
type menuItem struct {
	Value, Words string
	Here         bool
}

// choose returns a copy of a menu in which the items with some values are selected.
func choose(menu []menuItem, values ...string) []menuItem {
	menu = slices.Clone(menu)
	for i := range menu {
		menu[i].Here = slices.Contains(values, menu[i].Value)
	}
	return menu
}

// TLSMenu returns the modes. That of the form is selected, or else the saved one.
func (v *view) TLSMenu(saved string) []menuItem {
	if v.call.PostForm.Has("tls") && v.call.form("do") != "reset" {
		saved = v.call.form("tls")
	}
	return choose([]menuItem{
		{Words: "Not set here"}, {Value: "verify", Words: "Required, with a valid certificate"},
		{Value: "may", Words: "If the server offers it"}, {Value: "none", Words: "Never"},
	}, saved)
}
