package tenants

import (
	"fmt"
	"net/url"
	"slices"

	"sluice/config/settings"
	"sluice/console/backend"
	"sluice/console/internal/web"
	"sluice/policy"
	"sluice/policy/routing"
)

// A domainPage has the DNS records of a domain that a tenant has, or may want to add.
type domainPage struct {
	Domain  string              `json:"domain"`
	Tenant  string              `json:"tenant"`
	Active  bool                `json:"active"` // the tenant has it
	Records []backend.DNSRecord `json:"records"`
	// TLS is apart from Records, as programs publish those, and wait until all are found.
	TLS []backend.DNSRecord `json:"tls"`

	Alias      aliasing     `json:"-"`
	NeedsProof bool         `json:"-"`
	MayRemove  bool         `json:"-"`
	Wrong      *web.Failure `json:"-"`
}

// openDomain takes the form in which an admin types a domain to add.
func (c *Pages) openDomain(q *web.Call) (any, error) {
	domain, err := web.ParseDomain(q.URL.Query().Get("domain"))
	return web.Redirect(web.DomainPath(domain) + "?tenant=" + url.QueryEscape(q.URL.Query().Get("tenant"))), err
}

// domainOf returns the page that a request is about, without its records. With the parameter tenant it
// says nothing about who has the domain, unless that tenant does.
func (c *Pages) domainOf(q *web.Call) (*domainPage, error) {
	domain, err := web.ParseDomain(q.PathValue("domain"))
	if err != nil {
		return nil, err
	}
	holder, routed := c.backend.TenantOf(domain)
	page := &domainPage{Domain: domain, Tenant: q.URL.Query().Get("tenant")}
	page.Active = routed && (page.Tenant == "" || page.Tenant == holder)
	if page.Active {
		page.Tenant = holder
	}
	owner := policy.TenantOwner + page.Tenant
	switch mayChange := c.rights.MaySet(q.Who, owner, page.change().Kind); {
	case page.Active && c.rights.Over(q.Who, domain) >= web.Admin:
		page.MayRemove = mayChange && slices.Contains(c.listAdded(page.Tenant), domain)
		page.Alias = c.findAliasing(q.Who, page.Tenant, domain)
	case page.Active, page.Tenant == "" && !c.backend.TakesDomains(""), c.rights.Over(q.Who, owner) == web.Nobody:
		return nil, web.ErrNotFound
	case !mayChange:
		return nil, web.ErrForbidden
	}
	return page, nil
}

// change returns the change that adds the page's domain.
func (p *domainPage) change() settings.Change {
	if p.Tenant == "" {
		return settings.Change{Owner: policy.Everybody, Kind: routing.Domain, Name: p.Domain, Value: "yes"}
	}
	return settings.Change{Owner: p.Domain, Kind: settings.Domain, Value: p.Tenant}
}

// listAdded returns the domains that were added to a tenant, or without one.
func (c *Pages) listAdded(tenant string) []string {
	if tenant == "" {
		return slices.DeleteFunc(c.setup.Names(policy.Everybody, routing.Domain), c.backend.FileNames)
	}
	return c.backend.DomainsOf(tenant)
}

func (c *Pages) showDomain(q *web.Call) (any, error) {
	page, err := c.domainOf(q)
	if err != nil {
		return nil, err
	}
	c.addRecords(q, page)
	return page, nil
}

// addRecords looks up the records of a page. The proof is needed only until the domain is added.
func (c *Pages) addRecords(q *web.Call, page *domainPage) {
	page.Records, page.TLS = []backend.DNSRecord{}, []backend.DNSRecord{}
	page.NeedsProof = page.Tenant != "" || !q.Who.All
	if !page.Active && page.NeedsProof {
		wanted := c.gate.ProofOf(page.Tenant, page.Domain)
		r := backend.DNSRecord{Purpose: "proof", Type: "TXT", Name: wanted.Name, Value: wanted.Value, State: "missing"}
		switch found, err := c.gate.FindProof(q.Context(), wanted); {
		case err != nil:
			r.State = "unknown"
		case found:
			r.State = "found"
		}
		page.Records = append(page.Records, r)
	}
	for _, r := range c.backend.CheckRecords(q.Context(), page.Tenant, page.Domain) {
		if r.Purpose == "MTA-STS" || r.Purpose == "TLSA" || r.Purpose == "STARTTLS" {
			page.TLS = append(page.TLS, r)
		} else {
			page.Records = append(page.Records, r)
		}
	}
}

// Rows returns all that the page shows.
func (p *domainPage) Rows() []backend.DNSRecord { return slices.Concat(p.Records, p.TLS) }

// changeDomain takes the forms that add and remove a domain.
func (c *Pages) changeDomain(q *web.Call) (any, error) {
	page, err := c.domainOf(q)
	if err != nil {
		return nil, err
	}
	change, next := page.change(), web.DomainPath(page.Domain)
	confirmed, _ := web.ParseDomain(q.Form("domain"))
	switch removes := q.Form("do") == "remove"; {
	case !removes && page.Active:
	case !removes && len(c.listAdded(page.Tenant)) >= web.MaxDomains:
		err = web.Conflict("", fmt.Sprintf("A tenant can have %d domains.", web.MaxDomains))
	case !removes:
		err = c.gate.Save(q, []settings.Change{change})
	case !page.MayRemove:
		return nil, web.ErrForbidden
	case confirmed != page.Domain:
		err = web.BadInput("domain", "This is not the domain. Nothing was removed.")
	default:
		change.Value, next = "", web.OwnerPath("/settings", policy.TenantOwner+page.Tenant)+"?section=domains"
		err = c.gate.Save(q, []settings.Change{change})
	}
	if err != nil {
		page.Wrong = c.log.FailureOf(err)
		c.addRecords(q, page)
		return page, err
	}
	if len(q.Once.Warnings) > 0 { // a redirect would lose them
		return c.showDomain(q)
	}
	return web.Redirect(next), nil
}

// recordWords say what each record is for.
var recordWords = map[string]struct{ Title, Use string }{
	"proof": {"Proof", "Shows that the domain is yours. You can remove it once the domain is added."},
	"MX":    {"MX", "Brings the domain’s mail here."},
	"SPF":   {"SPF", "Tells receivers that the domain’s mail may leave from here."},
	"DKIM":  {"DKIM", "Lets receivers check the signatures of the domain’s mail."},
	"DMARC": {"DMARC", "Tells receivers what to do with forged mail."},

	"MTA-STS":  {"MTA-STS", "Tells senders which hosts may take the domain’s mail, and only with TLS."},
	"TLSA":     {"TLSA", "Tells senders which certificate this host has."},
	"STARTTLS": {"STARTTLS", "Encrypts mail on its way here."},
}

// RecordWords returns the title of a record, and what it is for.
func (v *view) RecordWords(r backend.DNSRecord) struct{ Title, Use string } {
	return recordWords[r.Purpose]
}
