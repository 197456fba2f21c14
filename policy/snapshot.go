package policy

// A Snapshot holds an operator's whole policy. It never changes. The zero Snapshot has no routes
// and no rules.
type Snapshot struct {
	routes  *routeList
	byName  table[*Route]
	domains table[*Route]
	targets table[*Route] // by name: the routes that Scopes point to
	contact string

	incomplete bool
	softened   bool       // by WithRuntime
	live       *LiveLists // that the Scopes have
	relay      relaying

	global      *Scope // nil in the zero Snapshot
	top         *Scope // the same before it was interned, for laying tenants over it
	topPlace    *place
	tenants     table[*owner] // by name
	tenantNames *nameList
	owners      table[*owner] // by domain pattern
	levels      table[*domainLevel]
	zones       table[*zone]       // with the keys of owners and of levels
	opaques     map[string]*Opaque // by name

	hasGroups bool      // some tenant has groups, or had them
	topGroups *groupSet // for domains without a tenant; nil: none

	mailboxes     table[*Scope]    // by Mailbox.AppendTo
	mailboxPlaces table[*place]    // the same
	aliases       table[*alias]    // the same
	residents     table[*resident] // by domain

	hasAliasDomains bool            // some domain is an alias, or was one
	staff           map[string]bool // by Mailbox.AppendTo

	people      People                     // nil: nobody has decided anything
	releaseWord func(tenant string) string // nil: there is none
}

// Route returns the route for a recipient domain, or nil: that of the exact pattern, else of the
// longest subdomain pattern, else of "*". Case and a final dot are ignored, A-labels equal their
// U-labels, and address literals match as written. The empty domain (a bare Postmaster) has no
// route.
func (s *Snapshot) Route(domain string) *Route { return s.domains.find(domain) }

// Routes returns every route, in configuration order; those that WithTenants has added come last.
// The slice must not be changed.
func (s *Snapshot) Routes() []*Route { return s.routes.all() }

// RouteNamed returns the route of that name, or nil. That of the vault is not among Routes.
func (s *Snapshot) RouteNamed(name string) *Route { return s.byName.get(name) }

// Shadow reports whether mail for recipients of sc on rt (nil: not known yet) is in shadow
// mode. Then modules cannot refuse it at CONNECT, HELO, MAIL or RCPT either.
func (s *Snapshot) Shadow(rt *Route, sc *Scope) bool {
	if sc.Outgoing() != nil { // it inherits nothing from the settings for incoming mail
		return sc.shadow
	}
	return s.global != nil && s.global.shadow || rt != nil && rt.Shadow || sc != nil && sc.shadow
}

// Soft reports whether our 5xx becomes a 4xx in mail for recipients of sc on rt (nil: not known
// yet).
func (s *Snapshot) Soft(rt *Route, sc *Scope) bool {
	if sc.Outgoing() != nil {
		return sc.soft
	}
	return s.softened || s.global != nil && s.global.soft || rt != nil && rt.Soft || sc != nil && sc.soft
}

// Incomplete reports whether people's changes may be missing. Then no refusal is final: they may
// have an alias, another server or an allow list for the mail. s can be nil.
func (s *Snapshot) Incomplete() bool { return s != nil && s.incomplete }

// Contact returns the contact for refused senders, or "": the recipients', else the route's,
// else the installation's.
func (s *Snapshot) Contact(rt *Route, sc *Scope) string {
	switch {
	case sc != nil && sc.contact != "":
		return sc.contact
	case rt != nil && rt.Contact != "":
		return rt.Contact
	}
	return s.contact
}

// New returns a Snapshot of settings. The error is of type Errors and names all that is wrong.
func New(settings Settings) (*Snapshot, error) {
	b := newBuilder(&Snapshot{
		contact: settings.Contact, people: settings.People, releaseWord: settings.ReleaseWord, opaques: map[string]*Opaque{},
	}, settings.Edits)
	b.live = settings.Live
	named := 0 // routes that name a tenant, who needs no entry in Tenants
	for i := range settings.Routes {
		if settings.Routes[i].Tenant != "" {
			named++
		}
	}
	b.reserve(len(settings.Routes), max(named, len(settings.Tenants)))
	b.addVault(&settings)
	for i := range settings.Routes {
		b.addRoute(index("routes", i), settings.Routes[i])
	}
	b.Snapshot.routes = newRouteList(b.routes)
	b.layTop(&settings.Level)
	b.addScopes(&settings)
	b.addStaff(settings.Staff)
	b.addPostmasters()
	b.sortTenants()
	b.addRelay(&settings.Relay)
	b.incomplete = settings.Incomplete
	if len(b.errors) > 0 {
		return nil, b.errors
	}
	return b.Snapshot, nil
}

// WithRuntime returns s with the parts of settings that a running program adds to those of a file:
// People, ReleaseWord, Relay, Incomplete and Soft. It cannot take back a Soft that New was given. Its
// time does not depend on the number of tenants. The error is of type Errors, or it is ErrShared if s
// was made with another Live.
func (s *Snapshot) WithRuntime(settings *Settings) (*Snapshot, error) {
	if s.top == nil || s.live != settings.Live {
		return nil, ErrShared
	}
	b := newBuilder(s.fork(), nil)
	b.people, b.releaseWord, b.relay = settings.People, settings.ReleaseWord, relaying{}
	b.incomplete, b.softened = settings.Incomplete, settings.Soft
	b.addRelay(&settings.Relay)
	if len(b.errors) > 0 {
		return nil, b.errors
	}
	return b.Snapshot, nil
}
