package unrouted

import (
	"context"
	"slices"
	"time"

	"sluice/internal/pace"
	"sluice/mail/dnsname"
	"sluice/policy"
)

const (
	// mostLost is how many lost routes are remembered: those of 100,000 domains.
	mostLost = 100_000
	// warnFor is how long a lost route is more than advice, from its first mail on: a day. The domain may have been
	// removed on purpose, and a former customer need never change its MX record.
	warnFor = 24 * time.Hour
)

// Follow notes the domains that lose their route at a reload. It walks all routes. Whoever removes a domain by the
// console or the API has named it, so that is no loss.
func (w *Watch) Follow(before, next *policy.Snapshot) {
	for _, rt := range before.Routes() {
		if next.RouteNamed(rt.Name) == rt {
			continue
		}
		for _, pattern := range rt.Domains {
			if next.Route(dnsname.InPattern(pattern)) == nil {
				w.lost.Add(pattern, new(time.Time))
				w.asked.Remove(question{domain: pattern})
			}
		}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.dropEnded(before, time.Now()) // an entry from before the domain had a route would hide the loss
}

// ForgetRouted forgets the losses of domains that had a route again before people changed the policy, so that these can
// remove them without a warning. A new tenant changes no route, and so costs no look-up.
func (w *Watch) ForgetRouted(before, next *policy.Snapshot) {
	routes := next.Routes()
	for i, rt := range before.Routes() {
		if i < len(routes) && routes[i] == rt {
			continue
		}
		for _, pattern := range rt.Domains {
			w.lost.Remove(pattern)
		}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.dropEnded(before, time.Now())
}

// markIfLost gives the entry of a domain the kind lostDomain, if it has had a route by more than "*". w.mu is held.
func (w *Watch) markIfLost(e *entry) {
	until, isLost := dnsname.FindNearest(e.domain, func(name string) (*time.Time, bool) {
		if name != e.domain {
			name = "." + name
		}
		return w.lost.Get(name)
	})
	if !isLost {
		return
	}
	if until.IsZero() {
		*until = e.seen.Add(warnFor)
	}
	e.kind, e.warnsUntil = lostDomain, *until
}

// dropMoved ends the warnings about domains whose MX records no longer lead here.
func (w *Watch) dropMoved(ctx context.Context) {
	for _, e := range w.listEntries(time.Now()) {
		if e.kind != lostDomain {
			continue
		}
		if isOurs, isKnown := w.site.IsMXOf(ctx, e.domain); isKnown && !isOurs {
			w.mu.Lock()
			w.entries = slices.DeleteFunc(w.entries, e.isSame)
			w.mu.Unlock()
		}
		if !pace.Sleep(ctx, pause) {
			return
		}
	}
}
