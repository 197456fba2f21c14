package site

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"sluice/console/backend"
	"sluice/mail/bounce"
	"sluice/mail/dns"
	"sluice/mail/dnsname"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/policy/problem"
	"sluice/policy/routing"
)

// Test implements backend.Site.
func (s *Site) Test(ctx context.Context, t backend.ServerTest) error {
	state := s.State()
	domains := s.routedDomains(state, t.Owner)
	if len(domains) == 0 {
		return fmt.Errorf("no route takes mail for %s", t.Owner)
	}
	domain := domains[max(0, slices.IndexFunc(domains, func(d string) bool {
		_, named := s.fileRoute(state, d).Named(t.Server)
		return named
	}))]
	route := routeToTyped(state.Setup.Policy.Route(domain), s.fileRoute(state, domain), t)
	first := probe{server: t.Server, domain: domain, route: route}
	if err := s.checkTyped(ctx, first); err != nil {
		return err
	}
	domains = slices.Concat(t.Added, domains)
	if !t.IsMove {
		_, err := s.testTyped(ctx, first, domains)
		return err
	}
	known := mailboxTest{ServerTest: t, site: s, state: state, postmaster: first.recipient(), until: time.Now().Add(askWait)}
	if err := known.recall(ctx); err != nil {
		return err // postmaster@ would cost one more refusal at each attempt
	}
	lacksPostmaster, err := s.testTyped(ctx, first, domains)
	if err != nil || !lacksPostmaster {
		return err
	}
	return known.run(ctx)
}

// routeToTyped returns a route with one server in place of its own. file is the route as the configuration file has it.
func routeToTyped(route, file *policy.Route, t backend.ServerTest) *policy.Route {
	server, named := file.Named(t.Server)
	if !named {
		server = policy.Server{Address: t.Server}
	}
	one := *route
	one.Servers, one.MX, one.Typed, one.PublicOnly = []policy.Server{server}, false, nil, nil
	routing.SetTLS(&one, t.TLS)
	if !named {
		one.Typed = []string{t.Server}
		if !t.Inside {
			one.PublicOnly = one.Typed
		}
	}
	return &one
}

// checkTyped returns an error if the probe's server is malformed, or has an address that may not be chosen. It has to pass
// before testTyped.
func (s *Site) checkTyped(ctx context.Context, p probe) error {
	host, _, err := net.SplitHostPort(p.server)
	if err != nil {
		return fmt.Errorf("%q is no host:port", p.server)
	}
	ctx, cancel := context.WithTimeout(ctx, askWait)
	defer cancel()
	return s.checkAddresses(ctx, host, p.route.PublicOnly != nil)
}

// testTyped returns an error unless a server accepts the probe's domain, or one of the others.
// The first probe is always sent, so that earlier refusals keep nobody from saving a repaired server.
func (s *Site) testTyped(ctx context.Context, p probe, others []string) (lacksPostmaster bool, _ error) {
	ctx, cancel := context.WithTimeout(ctx, askWait)
	defer cancel()
	s.probed.takeSession(p) // it leaves fewer for the tests that only warn
	r := s.ask(ctx, p, nil)
	if bounce.AcceptsDomain(r) {
		return r.Class() == 5, nil
	}
	if r.Enhanced == wire.ReplyInsecure.Enhanced {
		if cause := s.FindTLSFault(ctx, p.route, p.server); cause != "" {
			return false, fmt.Errorf("it answers, but not with the TLS that is demanded here: %s", cause)
		}
	}
	if isUnanswered(r) || strings.HasPrefix(p.domain, dnsname.AnyLabel) {
		return false, fmt.Errorf("it says: %d %s", r.Code, r.Text)
	}
	ctx, stop := limitProbes(ctx)
	defer stop()
	refused := fmt.Errorf("it refuses postmaster@%s with %s", p.domain, quoteReply(r))
	others = slices.DeleteFunc(slices.Clone(others), func(d string) bool {
		return d == p.domain || strings.HasPrefix(d, dnsname.AnyLabel)
	})
	for i, domain := range others {
		leaveOut := func(why string) error {
			return fmt.Errorf("%w. It was not tested for %s: %s", refused, nameFirst(domain, len(others)-i), why)
		}
		// Missing postmasters do not count here, as they must keep nobody from saving.
		refusals := slices.DeleteFunc(s.probed.listRecent(p.server), func(r probeReply) bool { return bounce.AcceptsDomain(r.Reply) })
		if len(refusals) >= maxRefusals {
			return false, leaveOut(whyRefusals)
		}
		switch r := s.ask(ctx, probe{server: p.server, domain: domain, route: p.route}, nil); {
		case bounce.AcceptsDomain(r):
			return r.Class() == 5, nil
		case ctx.Err() != nil:
			return false, leaveOut(whyLate)
		case isUnanswered(r):
			return false, leaveOut(quoteReply(r))
		}
	}
	return false, refused
}

