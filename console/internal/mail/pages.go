package mail

import (
	"embed"

	"sluice/console/backend"
	"sluice/console/internal/heldmail"
	"sluice/console/internal/reports"
	"sluice/console/internal/web"
	"sluice/internal/language"
)

// Pages serves the lists of mail, and the pages of one message.
type Pages struct {
	setup   *web.Setup
	rights  *web.Rights
	gate    *web.Gate
	log     *web.Log
	backend backend.Site
	Book    web.Records
	Mail    web.Mail
	reports *reports.Pages
	held    *heldmail.Pages

	senderPages chan struct{} // one element for each senderPage that is being made
	strangers   *strangerSearch
}

// New returns the pages.
func New(from *web.Core, reportPages *reports.Pages, held *heldmail.Pages) *Pages {
	return &Pages{
		setup: from.Setup, rights: from.Rights, gate: from.Gate, log: from.Log,
		backend: from.Config.Site, Book: from.Config.Book, Mail: from.Config.Mail, reports: reportPages, held: held,
		senderPages: make(chan struct{}, maxSenderPages), strangers: new(strangerSearch),
	}
}

//go:embed pages
var pageFiles embed.FS

var templates = web.NewTemplates(pageFiles, "evidence", "actions", "wave", "stop", "message", "offer", "content", "course")

// Subject returns the routes and the templates.
func (c *Pages) Subject() web.Subject {
	return web.Subject{
		Endpoints: []web.Endpoint{
			{Method: "GET", Path: "/e/{id}", Serve: c.explainRefusal, Least: web.Nobody, Page: "sender"},
			{Method: "GET", Path: "/mail", Serve: c.findMail, Least: web.User, Page: "mail", API: true},
			{Method: "POST", Path: "/mail", Serve: c.postMail, Least: web.User, Page: "mail", API: true},
			{Method: "POST", Path: "/mail/review", Serve: c.reviewMail, Least: web.User, API: true},
			{Method: "GET", Path: "/mail/{id}", Serve: c.story, Least: web.User, Page: "story", API: true},
			{Method: "POST", Path: "/mail/{id}", Serve: c.changeListsOfStory, Least: web.User, Page: "story"},
			{Method: "POST", Path: "/mail/{id}/report", Serve: c.reportStory, Least: web.User, Page: "story", API: true},
			{Method: "POST", Path: "/mail/{id}/appeal", Serve: c.appealStory, Least: web.Helpdesk, Page: "story", API: true},
			{Method: "GET", Path: "/quarantine", Serve: c.listHeld, Least: web.User, Page: "quarantine", API: true},
			{Method: "POST", Path: "/quarantine", Serve: c.treatChosen, Least: web.User, Page: "quarantine", API: true},
			{Method: "GET", Path: "/quarantine/{id}", Serve: c.showHeld, Least: web.User, Page: "held", API: true},
			{Method: "POST", Path: "/quarantine/{id}/{act}", Serve: c.treatHeld, Least: web.User, Page: "held", API: true},
			{Method: "GET", Path: "/copies", Serve: c.listHeld, Least: web.User, Page: "quarantine", API: true},
			{Method: "GET", Path: "/copies/{id}", Serve: c.showHeld, Least: web.User, Page: "held", API: true},
			{Method: "POST", Path: "/copies/{id}/delete", Serve: c.deleteCopy, Least: web.Admin, Page: "held", API: true},
			{Method: "GET", Path: "/waiting", Serve: c.listHeld, Least: web.User, Page: "quarantine", API: true},
			{Method: "GET", Path: "/waiting/{id}", Serve: c.showHeld, Least: web.User, Page: "held", API: true},
			{Method: "POST", Path: forwardingPath, Serve: c.allowForwarding, Least: web.Operator, Page: "story", API: true},
		},
		Templates:  templates,
		Translated: []string{"sender", "mail", "story", "quarantine", "held", "table"},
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
	held := heldmail.HeldShelf.Name
	if v.Menu() == language.Staff {
		held = "Quarantine" // "Held" is also an outcome, which is "Quarantined"
	}
	return []web.Place{
		{Rank: web.Messages + 1, Path: "/mail", Name: "Mail", Least: web.User, On: true},
		{Rank: web.Messages + 2, Path: heldmail.HeldShelf.Path, Name: held, Least: web.User, On: true},
		{Rank: web.Messages + 3, Path: heldmail.WaitingShelf.Path, Name: heldmail.WaitingShelf.Name, Least: web.User, On: v.uses(heldmail.WaitingShelf)},
		{Rank: web.Messages + 4, Path: heldmail.CopyShelf.Path, Name: heldmail.CopyShelf.Name, Least: web.User, On: v.uses(heldmail.CopyShelf)},
	}
}
