package console

import (
	"embed"

	"sluice/console/internal/web"
	"sluice/internal/ui/backend"
)

// statusPages serves the state of the installation.
type statusPages struct {
	setup       *web.Setup
	rights      *web.Rights
	gate        *web.Gate
	log         *web.Log
	Site        Site
	site        backend.Site[Tenant, DNSRecord]
	Book        web.Records
	Mail        Mail
	suspensions func() Suspensions

	probes *probes
}

// newStatusPages returns the pages. Call Close when they are no longer needed.
func newStatusPages(from *web.Core) *statusPages {
	return &statusPages{
		setup: from.Setup, rights: from.Rights, gate: from.Gate, log: from.Log,
		Site: from.Config.Site, site: from.Backend, Book: from.Config.Book, Mail: from.Config.Mail,
		suspensions: func() Suspensions { return from.Config.Suspensions },
		probes:      new(probes),
	}
}

// Close ends the tests of the checklist.
func (c *statusPages) Close() { c.probes.close() }

// Wait returns once no tests of the checklist are running.
func (c *statusPages) Wait() { c.probes.running.Wait() }

//go:embed pages/suspensions.html pages/status.html
var statusFiles embed.FS

var statusTemplates = web.NewTemplates(statusFiles)

// Subject returns the routes and the templates.
func (c *statusPages) Subject() web.Subject {
	return web.Subject{
		Endpoints: []web.Endpoint{
			{Method: "GET", Path: suspensionsPath, Serve: c.listSuspensions, Least: web.Admin, Page: "suspensions", API: true},
			{Method: "POST", Path: suspensionsPath, Serve: c.resumeSender, Least: web.Admin, Page: "suspensions"},
			{Method: "DELETE", Path: suspensionsPath + "/{address}", Serve: c.resumeSender, Least: web.Admin, API: true},
			{Method: "GET", Path: "/status", Serve: c.status, Least: web.Operator, Page: "status", API: true},
			{Method: "GET", Path: web.ChecklistPath, Serve: c.showChecklist, Least: web.Operator, Page: "status", API: true},
			{Method: "POST", Path: web.ChecklistPath, Serve: c.workChecklist, Least: web.Operator, Page: "status", API: true},
			{Method: "POST", Path: web.ProtectionPath, Serve: c.switchProtection, Least: web.Operator, Page: "status", API: true},
		},
		Templates: statusTemplates,
		View:      func(v *web.View) any { return &statusView{v, c} },
		Places:    func(v *web.View) []web.Place { return (&statusView{v, c}).listPlaces() },
	}
}

// A statusView has the methods that only these templates call.
type statusView struct {
	*web.View
	pages *statusPages
}

func (v *statusView) listPlaces() []web.Place {
	return []web.Place{
		{Rank: 120, Path: suspensionsPath, Name: "Suspended", Least: web.Admin, On: v.showsSuspensions()},
		{Rank: 140, Path: "/status", Name: "Status", Least: web.Operator, On: true},
	}
}
