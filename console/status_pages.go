package console

import (
	"embed"

	"sluice/internal/ui/backend"
)

// statusPages serves the state of the installation.
type statusPages struct {
	setup       *setup
	rights      *rights
	gate        *changeGate
	log         *logs
	Site        Site
	site        backend.Site[Tenant, DNSRecord]
	Book        records
	Mail        Mail
	suspensions func() Suspensions

	probes *probes
}

// newStatusPages returns the pages. Call Close when they are no longer needed.
func newStatusPages(from *core) *statusPages {
	return &statusPages{
		setup: from.setup, rights: from.rights, gate: from.gate, log: from.log,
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

var statusTemplates = newPageSet(statusFiles)

// Subject returns the routes and the templates.
func (c *statusPages) Subject() webSubject {
	return webSubject{
		Endpoints: []endpoint{
			{method: "GET", path: suspensionsPath, serve: c.listSuspensions, least: admin, page: "suspensions", api: true},
			{method: "POST", path: suspensionsPath, serve: c.resumeSender, least: admin, page: "suspensions"},
			{method: "DELETE", path: suspensionsPath + "/{address}", serve: c.resumeSender, least: admin, api: true},
			{method: "GET", path: "/status", serve: c.status, least: operator, page: "status", api: true},
			{method: "GET", path: checklistPath, serve: c.showChecklist, least: operator, page: "status", api: true},
			{method: "POST", path: checklistPath, serve: c.workChecklist, least: operator, page: "status", api: true},
			{method: "POST", path: protectionPath, serve: c.switchProtection, least: operator, page: "status", api: true},
		},
		Templates: statusTemplates,
		View:      func(v *view) any { return &statusView{v, c} },
		Places:    func(v *view) []place { return (&statusView{v, c}).listPlaces() },
	}
}

// A statusView has the methods that only these templates call.
type statusView struct {
	*view
	pages *statusPages
}

func (v *statusView) listPlaces() []place {
	return []place{
		{Rank: 120, Path: suspensionsPath, Name: "Suspended", Least: admin, On: v.showsSuspensions()},
		{Rank: 140, Path: "/status", Name: "Status", Least: operator, On: true},
	}
}
