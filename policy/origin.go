package policy

import (
	"bytes"
	"net/netip"
	"strings"

	"github.com/gaissmai/bart"
)

// An Author is the address that readers see in From, and what is known about its truth.
type Author struct {
	Address Mailbox // zero: there is not exactly one, or no header yet
	Proof   Proof
}

// A Proof says whether a message comes from its Author.
type Proof uint8

const (
	Unproven Proof = iota // nothing shows that it does, or that it does not
	Proven                // the Author's domain authenticates it
	Forged                // it fails, although that domain has a DMARC policy or is the recipient's own
	// Awaited is for AtRCPT: there is no header yet, and reason to expect a proof. Decide then puts
	// off a rejection that an allow entry for the Author could prevent.
	Awaited
)

// An Origin is all that lists are compared with. The fields are those of Case.
type Origin struct {
	Sender    Mailbox
	Peer      netip.Addr
	Author    Author
	Coauthors []Mailbox
}

// Origin returns what lists are compared with.
func (c *Case) Origin() Origin { return Origin{c.Sender, c.Peer, c.Author, c.Coauthors} }

// withAuthor returns o with one of its Coauthors as the Author.
func (o Origin) withAuthor(m Mailbox) Origin {
	o.Author.Address, o.Coauthors = m, nil
	if o.Author.Proof == Proven {
		o.Author.Proof = Unproven
	}
	return o
}

// An OriginSought is a Sought for both addresses of an Origin. SeekOrigin returns one.
type OriginSought struct {
	path, author Sought
	proof        Proof
	named        bool // an allow entry names a sender; set only if the proof is Awaited
}

// SeekOrigin is Seek for an Origin, without its Coauthors. space needs twice AddressSpace.
func SeekOrigin(o Origin, space []byte) (s OriginSought) { // in place: a copy takes 2 KiB of each session's stack
	s.path = Seek(o.Sender, o.Peer, space)
	s.proof = o.Author.Proof
	if a := o.Author.Address; !a.IsNull() {
		s.author = Seek(a, o.Peer, s.path.address[len(s.path.address):])
	}
	s.path.forged = s.proof == Forged
	return s
}

func (s *OriginSought) hasAuthor() bool { return len(s.author.address) > 0 }

// Allow compares the Origin with an entry of the allow list, which is in normal form.
func (s *OriginSought) Allow(entry []byte) {
	s.path.Allow(entry)
	switch {
	case s.proof == Proven && s.hasAuthor():
		s.author.Allow(entry)
	case s.proof == Awaited && !s.named:
		sender, _ := cutSender(entry)
		s.named = !isNetwork(sender) && string(sender) != nullKey
	}
}

// Block compares the Origin with an entry of the block list, which is in normal form.
func (s *OriginSought) Block(entry []byte) {
	s.path.Block(entry)
	if s.hasAuthor() {
		s.author.Block(entry)
	}
}

// search compares the Origin with the lists of one level.
func (s *OriginSought) search(l lists) {
	s.path.search(l.allow, &s.path.allows)
	s.path.search(l.block, &s.path.blocks)
	if s.hasAuthor() {
		s.author.search(l.block, &s.author.blocks)
		if s.proof == Proven {
			s.author.search(l.allow, &s.author.allows)
		}
	}
}

// Listing returns the result of all entries compared, by the rules of List.
func (s *OriginSought) Listing() Listing {
	switch {
	case s.path.isBlocked(&s.author), s.author.isBlocked(&s.path):
		return Blocked
	case s.path.allows.n+s.author.allows.n > 0:
		return Allowed
	}
	return Unlisted
}

// Awaits reports whether the proof is Awaited, and an allow entry may match the Author.
func (s *OriginSought) Awaits() bool { return s.named }

