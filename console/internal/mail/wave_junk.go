package mail

import (
	"cmp"
	"slices"
	"strings"

	"sluice/console/internal/web"
	"sluice/internal/shell"
	"sluice/policy"
)

// A junkCommand is the command that moves the ticked rows of a wave to Junk. It runs with the operator's rights, so it
// has to carry the page's limits. table.js puts it together again when a tick changes.
type junkCommand struct {
	Source string // the id whose copies it moves; "": it names each message
	Tenant string // the flag, after a space; "": all tenants
	Text   string // "": nothing is ticked
}

// narrowingFields leave copies off a page, which a command that searches by itself would find.
var narrowingFields = []string{"rcpt", "from", "since", "until", "min_score", "max_score"}

// JunkCommand returns the command for the wave of a table.
func (v *view) JunkCommand(t *table) (j junkCommand) {
	w, sum := t.Wave(), t.Wave().Summary()
	tenant, isWhole := v.pages.findTenantOfPage(v.Call, t.Field("tenant"))
	if tenant != "" {
		j.Tenant = " --tenant " + shell.QuoteWord(tenant)
	}
	if !w.IsOfCopies() || !isWhole || slices.ContainsFunc(narrowingFields, func(name string) bool { return t.Field(name) != "" }) {
		if sum.IDs != nil {
			j.Text = "sluice dovecot junk --only " + strings.Join(sum.IDs, " ") + j.Tenant
		}
		return j
	}
	j.Source = w.Of
	if w.Source != nil {
		j.Source = w.Source.ID
	}
	j.Text = strings.Join(append([]string{"sluice dovecot junk " + j.Source + j.Tenant}, sum.Except...), " --except ")
	return j
}

// findTenantOfPage returns the one tenant whose mail a page has, as the field tenant takes it, or "". isWhole means that
// the page has all mail of that tenant, or else of the site.
func (c *Pages) findTenantOfPage(q *web.Call, typed string) (tenant string, isWhole bool) {
	switch typed = strings.TrimSpace(typed); {
	case typed != "":
		tenant, isWhole = strings.TrimPrefix(typed, policy.TenantOwner), true
	case q.Scope != "":
		tenant, _ = c.setup.TenantOf(q.Scope)
		isWhole = strings.HasPrefix(q.Scope, policy.TenantOwner)
	case q.Who.SeesAll():
		return "", true
	default:
		own := slices.Collect(c.rights.TenantsOf(q.Who))
		if len(own) != 1 {
			return "", false
		}
		tenant, isWhole = own[0].Name, true
	}
	if named, _ := c.backend.CountTenants(); named > 0 {
		tenant = cmp.Or(tenant, policy.TenantOwner) // the main organisation has no name
	}
	return tenant, isWhole
}
