package console

import (
	"context"
	"embed"

	"sluice/internal/ui/backend"
)

// signinPages serves signing in and out.
type signinPages struct {
	setup    *setup
	rights   *rights
	gate     *changeGate
	sessions *sessions
	log      *logs
	Site     Site
	site     backend.Site[Tenant, DNSRecord]
	deliver  func(ctx context.Context, to string, message []byte) bool

	links *links
}

// newSigninPages returns the pages. Call Close when they are no longer needed.
func newSigninPages(from *core) *signinPages {
	return &signinPages{
		setup: from.setup, rights: from.rights, gate: from.gate, sessions: from.sessions, log: from.log,
		Site: from.Config.Site, site: from.Backend,
		deliver: func(ctx context.Context, to string, message []byte) bool {
			return from.Config.Deliver(ctx, to, message)
		},
		links: newLinks(),
	}
}

// Close waits for sign-in links that are being sent, for a minute at most.
func (c *signinPages) Close() { c.links.running.Wait() }

//go:embed pages/login.html pages/factor.html
var signinFiles embed.FS

var signinTemplates = newPageSet(signinFiles)

// Subject returns the routes and the templates.
func (c *signinPages) Subject() webSubject {
	return webSubject{
		Endpoints: []endpoint{
			{method: "GET", path: "/{$}", serve: c.home, least: user, page: "none"},
			{method: "GET", path: "/login", serve: c.login, least: nobody, page: "login"},
			{method: "POST", path: "/login", serve: c.sendLink, least: nobody, page: "login"},
			{method: "GET", path: "/login/{link}", serve: c.signIn, least: nobody, page: "none"},
			{method: "GET", path: oidcPath, serve: c.finishSignOn, least: nobody, page: "login"},
			{method: "GET", path: oidcPath + "/{tenant}", serve: c.finishSignOn, least: nobody, page: "login"},
			{method: "POST", path: "/logout", serve: c.signOut, least: nobody, page: "none"},
			{method: "GET", path: enrolLinkPath + "{link}", serve: c.openEnrolLink, least: nobody, page: "none"},
			{method: "GET", path: factorPath, serve: c.showFactor, least: user, page: "factor"},
			{method: "POST", path: factorPath, serve: c.changeFactor, least: user, page: "factor"},
			{method: "POST", path: factorPath + "/staff", serve: c.changeStaffFactor, least: admin, page: "factor", api: true},
			{method: "POST", path: "/sign-in-links", serve: c.makeSignInLink, least: operator, api: true},
		},
		Templates:  signinTemplates,
		Translated: []string{"login"},
	}
}
