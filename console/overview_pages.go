package console

import (
	"embed"

	"sluice/internal/ui/backend"
)

// overviewPages serves counts.
type overviewPages struct {
	setup  *setup
	rights *rights
	gate   *changeGate
	site   backend.Site[Tenant, DNSRecord]
	Book   records
	Mail   Mail
}

// newOverviewPages returns the pages.
func newOverviewPages(from *core) *overviewPages {
	return &overviewPages{
		setup: from.setup, rights: from.rights, gate: from.gate,
		site: from.Backend, Book: from.Config.Book, Mail: from.Config.Mail,
	}
}

//go:embed pages/overview.html
var overviewFiles embed.FS

var overviewTemplates = newPageSet(overviewFiles)

// Subject returns the routes and the templates.
func (c *overviewPages) Subject() webSubject {
	return webSubject{
		Endpoints: []endpoint{
			{method: "GET", path: overviewPath, serve: c.showOverview, least: admin, page: "overview", api: true},
			{method: "POST", path: "/summary/{owner}", serve: c.switchSummary, least: admin, page: "overview", api: true},
			{method: "GET", path: hoursPath, serve: c.showHours, least: admin, page: "overview"},
			{method: "GET", path: usagePath, serve: c.showUsage, least: admin, page: "overview", api: true},
		},
		Templates: overviewTemplates,
		View:      func(v *view) any { return &overviewView{v, c} },
		Places:    func(v *view) []place { return (&overviewView{v, c}).listPlaces() },
	}
}

// A overviewView has the methods that only these templates call.
type overviewView struct {
	*view
	pages *overviewPages
}

func (v *overviewView) listPlaces() []place {
	return []place{
		{Rank: 100, Path: overviewPath, Name: "Overview", Least: admin, On: v.pages.site.Counter() != nil},
	}
}
