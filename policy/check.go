package policy

import (
	"net"
	"slices"
	"strconv"
	"strings"
)

// A builder fills a Snapshot and collects errors for the settings that cannot be used.
type builder struct {
	*Snapshot
	errors Errors
	seen   map[string]string // path of each domain pattern so far
	edits  map[string]func(*Level)

	// These have only what this builder has added.
	routes      []*Route
	newTenants  []*owner
	patterns    []string            // of tenants and routes
	leveled     []string            // the patterns with settings
	interned    map[string]*Scope   // by id
	programs    map[string]compiled // by text
	aliasOrder  []*alias            // for a fixed order of errors
	postmasters []Mailbox           // addresses that every sender can reach, see addPostmasters
	newContact  bool
	newGroups   []*groupSet
	laidGroups  map[memberKey]*Scope
	changeable  map[*resident]bool
}

func newBuilder(s *Snapshot, edits map[string]func(*Level)) *builder {
	return &builder{
		Snapshot: s, edits: edits, seen: map[string]string{}, interned: map[string]*Scope{},
		programs: map[string]compiled{}, changeable: map[*resident]bool{}, laidGroups: map[memberKey]*Scope{},
	}
}

// reserve makes room in a new Snapshot for routes and tenants with one domain each.
func (b *builder) reserve(routes, tenants int) {
	b.byName.reserve(routes)
	b.domains.reserve(routes)
	b.tenants.reserve(tenants)
	b.owners.reserve(tenants)
	b.zones.reserve(tenants)
	b.seen, b.routes = make(map[string]string, routes), slices.Grow(b.routes, routes)
	b.newTenants, b.patterns = slices.Grow(b.newTenants, tenants), slices.Grow(b.patterns, routes+tenants)
}

// target returns the route that a setting names, or nil.
func (b *builder) target(name string) *Route {
	rt := b.byName.get(name)
	b.targets.set(name, rt)
	return rt
}

func (b *builder) fail(path, problem string) {
	b.errors = append(b.errors, &Error{Path: path, Problem: problem})
}

func (b *builder) addRoute(path string, rt Route) {
	route := &rt
	rt.Domains = slices.Clone(rt.Domains)
	rt.Servers = slices.Clone(rt.Servers)
	rt.Pins = slices.Clone(rt.Pins)
	if rt.Name == "" && len(rt.Domains) > 0 {
		rt.Name = rt.Domains[0]
	}
	switch {
	case rt.Name == "":
		b.fail(path, "needs domains, or a name by which rules send mail to it")
	case b.byName.get(rt.Name).IsVault():
		b.fail(path+".name", `with a vault, "vault" means the vault: give this route another name`)
	case b.byName.get(rt.Name) != nil:
		b.fail(path+".name", "another route has this name")
	default:
		b.byName.set(rt.Name, route)
	}
	for i, text := range rt.Domains {
		b.addDomain(index(path+".domains", i), text, route)
	}
	if !rt.Recipient.IsNull() && len(rt.Domains) > 0 {
		b.fail(path+".recipient", "only for a route without domains; give the quarantine a route of its own, which may have the same servers")
	}
	b.checkServers(path, route)
	b.checkSession(path, route)
	b.routes = append(b.routes, route)
}

func (b *builder) addDomain(path, text string, rt *Route) {
	pattern, problem := parsePattern(text)
	if problem == "" && b.seen[pattern] != "" {
		problem = "the same domain as " + b.seen[pattern]
	}
	if problem == "" && pattern == anyDomain && rt.MX {
		problem = `"*" with mx would relay for everybody (open relay)`
	}
	if problem != "" {
		b.fail(path, problem)
		return
	}
	b.seen[pattern] = path
	b.domains.set(pattern, rt)
	b.patterns = append(b.patterns, pattern)
}

func (b *builder) checkServers(path string, rt *Route) {
	switch {
	case rt.MX && len(rt.Servers) > 0:
		b.fail(path+".mx", "servers are given as well")
	case rt.MX && rt.Protocol == LMTP:
		b.fail(path+".protocol", "servers found by MX speak SMTP (RFC 2033 section 5)")
	case !rt.MX && len(rt.Servers) == 0:
		b.fail(path, "needs servers, or mx")
	}
	for i := range rt.Servers {
		b.checkServer(index(path+".servers", i), &rt.Servers[i])
	}
}

func (b *builder) checkServer(path string, s *Server) {
	host, port, err := net.SplitHostPort(s.Address)
	n, portErr := strconv.ParseUint(port, 10, 16)
	if err != nil || host == "" || portErr != nil || n == 0 {
		b.fail(path+".address", "not host:port")
	}
	if s.Weight == 0 {
		s.Weight = 1
	}
	if s.MaxConnections == 0 {
		s.MaxConnections = DefaultMaxConnections
	}
	if s.Priority < 0 {
		b.fail(path+".priority", "below 0")
	}
	if s.Weight < 0 {
		b.fail(path+".weight", "below 1")
	}
	if s.MaxConnections < 0 {
		b.fail(path+".max_connections", "below 1")
	}
}

// checkSession checks a route's TLS, login, contact and largest message.
func (b *builder) checkSession(path string, rt *Route) {
	if rt.TLS == TLSPin && len(rt.Pins) == 0 {
		b.fail(path+".pins", "tls: pin needs at least one")
	}
	if rt.TLS != TLSPin && len(rt.Pins) > 0 {
		b.fail(path+".pins", "only used with tls: pin")
	}
	if rt.ClientCert != nil && rt.TLS == TLSNone && !rt.ImplicitTLS {
		b.fail(path+".client_cert", "only used with TLS")
	}
	if rt.Username == "" && rt.Password != "" {
		b.fail(path+".auth", "a password without a username")
	}
	if rt.Username != "" && rt.TLS == TLSNone {
		b.fail(path+".auth", "a password is never sent without TLS")
	}
	b.addContact(path+".contact", rt.Contact)
	if rt.MaxMessage < 0 {
		b.fail(path+".max_message", "below 0")
	}
}

// checkWords checks a text for senders. Replies are ASCII unless both sides support
// SMTPUTF8 (RFC 6531 section 3.5), which is not known beforehand. A line feed makes a
// reply of several lines.
func (b *builder) checkWords(path, text string) {
	if strings.ContainsFunc(text, func(r rune) bool { return r != '\n' && (r < ' ' || r > '~') }) {
		b.fail(path, "must be plain ASCII: it stands in SMTP replies")
	}
}
