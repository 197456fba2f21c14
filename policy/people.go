package policy

import (
	"crypto/sha256"
	"encoding/hex"
	"strings"
)

// People has the decisions of single mailboxes, which may change while a Snapshot is in force. The
// methods are called for each recipient while mail waits, so they must be quick.
type People interface {
	// Of returns what a mailbox has decided about mail of an Origin without Coauthors.
	Of(to Mailbox, o Origin) Personal
	// Compare gives s the entries of a mailbox's own lists.
	Compare(to Mailbox, s *OriginSought)
	// Chosen returns the sensitivity and the digest that a mailbox has chosen, or zero values.
	Chosen(Mailbox) (Sensitivity, *Digest)
	// ReleasedDespite reports whether a person has released a held message to a mailbox, and knew of a rule unless that
	// is "". hold is the beginning of the message's key (see HoldKey); the rest is known only at the end of data.
	ReleasedDespite(to Mailbox, hold, rule string) bool
	// HasRole reports whether the console has given an address a role.
	HasRole(m Mailbox) bool

	// HasMailboxes reports whether any tenant's list of mailboxes may have an address. It takes no lock.
	HasMailboxes() bool
	// MailboxOf returns the mailbox of an address in a tenant's list, and whether the list has the address.
	MailboxOf(tenant string, m Mailbox) (Mailbox, bool)
	// FurtherAddresses returns those of a mailbox in a tenant's list.
	FurtherAddresses(tenant string, m Mailbox) []Mailbox
	// Decides reports whether a tenant's list says who exists at a domain, instead of the server.
	Decides(tenant, domain string, tenantOf func(domain string) string) bool
	// StaysApart reports whether a mailbox was removed from a tenant's list, and is not to be joined.
	StaysApart(tenant string, m Mailbox) bool
	// GroupsOf returns the groups that people and the directory have named for a mailbox, or "".
	GroupsOf(tenant string, m Mailbox) (byHand, byDirectory string)
}

// NoPeople have decided nothing. They are those of a configuration file alone.
type NoPeople struct{}

func (NoPeople) Of(Mailbox, Origin) Personal                     { return Personal{} }
func (NoPeople) Compare(Mailbox, *OriginSought)                  {}
func (NoPeople) Chosen(Mailbox) (Sensitivity, *Digest)           { return "", nil }
func (NoPeople) ReleasedDespite(Mailbox, string, string) bool    { return false }
func (NoPeople) HasRole(Mailbox) bool                            { return false }
func (NoPeople) HasMailboxes() bool                              { return false }
func (NoPeople) MailboxOf(_ string, m Mailbox) (Mailbox, bool)   { return m, false }
func (NoPeople) FurtherAddresses(string, Mailbox) []Mailbox      { return nil }
func (NoPeople) Decides(_, _ string, _ func(string) string) bool { return false }
func (NoPeople) StaysApart(string, Mailbox) bool                 { return false }
func (NoPeople) GroupsOf(string, Mailbox) (string, string)       { return "", "" }

// ask returns the People of s, also if it is the zero Snapshot.
func (s *Snapshot) ask() People {
	if s.people == nil {
		return NoPeople{}
	}
	return s.people
}

// Personal is what one mailbox has decided about the mail of one sender. Zero: nothing.
type Personal struct {
	// Listing is what the mailbox's own lists say. Only if that is Unlisted do the lists of
	// the levels count.
	Listing Listing
	// Sensitivity multiplies the mailbox's thresholds: below 1 is stricter. 0 means 1.
	Sensitivity float64
	// Awaits: the Author is Awaited, and the mailbox's allow list may name him.
	Awaits bool
}

// HoldKey returns a key for a message that stays with its sender, the same at each attempt: 32
// hexadecimal digits that reveal neither address nor id. sender is the reverse-path as
// "local@domain", "" for the null sender.
//
// Anybody can reuse a Message-ID. So package stream adds the header fields that people see to
// messageID, and 32 digits for the body to the key.
func HoldKey(sender, messageID string) string {
	sum := sha256.Sum256([]byte(strings.ToLower(sender) + "\x00" + strings.TrimSpace(messageID)))
	return hex.EncodeToString(sum[:16])
}

