package settings

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"sluice/config/settings"
	"sluice/console/internal/web"
	"sluice/policy"
	"sluice/policy/routing"
)

var errNoTenant = &web.Failure{
	Status: http.StatusForbidden,
	Text:   "The API adds and removes only the domains of a tenant. Change other domains in the console under Settings, or under routes in the configuration file.",
}

// changeDomains returns the changes after which a tenant has these domains, beside those that the
// configuration file gives it.
func (c *Pages) changeDomains(owner string, raw json.RawMessage) (all []settings.Change, err error) {
	var typed, had []string
	if err := read("domains", raw, &typed); err != nil {
		return nil, err
	}
	if len(typed) > web.MaxDomains {
		return nil, web.BadInput("domains", fmt.Sprintf("A tenant can have %d domains.", web.MaxDomains))
	}
	name := strings.TrimPrefix(owner, policy.TenantOwner)
	t, exists := c.setup.Resolver.Tenant(name)
	if exists {
		had = c.backend.DomainsOf(name)
	}
	wanted := map[string]bool{}
	for _, text := range typed {
		domain, err := web.ParseDomain(text)
		if err != nil {
			return nil, err
		}
		if !wanted[domain] && !slices.Contains(had, domain) && !slices.Contains(t.Domains, domain) {
			all = append(all, settings.Change{Owner: domain, Kind: settings.Domain, Value: name})
		}
		wanted[domain] = true
	}
	for _, domain := range had {
		if !wanted[domain] {
			all = append(all, settings.Change{Owner: domain, Kind: settings.Domain})
		}
	}
	return all, nil
}

// A domainList is the section about domains on a page of settings.
type domainList struct {
	Tenant    string
	Domains   []string
	MayAdd    bool
	MayDelete bool // the tenant
}

// DomainList returns the domains of the owner whose settings the page shows, or nil if the reader has
// nothing to do with them.
func (v *view) DomainList() *domainList {
	c, page := v.pages, v.Data.(*SettingsPage)
	name, isTenant := strings.CutPrefix(page.Owner, policy.TenantOwner)
	switch {
	case web.IsMailbox(page.Owner), policy.IsGroupOwner(page.Owner), c.rights.Over(v.Call.Who, page.Owner) < web.Admin:
		return nil
	case c.backend.TakesDomains("") && c.rights.MaySet(v.Call.Who, policy.Everybody, routing.Domain): // there are no tenants
		return &domainList{Domains: c.setup.Tenant("").Domains, MayAdd: true}
	case page.Owner == policy.Everybody:
		return nil
	case !isTenant:
		return &domainList{Domains: []string{page.Owner}}
	}
	return &domainList{name, c.setup.Tenant(name).Domains, page.May["domains"] && (c.backend.Provisions() || c.backend.TakesDomains(name)), v.Call.Who.All && !c.backend.InFile(name)}
}
