package console

import (
	"embed"

	"sluice/console/internal/web"
	"sluice/internal/ui/backend"
)

// overviewPages serves counts.
type overviewPages struct {
	setup  *web.Setup
	rights *web.Rights
	gate   *web.Gate
	site   backend.Site[Tenant, DNSRecord]
	Book   web.Records
	Mail   Mail
}

// newOverviewPages returns the pages.
func newOverviewPages(from *web.Core) *overviewPages {
	return &overviewPages{
		setup: from.Setup, rights: from.Rights, gate: from.Gate,
		site: from.Backend, Book: from.Config.Book, Mail: from.Config.Mail,
	}
}

//go:embed pages/overview.html
var overviewFiles embed.FS

var overviewTemplates = web.NewTemplates(overviewFiles)

// Subject returns the routes and the templates.
func (c *overviewPages) Subject() web.Subject {
	return web.Subject{
		Endpoints: []web.Endpoint{
			{Method: "GET", Path: overviewPath, Serve: c.showOverview, Least: web.Admin, Page: "overview", API: true},
			{Method: "POST", Path: "/summary/{owner}", Serve: c.switchSummary, Least: web.Admin, Page: "overview", API: true},
			{Method: "GET", Path: hoursPath, Serve: c.showHours, Least: web.Admin, Page: "overview"},
			{Method: "GET", Path: usagePath, Serve: c.showUsage, Least: web.Admin, Page: "overview", API: true},
		},
		Templates: overviewTemplates,
		View:      func(v *web.View) any { return &overviewView{v, c} },
		Places:    func(v *web.View) []web.Place { return (&overviewView{v, c}).listPlaces() },
	}
}

// A overviewView has the methods that only these templates call.
type overviewView struct {
	*web.View
	pages *overviewPages
}

func (v *overviewView) listPlaces() []web.Place {
	return []web.Place{
		{Rank: 100, Path: overviewPath, Name: "Overview", Least: web.Admin, On: v.pages.site.Counter() != nil},
	}
}
