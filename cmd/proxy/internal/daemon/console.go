package daemon

import (
	"cmp"
	"context"
	"crypto/rand"
	"net/http"

	"sluice/cmd/proxy/internal/site"
	"sluice/console"
	"sluice/internal/tenant/audit"
	"sluice/policy"
	"sluice/settings"
)

// openConsole sets p.console.
func (p *Proxy) openConsole(conf site.Config) (service, error) {
	p.command = newCommandToken()
	p.console = console.New(console.Config{
		Site: p.site, Mail: p.mail, Book: p.site.Book(), Desk: p.held, Keys: p.keys, URL: cmp.Or(conf.ConsoleURL(), "http://localhost"), Log: p.log,
		Deliver: func(ctx context.Context, to string, message []byte) bool {
			m, err := policy.ParseMailbox(to)
			return err == nil && p.server.Deliver(ctx, policy.Mailbox{}, m, message).Class() == 2
		},
		Operators:   p.site.Operators,
		Tokens:      p.consoleTokens,
		Report:      p.consoleReporter(),
		Suspensions: site.GuardSite{Site: p.site},
	})
	return service{stop: p.console.Close}, nil
}

func (p *Proxy) consoleTokens() (all []console.Token) {
	for _, t := range p.site.Config().Console.Tokens {
		all = append(all, console.Token{Name: t.Name, Token: string(t.Token), Role: t.Role, Tenant: t.Tenant})
	}
	return append(all, p.command)
}

// newCommandToken returns the token that requests from this host get for the console's API.
func newCommandToken() console.Token {
	return console.Token{Name: site.CommandName, Token: rand.Text(), Role: "operator"}
}

// serveAPI passes /-/api/v1/… to the console as an operator's /api/v1/….
func (p *Proxy) serveAPI(w http.ResponseWriter, r *http.Request) {
	r.Header.Set("Authorization", "Bearer "+p.command.Token)
	http.StripPrefix("/-", p.console).ServeHTTP(w, r)
}

// serveSignIn returns a link that signs in to the console.
func (p *Proxy) serveSignIn(w http.ResponseWriter, r *http.Request) {
	if p.site.Config().ConsoleURL() == "" {
		answer(w, http.StatusConflict, "the console is served nowhere: set console.address")
		return
	}
	link, err := p.console.SignInLink(r.URL.Query().Get("as"), r.URL.Query().Get("for"))
	if err != nil {
		answer(w, http.StatusBadRequest, err.Error())
		return
	}
	p.logCommand(r, audit.Change{Kind: settings.SignIn, Name: r.URL.Query().Get("for"), After: r.URL.Query().Get("as")})
	answer(w, http.StatusOK, link)
}

// announceConsole logs where the console is. Without a secret, links end with this process, so the log
// has a new one at each start.
func (p *Proxy) announceConsole() {
	conf := p.site.Config()
	if conf.ConsoleURL() == "" {
		return
	}
	if len(conf.Console.Secret)+len(conf.Cluster.Secret) > 0 || len(conf.Console.Operators) > 0 {
		p.log.Info("console", "url", conf.ConsoleURL())
		return
	}
	if link, err := p.console.SignInLink("operator", ""); err == nil {
		p.log.Info("console; the link signs an operator in, for 15 minutes, and \"sluice console\" prints another", "url", link)
	}
}
