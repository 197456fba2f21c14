package site

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"

	"sluice/config/settings"
	"sluice/console/backend"
	"sluice/internal/conn"
	"sluice/internal/pace"
	"sluice/mail/bounce"
	"sluice/mail/dnsname"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/stream"
)

const (
	probeWait  = 2 * time.Second // for all probes of one test
	maxDomains = 20              // in one test
	// Servers limit a client's connections and messages per minute, and mail needs most of them.
	maxSessions, sessionSpan = 6, time.Minute
	// By default, fail2ban bans a host at its fifth refusal in ten minutes.
	maxRefusals, refusalSpan = 4, 10 * time.Minute
)

// Why a domain was not tested.
const (
	whyRefusals = "more failed tests could get this host banned there. Test again in ten minutes"
	whySessions = "more connections could exceed its rate limit. Test again in a minute"
	whyLate     = "the test ends after two seconds"
)

// A probe asks one server for one mailbox.
type probe struct {
	server, domain string
	local          string        // "": the postmaster
	route          *policy.Route // it has no other server
	spares         int           // how many of maxRefusals it leaves for other tests
}

func (p probe) recipient() policy.Mailbox {
	to := policy.Mailbox{Local: cmp.Or(p.local, "postmaster"), Domain: p.domain}
	if strings.HasPrefix(p.domain, dnsname.AnyLabel) {
		to.Domain = "" // every server takes that (RFC 5321 section 4.5.1)
	}
	return to
}

// A probeReply is what a server has said to a probe.
type probeReply struct {
	wire.Reply
	domain string
	local  string
	tls    policy.TLSMode
	at     time.Time
}

// probeHistory has what tests have lately cost each server.
type probeHistory struct {
	offers singleflight.Group // probes for known mailboxes that are under way

	mu       sync.Mutex
	of       map[string][]probeReply // of the last refusalSpan, in order
	sessions map[string]int          // of the last sessionSpan
}

// takeSession counts a new session for a probe. It returns false if the server has had its share.
func (m *probeHistory) takeSession(p probe) bool {
	server := p.server
	if p.route.MX {
		server = "MX" // many domains may have the same one
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.sessions[server] >= maxSessions {
		return false
	}
	if m.sessions == nil {
		m.sessions = map[string]int{}
	}
	m.sessions[server]++
	time.AfterFunc(sessionSpan, func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.sessions[server]--
		if m.sessions[server] == 0 {
			delete(m.sessions, server)
		}
	})
	return true
}

// listRecent returns a copy of a server's replies.
func (m *probeHistory) listRecent(server string) []probeReply {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.of[server])
}

func (m *probeHistory) add(p probe, r wire.Reply) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.of == nil {
		m.of = map[string][]probeReply{}
	}
	m.of[p.server] = append(m.of[p.server], probeReply{r, p.domain, p.local, p.route.TLS, time.Now()})
	server := p.server // the timer must not keep the route
	time.AfterFunc(refusalSpan, func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.of[server] = m.of[server][1:]
		if len(m.of[server]) == 0 {
			delete(m.of, server)
		}
	})
}

// countRefusals counts the replies that a server may hold against this host.
func countRefusals(replies []probeReply) (n int) {
	for _, r := range replies {
		if r.Class() != 2 {
			n++
		}
	}
	return n
}

// ask sends a probe, and remembers the reply.
func (s *Site) ask(ctx context.Context, p probe, series *stream.Inquiry) wire.Reply {
	r := s.Parts.Server.Ask(ctx, p.route, p.recipient(), series)
	if !isUnanswered(r) {
		s.probed.add(p, r)
	}
	return r
}

// isUnanswered reports whether a reply is our own, and so says nothing about a domain.
func isUnanswered(r wire.Reply) bool {
	return slices.Contains([]wire.Reply{wire.ReplyUnreachable, wire.ReplyUnconfirmed, wire.ReplyBusy, wire.ReplyInsecure}, r)
}

// askSparingly is ask within the limits. If there is no reply, it says why. It does not ask again for a missing
// postmaster, nor for a reply that has come since the test began.
func (s *Site) askSparingly(ctx context.Context, series *stream.Inquiry, p probe, began time.Time) (r wire.Reply, whyNot string) {
	recent := s.probed.listRecent(p.server)
	for _, old := range slices.Backward(recent) {
		isMissing := old.Class() == 5 && bounce.AcceptsDomain(old.Reply)
		if old.domain == p.domain && old.local == p.local && old.tls == p.route.TLS && (old.at.After(began) || isMissing) {
			return old.Reply, ""
		}
	}
	if countRefusals(recent)+p.spares >= maxRefusals {
		return r, whyRefusals
	}
	isOpen := series.IsOpenFor(p.route)
	if !isOpen && !s.probed.takeSession(p) {
		return r, whySessions
	}
	switch r = s.ask(ctx, p, series); {
	case ctx.Err() != nil:
		return r, whyLate
	case isOpen && (r.Code == 452 || isUnanswered(r)):
		return r, "it takes no more recipients at once"
	}
	return r, ""
}

