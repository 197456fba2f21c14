package console

import "sluice/internal/tenant/oidc"

// A way says how somebody has signed in. Cookies and links have it, and so has the log.
type way string

const (
	byIssuer way = "issuer"
	byMail   way = "mail"
	byPortal way = "portal" // a link from POST /sign-in-links
	byHost   way = "host"   // a link from "sluice console"

	// Only the log has these, for the second step.
	byCode     way = "code"
	byRecovery way = "recovery"
)

// withhold takes those roles from p for which covers is true of the setting oidc.required. A role in a tenant follows
// that tenant's setting, and the others the top level's.
func (c *rights) withhold(p *person, covers func(oidc.Required) bool) {
	p.withheld = p.dropRoles(func(tenant string) bool { return covers(c.site.Issuers().Required(tenant)) })
}

// barsMailTo reports whether no address at the domain of this one can sign in by mail. It says nothing about a person.
func (c *rights) barsMailTo(address string) bool {
	tenant, ours := c.setup.tenantOf(address)
	return ours && c.site.Issuers().Required(tenant).CoversUsers()
}

// barsMail reports whether p cannot sign in by mail. At a foreign domain he has only his roles, so these decide.
func (c *rights) barsMail(p *person) bool {
	if _, ours := c.setup.tenantOf(p.mailbox); ours {
		return c.barsMailTo(p.mailbox)
	}
	left := p.clone()
	c.withhold(left, oidc.Required.CoversUsers)
	return len(left.withheld) > 0 && left.highest() <= user
}
