package reports

import (
	"context"
	"embed"

	"sluice/console/backend"
	"sluice/console/internal/web"
)

// Pages serves reports and learning.
type Pages struct {
	setup   *web.Setup
	rights  *web.Rights
	gate    *web.Gate
	turns   *web.Turns
	log     *web.Log
	backend backend.Site
	kinds   web.Records
	report  web.Reporter

	reports chan struct{} // one element for each report that is being read
	uploads chan struct{} // the same for uploads of stored mail
}

// New returns the pages.
func New(from *web.Core) *Pages {
	return &Pages{
		setup: from.Setup, rights: from.Rights, gate: from.Gate, turns: from.Turns, log: from.Log,
		backend: from.Config.Site, kinds: from.Config.Book,
		report:  func(ctx context.Context, r web.Report) (web.Reported, error) { return from.Config.Report(ctx, r) },
		reports: make(chan struct{}, maxReports), uploads: make(chan struct{}, maxUploads),
	}
}

//go:embed pages
var pageFiles embed.FS

var templates = web.NewTemplates(pageFiles)

// Subject returns the routes and the templates.
func (c *Pages) Subject() web.Subject {
	return web.Subject{
		Endpoints: []web.Endpoint{
			{Method: "GET", Path: web.ReportsPath, Serve: c.listReports, Least: web.User, Page: "report", API: true},
			{Method: "GET", Path: web.ReportsPath + "/{id}", Serve: c.showOneReport, Least: web.User, Page: "reportdetails", API: true},
			{Method: "POST", Path: web.ReportsPath + "/{id}", Serve: c.undoReport, Least: web.User, Page: "report"},
			{Method: "DELETE", Path: web.ReportsPath + "/{id}", Serve: c.undoReport, Least: web.User, API: true},
			{Method: "POST", Path: web.ReportsPath + "/{id}/reject", Serve: c.rejectCopies, Least: web.Operator, Page: "report", API: true},
			{Method: "POST", Path: web.ReportsPath, Serve: c.takeReport, Least: web.User, Page: "report", API: true},
			{Method: "GET", Path: web.LearningPath, Serve: c.showLearning, Least: web.Admin, Page: "learning"},
			{Method: "POST", Path: web.LearningPath, Serve: c.takeUpload, Least: web.Admin, Page: "learning", API: true},
		},
		Templates:  templates,
		Translated: []string{"report", "reportdetails"},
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
		{Rank: web.Messages + 5, Path: web.ReportsPath, Name: "Spam reports", Least: web.User, On: v.pages.setup.TakesReports()},
		{Rank: web.Filtering + 3, Path: web.LearningPath, Name: "Learning", Least: web.Admin, On: v.pages.backend.Learns()},
	}
}
