package console

import (
	"embed"

	"sluice/console/internal/settings"
	"sluice/console/internal/web"
	"sluice/internal/ui/backend"
)

// tenantsPages serves tenants, domains and mailboxes.
type tenantsPages struct {
	setup    *web.Setup
	rights   *web.Rights
	gate     *web.Gate
	log      *web.Log
	Site     Site
	site     backend.Site[Tenant, DNSRecord]
	settings *settings.Pages
}

// newTenantsPages returns the pages.
func newTenantsPages(from *web.Core, settingPages *settings.Pages) *tenantsPages {
	return &tenantsPages{
		setup: from.Setup, rights: from.Rights, gate: from.Gate, log: from.Log,
		Site: from.Config.Site, site: from.Backend, settings: settingPages,
	}
}

//go:embed pages/mailboxes.html pages/questions.html pages/tenants.html pages/tenant.html pages/domain.html
var tenantsFiles embed.FS

var tenantsTemplates = web.NewTemplates(tenantsFiles)

// Subject returns the routes and the templates.
func (c *tenantsPages) Subject() web.Subject {
	return web.Subject{
		Endpoints: []web.Endpoint{
			{Method: "GET", Path: web.MailboxesPath, Serve: c.ownMailboxes, Least: web.Helpdesk, Page: "none"},
			{Method: "GET", Path: web.MailboxesPath + "/{owner}", Serve: c.showMailboxes, Least: web.Helpdesk, Page: "mailboxes", API: true},
			{Method: "POST", Path: web.MailboxesPath + "/{owner}", Serve: c.changeMailboxes, Least: web.Helpdesk, Page: "mailboxes", API: true},
			{Method: "PUT", Path: web.MailboxesPath + "/{owner}", Serve: c.replaceMailboxes, Least: web.Helpdesk, API: true},
			{Method: "GET", Path: web.MailboxesPath + "/{owner}" + web.QuestionsPath, Serve: c.showQuestions, Least: web.Helpdesk, Page: "questions", API: true},
			{Method: "POST", Path: web.MailboxesPath + "/{owner}" + web.QuestionsPath, Serve: c.answerQuestions, Least: web.Helpdesk, Page: "questions", API: true},
			{Method: "POST", Path: web.MailboxesPath + "/{owner}/sync", Serve: c.syncMailboxes, Least: web.Helpdesk, API: true},
			{Method: "GET", Path: web.TenantsPath, Serve: c.listTenants, Least: web.Operator, Page: "tenants", API: true},
			{Method: "POST", Path: web.TenantsPath, Serve: c.addTenant, Least: web.Operator, Page: "tenants"},
			{Method: "GET", Path: web.TenantsPath + "/{name}", Serve: c.showTenant, Least: web.Operator, Page: "tenant", API: true},
			{Method: "PUT", Path: web.TenantsPath + "/{name}", Serve: c.putTenant, Least: web.Operator, API: true},
			{Method: "POST", Path: web.TenantsPath + "/{name}", Serve: c.deleteTenant, Least: web.Operator, Page: "tenant"},
			{Method: "DELETE", Path: web.TenantsPath + "/{name}", Serve: c.deleteTenant, Least: web.Operator, API: true},
			{Method: "GET", Path: "/domains", Serve: c.openDomain, Least: web.Admin, Page: "none"},
			{Method: "GET", Path: "/domains/{domain}", Serve: c.showDomain, Least: web.Admin, Page: "domain", API: true},
			{Method: "POST", Path: "/domains/{domain}", Serve: c.changeDomain, Least: web.Admin, Page: "domain"},
		},
		Templates: tenantsTemplates,
		View:      func(v *web.View) any { return &tenantsView{v, c} },
		Places:    func(v *web.View) []web.Place { return (&tenantsView{v, c}).listPlaces() },
	}
}

// A tenantsView has the methods that only these templates call.
type tenantsView struct {
	*web.View
	pages *tenantsPages
}

func (v *tenantsView) listPlaces() []web.Place {
	return []web.Place{
		{Rank: 80, Path: web.MailboxesPath, Name: "Mailboxes", Least: web.Helpdesk, On: v.Staff() && v.showsMailboxes()},
		{Rank: 130, Path: web.TenantsPath, Name: "Tenants", Least: web.Operator, On: v.showsTenants()},
	}
}