// Personal returns what a recipient, as named in RCPT, has decided about mail of an Origin.
func (s *Snapshot) Personal(to Mailbox, o Origin) Personal {
	p := s.askPeople(s.Person(to), o)
	if p.Sensitivity == 0 {
		p.Sensitivity = s.Scope(to).values.Sensitivity.Factor()
	}
	if !(p.Sensitivity > 0) || p.Sensitivity == 1 {
		p.Sensitivity = 0 // so that equal decisions compare equal
	}
	return p
}

// askPeople returns what a mailbox has decided about mail of an Origin.
func (s *Snapshot) askPeople(to Mailbox, o Origin) Personal {
	for _, m := range o.Coauthors {
		if p := s.ask().Of(to, o.withAuthor(m)); p.Listing == Blocked {
			return p
		}
	}
	o.Coauthors = nil
	return s.ask().Of(to, o)
}

// ListedFor returns what all lists of a recipient, his own included, say about an Origin.
func (s *Snapshot) ListedFor(to Mailbox, o Origin) Listing {
	c := Case{Sender: o.Sender, Peer: o.Peer, Author: o.Author, Coauthors: o.Coauthors, Personal: s.Personal(to, o)}
	return c.listing(s.Scope(to))
}

// Released reports whether a person has released a message to a recipient, as named in RCPT, or to
// the mailbox that gets its mail. hold is as in People.
func (s *Snapshot) Released(to Mailbox, hold string) bool { return s.ReleasedDespite(to, hold, "") }

// ReleasedDespite is Released for a message in which a virus scanner has made a finding: whoever released it must
// have known of that rule.
func (s *Snapshot) ReleasedDespite(to Mailbox, hold, rule string) bool {
	person := s.Person(to)
	return s.ask().ReleasedDespite(person, hold, rule) || person != to && s.ask().ReleasedDespite(to, hold, rule)
}

// Person returns the mailbox whose decisions apply to a recipient, as named in RCPT. For an alias
// it is the mailbox that the alias stands for, and for ann+shop@ it is ann@, unless ann+shop@ has
// settings of its own. An alias may have a detail, too. For a further address in a list of
// mailboxes it is its mailbox, and for one at an alias domain it is that of its MainAddress.
func (s *Snapshot) Person(to Mailbox) Mailbox {
	if main, ok := s.findJoined(to); ok {
		to = main
	}
	return s.followEntries(to)
}

// followEntries is Person without alias domains.
func (s *Snapshot) followEntries(to Mailbox) Mailbox {
	for range 2 { // info+shop@ is info@, which may stand for ann+info@
		to, _ = s.Alias(to)
		if mailbox, listed := s.listedMailbox(to); listed {
			return mailbox
		}
		person, ok := withoutDetail(to)
		if !ok || find(s.mailboxes, to) != nil {
			break
		}
		to = person
	}
	return to
}

// withoutDetail returns the mailbox that gets the mail for an address with a detail: ann@ for
// ann+shop@ (RFC 5233 section 1). ok is false if the address has none.
func withoutDetail(m Mailbox) (person Mailbox, ok bool) {
	if i := strings.IndexByte(m.Local, '+'); i > 0 {
		return Mailbox{m.Local[:i], m.Domain}, true
	}
	return m, false
}

// ReleaseWord returns the word that marks released mail of a tenant, or "".
func (s *Snapshot) ReleaseWord(tenant string) string {
	if s.releaseWord == nil {
		return ""
	}
	return s.releaseWord(tenant)
}

// mailboxLevel is the name of a mailbox's lists in findings.
const mailboxLevel = "mailbox"

// listed returns what the lists say about c's sender, and the level whose lists decided. The
// lists of the recipients' own mailbox come before those of their Scope.
func (c *Case) listed(sc *Scope) (found Listing, level string) {
	switch {
	case c.hopes.allowed:
		return Allowed, ""
	case c.Personal.Listing != Unlisted:
		return c.Personal.Listing, mailboxLevel
	}
	return sc.listed(c.Origin())
}

func (c *Case) listing(sc *Scope) Listing {
	found, _ := c.listed(sc)
	return found
}
