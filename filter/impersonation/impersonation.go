// Package impersonation finds mail that poses as the recipient's own people: From shows a protected name
// with another address, or its domain looks like one of the tenant's.
//
//	header          From (from.go) --> each recipient's names and domains (prepared.go) --> findings
//	DMARC, sender   a name with its own address --> a finding if that address is forged
//
// Package lookalike compares. Nothing is looked up, and nothing is remembered about senders.
package impersonation

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"

	"sluice/filter"
	"sluice/filter/sender"
	"sluice/filter/sites"
	"sluice/mail/dkim"
	"sluice/mail/dnsname"
	"sluice/mail/lookalike"
	"sluice/policy"
	"sluice/policy/catalog"
	"sluice/stream/mime"
)

const (
	ruleName   = "protected.name"
	ruleDomain = "protected.domain"
)

// Rules of the module.
var Rules = catalog.Export[filter.Rules](catalog.Protected)

// A Module compares From with the recipients' names and domains. It serves all sessions at once, and
// needs filter.Content in the chain.
type Module struct {
	Sites *sites.List // has the brands; nil: sites.Default

	names   cache[policy.ProtectedName, name]
	domains cache[string, lookalike.Domain]
	last    atomic.Pointer[recipientDomain]
}

// A recipientDomain is a recipient's domain, as written and prepared.
type recipientDomain struct {
	written string
	lookalike.Domain
}

// prepareRecipient prepares a recipient's domain for comparing. It is mostly the same as the last one.
func (m *Module) prepareRecipient(domain string) *lookalike.Domain {
	last := m.last.Load()
	if last == nil || last.written != domain {
		domain = strings.Clone(domain) // not the whole address
		last = &recipientDomain{domain, lookalike.NewDomain(dkim.Domain(domain))}
		m.last.Store(last)
	}
	return &last.Domain
}

var (
	_ filter.ContentModule = (*Module)(nil)
	_ filter.FieldScanner  = (*scanner)(nil)
)

// New returns a module. Its settings are those in each recipient's Scope.
func New() *Module {
	return &Module{names: newCache(newName, countNameOctets), domains: newCache(lookalike.NewDomain, countDomainOctets)}
}

func (*Module) Name() string { return "protected" }

// Entry returns the module's entry in a chain. Its failures do not hold up mail.
func (m *Module) Entry() filter.Entry { return filter.Entry{Module: m, OnFailure: policy.Open} }

// Open returns the scanner for one message, or nil if it has no recipients.
func (m *Module) Open(_ *filter.Session, e *filter.Envelope, ch *filter.Channel) filter.Scanner {
	if len(e.Recipients) == 0 {
		return nil
	}
	s := &scanner{module: m, channel: ch, to: e.Recipients, found: make([]found, len(e.Recipients))}
	s.from.Follow(ch)
	if slices.ContainsFunc(s.to, func(r filter.Recipient) bool { return len(r.Scope.ProtectedNames()) > 0 }) {
		s.hasNames = true
		filter.Identities.Subscribe(ch, s.noteIdentity)
		sender.Found.Subscribe(ch, s.judgeOwner)
	}
	return s
}

// A scanner reads the From fields of one message.
type scanner struct {
	module   *Module
	channel  *filter.Channel
	to       []filter.Recipient
	found    []found // for each of to
	hasNames bool
	from     sender.Reader
	service  service
	denying  string // the domain whose SPF record denies the client
}

// found is what is known for one recipient.
type found struct {
	name, domain bool // the finding is published
	owner        bool // From has a protected name with its own address
	served       bool // or with a service's, and its own in Reply-To
}

// Field publishes findings at once, so that a message larger than its window can still be tagged.
func (s *scanner) Field(p *filter.Part, f mime.Field) {
	if s.hasNames && p.Parent == nil {
		s.service.addField(f)
	}
	field := s.from.Take(p, f)
	if field == nil {
		return
	}
	from := newFrom(field, s.from.IsLong())
	switch {
	case !s.hasNames:
	case s.service.addresses == nil && s.module.isService(&from):
		s.service.words, s.service.addresses = from.readWords(), from.addresses
	default:
		s.judgeNames(from.readWords(), from.addresses, nil)
	}
	for _, domain := range from.domains {
		s.judgeDomain(domain)
	}
}

