package policy

import (
	"crypto/sha256"
	"encoding/hex"
	"net/netip"
	"strings"
)

// People has the decisions of single mailboxes, which may change while a Snapshot is in force. The
// methods are called for each recipient while mail waits, so they must be quick.
type People interface {
	// Of returns what a mailbox has decided about mail from sender at peer.
	Of(to, sender Mailbox, peer netip.Addr) Personal
	// Released reports whether a person has released a held message to a mailbox. hold is the
	// beginning of the message's key (see HoldKey); the rest is known only at the end of data.
	Released(to Mailbox, hold string) bool
}

// OriginPeople are People whose lists are compared with the Author as well.
type OriginPeople interface {
	// OfOrigin is People.Of for an Origin without Coauthors.
	OfOrigin(to Mailbox, o Origin) Personal
}

// A Chooser is People whose mailboxes choose more than their lists. Snapshot.InForce asks it.
type Chooser interface {
	// Chosen returns the sensitivity and the digest that a mailbox has chosen, or zero values.
	Chosen(Mailbox) (Sensitivity, *Digest)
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

// Personal returns what a recipient, as named in RCPT, has decided about mail from sender.
func (s *Snapshot) Personal(to, sender Mailbox, peer netip.Addr) Personal {
	return s.PersonalFor(to, Origin{Sender: sender, Peer: peer})
}

// PersonalFor is Personal for an Origin.
func (s *Snapshot) PersonalFor(to Mailbox, o Origin) Personal {
	var p Personal
	if s.people != nil {
		p = s.askPeople(s.Person(to), o)
	}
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
	people, ok := s.people.(OriginPeople)
	if !ok {
		return s.people.Of(to, o.Sender, o.Peer)
	}
	for _, m := range o.Coauthors {
		if p := people.OfOrigin(to, o.withAuthor(m)); p.Listing == Blocked {
			return p
		}
	}
	o.Coauthors = nil
	return people.OfOrigin(to, o)
}

// ListedFor returns what all lists of a recipient, his own included, say about an Origin.
func (s *Snapshot) ListedFor(to Mailbox, o Origin) Listing {
	c := Case{Sender: o.Sender, Peer: o.Peer, Author: o.Author, Coauthors: o.Coauthors, Personal: s.PersonalFor(to, o)}
	return c.listing(s.Scope(to))
}

// Released reports whether a person has released a message to a recipient, as named in RCPT, or to
// the mailbox that gets its mail. hold is as in People.
func (s *Snapshot) Released(to Mailbox, hold string) bool {
	if s.people == nil {
		return false
	}
	person := s.Person(to)
	return s.people.Released(person, hold) || person != to && s.people.Released(to, hold)
}

// ReleasedDespite is Released for a message in which a virus scanner has made a finding: whoever released it must
// have known of that rule. People that cannot tell are taken to have known.
func (s *Snapshot) ReleasedDespite(to Mailbox, hold, rule string) bool {
	people, ok := s.people.(informedPeople)
	if !ok {
		return s.Released(to, hold)
	}
	return people.ReleasedDespite(s.Person(to), hold, rule) || people.ReleasedDespite(to, hold, rule)
}

// informedPeople remember what virus scanners had found at a release.
type informedPeople interface {
	ReleasedDespite(to Mailbox, hold, rule string) bool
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