// limitProbes cancels a context after probeWait. A deadline would mark a slow server as silent, and mail would avoid it.
func limitProbes(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	time.AfterFunc(pace.Limit(probeWait), cancel)
	return ctx, cancel
}

// TestDomains implements backend.Readiness. It asks the servers side by side, so that a slow one hides no other.
func (s *Site) TestDomains(ctx context.Context, t backend.DomainTest) []string {
	ctx, cancel := limitProbes(ctx)
	defer cancel()
	byServer, leftOut := s.planProbes(t)
	found := make([][]string, len(byServer))
	var asking []*conn.Errand // a panic in one must end only the request
	for i, server := range slices.Sorted(maps.Keys(byServer)) {
		name := "A mail server"
		if t.NamesServers {
			name = server
		}
		asking = append(asking, conn.Aside(func() { found[i] = s.probeServer(ctx, name, byServer[server], t.Began) }))
	}
	for _, one := range asking {
		one.Wait()
	}
	return append(slices.Concat(found...), leftOut...)
}

// planProbes returns the probes of a test, and sentences about the domains that have none.
func (s *Site) planProbes(t backend.DomainTest) (byServer map[string][]probe, leftOut []string) {
	state, byServer := s.State(), map[string][]probe{}
	var domains []string
	for _, owner := range t.Owners {
		domains = append(domains, s.routedDomains(state, owner)...)
	}
	slices.Sort(domains)
	domains = slices.Compact(domains)
	for i, domain := range domains {
		add := func(server string, route *policy.Route) {
			byServer[server] = append(byServer[server], probe{server: server, domain: domain, route: route})
		}
		switch route := state.Setup.Policy.Route(domain); {
		case i >= maxDomains:
			return byServer, append(leftOut, "Not tested, as there are too many domains: "+nameFirst(domain, len(domains)-i)+".")
		case strings.HasPrefix(domain, dnsname.AnyLabel):
			leftOut = []string{"Wildcard domains were not tested."}
		case t.Servers != nil && !slices.Contains(t.Owners, domain) && len(s.book.Of(domain, settings.Servers)) > 0: // it keeps its own
		case t.Servers != nil:
			for _, server := range t.Servers {
				add(server, routeToTyped(route, s.fileRoute(state, domain), backend.ServerTest{Server: server, Inside: t.Inside, TLS: t.TLS}))
			}
		default:
			for _, p := range listProbes(route, domain) {
				add(p.server, p.route)
			}
		}
	}
	return byServer, leftOut
}

// listProbes returns the probes for a domain's postmaster at each server of its route, or the one at its MX.
func listProbes(route *policy.Route, domain string) (all []probe) {
	if route.MX {
		return []probe{{server: "The MX of " + domain, domain: domain, route: route}}
	}
	for _, server := range route.Servers {
		one := *route
		one.Servers = []policy.Server{server}
		all = append(all, probe{server: server.Address, domain: domain, route: &one})
	}
	return all
}

// probeServer sends one server its probes, and returns the warnings.
func (s *Site) probeServer(ctx context.Context, name string, probes []probe, began time.Time) (warnings []string) {
	var series stream.Inquiry
	defer series.Close()
	say := func(format string, args ...any) { warnings = append(warnings, name+" "+fmt.Sprintf(format, args...)) }
	for i, p := range probes {
		switch r, whyNot := s.askSparingly(ctx, &series, p, began); {
		case whyNot != "":
			say("was not tested for %s: %s.", nameFirst(p.domain, len(probes)-i), whyNot)
			return warnings
		case isUnanswered(r):
			say("cannot be asked about %s: %s. It gets no mail while that lasts.", nameFirst(p.domain, len(probes)-i), quoteReply(r))
			return warnings
		case r.Class() == 2:
		case bounce.AcceptsDomain(r):
			say("answers postmaster@%s with %s. Perhaps only that mailbox is missing: send a message to a real one to find out.", p.domain, quoteReply(r))
		case r.Class() == 5:
			say("refuses postmaster@%s with %s. Expect this domain’s mail to bounce there until the server accepts it.", p.domain, quoteReply(r))
		default:
			say("defers postmaster@%s with %s. Expect this domain’s mail to wait until the server accepts it.", p.domain, quoteReply(r))
		}
	}
	return warnings
}

func quoteReply(r wire.Reply) string {
	return "“" + wire.OneLine(bounce.FormatReply(r), maxCause) + "”"
}

// nameFirst names the first of count domains.
func nameFirst(domain string, count int) string {
	if count > 1 {
		return fmt.Sprintf("%s and %d more", domain, count-1)
	}
	return domain
}
