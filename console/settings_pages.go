package console

import (
	"embed"

	"sluice/internal/ui/backend"
)

// settingsPages serves lists, settings, rules and changes.
type settingsPages struct {
	setup       *setup
	rights      *rights
	gate        *changeGate
	sessions    *sessions
	log         *logs
	Site        Site
	site        backend.Site[Tenant, DNSRecord]
	quarantines backend.Holder
	Book        records
	Mail        Mail
	reports     *reportsPages
}

// newSettingsPages returns the pages.
func newSettingsPages(from *core, reportPages *reportsPages) *settingsPages {
	return &settingsPages{
		setup: from.setup, rights: from.rights, gate: from.gate, sessions: from.sessions, log: from.log,
		Site: from.Config.Site, site: from.Backend, quarantines: from.Quarantines, Book: from.Config.Book, Mail: from.Config.Mail, reports: reportPages,
	}
}

// judgedBy returns pages that ask r, which may have a memo or a plan.
func (c *settingsPages) judgedBy(r *rights) *settingsPages {
	with := *c
	with.setup, with.rights = r.setup, r
	return &with
}

//go:embed pages/lists.html pages/rules.html pages/settings.html pages/advanced.html pages/changes.html pages/banned.html
var settingsFiles embed.FS

var settingsTemplates = newPageSet(settingsFiles, "banned")

// Subject returns the routes and the templates.
func (c *settingsPages) Subject() webSubject {
	return webSubject{
		Endpoints: []endpoint{
			{method: "GET", path: "/lists", serve: c.ownLists, least: user, page: "none"},
			{method: "GET", path: "/lists/{owner}", serve: c.showLists, least: user, page: "lists", api: true},
			{method: "POST", path: "/lists/{owner}", serve: c.changeLists, least: user, page: "lists", api: true},
			{method: "GET", path: rulesPath, serve: c.ownRules, least: admin, page: "none"},
			{method: "GET", path: rulesPath + "/{owner}", serve: c.showRules, least: admin, page: "rules"},
			{method: "POST", path: rulesPath + "/{owner}", serve: c.changeRules, least: admin, page: "rules"},
			{method: "GET", path: "/settings", serve: c.ownSettings, least: user, page: "none"},
			{method: "GET", path: "/settings/{owner}", serve: c.showSettings, least: user, page: "settings", api: true},
			{method: "POST", path: "/settings/{owner}", serve: c.fillSettings, least: user, page: "settings"},
			{method: "PATCH", path: "/settings/{owner}", serve: c.patchSettings, least: user, api: true},
			{method: "POST", path: "/settings/{owner}/aliases", serve: c.addAliases, least: admin, api: true},
			{method: "GET", path: "/settings/{owner}/advanced", serve: c.showAdvanced, least: admin, page: "advanced"},
			{method: "POST", path: "/settings/{owner}/advanced", serve: c.changeAdvanced, least: admin, page: "advanced"},
			{method: "POST", path: "/what-if", serve: c.whatIf, least: user, api: true},
			{method: "GET", path: "/changes", serve: c.listChanges, least: user, page: "changes", api: true},
			{method: "POST", path: "/changes", serve: c.undo, least: user, page: "changes"},
		},
		Templates:  settingsTemplates,
		Translated: []string{"lists", "settings", "changes"},
		View:       func(v *view) any { return &settingsView{v, c} },
		Places:     func(v *view) []place { return (&settingsView{v, c}).listPlaces() },
	}
}

// A settingsView has the methods that only these templates call.
type settingsView struct {
	*view
	pages *settingsPages
}

func (v *settingsView) listPlaces() []place {
	return []place{
		{Rank: 50, Path: "/lists", Name: "Lists", Least: user, On: true},
		{Rank: 70, Path: "/settings", Name: "Settings", Least: user, On: true},
		{Rank: 90, Path: "/changes", Name: "Changes", Least: user, On: v.Staff() || v.HasVault()}, // users see there who has read their mail
	}
}
