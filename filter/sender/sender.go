package sender

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"

	"sluice/filter"
	"sluice/filter/sites"
	"sluice/mail/dkim"
	"sluice/mail/dnsname"
	"sluice/mail/wire"
)

// A Sender is who sent a message. Author, Name, Other and List may be addresses: do not log them.
type Sender struct {
	// Author is the address in From, in lower case and with A-labels, or "" if there is not exactly
	// one. Anybody can write it.
	Author string
	// Name is the owner of From: its registered domain, a customer's name below that of a provider or, where
	// anybody gets an address, the address without its +detail. It is "" unless From is authenticated.
	Name string
	// Proof is what proves Name: "dkim", "spf" or "".
	Proof string
	// Other is another domain, or an address at a shared provider, that authenticates the message.
	// It is set only if Name is not.
	Other string
	// Forged reports that the message fails, although From's domain asks for quarantine or reject
	// by DMARC, or is a recipient's own.
	Forged bool
	// Client is the first hop that is not trusted (FirstHop), or else the session's address.
	Client netip.Addr
	// Outside reports that the message was authenticated, with whatever result, and did not begin in an exempt network.
	Outside bool
	// Freemail reports that Name is a mailbox of a provider.
	Freemail bool
	// List is the address of the mailing list that has sent the message, if its domain proves that, or else "".
	List string
	// Unvouched reports that List's word for From is not enough: that is ambiguous, or the recipients' own without proof.
	Unvouched bool

	// Role and For say who is behind Name, and Collective that he stands for several people: a list, or the
	// recipient's colleagues. They are set only in a Placing, and by Attribute.
	Role       Role
	For        string
	Collective bool
}

// Proven returns Name, or else Other: somebody who answers for the message, or "".
func (s Sender) Proven() string { return cmp.Or(s.Name, s.Other) }

// Facts are what is known about a message. Any of them may be missing.
type Facts struct {
	From       [][]byte // the value of each From field
	Read       *From    // in place of From, if that has been read already
	Envelope   *filter.Envelope
	Identities []filter.Identity
	Post       Post
	Signatures []*dkim.Signature // those that authenticate the message; only Post needs them
	Client     netip.Addr
	Sites      *sites.List // has the shared providers; nil: sites.Default
	// Shared reports whether anybody can get an address in a domain that Sites lacks. May be nil.
	Shared func(domain string) bool
}

func (f *Facts) sites() *sites.List {
	if f.Sites == nil {
		return sites.Default()
	}
	return f.Sites
}

// Identify returns the sender of a message.
func Identify(f Facts) Sender {
	if f.Read == nil {
		f.Read = ReadFrom(f.From)
	}
	s := f.identify(f.Read.local, f.Read.domain)
	s.List = f.findList()
	if s.List != "" {
		s.Unvouched = f.Read.isAmbiguous() || s.Name == "" && f.isOfTenant(f.Read.domain)
	}
	return s
}

// identify returns the sender of a message from local@domain. local is "" if it is not known.
func (f *Facts) identify(local, domain string) Sender {
	s := Sender{Client: f.Client}
	if local != "" {
		s.Author = local + "@" + domain
	}
	if proof := f.findProof(domain); proof != "" {
		s.Name = f.name(local, domain)
		if s.Name != "" {
			s.Proof, s.Freemail = proof, strings.Contains(s.Name, "@") && f.sites().Of(domain)&sites.Mailbox != 0
			return s
		}
	}
	s.Other = f.findOther()
	s.Forged = slices.ContainsFunc(f.Identities, breaksPolicy) || f.isOwn(domain) && f.fails(domain)
	return s
}

// NameOf returns the Name that authenticated mail from an address has, or "" if there is none.
// address may be a domain alone. shared may be nil, for sites.Default.
func NameOf(address string, shared *sites.List) string {
	at := strings.LastIndexByte(address, '@')
	f := Facts{Sites: shared}
	return f.name(strings.ToLower(address[:max(at, 0)]), dkim.Domain(address[at+1:]))
}