// isBlocked reports whether a block matches s and has no exception. An allow that matches the
// message's other address is one only if the block matches that address too.
func (s *Sought) isBlocked(other *Sought) bool {
	for _, b := range s.blocks.all[:s.blocks.n] {
		if !s.allows.excepts(b) && !(other.allows.excepts(b) && other.isOf(s.senderPart(b))) {
			return true
		}
	}
	return false
}

// senderPart returns the sender part of an entry that matches s.
func (s *Sought) senderPart(m match) []byte { return s.address[len(s.address)-int(m.sender):] }

// listed returns what the lists say about an Origin, and the level that decided, or "".
func listed(levels []lists, o Origin) (found Listing, level string) {
	if len(levels) == 0 {
		return Unlisted, ""
	}
	for _, m := range o.Coauthors {
		if found, level := listed(levels, o.withAuthor(m)); found == Blocked {
			return found, level
		}
	}
	var space [2 * AddressSpace]byte
	s := SeekOrigin(o, space[:0])
	for _, l := range levels {
		l = l.now()
		s.search(l)
		if found := s.Listing(); found != Unlisted {
			return found, l.level
		}
	}
	return Unlisted, ""
}

// putOff returns what to do instead of d while the Author is Awaited: the disposition for an Author
// who is allowed, if d rejects and that one does not. The end of data shows which of them holds.
func (s *Snapshot) putOff(c *Case, d Disposition) Disposition {
	if c.Stage != AtRCPT || c.Author.Proof != Awaited || d.Action != Reject && !(d.Action == Defer && d.Soft) {
		return d
	}
	sc, best := c.scope(s), *c
	best.hopes = hopes{allowed: c.mayBeAllowed(sc), forgiven: len(sc.forgiveness) > 0}
	if best.hopes == (hopes{}) {
		return d
	}
	if e := s.decide(&best); !e.Refuses() {
		return e
	}
	return d
}

// hopes are the entries that are taken to match an Author who is not known yet.
type hopes struct{ allowed, forgiven bool }

// mayBeAllowed reports whether the lists may allow a message once its Author is proven.
func (c *Case) mayBeAllowed(sc *Scope) bool {
	if c.Personal.Awaits || c.Personal.Listing != Unlisted {
		return c.Personal.Awaits
	}
	var space [2 * AddressSpace]byte
	s := SeekOrigin(c.Origin(), space[:0])
	for _, l := range sc.lists {
		l = l.now()
		if s.search(l); s.Listing() == Blocked {
			return l.allow.mayExcept(&s.path)
		}
		if l.allow.namesSender(c.Peer, anySender) {
			return true
		}
	}
	return false
}

// mayExcept reports whether an entry of l could be an exception to the blocks that match s.
func (l *List) mayExcept(s *Sought) bool {
	b := s.blocks.all[0] // each needs an exception, so any one will do
	blocked := s.senderPart(b)
	if bytes.IndexByte(blocked, '@') >= 0 {
		return false
	}
	suffix := string(blocked)
	return l.namesSender(s.peer, func(sender string) bool {
		return strings.HasSuffix(sender, suffix) && (b.network == anyNetwork || l.networks[sender] != nil)
	})
}

func anySender(string) bool { return true }

// mostTried is the number of entries after which namesSender takes one to fit: 1,000, some
// microseconds. A wrong guess only moves a rejection to the end of data.
const mostTried = 1000

// namesSender reports whether l has an entry that holds at peer, and has a sender part that fits.
func (l *List) namesSender(peer netip.Addr, fits func(sender string) bool) bool {
	if l == nil {
		return false
	}
	if len(l.senders)+len(l.networks) > mostTried {
		return true
	}
	for sender := range l.senders {
		if sender != nullKey && fits(sender) {
			return true
		}
	}
	for sender, networks := range l.networks {
		if sender != "" && sender != nullKey && peer.IsValid() && networks.(*bart.Lite).Contains(peer.Unmap().WithZone("")) && fits(sender) {
			return true
		}
	}
	return false
}
