package linklist

import (
	"cmp"
	"context"
	"iter"
	"slices"
	"strings"

	"sluice/filter"
	"sluice/filter/sites"
	"sluice/mail/dnsname"
	"sluice/policy"
	"sluice/policy/catalog"
)

const ruleListed = "links.listed"

// Rules are the module's rules.
var Rules = catalog.Export[filter.Rules](catalog.LinkLists)

// A Module compares the links that package links finds with the lists.
type Module struct {
	Lists *Set
	// Sites are the known shared hosts. Nil: sites.Default.
	Sites *sites.List
	// IsOwn reports whether a domain is one of a tenant's now, or the installation's own name.
	IsOwn func(tenant, domain string) bool
}

func (Module) Name() string { return "linklists" }

func (m Module) Open(s *filter.Session, e *filter.Envelope, ch *filter.Channel) filter.Scanner {
	m.Sites = cmp.Or(m.Sites, sites.Default())
	sc := &scanner{Module: m, channel: ch}
	if s.Provenance.Direction == policy.Incoming {
		sc.recipients = e.Recipients
	}
	if len(e.Recipients) > 0 && e.Recipients[0].Scope != nil {
		sc.tenant = e.Recipients[0].Scope.Tenant
	}
	filter.Links.Subscribe(ch, sc.check)
	return sc
}

// A scanner checks the links of one message. It publishes at once, so that the finding counts at the window too.
type scanner struct {
	Module
	channel    *filter.Channel
	recipients []filter.Recipient // ours: a route for "*" does not name their domains
	tenant     string             // of the recipients or, for outgoing mail, of the sender
	found      bool
}

var _ filter.Ready = (*scanner)(nil)

func (*scanner) Write([]byte)                 {}
func (*scanner) IsReady() bool                { return true }
func (*scanner) Finish(context.Context) error { return nil }
func (*scanner) Close()                       {}

func (s *scanner) check(link filter.Link) {
	if s.found {
		return
	}
	a, ok := parseAddress(link.URL)
	if !ok {
		return
	}
	for _, l := range s.Lists.all() {
		e := l.state.Load().edition
		if e == nil {
			continue
		}
		if kind := s.match(e, a, link.Domain); kind != "" && !s.isSpared(l, a.host, link.Domain) {
			s.found = true
			s.channel.Publish(Rules.Finding(ruleListed, l.Name+" "+kind))
			return
		}
	}
}

// match returns "url" or "host" if an entry of that kind counts for a link, or else "". Hashes are asked first: they
// rarely match, and cost less than isShared.
func (s *scanner) match(e *edition, a address, domain string) string {
	// The front page of a shared host is that host, and there the query often says whose page it is.
	if e.has(a.hash()) && (a.path != "/" || a.query != "" || !sites.IsSharedHost(s.Sites, a.host, domain)) {
		return "url"
	}
	if a.query != "" && e.has(address{host: a.host, port: a.port, path: a.path}.hash()) && !sites.IsSharedHost(s.Sites, a.host, domain) {
		return "url"
	}
	for listed := range climb(a.host, domain) {
		if !e.has(address{host: listed}.hash()) {
			continue
		}
		for name := range climb(a.host, listed) {
			if sites.IsSharedHost(s.Sites, name, domain) {
				return ""
			}
		}
		return "host"
	}
	return ""
}

// isSpared reports whether a host is in one of the tenant's domains, or in one that the operator has excepted from a list.
func (s *scanner) isSpared(l *list, host, domain string) bool {
	for name := range climb(host, "") {
		if slices.Contains(l.Except, name) {
			return true
		}
	}
	for name := range climb(host, domain) {
		if s.IsOwn(s.tenant, name) || slices.ContainsFunc(s.recipients, func(r filter.Recipient) bool { return dnsname.Fold(r.To.Domain()) == name }) {
			return true
		}
	}
	return false
}

// climb returns a host and the domains above it, up to top.
func climb(host, top string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for name := host; name != "" && yield(name) && name != top; {
			_, name, _ = strings.Cut(name, ".")
		}
	}
}
