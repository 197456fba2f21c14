package correspondents

import (
	"bytes"
	"net/netip"
	"strings"

	"sluice/filter/sender"
	"sluice/filter/sites"
	"sluice/mail/dkim"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/policy/mailaddr"
)

// A Memory has subjects for all pods, until 36 days after their last use. A *cluster.Peer is one.
type Memory interface {
	// Passed adds a subject, if net and domain are zero. It does not wait.
	Passed(subject []byte, net netip.Prefix, domain string)
	// Known reports whether a subject was added. It is false while Redis does not answer.
	Known(subject []byte) bool
}

// A Book knows whom mailboxes have written to. Only Sites and Keys may be zero.
type Book struct {
	Memory Memory
	Known  *sender.Known
	Quota  *Quota
	// Policy returns the policy in force, for aliases and relay clients.
	Policy func() *policy.Snapshot
	Sites  *sites.List // has the shared providers; nil: sites.Default
	// Keys check stamps, and the first makes them. Without keys there are no stamps, and no bounce is marked.
	Keys [][32]byte
}

// The facts in the Memory. All but the last are about a mailbox and a sender's Name.
const (
	wroteToName    = "name"    // so that a stranger costs one look-up
	wroteToAddress = "address" // with the address
	sentID         = "id"      // with a Message-ID
	ownID          = "own"     // a Message-ID alone: anybody may answer it, and to any of our addresses
)

// subjectOf returns the subject of a fact. Pods of different versions share it: it must never change.
func subjectOf(fact, mailbox, name, more string) []byte {
	return []byte("replies 1 " + fact + "\x00" + mailbox + "\x00" + name + "\x00" + more)
}

func (b *Book) add(fact, mailbox, name, more string) {
	b.Memory.Passed(subjectOf(fact, mailbox, name, more), netip.Prefix{}, "")
}

func (b *Book) has(fact, mailbox, name, more string) bool {
	return b.Memory.Known(subjectOf(fact, mailbox, name, more))
}

// A remoteMemory is a Memory whose look-ups may take a round trip, and that can make many in one.
type remoteMemory interface {
	IsRemote() bool
	KnownEach(subjects [][]byte) []bool
}

// hasEach returns a function that is has for the i-th of n mailboxes.
func (b *Book) hasEach(fact string, n int, mailbox func(i int) string, name, more string) func(i int) bool {
	return b.knowsEach(n, func(i int) []byte { return subjectOf(fact, mailbox(i), name, more) })
}

// knowsEach returns a function that reports whether the Memory has the i-th of n subjects. A remote Memory is asked about all at once.
func (b *Book) knowsEach(n int, subject func(i int) []byte) func(i int) bool {
	remote, is := b.Memory.(remoteMemory)
	if !is || !remote.IsRemote() {
		return func(i int) bool { return b.Memory.Known(subject(i)) }
	}
	subjects := make([][]byte, n)
	for i := range subjects {
		subjects[i] = subject(i)
	}
	known := remote.KnownEach(subjects)
	return func(i int) bool { return known[i] }
}

// ListReached returns those of to who have taken mail from the mailbox behind from. It may wait for Redis.
func (b *Book) ListReached(from wire.Path, to []wire.Path) (reached []wire.Path) {
	mailbox := b.mailboxOf(from.Local(), from.Domain())
	has := b.knowsEach(len(to), func(i int) []byte {
		address := addressOf(to[i])
		return subjectOf(wroteToAddress, mailbox, sender.NameOf(address, b.Sites), withoutDetail(address))
	})
	for i := range to {
		if has(i) {
			reached = append(reached, to[i])
		}
	}
	return reached
}

// mailboxOf returns the mailbox behind one of our own addresses, which may be an alias or have a +detail.
func (b *Book) mailboxOf(local, domain string) string {
	return nameMailbox(b.Policy().Person(policy.Mailbox{Local: mailaddr.Lower(local), Domain: domain}))
}

func nameMailbox(m policy.Mailbox) string {
	return mailaddr.Lower(m.Local) + "@" + dkim.Domain(m.Domain)
}

// addressOf returns a correspondent's address as sender.Sender.Author has it.
func addressOf(p wire.Path) string { return mailaddr.Lower(p.Local()) + "@" + dkim.Domain(p.Domain()) }

// withoutDetail returns pat@x.test for pat+shop@x.test: he answers from the former.
func withoutDetail(address string) string {
	at := strings.LastIndexByte(address, '@')
	if plus := strings.IndexByte(address, '+'); plus > 0 && plus < at {
		return address[:plus] + address[at:]
	}
	return address
}

// longestID is the longest Message-ID that counts, in octets: 998, a line (RFC 5322 section 2.1.1).
const longestID = 998

// cutID returns the first Message-ID in a field's value, without its angle brackets, and what follows it. id is
// empty if there is none, or if it is empty or too long; rest is empty at the end.
func cutID(value []byte) (id string, rest []byte) {
	before, rest, closed := bytes.Cut(value, []byte(">"))
	open := bytes.LastIndexByte(before, '<')
	if !closed || open < 0 || len(before)-open > longestID {
		return "", rest
	}
	// QUIRK: Outlook folds References inside an id.
	return string(bytes.Join(bytes.Fields(before[open+1:]), nil)), rest
}

func isNamed(name []byte, want string) bool {
	return len(name) == len(want) && bytes.EqualFold(name, []byte(want))
}
