package signin

import (
	"context"
	"embed"

	"sluice/console/backend"
	"sluice/console/internal/web"
)

// Pages serves signing in and out.
type Pages struct {
	setup    *web.Setup
	rights   *web.Rights
	gate     *web.Gate
	sessions *web.Sessions
	log      *web.Log
	backend  backend.Site
	deliver  func(ctx context.Context, to string, message []byte) bool

	links *links
}

// New returns the pages. Call Close when they are no longer needed.
func New(from *web.Core) *Pages {
	return &Pages{
		setup: from.Setup, rights: from.Rights, gate: from.Gate, sessions: from.Sessions, log: from.Log,
		backend: from.Config.Site,
		deliver: func(ctx context.Context, to string, message []byte) bool {
			return from.Config.Deliver(ctx, to, message)
		},
		links: newLinks(),
	}
}

// Close waits for sign-in links that are being sent, for a minute at most.
func (c *Pages) Close() { c.links.running.Wait() }

//go:embed pages
var pageFiles embed.FS

var templates = web.NewTemplates(pageFiles)

// Subject returns the routes and the templates.
func (c *Pages) Subject() web.Subject {
	return web.Subject{
		Endpoints: []web.Endpoint{
			{Method: "GET", Path: "/{$}", Serve: c.home, Least: web.User, Page: "none"},
			{Method: "GET", Path: "/login", Serve: c.login, Least: web.Nobody, Page: "login"},
			{Method: "POST", Path: "/login", Serve: c.sendLink, Least: web.Nobody, Page: "login"},
			{Method: "GET", Path: "/login/{link}", Serve: c.signIn, Least: web.Nobody, Page: "none"},
			{Method: "GET", Path: oidcPath, Serve: c.finishSignOn, Least: web.Nobody, Page: "login"},
			{Method: "GET", Path: oidcPath + "/{tenant}", Serve: c.finishSignOn, Least: web.Nobody, Page: "login"},
			{Method: "POST", Path: "/logout", Serve: c.signOut, Least: web.Nobody, Page: "none"},
			{Method: "GET", Path: "/sign-outs", Serve: c.askSignOut, Least: web.User, Page: "signout"},
			{Method: "POST", Path: "/sign-outs", Serve: c.signOutEverywhere, Least: web.User, Page: "signout", API: true},
			{Method: "GET", Path: enrolLinkPath + "{link}", Serve: c.openEnrolLink, Least: web.Nobody, Page: "none"},
			{Method: "GET", Path: web.FactorPath, Serve: c.showFactor, Least: web.User, Page: "factor"},
			{Method: "POST", Path: web.FactorPath, Serve: c.changeFactor, Least: web.User, Page: "factor"},
			{Method: "POST", Path: web.FactorPath + "/staff", Serve: c.changeStaffFactor, Least: web.Admin, Page: "factor", API: true},
			{Method: "POST", Path: "/sign-in-links", Serve: c.makeSignInLink, Least: web.Operator, API: true},
		},
		Templates:  templates,
		Translated: []string{"login", "signout"},
		Places:     c.listPlaces,
	}
}

// listPlaces gives the helpdesk a way to its second factor. Higher roles have one under Settings.
func (c *Pages) listPlaces(v *web.View) []web.Place {
	q := v.Call
	canHaveOne := q.Who.Highest() == web.Helpdesk && c.rights.CheckFactors(q) == nil && c.findFactorState(q) != nil
	return []web.Place{{Rank: web.Administration + 6, Path: web.FactorPath, Name: "Second factor", Least: web.Helpdesk, On: canHaveOne}}
}