// name returns by what name local@domain is counted. It is "" for a shared provider as a whole.
func (f *Facts) name(local, domain string) string {
	if owner := f.ownerOf(domain); !f.sites().IsShared(domain) && (f.Shared == nil || !f.Shared(owner)) {
		return owner
	}
	if plus := strings.IndexByte(local, '+'); plus > 0 {
		local = local[:plus] // its owner can make up any number of details
	}
	if local == "" {
		return ""
	}
	return local + "@" + domain
}

// ownerOf returns the registered domain of a host, or the name that a provider has given to a customer below that.
func (f *Facts) ownerOf(host string) string {
	registered := filter.RegisteredDomain(host)
	if customer := f.sites().CustomerOf(host); len(customer) > len(registered) {
		return customer
	}
	return registered
}

// areNeighbours reports whether two hosts belong to different customers. DMARC takes those of one provider for one organisation.
func (f *Facts) areNeighbours(a, b string) bool {
	a, b = f.sites().CustomerOf(a), f.sites().CustomerOf(b)
	return a != "" && b != "" && a != b
}

// methods authenticate a domain; the stronger comes first.
var methods = [...]string{"dkim", "spf"}

// findProof returns the method that authenticates From's domain, or "".
func (f *Facts) findProof(domain string) string {
	if domain == "" {
		return ""
	}
	passed := false
	for _, i := range f.Identities {
		if i.Method == "dmarc" && i.Domain == domain {
			if i.Result == "fail" {
				return "" // the owner may ask for strict alignment
			}
			passed = i.Authenticates
		}
	}
	first := ""
	for _, method := range methods {
		for _, i := range f.Identities {
			if i.Method != method || !i.Authenticates {
				continue
			}
			if i.Domain != domain && f.areNeighbours(i.Domain, domain) {
				passed = false
				continue
			}
			if i.Domain == domain || filter.RegisteredDomain(i.Domain) == filter.RegisteredDomain(domain) {
				return method
			}
			first = cmp.Or(first, method)
		}
	}
	if passed { // DMARC finds the organisation in the DNS, and not in the list of public suffixes
		return cmp.Or(first, methods[0])
	}
	return ""
}

// findOther returns the name of the first domain that authenticates the message, or "".
func (f *Facts) findOther() string {
	var path wire.Path
	if f.Envelope != nil {
		path = f.Envelope.From
	}
	for _, method := range methods {
		for _, i := range f.Identities {
			if i.Method != method || !i.Authenticates {
				continue
			}
			local := ""
			if method == "spf" { // no signature covers the reverse-path
				local = strings.ToLower(path.Local())
			}
			if name := f.name(local, i.Domain); name != "" {
				return name
			}
		}
	}
	return ""
}

func breaksPolicy(i filter.Identity) bool {
	return i.Method == "dmarc" && i.Result == "fail" && (i.Policy == "quarantine" || i.Policy == "reject")
}

// isOwn reports whether a domain is that of a recipient, or below it.
func (f *Facts) isOwn(domain string) bool {
	return f.Envelope != nil && slices.ContainsFunc(f.Envelope.Recipients, func(r filter.Recipient) bool {
		own := dkim.Domain(r.To.Domain())
		return own != "" && dkim.Within(domain, own)
	})
}

// isOfTenant is isOwn for all domains of the recipients' tenants.
func (f *Facts) isOfTenant(domain string) bool {
	return f.isOwn(domain) || slices.ContainsFunc(f.Envelope.Recipients, func(r filter.Recipient) bool {
		_, found := dnsname.FindNearest(domain, func(name string) (int, bool) { return slices.BinarySearch(r.Scope.TenantDomains(), name) })
		return found
	})
}

// fails reports whether it is certain that nothing authenticates a domain for which no proof was
// found: SPF was checked, and the DNS has answered for all that could have been a proof.
func (f *Facts) fails(domain string) (checked bool) {
	registered := filter.RegisteredDomain(domain)
	for _, i := range f.Identities {
		if (i.Result == "temperror" || i.Result == "pass") && filter.RegisteredDomain(i.Domain) == registered {
			return false
		}
		checked = checked || i.Method == "spf"
	}
	return checked
}
