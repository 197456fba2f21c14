package daemon

import (
	"context"
	"net/http"
	"reflect"
	"slices"
	"strings"

	"sluice/cmd/proxy/internal/site"
	"sluice/console"
	"sluice/policy"
	"sluice/settings"
)

// openSettings sets p.site, which has what people have changed.
func (p *Proxy) openSettings(conf site.Config) (service, error) {
	p.site = site.Open(settings.Config{Stores: p.stores.Stores(), Keys: p.keys, Pods: p.pod, Now: p.clock.Earliest, Log: p.log, TakesOver: p.from.TakesOver()}, conf.Settings.Live)
	p.site.Parts = site.Parts{Log: p.log, Resolver: p.dns, Server: p.server, Status: p.gatherStatus, Renewed: p.followPeople, Ordered: p.certificates.ordered}
	book := p.site.Book()
	return service{
		run:   book.Run,
		ready: book.Ready,
		start: func(context.Context) { p.site.Renew() },
		problems: func() (all []console.Problem) {
			for _, one := range book.Problems() {
				all = append(all, console.Problem{What: one.What, Remedy: one.Remedy})
			}
			return append(all, p.site.CheckServers()...)
		},
	}, nil
}

// followPeople does what is needed when people have changed the policy.
func (p *Proxy) followPeople(old, next *site.State) {
	before, now := old.Setup.Policy, next.Setup.Policy
	if len(now.Tenants())/tenantStep != len(before.Tenants())/tenantStep {
		p.limitMemory(next)
	}
	same := func(a, b *policy.Route) bool { return a == b || reflect.DeepEqual(a, b) }
	if !slices.EqualFunc(before.Routes(), now.Routes(), same) {
		p.server.Reloaded() // which asks new mail servers what they can do
	}
}

// withRecords refuses requests while people's changes may be missing from the answer.
func (p *Proxy) withRecords(h http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if p.site.Incomplete() {
			answer(w, http.StatusServiceUnavailable, "what people have changed is not known yet: no store and no other pod has answered")
			return
		}
		h(w, r)
	}
}

func (p *Proxy) serveSettings(w http.ResponseWriter, r *http.Request) {
	text, err := p.site.Export(r.URL.Query().Get("tenant"), p.console.At)
	if err != nil {
		answer(w, http.StatusInternalServerError, "the settings cannot be written as YAML")
		return
	}
	answer(w, http.StatusOK, strings.TrimRight(text, "\n"))
}
