package status

import (
	"embed"

	"sluice/console/backend"
	"sluice/console/internal/web"
)

// Pages serves the state of the installation.
type Pages struct {
	setup       *web.Setup
	rights      *web.Rights
	gate        *web.Gate
	log         *web.Log
	backend     backend.Site
	Book        web.Records
	Mail        web.Mail
	suspensions func() backend.Suspensions

	probes *probes
}

// New returns the pages. Call Close when they are no longer needed.
func New(from *web.Core) *Pages {
	return &Pages{
		setup: from.Setup, rights: from.Rights, gate: from.Gate, log: from.Log,
		backend: from.Config.Site, Book: from.Config.Book, Mail: from.Config.Mail,
		suspensions: func() backend.Suspensions { return from.Config.Suspensions },
		probes:      new(probes),
	}
}

// Close ends the tests of the checklist.
func (c *Pages) Close() { c.probes.close() }

// Wait returns once no tests of the checklist are running.
func (c *Pages) Wait() { c.probes.running.Wait() }

//go:embed pages
var pageFiles embed.FS

var templates = web.NewTemplates(pageFiles)

// Subject returns the routes and the templates.
func (c *Pages) Subject() web.Subject {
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
		Templates: templates,
		View:      func(v *web.View) any { return &view{v, c} },
		Places:    func(v *web.View) []web.Place { return (&view{v, c}).listPlaces() },
	}
}

// A view has the methods that only these templates call.
type view struct {
	*web.View
	pages *Pages
}

func (v *view) listPlaces() []web.Place {
	return []web.Place{
		{Rank: web.Administration + 3, Path: suspensionsPath, Name: "Suspended", Least: web.Admin, On: v.showsSuspensions()},
		{Rank: web.Administration + 5, Path: "/status", Name: "Status", Also: []string{web.ChecklistPath}, Least: web.Operator, On: true},
	}
}