// FindTLSFault connects to one server of a route, and returns why its TLS is not what the route demands. It returns ""
// if there is another fault, or none.
func (s *Site) FindTLSFault(ctx context.Context, route *policy.Route, address string) string {
	if route == nil || ctx.Err() != nil {
		return ""
	}
	one := *route
	one.Servers = slices.DeleteFunc(slices.Clone(one.Servers), func(s policy.Server) bool { return s.Address != address })
	if len(one.Servers) == 0 {
		return ""
	}
	if fault, is := errors.AsType[*wire.ReplyError](s.Parts.Server.Reach(ctx, &one, "")); is && fault.Reply == wire.ReplyInsecure && fault.Err != nil && ctx.Err() == nil {
		return wire.OneLine(fault.Err.Error(), maxCause)
	}
	return ""
}

// maxCause is the longest text of FindTLSFault, which may quote the server: 200 bytes.
const maxCause = 200

// routedDomains returns domains of an owner that have a route. For a tenant's patterns it returns
// made-up ones, after the others.
func (s *Site) routedDomains(state *State, owner string) []string {
	in, domains := state.Setup.Policy, []string{owner}
	if name, is := strings.CutPrefix(owner, policy.TenantOwner); is {
		t, _ := s.Tenant(name)
		domains = slices.Clone(t.Domains)
		var routes []*policy.Route
		if s.inFile(name) { // only the file has patterns
			routes = s.tenantIndex().patterned
		}
		for _, rt := range routes {
			for _, pattern := range rt.Domains {
				if !policy.IsPattern(pattern) {
					continue
				}
				domain := dnsname.InPattern(pattern)
				if tenant, ok := s.TenantOf(domain); ok && tenant == name {
					domains = append(domains, domain)
				}
			}
		}
	}
	return slices.DeleteFunc(domains, func(d string) bool { return in.Route(d) == nil })
}

// checkAddresses returns an error for the page if a server's host has no address, or one that must
// not be dialled. Package upstream checks that again for each connection.
func (s *Site) checkAddresses(ctx context.Context, host string, publicOnly bool) error {
	literal, err := netip.ParseAddr(host)
	addresses := []netip.Addr{literal}
	if err != nil {
		addresses, err = s.Parts.Resolver.LookupServer(ctx, host)
	}
	switch {
	case dns.IsNotFound(err):
		return errors.New("there is no host of this name")
	case err != nil:
		return errors.New("its address cannot be looked up at present, as the resolvers fail; try again later")
	case publicOnly && slices.ContainsFunc(addresses, func(a netip.Addr) bool { return !policy.IsPublic(a) }):
		return errors.New("it is in the network of this installation, where only operators can choose servers")
	}
	return nil
}

// shownServers is the largest number of routes that serversNotInFile names: 5.
const shownServers = 5

// serversNotInFile returns a problem if people have changed servers, and the file does not agree.
// A pod that lacks their changes sends mail to the file's servers.
func serversNotInFile(state *State) []problem.Problem {
	if state.Setup.Policy.Incomplete() {
		return []problem.Problem{{
			Code: problem.StateUnread, Subject: "servers", Severity: problem.Warning,
			What:   "Servers that were changed in the console are not known yet, so mail goes to those in the configuration file",
			Remedy: "If a domain has moved, put its new servers into the file, under routes, and reload.",
		}}
	}
	var changed []string
	for _, rt := range findChangedRoutes(state.filePolicy(), state.Setup.Policy) {
		if len(rt.Domains) == 0 || rt.Template != "" { // the file has no servers for provisioned domains
			continue
		}
		file := state.filePolicy().Route(dnsname.InPattern(rt.Domains[0]))
		if now := serverAddresses(rt); !slices.Equal(now, serverAddresses(file)) {
			changed = append(changed, rt.Name+" ("+strings.Join(now, ", ")+")")
		}
	}
	if len(changed) == 0 {
		return nil
	}
	if more := len(changed) - shownServers; more > 0 {
		changed = append(changed[:shownServers], fmt.Sprintf("and %d more", more))
	}
	return []problem.Problem{{
		Code: problem.ConfigAdvice, Subject: "routes",
		What: "Servers were changed in the console, and the configuration file has others: " + strings.Join(changed, ", "),
		Remedy: "Put these servers into the file, under routes. A pod that starts while no store and no other pod answers " +
			"sends mail to the servers of the file.",
	}}
}

// findChangedRoutes returns the routes in force that may have other servers than the file has for their domains.
func findChangedRoutes(file, in *policy.Snapshot) (changed []*policy.Route) {
	written, now := file.Routes(), in.Routes()
	hasPattern := func(rt *policy.Route) bool { return slices.ContainsFunc(rt.Domains, policy.IsPattern) }
	if len(now) > 2*len(written) && !slices.ContainsFunc(written, hasPattern) { // most are provisioned, and need not be read
		seen := map[*policy.Route]bool{nil: true}
		for _, from := range written {
			for _, domain := range from.Domains {
				if rt := in.Route(domain); !seen[rt] {
					seen[rt], changed = true, append(changed, rt)
				}
			}
		}
		return changed
	}
	for i, rt := range now {
		if i >= len(written) || rt != written[i] && !slices.Equal(rt.Servers, written[i].Servers) { // they keep their order
			changed = append(changed, rt)
		}
	}
	return changed
}

// serverAddresses returns the addresses of a route's servers, sorted. rt can be nil.
func serverAddresses(rt *policy.Route) (all []string) {
	if rt != nil {
		for _, s := range rt.Servers {
			all = append(all, s.Address)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}
