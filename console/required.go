package console

import (
	"maps"
	"slices"

	"sluice/internal/tenant/oidc"
)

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
func (c *Console) withhold(p *person, covers func(oidc.Required) bool) {
	p.withheld = p.dropRoles(func(tenant string) bool { return covers(c.site.Issuers().Required(tenant)) })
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

// barsMailTo reports whether no address at the domain of this one can sign in by mail. It says nothing about a person.
func (c *Console) barsMailTo(address string) bool {
	tenant, ours := c.tenantOf(address)
	return ours && c.site.Issuers().Required(tenant).CoversUsers()
}

// barsMail reports whether p cannot sign in by mail. At a foreign domain he has only his roles, so these decide.
func (c *Console) barsMail(p *person) bool {
	if _, ours := c.tenantOf(p.mailbox); ours {
		return c.barsMailTo(p.mailbox)
	}
	left := p.clone()
	c.withhold(left, oidc.Required.CoversUsers)
	return len(left.withheld) > 0 && left.highest() <= user
}

// checkLockOut refuses a value of oidc.required for a tenant, if an operator could then not sign in.
func (c *Console) checkLockOut(tenant string, value oidc.Required) error {
	required := func(name string) oidc.Required {
		if name == tenant {
			return value
		}
		return oidc.Nobody
	}
	for _, operator := range c.Operators() {
		home, _ := c.tenantOf(c.recordOwner(operator))
		if _, found := oidc.FindLockOut(home, required); found {
			return conflict("oidc.required", "This would lock out the operator "+operator+", whose mailbox is in the tenant "+home+
				". That tenant’s identity provider gives no operator’s rights. Name the operator by an address outside of all tenants.")
		}
	}
	return nil
}

// An issuerOffer tells somebody that his roles need the issuer.
type issuerOffer struct {
	Address string
	Action  string // where the button leads; "": no issuer would give him these roles
}

// offerIssuer returns the offer for a page, or nil.
func (c *Console) offerIssuer(q *call) *issuerOffer {
	if q.who == nil || len(q.who.withheld) == 0 {
		return nil
	}
	offer := &issuerOffer{Address: q.who.mailbox}
	if tenant, _, ok := c.issuerOf(offer.Address); ok && (tenant == "" || slices.Contains(q.who.withheld, tenant)) {
		offer.Action = loginPath(wantedPage(q.URL.RequestURI()))
		c.allowIssuers(q)
	}
	return offer
}
