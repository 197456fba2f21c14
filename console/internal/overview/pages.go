package overview

import (
	"embed"

	"sluice/console/backend"
	"sluice/console/internal/web"
)

// Pages serves counts.
type Pages struct {
	setup   *web.Setup
	rights  *web.Rights
	gate    *web.Gate
	backend backend.Site
	Book    web.Records
	Mail    web.Mail
}

// New returns the pages.
func New(from *web.Core) *Pages {
	return &Pages{
		setup: from.Setup, rights: from.Rights, gate: from.Gate,
		backend: from.Config.Site, Book: from.Config.Book, Mail: from.Config.Mail,
	}
}

//go:embed pages
var pageFiles embed.FS

var templates = web.NewTemplates(pageFiles)

// Subject returns the routes and the templates.
func (c *Pages) Subject() web.Subject {
	return web.Subject{
		Endpoints: []web.Endpoint{
			{Method: "GET", Path: overviewPath, Serve: c.showOverview, Least: web.Admin, Page: "overview", API: true},
			{Method: "POST", Path: "/summary/{owner}", Serve: c.switchSummary, Least: web.Admin, Page: "overview", API: true},
			{Method: "GET", Path: hoursPath, Serve: c.showHours, Least: web.Admin, Page: "overview"},
			{Method: "GET", Path: usagePath, Serve: c.showUsage, Least: web.Admin, Page: "overview", API: true},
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
		{Rank: 1, Path: overviewPath, Name: "Overview", Also: []string{usagePath}, Least: web.Admin, On: v.pages.backend.Counter() != nil},
	}
}
