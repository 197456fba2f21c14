package console

import (
	"context"
	"embed"

	"sluice/console/internal/web"
	"sluice/internal/ui/backend"
)

// reportsPages serves reports and learning.
type reportsPages struct {
	setup  *web.Setup
	rights *web.Rights
	gate   *web.Gate
	turns  *web.Turns
	log    *web.Log
	Site   Site
	site   backend.Site[Tenant, DNSRecord]
	kinds  web.KindLister
	report Reporter

	reports chan struct{} // one element for each report that is being read
	uploads chan struct{} // the same for uploads of stored mail
}

// newReportsPages returns the pages.
func newReportsPages(from *web.Core) *reportsPages {
	return &reportsPages{
		setup: from.Setup, rights: from.Rights, gate: from.Gate, turns: from.Turns, log: from.Log,
		Site: from.Config.Site, site: from.Backend, kinds: from.Kinds,
		report:  func(ctx context.Context, r Report) (Reported, error) { return from.Config.Report(ctx, r) },
		reports: make(chan struct{}, maxReports), uploads: make(chan struct{}, maxUploads),
	}
}

//go:embed pages/report.html pages/reportdetails.html pages/learning.html
var reportsFiles embed.FS

var reportsTemplates = web.NewTemplates(reportsFiles)

// Subject returns the routes and the templates.
func (c *reportsPages) Subject() web.Subject {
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
		Templates:  reportsTemplates,
		Translated: []string{"report", "reportdetails"},
		View:       func(v *web.View) any { return &reportsView{v, c} },
		Places:     func(v *web.View) []web.Place { return (&reportsView{v, c}).listPlaces() },
	}
}

// A reportsView has the methods that only these templates call.
type reportsView struct {
	*web.View
	pages *reportsPages
}

func (v *reportsView) listPlaces() []web.Place {
	return []web.Place{
		{Rank: 60, Path: web.ReportsPath, Name: "Reports", Least: web.User, On: v.pages.setup.TakesReports()},
		{Rank: 110, Path: web.LearningPath, Name: "Learning", Least: web.Admin, On: v.pages.site.Learns()},
	}
}
