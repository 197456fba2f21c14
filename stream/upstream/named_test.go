package upstream

import (
	"fmt"
	"slices"
	"testing"

	"sluice/policy"
)

func TestEachServerIsAskedOnce(t *testing.T) {
	p := New(nil, nil, nil)
	defer p.Close()
	route := func(i int, address string) *policy.Route {
		return &policy.Route{Name: fmt.Sprint("r", i), Tenant: fmt.Sprint("t", i), Servers: []policy.Server{{Address: address}}}
	}
	load := func() (routes []*policy.Route) {
		for i := range 2000 {
			routes = append(routes, route(i, "127.0.0.1:1"))
		}
		return routes
	}
	// want has the servers answer, without a connection.
	want := func(routes []*policy.Route, addresses ...string) {
		t.Helper()
		var got []string
		for _, s := range p.named.follow(routes, &p.lessons) {
			pl, _ := p.pool(s.route, s.server, false)
			p.lessons.learn(pl, &session{}, p.now())
			p.named.asked(s.key)
			got = append(got, s.key.address)
		}
		if !slices.Equal(got, addresses) {
			t.Errorf("asked %v, want %v", got, addresses)
		}
	}
	want(load(), "127.0.0.1:1")
	routes := append(load(), route(2000, "127.0.0.1:1"), route(2001, "127.0.0.1:2"))
	want(routes, "127.0.0.1:2")
	if all, few := p.StatesOf(routes), p.StatesOf(routes[:3]); len(all) != 2 || len(few) != 3 {
		t.Errorf("states of all routes: %v; of three: %v", all, few)
	}
	routes = slices.Clone(routes[:2001])
	routes[7] = route(7, "127.0.0.1:1")
	routes[7].Username = "another login"
	want(routes, "127.0.0.1:1")
	if len(p.named.servers) != 2 {
		t.Errorf("%d servers are followed", len(p.named.servers))
	}
}
