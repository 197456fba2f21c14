package console

import (
	"embed"

	"sluice/internal/ui/backend"
)

// tenantsPages serves tenants, domains and mailboxes.
type tenantsPages struct {
	setup    *setup
	rights   *rights
	gate     *changeGate
	log      *logs
	Site     Site
	site     backend.Site[Tenant, DNSRecord]
	settings *settingsPages
}

// newTenantsPages returns the pages.
func newTenantsPages(from *core, settingPages *settingsPages) *tenantsPages {
	return &tenantsPages{
		setup: from.setup, rights: from.rights, gate: from.gate, log: from.log,
		Site: from.Config.Site, site: from.Backend, settings: settingPages,
	}
}

//go:embed pages/mailboxes.html pages/questions.html pages/tenants.html pages/tenant.html pages/domain.html
var tenantsFiles embed.FS

var tenantsTemplates = newPageSet(tenantsFiles)

// Subject returns the routes and the templates.
func (c *tenantsPages) Subject() webSubject {
	return webSubject{
		Endpoints: []endpoint{
			{method: "GET", path: mailboxesPath, serve: c.ownMailboxes, least: helpdesk, page: "none"},
			{method: "GET", path: mailboxesPath + "/{owner}", serve: c.showMailboxes, least: helpdesk, page: "mailboxes", api: true},
			{method: "POST", path: mailboxesPath + "/{owner}", serve: c.changeMailboxes, least: helpdesk, page: "mailboxes", api: true},
			{method: "PUT", path: mailboxesPath + "/{owner}", serve: c.replaceMailboxes, least: helpdesk, api: true},
			{method: "GET", path: mailboxesPath + "/{owner}" + questionsPath, serve: c.showQuestions, least: helpdesk, page: "questions", api: true},
			{method: "POST", path: mailboxesPath + "/{owner}" + questionsPath, serve: c.answerQuestions, least: helpdesk, page: "questions", api: true},
			{method: "POST", path: mailboxesPath + "/{owner}/sync", serve: c.syncMailboxes, least: helpdesk, api: true},
			{method: "GET", path: tenantsPath, serve: c.listTenants, least: operator, page: "tenants", api: true},
			{method: "POST", path: tenantsPath, serve: c.addTenant, least: operator, page: "tenants"},
			{method: "GET", path: tenantsPath + "/{name}", serve: c.showTenant, least: operator, page: "tenant", api: true},
			{method: "PUT", path: tenantsPath + "/{name}", serve: c.putTenant, least: operator, api: true},
			{method: "POST", path: tenantsPath + "/{name}", serve: c.deleteTenant, least: operator, page: "tenant"},
			{method: "DELETE", path: tenantsPath + "/{name}", serve: c.deleteTenant, least: operator, api: true},
			{method: "GET", path: "/domains", serve: c.openDomain, least: admin, page: "none"},
			{method: "GET", path: "/domains/{domain}", serve: c.showDomain, least: admin, page: "domain", api: true},
			{method: "POST", path: "/domains/{domain}", serve: c.changeDomain, least: admin, page: "domain"},
		},
		Templates: tenantsTemplates,
		View:      func(v *view) any { return &tenantsView{v, c} },
		Places:    func(v *view) []place { return (&tenantsView{v, c}).listPlaces() },
	}
}

// A tenantsView has the methods that only these templates call.
type tenantsView struct {
	*view
	pages *tenantsPages
}

func (v *tenantsView) listPlaces() []place {
	return []place{
		{Rank: 80, Path: mailboxesPath, Name: "Mailboxes", Least: helpdesk, On: v.Staff() && v.showsMailboxes()},
		{Rank: 130, Path: tenantsPath, Name: "Tenants", Least: operator, On: v.showsTenants()},
	}
}
