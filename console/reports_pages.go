package console

import (
	"context"
	"embed"

	"sluice/internal/ui/backend"
)

// reportsPages serves reports and learning.
type reportsPages struct {
	setup  *setup
	rights *rights
	gate   *changeGate
	turns  *turns
	log    *logs
	Site   Site
	site   backend.Site[Tenant, DNSRecord]
	kinds  kindLister
	report Reporter

	reports chan struct{} // one element for each report that is being read
	uploads chan struct{} // the same for uploads of stored mail
}

// newReportsPages returns the pages.
func newReportsPages(from *core) *reportsPages {
	return &reportsPages{
		setup: from.setup, rights: from.rights, gate: from.gate, turns: from.turns, log: from.log,
		Site: from.Config.Site, site: from.Backend, kinds: from.Kinds,
		report:  func(ctx context.Context, r Report) (Reported, error) { return from.Config.Report(ctx, r) },
		reports: make(chan struct{}, maxReports), uploads: make(chan struct{}, maxUploads),
	}
}

//go:embed pages/report.html pages/reportdetails.html pages/learning.html
var reportsFiles embed.FS

var reportsTemplates = newPageSet(reportsFiles)

// Subject returns the routes and the templates.
func (c *reportsPages) Subject() webSubject {
	return webSubject{
		Endpoints: []endpoint{
			{method: "GET", path: reportsPath, serve: c.listReports, least: user, page: "report", api: true},
			{method: "GET", path: reportsPath + "/{id}", serve: c.showOneReport, least: user, page: "reportdetails", api: true},
			{method: "POST", path: reportsPath + "/{id}", serve: c.undoReport, least: user, page: "report"},
			{method: "DELETE", path: reportsPath + "/{id}", serve: c.undoReport, least: user, api: true},
			{method: "POST", path: reportsPath + "/{id}/reject", serve: c.rejectCopies, least: operator, page: "report", api: true},
			{method: "POST", path: reportsPath, serve: c.takeReport, least: user, page: "report", api: true},
			{method: "GET", path: learningPath, serve: c.showLearning, least: admin, page: "learning"},
			{method: "POST", path: learningPath, serve: c.takeUpload, least: admin, page: "learning", api: true},
		},
		Templates:  reportsTemplates,
		Translated: []string{"report", "reportdetails"},
		View:       func(v *view) any { return &reportsView{v, c} },
		Places:     func(v *view) []place { return (&reportsView{v, c}).listPlaces() },
	}
}

// A reportsView has the methods that only these templates call.
type reportsView struct {
	*view
	pages *reportsPages
}

func (v *reportsView) listPlaces() []place {
	return []place{
		{Rank: 60, Path: reportsPath, Name: "Reports", Least: user, On: v.pages.setup.takesReports()},
		{Rank: 110, Path: learningPath, Name: "Learning", Least: admin, On: v.pages.site.Learns()},
	}
}
