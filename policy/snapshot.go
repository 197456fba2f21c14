package policy

// A Snapshot holds an operator's whole policy. It never changes. The zero Snapshot has no routes
// and no rules.
type Snapshot struct {
	routes  []*Route
	byName  map[string]*Route
	domains table[Route]
	contact string

	incomplete bool
	relay      relaying

	global    *Scope // nil in the zero Snapshot
	scopes    table[Scope]
	mailboxes map[string]*Scope // by Mailbox.AppendTo
	aliases   map[string]*alias // the same

	tenantPlaces  map[string]*place    // by name; "": the installation
	domainPlaces  table[place]         // with the keys of scopes
	mailboxPlaces map[string]*place    // by Mailbox.AppendTo
	aliasesTo     map[string][]Mailbox // by the next alias or the mailbox of their way, the same

	people      People                     // nil: nobody has decided anything
	releaseWord func(tenant string) string // nil: there is none
}

// Route returns the route for a recipient domain, or nil: that of the exact pattern, else of the
// longest subdomain pattern, else of "*". Case and a final dot are ignored, A-labels equal their
// U-labels, and address literals match as written. The empty domain (a bare Postmaster) has no
// route.
func (s *Snapshot) Route(domain string) *Route { return s.domains.find(domain) }

// Routes returns every route, in configuration order. The slice must not be
// changed.
func (s *Snapshot) Routes() []*Route { return s.routes }

// RouteNamed returns the route of that name, or nil. That of the vault is not among Routes.
func (s *Snapshot) RouteNamed(name string) *Route { return s.byName[name] }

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
	return s.global != nil && s.global.soft || rt != nil && rt.Soft || sc != nil && sc.soft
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
	b := builder{
		Snapshot: &Snapshot{
			byName:    make(map[string]*Route, len(settings.Routes)),
			domains:   make(table[Route]),
			scopes:    make(table[Scope]),
			mailboxes: make(map[string]*Scope),
			aliases:   make(map[string]*alias),
			contact:   settings.Contact,
			people:    settings.People, releaseWord: settings.ReleaseWord,

			tenantPlaces:  make(map[string]*place),
			domainPlaces:  make(table[place]),
			mailboxPlaces: make(map[string]*place),
			aliasesTo:     make(map[string][]Mailbox),
		},
		edits:    settings.Edits,
		live:     settings.Live,
		seen:     make(map[string]string),
		tenants:  make(map[string]*owner),
		owners:   make(table[owner]),
		levels:   make(table[domainLevel]),
		interned: make(map[string]*Scope),
		opaques:  make(map[string]*Opaque),
		programs: make(map[string]compiled),
	}
	b.addVault(&settings)
	for i := range settings.Routes {
		b.addRoute(index("routes", i), settings.Routes[i])
	}
	b.addScopes(&settings)
	b.addRelay(&settings.Relay)
	b.incomplete = settings.Incomplete
	if len(b.errors) > 0 {
		return nil, b.errors
	}
	return b.Snapshot, nil
}
