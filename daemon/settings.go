package daemon

import (
	"context"
	"log/slog"
	"net/http"
	"reflect"
	"slices"
	"strings"

	"sluice/config/settings"
	"sluice/daemon/site"
	"sluice/policy"
	"sluice/policy/problem"
)

// openSettings returns the site, which has what people have changed.
func openSettings(conf site.Config, stores *storage, pod *pod, takesOver bool, log *slog.Logger) (*site.Site, service) {
	here := site.Open(settings.Config{Stores: stores.Stores(), Keys: stores.keys, Pods: pod, Now: stores.clock.Earliest, Log: log, TakesOver: takesOver}, conf.Settings.Live)
	book := here.Book()
	return here, service{
		run:   book.Run,
		ready: book.Ready,
		start: func(context.Context) { here.Renew() },
		problems: func() (all []problem.Problem) {
			for _, one := range book.Problems() {
				all = append(all, problem.Problem(one))
			}
			return append(all, here.CheckServers()...)
		},
	}
}

// followPeople does what is needed when people have changed the policy.
func (p *Proxy) followPeople(old, next *site.State) {
	before, now := old.Setup.Policy, next.Setup.Policy
	if now.CountTenants()/tenantStep != before.CountTenants()/tenantStep {
		p.limitMemory(next)
	}
	same := func(a, b *policy.Route) bool { return a == b || reflect.DeepEqual(a, b) }
	if !slices.EqualFunc(before.Routes(), now.Routes(), same) {
		p.server.Reloaded() // which asks new mail servers what they can do
		p.recorder.unrouted.ForgetRouted(before, now)
	}
}

// withRecords refuses requests while people's changes may be missing from the answer.
func withRecords(here *site.Site, h http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if here.Incomplete() {
			answer(w, http.StatusServiceUnavailable, "what people have changed is not known yet: no store and no other pod has answered")
			return
		}
		h(w, r)
	}
}

func (c *webConsole) serveSettings(w http.ResponseWriter, r *http.Request) {
	text, err := c.site.Export(r.URL.Query().Get("tenant"), c.At)
	if err != nil {
		answer(w, http.StatusInternalServerError, "the settings cannot be written as YAML")
		return
	}
	answer(w, http.StatusOK, strings.TrimRight(text, "\n"))
}