func (s *scanner) judgeNames(words, addresses, replyTo []string) {
	var last *policy.Scope
	var use usage
	s.publish(ruleName, func(i int) string {
		if sc := s.to[i].Scope; i == 0 || sc != last {
			names := s.module.names.get(s.to[i].Tenant(), sc.ProtectedNames())
			last, use = sc, findUsage(names, words, addresses)
			if use == byOther && replyTo != nil && findUsage(names, words, replyTo) == byOwner {
				use = byService
			}
		}
		f := &s.found[i]
		f.served = f.served || use == byService
		f.owner = f.owner || use == byOwner
		if use != byOther || f.name {
			return ""
		}
		f.name = true
		return "another address"
	})
}

// noteIdentity judges the owner's address as soon as DMARC fails, whatever its policy: many mailbox
// providers have p=none. A result has a Reason if the failure is harmless, as for an automatic reply.
func (s *scanner) noteIdentity(i filter.Identity) {
	switch {
	case i.Method == "dmarc" && i.Result == "fail" && i.Reason == "":
		s.publishForged()
	case i.Method == "spf" && (i.Result == "fail" || i.Result == "softfail"):
		s.denying = i.Domain
	}
}

// judgeOwner judges the owner's address when all is known.
func (s *scanner) judgeOwner(who sender.Sender) {
	s.endHeader()
	s.publish(ruleName, func(i int) string {
		f := &s.found[i]
		if !f.served || f.name || who.Name != "" {
			return ""
		}
		f.name = true
		return "another address"
	})
	if who.Forged || who.Name == "" && s.denying != "" && strings.HasSuffix(who.Author, "@"+s.denying) {
		s.publishForged()
	}
}

// publishForged publishes that the address which has a right to a name is forged.
func (s *scanner) publishForged() {
	s.publish(ruleName, func(i int) string {
		f := &s.found[i]
		if !f.owner || f.name {
			return ""
		}
		f.name = true
		return "a forged address"
	})
}

func (s *scanner) judgeDomain(domain string) {
	author, how := lookalike.NewDomain(domain), ""
	s.publish(ruleDomain, func(i int) string {
		r := &s.to[i]
		if i == 0 || r.Scope != s.to[i-1].Scope || r.To.Domain() != s.to[i-1].To.Domain() {
			how = s.module.compareDomain(domain, &author, r)
		}
		if how == "" || s.found[i].domain {
			return ""
		}
		s.found[i].domain = true
		return how
	})
}

// mostCompared is the largest number of a tenant's domains with which a sender is compared: 100. More belong to a hoster's
// customers, who have nothing to do with each other.
const mostCompared = 100

// compareDomain returns how an author's domain looks like one that is protected for a recipient, or "".
func (m *Module) compareDomain(domain string, author *lookalike.Domain, r *filter.Recipient) string {
	own, to := r.Scope.TenantDomains(), m.prepareRecipient(r.To.Domain())
	if len(own) <= mostCompared {
		return findImitation(author, m.domains.get(r.Tenant(), own), to)
	}
	if _, isOwn := dnsname.FindNearest(domain, func(name string) (int, bool) { return slices.BinarySearch(own, name) }); isOwn {
		return ""
	}
	return author.Imitates(to)
}

// publish publishes a rule about each recipient for whom detail, which is called for all in turn, is
// not empty. If it is the same for all, the finding is about the message, and so counts in a
// provisional decision.
func (s *scanner) publish(rule string, detail func(recipient int) string) {
	details := make([]string, len(s.to))
	same := true
	for i := range details {
		details[i] = detail(i)
		same = same && details[i] == details[0]
	}
	for i, d := range details {
		switch {
		case d == "":
		case same:
			s.channel.Publish(Rules.Finding(rule, d))
			return
		default:
			s.channel.PublishAbout(i, Rules.Finding(rule, d))
		}
	}
}

func (*scanner) IsReady() bool                  { return true }
func (s *scanner) Finish(context.Context) error { s.endHeader(); return nil }
func (*scanner) Write([]byte)                   {}
func (s *scanner) OpenPart(*filter.Part)        { s.endHeader() }
func (*scanner) PartData(*filter.Part, []byte)  {}
func (*scanner) ClosePart(*filter.Part)         {}
func (*scanner) Close()                         {}
