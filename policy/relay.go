package policy

import (
	"crypto/sha256"
	"crypto/subtle"
	"net/netip"
	"slices"
	"strings"
)

// OutgoingRoute stands for the route in the log and in the console if mail is outgoing, as each of its
// domains may have another.
const OutgoingRoute = "(outgoing)"

// RelaySettings say who may send outgoing mail, and which way it takes.
type RelaySettings struct {
	Clients []RelayClient
	// Added has further clients; nil: none.
	Added AddedClients
	// Routes are for all domains that Settings.Routes do not name. One with a Tenant is only for the
	// mail of that tenant.
	Routes []Route
}

// A RelayClient is a mail server that may send mail to any domain. It must give every proof that is
// set: one of the Networks, the Password, the field.
type RelayClient struct {
	Name     string // for the log, and the user name for Password
	Tenant   string // "": it sends for the routes' domains that have no tenant
	Networks []netip.Prefix
	Password string
	// FieldName and FieldValue are a header field that each message must have exactly once.
	FieldName, FieldValue string
}

// Accepts reports whether a client at peer has an address that c allows. peer is invalid if nobody
// knows it.
func (c *RelayClient) Accepts(peer netip.Addr) bool {
	peer = peer.Unmap().WithZone("")
	return len(c.Networks) == 0 || slices.ContainsFunc(c.Networks, func(p netip.Prefix) bool { return p.Contains(peer) })
}

// SameSecret reports whether given equals secret, which must not be empty, in a time that reveals
// nothing about it.
func SameSecret(given, secret string) bool {
	a, b := sha256.Sum256([]byte(given)), sha256.Sum256([]byte(secret))
	return subtle.ConstantTimeCompare(a[:], b[:]) == 1 && secret != ""
}

// relaying is what a Snapshot knows of outgoing mail.
type relaying struct {
	clients  []*RelayClient
	names    map[string]bool // of clients
	senders  map[string]bool // the tenants of clients
	added    AddedClients
	routes   []*Route
	byTenant map[string]table[*Route] // "": for tenants without routes of their own
}

// RelayClients returns the clients in configuration order. The slice must not be changed.
func (s *Snapshot) RelayClients() []*RelayClient { return s.relay.clients }

// RelayRoutes returns the routes of outgoing mail, which are not among Routes. The slice must not be
// changed.
func (s *Snapshot) RelayRoutes() []*Route { return s.relay.routes }

// RelayRoute returns the route for a tenant's outgoing mail to a domain, or nil. The most exact
// pattern counts; between equal ones, the tenant's own route.
func (s *Snapshot) RelayRoute(tenant, domain string) *Route {
	routes, own := s.relay.byTenant[tenant]
	if !own {
		routes = s.relay.byTenant[""]
	}
	return routes.find(domain)
}

// HolderOf returns the tenant that may send as a domain. ours is false if no tenant and no route
// names the domain. Unlike in TenantOf, "*" names none.
func (s *Snapshot) HolderOf(domain string) (tenant string, ours bool) {
	if s.owners.findNamed(domain) == nil && s.domains.findNamed(domain) == nil {
		return "", false
	}
	return s.TenantOf(domain), true
}

// Receives reports whether mail for m is this installation's: m is an alias, or a route names its
// domain by more than "*".
func (s *Snapshot) Receives(m Mailbox) bool {
	return find(s.aliases, m) != nil || s.domains.findNamed(m.Domain) != nil
}

// addRelay adds clients and routes. Call it after addScopes.
func (b *builder) addRelay(settings *RelaySettings) {
	r := &b.relay
	r.names, r.senders, r.added = map[string]bool{}, map[string]bool{}, settings.Added
	for i, c := range settings.Clients {
		b.checkClient(index("relay.clients", i), &c, r.names[c.Name])
		r.clients, r.names[c.Name], r.senders[c.Tenant] = append(r.clients, &c), true, true
	}
	r.byTenant = map[string]table[*Route]{"": {}}
	for i, rt := range settings.Routes {
		b.addRelayRoute(index("relay.routes", i), &rt)
	}
	for tenant, own := range r.byTenant {
		for pattern, rt := range r.byTenant[""].all() {
			if own.get(pattern) == nil {
				own.set(pattern, rt)
			}
		}
		r.byTenant[tenant] = own
	}
}

// The shortest prefixes of a public network that is a client's only proof. Larger networks are shared
// by the customers of a provider.
const (
	widestClient4 = 24
	widestClient6 = 48
)

