package console

import (
	"embed"

	"sluice/internal/ui/backend"
	"sluice/quarantine"
)

// heldmailPages serves links in digests, downloads, restoring and erasure.
type heldmailPages struct {
	setup    *setup
	rights   *rights
	gate     *changeGate
	sessions *sessions
	turns    *turns
	log      *logs
	Site     Site
	site     backend.Site[Tenant, DNSRecord]
	Book     records
	subjects subjectEraser
	desk     func() *quarantine.Desk
	reports  *reportsPages

	erasures chan struct{} // one element for each erasure in progress
}

// newHeldmailPages returns the pages.
func newHeldmailPages(from *core, reportPages *reportsPages) *heldmailPages {
	return &heldmailPages{
		setup: from.setup, rights: from.rights, gate: from.gate, sessions: from.sessions, turns: from.turns, log: from.log,
		Site: from.Config.Site, site: from.Backend, Book: from.Config.Book, subjects: from.Subjects, reports: reportPages,
		desk:     func() *quarantine.Desk { return from.Config.Desk },
		erasures: make(chan struct{}, maxErasures),
	}
}

//go:embed pages/release.html pages/restore.html pages/erase.html
var heldmailFiles embed.FS

var heldmailTemplates = newPageSet(heldmailFiles)

// Subject returns the routes and the templates.
func (c *heldmailPages) Subject() webSubject {
	return webSubject{
		Endpoints: []endpoint{
			{method: "GET", path: "/q/{link}", serve: c.askRelease, least: nobody, page: "release"},
			{method: "POST", path: "/q/{link}", serve: c.doRelease, least: nobody, page: "release"},
			{method: "GET", path: "/q/{act}/{link}", serve: c.askRelease, least: nobody, page: "release"},
			{method: "POST", path: "/q/{act}/{link}", serve: c.doRelease, least: nobody, page: "release"},
			{method: "GET", path: "/quarantine/{id}/message", serve: c.downloadMessage, least: user, page: "none", api: true},
			{method: "GET", path: "/copies/{id}/message", serve: c.downloadMessage, least: user, page: "none", api: true},
			{method: "POST", path: "/copies/restore", serve: c.restoreCopies, least: user, page: "restore", api: true},
			{method: "GET", path: "/waiting/{id}/message", serve: c.downloadMessage, least: user, page: "none", api: true},
			{method: "GET", path: "/vault/{mailbox}", serve: c.askErasure, least: admin, page: "erase"},
			{method: "POST", path: "/vault/{mailbox}", serve: c.erase, least: admin, page: "erase"},
			{method: "DELETE", path: "/vault/{mailbox}", serve: c.erase, least: admin, api: true},
			{method: "POST", path: "/vault/{mailbox}/pass", serve: c.passOn, least: admin, page: "erase", api: true},
			{method: "DELETE", path: "/vault/entries/{id}", serve: c.dropEntry, least: operator, api: true},
			{method: "POST", path: "/vault/care", serve: c.careForVault, least: operator, api: true},
		},
		Templates:  heldmailTemplates,
		Translated: []string{"release", "restore"},
		View:       func(v *view) any { return &heldmailView{v, c} },
	}
}

// A heldmailView has the methods that only these templates call.
type heldmailView struct {
	*view
	pages *heldmailPages
}
