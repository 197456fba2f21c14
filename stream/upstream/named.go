package upstream

import (
	"slices"
	"strings"
	"sync"
	"unique"

	"sluice/policy"
)

// A namedKey identifies a server as all routes with the same terms reach it. For a route by MX,
// address has its name and domains instead.
type namedKey struct {
	address string
	terms   termsID
}

// A namedServer is a server that routes in force name.
type namedServer struct {
	key    namedKey
	routes int           // how many name it
	route  *policy.Route // one that does, or did
	server policy.Server // zero for a route by MX
	due    bool          // a probe is on its way
}

// namedServers follows the routes in force, so that each server is asked once however many name it.
type namedServers struct {
	mu      sync.Mutex // guards the rest
	routes  []*policy.Route
	servers map[namedKey]*namedServer
}

// eachServer calls f for each server of a route, or once for a route by MX.
func eachServer(rt *policy.Route, f func(namedKey, policy.Server)) {
	if rt.MX {
		f(namedKey{rt.Name + " " + strings.Join(knownDomains(rt), " "), unique.Make(termsOf(rt, false))}, policy.Server{})
	}
	for _, server := range rt.Servers {
		key, _ := keyOf(rt, server, false)
		f(namedKey{server.Address, unique.Make(key.terms)}, server)
	}
}

// follow notes that routes are in force. It returns the servers to ask: new ones, and those of new
// routes whose offer is not known. The caller calls asked for each.
func (n *namedServers) follow(routes []*policy.Route, lessons *lessons) (due []namedServer) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.servers == nil {
		n.servers = map[namedKey]*namedServer{}
	}
	removed, added := differ(n.routes, routes)
	n.routes = routes
	for _, rt := range added {
		eachServer(rt, func(key namedKey, server policy.Server) {
			s, had := n.servers[key]
			if !had {
				s = &namedServer{key: key}
				n.servers[key] = s
			}
			s.routes, s.route, s.server = s.routes+1, rt, server
			if !s.due && (!had || !lessons.has(rt, server)) {
				s.due, due = true, append(due, *s)
			}
		})
	}
	for _, rt := range removed {
		eachServer(rt, func(key namedKey, _ policy.Server) {
			n.servers[key].routes--
			if n.servers[key].routes == 0 {
				delete(n.servers, key)
			}
		})
	}
	return due
}

func (n *namedServers) asked(key namedKey) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if s := n.servers[key]; s != nil {
		s.due = false
	}
}

// differ returns the routes that only before has, and those that only now has.
func differ(before, now []*policy.Route) (removed, added []*policy.Route) {
	if n := min(len(before), len(now)); n > 0 && &before[0] == &now[0] { // one continues the other
		before, now = before[n:], now[n:]
	}
	for len(before) > 0 && len(now) > 0 && before[0] == now[0] {
		before, now = before[1:], now[1:]
	}
	for len(before) > 0 && len(now) > 0 && before[len(before)-1] == now[len(now)-1] {
		before, now = before[:len(before)-1], now[:len(now)-1]
	}
	gone := make(map[*policy.Route]bool, len(before))
	for _, rt := range before {
		gone[rt] = true
	}
	for _, rt := range now {
		if !gone[rt] {
			added = append(added, rt)
		}
		delete(gone, rt)
	}
	return slices.DeleteFunc(slices.Clone(before), func(rt *policy.Route) bool { return !gone[rt] }), added
}

// manyRoutes is the largest number of routes for which StatesOf lists the servers of each: 500.
const manyRoutes = 500

// statesOfMany returns each named server once, under one of its routes: at most 100 that work, and as
// many that do not.
func (p *Servers) statesOfMany() []ServerState {
	const most = 100
	var working, failing []ServerState
	p.named.mu.Lock()
	defer p.named.mu.Unlock()
	for key, s := range p.named.servers {
		switch state, known := p.stateOf(s.route, key); {
		case !known:
		case state.Since.IsZero() && len(working) < most:
			working = append(working, state)
		case !state.Since.IsZero() && len(failing) < most:
			failing = append(failing, state)
		}
	}
	return sortStates(append(working, failing...))
}

// stateOf returns the state of a route's server. known is false if no route with these terms has tried it.
func (p *Servers) stateOf(rt *policy.Route, key namedKey) (s ServerState, known bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	h := p.hosts[key.address]
	if h == nil || h.health[key.terms] == nil {
		return s, false
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	return (&pool{route: rt, host: h, health: h.health[key.terms]}).state(), true
}
