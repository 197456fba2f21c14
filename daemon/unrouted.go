package daemon

import (
	"time"

	"sluice/daemon/site"
	"sluice/policy/problem"
	"sluice/tracking/flow/unrouted"
)

// watchUnrouted names the site's own domains and clients whose mail has no route.
func watchUnrouted(here *site.Site) (*unrouted.Watch, service) {
	w := unrouted.New(here)
	return w, service{
		apply: func(next *site.State) {
			if old := here.State(); old != nil {
				w.Follow(old.Setup.Policy, next.Setup.Policy)
			}
		},
		run:      w.Run,
		problems: func() []problem.Problem { return w.ListProblems(here.Config().Privacy.ClientIP, time.Now()) },
	}
}
