package settings

import (
	"embed"

	"sluice/console/backend"
	"sluice/console/internal/heldmail"
	"sluice/console/internal/reports"
	"sluice/console/internal/web"
)

// Pages serves lists, settings, rules and changes.
type Pages struct {
	setup    *web.Setup
	rights   *web.Rights
	gate     *web.Gate
	sessions *web.Sessions
	log      *web.Log
	backend  backend.Site
	Book     web.Records
	Mail     web.Mail
	reports  *reports.Pages
	held     *heldmail.Pages
}

// New returns the pages.
func New(from *web.Core, reportPages *reports.Pages, held *heldmail.Pages) *Pages {
	return &Pages{
		setup: from.Setup, rights: from.Rights, gate: from.Gate, sessions: from.Sessions, log: from.Log,
		backend: from.Config.Site, Book: from.Config.Book, Mail: from.Config.Mail, reports: reportPages, held: held,
	}
}

// judgedBy returns pages that ask r, which may have a memo or a plan.
func (c *Pages) judgedBy(r *web.Rights) *Pages {
	with := *c
	with.setup, with.rights = r.Setup, r
	return &with
}

//go:embed pages
var pageFiles embed.FS

var templates = web.NewTemplates(pageFiles, "banned", "form", "advanced", "trial")

// Subject returns the routes and the templates.
func (c *Pages) Subject() web.Subject {
	return web.Subject{
		Endpoints: []web.Endpoint{
			{Method: "GET", Path: "/lists", Serve: c.ownLists, Least: web.User, Page: "none"},
			{Method: "GET", Path: "/lists/{owner}", Serve: c.showLists, Least: web.User, Page: "lists", API: true},
			{Method: "POST", Path: "/lists/{owner}", Serve: c.changeLists, Least: web.User, Page: "lists", API: true},
			{Method: "GET", Path: web.RulesPath, Serve: c.ownRules, Least: web.Admin, Page: "none"},
			{Method: "GET", Path: web.RulesPath + "/{owner}", Serve: c.showRules, Least: web.Admin, Page: "rules"},
			{Method: "POST", Path: web.RulesPath + "/{owner}", Serve: c.changeRules, Least: web.Admin, Page: "rules"},
			{Method: "GET", Path: "/settings", Serve: c.ownSettings, Least: web.User, Page: "none"},
			{Method: "GET", Path: "/settings/{owner}", Serve: c.showSettings, Least: web.User, Page: "settings", API: true},
			{Method: "POST", Path: "/settings/{owner}", Serve: c.fillSettings, Least: web.User, Page: "settings"},
			{Method: "PATCH", Path: "/settings/{owner}", Serve: c.patchSettings, Least: web.User, API: true},
			{Method: "POST", Path: "/settings/{owner}/aliases", Serve: c.addAliases, Least: web.Admin, API: true},
			{Method: "GET", Path: "/settings/{owner}/advanced", Serve: c.showAdvanced, Least: web.Admin, Page: "settings"},
			{Method: "POST", Path: "/settings/{owner}/advanced", Serve: c.changeAdvanced, Least: web.Admin, Page: "settings"},
			{Method: "POST", Path: "/what-if", Serve: c.whatIf, Least: web.User, API: true},
			{Method: "GET", Path: "/changes", Serve: c.listChanges, Least: web.User, Page: "changes", API: true},
			{Method: "POST", Path: "/changes", Serve: c.undo, Least: web.User, Page: "changes"},
		},
		Templates:  templates,
		Translated: []string{"lists", "settings", "changes"},
		View:       func(v *web.View) any { return &view{v, c} },
		Places:     func(v *web.View) []web.Place { return (&view{v, c}).listPlaces() },
	}
}

// A view has the methods that only these templates call.
type view struct {
	*web.View
	pages *Pages
}

func (v *view) listPlaces() []web.Place {
	return []web.Place{
		{Rank: web.Filtering + 1, Path: "/lists", Name: "Lists", Least: web.User, On: true},
		{Rank: web.Filtering + 2, Path: "/settings", Name: "Settings", Also: []string{web.RulesPath, "/domains"}, Least: web.User, On: true},
		{Rank: web.Administration + 4, Path: "/changes", Name: "Changes", Least: web.User, On: v.Staff() || v.HasVault()}, // users see there who has read their mail
	}
}
