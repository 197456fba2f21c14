package console

import (
	"strings"

	"sluice/policy"
)

// addModelUse says on a tenant's page whether its mail goes to a language model.
func (c *Console) addModelUse(page *settingsPage, p *person) {
	tenant, is := strings.CutPrefix(page.Owner, policy.TenantOwner)
	if !is || c.over(p, page.Owner) < admin {
		return
	}
	if page.LLM = c.site.FindModelUse(tenant); page.LLM != nil && !p.all {
		page.LLM.Server = ""
	}
}
