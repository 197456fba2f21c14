package console

import (
	"embed"

	"sluice/console/internal/reports"
	"sluice/console/internal/web"
	"sluice/internal/ui/backend"
	"sluice/quarantine"
)

// heldmailPages serves links in digests, downloads, restoring and erasure.
type heldmailPages struct {
	setup    *web.Setup
	rights   *web.Rights
	gate     *web.Gate
	sessions *web.Sessions
	turns    *web.Turns
	log      *web.Log
	Site     Site
	site     backend.Site[Tenant, DNSRecord]
	Book     web.Records
	subjects web.SubjectEraser
	desk     func() *quarantine.Desk
	reports  *reports.Pages

	erasures chan struct{} // one element for each erasure in progress
}

// newHeldmailPages returns the pages.
func newHeldmailPages(from *web.Core, reportPages *reports.Pages) *heldmailPages {
	return &heldmailPages{
		setup: from.Setup, rights: from.Rights, gate: from.Gate, sessions: from.Sessions, turns: from.Turns, log: from.Log,
		Site: from.Config.Site, site: from.Backend, Book: from.Config.Book, subjects: from.Subjects, reports: reportPages,
		desk:     func() *quarantine.Desk { return from.Config.Desk },
		erasures: make(chan struct{}, maxErasures),
	}
}

//go:embed pages/release.html pages/restore.html pages/erase.html
var heldmailFiles embed.FS

var heldmailTemplates = web.NewTemplates(heldmailFiles)

// Subject returns the routes and the templates.
func (c *heldmailPages) Subject() web.Subject {
	return web.Subject{
		Endpoints: []web.Endpoint{
			{Method: "GET", Path: "/q/{link}", Serve: c.askRelease, Least: web.Nobody, Page: "release"},
			{Method: "POST", Path: "/q/{link}", Serve: c.doRelease, Least: web.Nobody, Page: "release"},
			{Method: "GET", Path: "/q/{act}/{link}", Serve: c.askRelease, Least: web.Nobody, Page: "release"},
			{Method: "POST", Path: "/q/{act}/{link}", Serve: c.doRelease, Least: web.Nobody, Page: "release"},
			{Method: "GET", Path: "/quarantine/{id}/message", Serve: c.downloadMessage, Least: web.User, Page: "none", API: true},
			{Method: "GET", Path: "/copies/{id}/message", Serve: c.downloadMessage, Least: web.User, Page: "none", API: true},
			{Method: "POST", Path: "/copies/restore", Serve: c.restoreCopies, Least: web.User, Page: "restore", API: true},
			{Method: "GET", Path: "/waiting/{id}/message", Serve: c.downloadMessage, Least: web.User, Page: "none", API: true},
			{Method: "GET", Path: "/vault/{mailbox}", Serve: c.askErasure, Least: web.Admin, Page: "erase"},
			{Method: "POST", Path: "/vault/{mailbox}", Serve: c.erase, Least: web.Admin, Page: "erase"},
			{Method: "DELETE", Path: "/vault/{mailbox}", Serve: c.erase, Least: web.Admin, API: true},
			{Method: "POST", Path: "/vault/{mailbox}/pass", Serve: c.passOn, Least: web.Admin, Page: "erase", API: true},
			{Method: "DELETE", Path: "/vault/entries/{id}", Serve: c.dropEntry, Least: web.Operator, API: true},
			{Method: "POST", Path: "/vault/care", Serve: c.careForVault, Least: web.Operator, API: true},
		},
		Templates:  heldmailTemplates,
		Translated: []string{"release", "restore"},
		View:       func(v *web.View) any { return &heldmailView{v, c} },
	}
}

// A heldmailView has the methods that only these templates call.
type heldmailView struct {
	*web.View
	pages *heldmailPages
}