func (b *builder) checkClient(path string, c *RelayClient, nameTaken bool) {
	if c.Name == "" || strings.ContainsFunc(c.Name, func(r rune) bool { return r <= ' ' || r > '~' }) {
		b.fail(path+".name", "needs a name in ASCII, without spaces")
	}
	if nameTaken {
		b.fail(path+".name", "another client has this name")
	}
	b.checkRelayTenant(path+".tenant", c.Tenant)
	if c.FieldName != "" && strings.ContainsFunc(c.FieldName, func(r rune) bool { return r <= ' ' || r > '~' || r == ':' }) {
		b.fail(path+".field.name", "not the name of a header field")
	}
	if name := strings.ToLower(c.FieldName); slices.Contains(ordinaryFields, name) || strings.HasPrefix(name, "content-") {
		b.fail(path+".field.name", "this field would be removed from all outgoing mail; take a name of its own, such as X-Relay-Key")
	}
	if (c.FieldName == "") != (c.FieldValue == "") {
		b.fail(path+".field", "name and value belong together")
	}
	if strings.ContainsFunc(c.FieldValue, func(r rune) bool { return r <= ' ' || r > '~' }) {
		b.fail(path+".field.value", "must be ASCII without spaces, as servers may fold or encode anything else")
	}
	switch {
	case c.Password != "":
	case len(c.Networks) == 0 && c.FieldName != "":
		b.fail(path, "field needs networks or a password as well: recipients are accepted before the field is seen")
	case len(c.Networks) == 0:
		b.fail(path, "needs networks or a password; without a proof everybody could send (open relay)")
	case c.FieldName == "":
		for i, p := range c.Networks {
			if IsWide(p) {
				b.fail(index(path+".networks", i), "a public network wider than /24 or /48 is no proof by itself (open relay); add a password or a field")
			}
		}
	}
}

// privateRanges are the networks that only an operator's own hosts can connect from.
var privateRanges = []netip.Prefix{
	netip.MustParsePrefix("10.0.0.0/8"), netip.MustParsePrefix("100.64.0.0/10"), netip.MustParsePrefix("127.0.0.0/8"),
	netip.MustParsePrefix("169.254.0.0/16"), netip.MustParsePrefix("172.16.0.0/12"), netip.MustParsePrefix("192.168.0.0/16"),
	netip.MustParsePrefix("fc00::/7"), netip.MustParsePrefix("fe80::/10"),
}

// IsWide reports whether p has more public addresses than one customer has: more than a /24 or a /48.
func IsWide(p netip.Prefix) bool {
	if p.Bits() >= widestClient6 || p.Addr().Is4() && p.Bits() >= widestClient4 {
		return false
	}
	return !slices.ContainsFunc(privateRanges, func(r netip.Prefix) bool { return r.Bits() <= p.Bits() && r.Contains(p.Addr()) })
}

func (b *builder) checkRelayTenant(path, name string) {
	if name != "" && b.tenants.get(name) == nil {
		b.fail(path, "no tenant has this name")
	}
}

func (b *builder) addRelayRoute(path string, rt *Route) {
	r := &b.relay
	rt.Domains, rt.Servers, rt.Pins = slices.Clone(rt.Domains), slices.Clone(rt.Servers), slices.Clone(rt.Pins)
	if len(rt.Domains) == 0 {
		b.fail(path, "needs domains")
		return
	}
	if rt.Name == "" {
		rt.Name = "relay:" + strings.TrimPrefix(rt.Tenant+":", ":") + rt.Domains[0]
	} else if b.byName.get(rt.Name) != nil || slices.ContainsFunc(r.routes, func(other *Route) bool { return other.Name == rt.Name }) {
		b.fail(path+".name", "another route has this name")
	}
	b.checkRelayTenant(path+".tenant", rt.Tenant)
	own := r.byTenant[rt.Tenant]
	for i, text := range rt.Domains {
		pattern, problem := parsePattern(text)
		if problem == "" && own.get(pattern) != nil {
			problem = "an earlier route has the same domain for the same tenant"
		}
		if problem != "" {
			b.fail(index(path+".domains", i), problem)
			continue
		}
		own.set(pattern, rt)
	}
	r.byTenant[rt.Tenant] = own
	b.checkServers(path, rt)
	b.checkSession(path, rt)
	r.routes = append(r.routes, rt)
}

// ordinaryFields are header fields that mail needs, so none of them can be a client's proof.
var ordinaryFields = strings.Fields("from sender reply-to to cc subject date message-id in-reply-to references received mime-version dkim-signature")
