package console

import (
	"embed"

	"sluice/internal/ui/backend"
	"sluice/internal/ui/language"
)

// mailPages serves the lists of mail, and the pages of one message.
type mailPages struct {
	setup   *setup
	rights  *rights
	gate    *changeGate
	log     *logs
	Site    Site
	site    backend.Site[Tenant, DNSRecord]
	Book    records
	Mail    Mail
	recent  recentFinder
	reports *reportsPages
	held    *heldmailPages

	senderPages chan struct{} // one element for each senderPage that is being made
	strangers   *strangerSearch
}

// newMailPages returns the pages.
func newMailPages(from *core, reportPages *reportsPages, held *heldmailPages) *mailPages {
	return &mailPages{
		setup: from.setup, rights: from.rights, gate: from.gate, log: from.log,
		Site: from.Config.Site, site: from.Backend, Book: from.Config.Book, Mail: from.Config.Mail, recent: from.Recent, reports: reportPages, held: held,
		senderPages: make(chan struct{}, maxSenderPages), strangers: new(strangerSearch),
	}
}

//go:embed pages/sender.html pages/mail.html pages/story.html pages/quarantine.html pages/held.html pages/table.html pages/evidence.html
var mailFiles embed.FS

var mailTemplates = newPageSet(mailFiles, "evidence")

// Subject returns the routes and the templates.
func (c *mailPages) Subject() webSubject {
	return webSubject{
		Endpoints: []endpoint{
			{method: "GET", path: "/e/{id}", serve: c.explainRefusal, least: nobody, page: "sender"},
			{method: "GET", path: "/mail", serve: c.findMail, least: user, page: "mail", api: true},
			{method: "POST", path: "/mail", serve: c.findPasted, least: user, page: "mail", api: true},
			{method: "POST", path: "/mail/review", serve: c.reviewMail, least: user, api: true},
			{method: "GET", path: "/mail/{id}", serve: c.story, least: user, page: "story", api: true},
			{method: "POST", path: "/mail/{id}", serve: c.letThrough, least: user, page: "story"},
			{method: "POST", path: "/mail/{id}/report", serve: c.reportStory, least: user, page: "story", api: true},
			{method: "POST", path: "/mail/{id}/appeal", serve: c.appealStory, least: helpdesk, page: "story", api: true},
			{method: "GET", path: "/quarantine", serve: c.listHeld, least: user, page: "quarantine", api: true},
			{method: "POST", path: "/quarantine", serve: c.treatChosen, least: user, page: "quarantine", api: true},
			{method: "GET", path: "/quarantine/{id}", serve: c.showHeld, least: user, page: "held", api: true},
			{method: "POST", path: "/quarantine/{id}/{act}", serve: c.treatHeld, least: user, page: "held", api: true},
			{method: "GET", path: "/copies", serve: c.listHeld, least: user, page: "quarantine", api: true},
			{method: "GET", path: "/copies/{id}", serve: c.showHeld, least: user, page: "held", api: true},
			{method: "GET", path: "/waiting", serve: c.listHeld, least: user, page: "quarantine", api: true},
			{method: "GET", path: "/waiting/{id}", serve: c.showHeld, least: user, page: "held", api: true},
			{method: "POST", path: forwardingPath, serve: c.allowForwarding, least: operator, page: "story", api: true},
		},
		Templates:  mailTemplates,
		Translated: []string{"sender", "mail", "story", "quarantine", "held", "table"},
		View:       func(v *view) any { return &mailView{v, c} },
		Places:     func(v *view) []place { return (&mailView{v, c}).listPlaces() },
	}
}

// A mailView has the methods that only these templates call.
type mailView struct {
	*view
	pages *mailPages
}

func (v *mailView) listPlaces() []place {
	held := heldShelf.Name
	if v.Menu() == language.Staff {
		held = "Quarantine" // "Held" is also an outcome, which is "Quarantined"
	}
	return []place{
		{Rank: 10, Path: "/mail", Name: "Mail", Least: user, On: true},
		{Rank: 20, Path: heldShelf.Path, Name: held, Least: user, On: true},
		{Rank: 30, Path: waitingShelf.Path, Name: waitingShelf.Name, Least: user, On: v.uses(waitingShelf)},
		{Rank: 40, Path: copyShelf.Path, Name: copyShelf.Name, Least: user, On: v.uses(copyShelf)},
	}
}
