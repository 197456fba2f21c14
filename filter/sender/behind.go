package sender

import (
	"cmp"
	"slices"
	"strings"

	"sluice/filter/sites"
	"sluice/mail/dkim"
	"sluice/stream/mime"
)

// A Role says who is behind an authenticated From.
type Role uint8

const (
	Itself Role = iota
	// Customer: somebody uses a listed service, or passes on a brand's mail. He has nothing to do with its past.
	Customer
	// Learned is Customer at a service that has only shown itself by wanted mail. A patient spammer can do that too, so
	// bad mail counts against the service as well.
	Learned
	// PassedOn: a list or a forwarder has brought mail that was not addressed to the recipient. It has its author's
	// standing until it has one of its own, but what happens to it says nothing about him.
	PassedOn
	// Crowd: the address of a listed service, which does not show for whom it writes.
	Crowd
	// Bounce: a server returns what anybody may have written.
	Bounce
)

// Account returns the name under which a sender is known and has a reputation: Name, or "(For) @Name". It is ""
// for a bounce, and unless From is authenticated.
func (s Sender) Account() string {
	switch {
	case s.Role == Bounce:
		return ""
	case s.For == "":
		return s.Name
	case strings.Contains(s.Name, "@"):
		return "(" + s.For + ") " + s.Name
	}
	return "(" + s.For + ") @" + s.Name // with an at sign it is hidden as addresses are
}

// Carrier returns the Name in an Account. Texts belong to it, as a service's template is the same for all customers.
func Carrier(account string) string {
	if at := strings.LastIndex(account, ") "); at > 0 && account[0] == '(' {
		return strings.TrimPrefix(account[at+len(") "):], "@")
	}
	return account
}

// Answerable returns whom a report of the message is about: an account, or else other, which only authenticates it.
// Both may be "".
func (s Sender) Answerable() (account, other string) {
	if s.Role == Crowd {
		return "", s.Name
	}
	return s.Account(), s.Other
}

// Writer returns whose further mail is tagged for a person who reports the message: Author, "(For) Author", or "".
func (s Sender) Writer() string {
	switch {
	case s.Name == "", s.Collective, s.Role == Crowd, s.Role == Bounce:
		return ""
	case s.For == "":
		return s.Author
	}
	return "(" + s.For + ") " + s.Author
}

// A claim is a message's statement that it was written for a customer.
type claim struct {
	customer string // "": there is none
	shown    string // the words of the name in From
}

// Attribute returns s with who is behind it, as far as the message and the list of sites show that. Only the Module
// knows more. f.Read is required.
func (f *Facts) Attribute(s Sender, h *Header) Sender {
	s, _ = f.attribute(s, h)
	return s
}

// attribute is Attribute, and returns the claim of a sender who is no listed service.
func (f *Facts) attribute(s Sender, h *Header) (_ Sender, unconfirmed claim) {
	if s.Name == "" {
		return s, claim{}
	}
	if h.IsBounce(f.Read, f.Envelope == nil || f.Envelope.From.IsNull()) {
		s.Role = Bounce
		return s, claim{}
	}
	s.Collective = h.list
	s.Role, s.For = f.findPasser(s, h)
	if s.For != "" || h.list {
		return s, claim{}
	}
	listed := f.sites().IsService(s.Author)
	if !listed && strings.Contains(s.Name, "@") { // a mailbox is one person's, whatever he claims
		return s, claim{}
	}
	c := f.readClaim(s, h, listed)
	switch {
	case c.customer == "" && listed:
		s.Role = Crowd
	case c.customer == "":
	case listed || f.sites().IsService(f.Read.domain):
		s.Role, s.For, s.Collective = Customer, c.customer, f.isOwn(c.customer)
	default:
		return s, c
	}
	return s, claim{}
}

// findPasser returns who has passed on a message that names none of its recipients, or Itself and "". He needs a domain
// for which SPF passes: otherwise an author could be a new sender with each message. A brand does not try that.
func (f *Facts) findPasser(s Sender, h *Header) (Role, string) {
	if h.addressed || f.Envelope == nil {
		return Itself, ""
	}
	path, by := f.Envelope.From, ""
	for _, i := range f.Identities {
		if i.Method == "spf" && i.Authenticates && !path.IsNull() {
			by = f.name(strings.ToLower(path.Local()), i.Domain)
			if by == s.Name || i.Domain == f.Read.domain {
				return Itself, ""
			}
		}
	}
	if !h.list && !h.toPath && !IsRewritten(path) { // it is the author's mailing service
		by = ""
	}
	list := f.sites()
	if list.IsService(s.Author) || list.IsService(f.Read.domain) || list.IsBrand(f.Read.domain) {
		by = cmp.Or(by, f.name("", h.firstTo))
		if by != "" && by != s.Name {
			return Customer, by
		}
	} else if by != "" {
		return PassedOn, by
	}
	return Itself, ""
}

// mostShown is how many words of a display name tell customers apart: 8.
const mostShown = 8

// readClaim returns for whom a message says it was written: the owner of Reply-To, which a customer cannot vary without
// losing his answers, or else the name in From. That counts if it has "via" in it, or if the address is a listed one.
func (f *Facts) readClaim(s Sender, h *Header, listed bool) (c claim) {
	if h.replyTo != nil {
		m, _ := mime.NextMailbox(h.replyTo)
		if domain := dkim.Domain(string(m.Domain)); domain != "" && len(m.Local) <= longestLocal {
			c.customer = f.name(strings.ToLower(string(m.Local)), domain)
		}
		if c.customer == s.Name || strings.ContainsFunc(c.customer, func(r rune) bool { return r <= ' ' || r == 0x7f }) {
			c.customer = ""
		}
	}
	name := f.Read.displayName()
	if c.customer == "" && !listed && !mayHaveVia(name) {
		return claim{}
	}
	words := sites.Words(string(mime.AppendWords(nil, name[:min(len(name), longestLocal)])))
	if via := slices.Index(words, "via"); via > 0 {
		words, listed = words[:via], true
	}
	c.shown = strings.Join(words[:min(len(words), mostShown)], " ")
	isOthers := slices.ContainsFunc(words, func(w string) bool { return !strings.Contains(s.Author, w) })
	if c.customer == "" && listed && isOthers {
		c.customer = c.shown
	}
	return c
}

// mayHaveVia spares most names the decoding.
func mayHaveVia(name []byte) bool {
	for i := range len(name) - 2 {
		if name[i] == '=' && name[i+1] == '?' || name[i]|0x20 == 'v' && name[i+1]|0x20 == 'i' && name[i+2]|0x20 == 'a' {
			return true
		}
	}
	return false
}

// displayName returns the author's name as it is written.
func (f *From) displayName() []byte {
	if len(f.Fields) == 0 || len(f.Fields[0].Boxes) == 0 {
		return nil
	}
	return f.Fields[0].Boxes[0].Name
}

// Assume returns the sender that a stored message has if its From is true, and the Writer that it has if that is also a
// learned service, or "".
func Assume(from [][]byte, h *Header, shared *sites.List) (s Sender, ifLearned string) {
	f := Facts{Read: ReadFrom(from), Sites: shared}
	s = Identify(f)
	if s.Author != "" {
		s.Name = f.name(f.Read.local, f.Read.domain)
	}
	s, c := f.attribute(s, h)
	if c.customer != "" {
		ifLearned = s.asLearned(c).Writer()
	}
	return s, ifLearned
}

func (s Sender) asLearned(c claim) Sender {
	s.Role, s.For = Learned, c.customer
	return s
}
