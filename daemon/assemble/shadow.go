package assemble

import (
	"fmt"
	"slices"

	"sluice/config"
)

// FindHalfShadows returns the path of each key "shadow" that is on while the same people's outgoing mail can be
// refused. Whoever only wants to watch easily takes the key for both directions. incoming and outgoing are the top
// level's two keys, which the console can turn off.
func (l *Loaded) FindHalfShadows(incoming, outgoing bool) (paths []string) {
	if !l.Relays() || outgoing {
		return nil
	}
	if incoming {
		return []string{"shadow"}
	}
	enforces := func(tenant string) bool {
		return slices.ContainsFunc(l.Relay.Clients, func(c config.RelayClient) bool { return c.Tenant == tenant }) &&
			!slices.ContainsFunc(l.Tenants, func(t config.Tenant) bool { return t.Name == tenant && t.Outgoing.Shadow })
	}
	for i := range l.Tenants {
		if t := &l.Tenants[i]; t.Shadow && enforces(t.Name) {
			paths = append(paths, fmt.Sprintf("tenants[%d].shadow", i))
		}
	}
	for i := range l.Routes {
		if r := &l.Routes[i]; r.Shadow && enforces(r.Tenant) {
			paths = append(paths, fmt.Sprintf("routes[%d].shadow", i))
		}
	}
	return paths
}

func (l *Loaded) checkShadow() {
	for _, path := range l.FindHalfShadows(l.Shadow, l.Outgoing.Shadow) {
		l.Warnf(path, "shadow is for incoming mail only: without outgoing.shadow, outgoing mail can be rejected")
	}
}
