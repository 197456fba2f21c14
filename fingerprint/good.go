package fingerprint

import (
	"sync"
	"sync/atomic"
	"time"
)

// goodShare is the share of the memory that is used for good mail: a quarter, and at most mostGood.
const (
	goodShare = 4
	mostGood  = 16 << 20 // octets: templates, and 629,000 hashes of some 7,500 messages that differ
)

// Good records the hashes of good mail, each with its senders. A hash that occurs in the mail
// of several senders says nothing about a message.
type Good struct {
	places   []uint32 // placeSize numbers for each hash
	usages   []uint32 // a usage each
	now      func() time.Time
	today    atomic.Uint32 // in days from 1970
	messages atomic.Int64
	writing  sync.Mutex
}

// A place stores a hash, the day when it was last seen, and its first three senders. The upper half
// of the day has flags.
type place []uint32

// Flags of a place.
const (
	isFooter  = 1 << (16 + iota) // it came again after other text
	isBanner                     // it came again before other text
	isClaimed                    // its first sender had repeated it before anybody else sent it
	isTaken                      // a report has taken it back: it counts for nothing until that ends

	dayBits = 1<<16 - 1
)

func (p place) day() uint32         { return atomic.LoadUint32(&p[placeDay]) & dayBits }
func (p place) is(flag uint32) bool { return p != nil && atomic.LoadUint32(&p[placeDay])&flag != 0 }
func (p place) sender(i int) Owner  { return Owner(atomic.LoadUint32(&p[placeOwners+i])) }

// common reports whether several senders' good mail has the hash. p may be nil.
func (p place) common() bool { return p != nil && p.sender(severalOwners-1) != 0 }

// owner returns the sender who has a claim to the hash, or its only sender, or zero. With firm, an
// only sender counts for nothing but his footer. p may be nil.
func (p place) owner(firm bool) Owner {
	if p.is(isClaimed) || p != nil && p.sender(1) == 0 && (!firm || p.is(isFooter)) {
		return p.sender(0)
	}
	return 0
}

const (
	placeHash = iota
	placeDay
	placeOwners
	placeSize = placeOwners + severalOwners

	// severalOwners is the least number of senders whose good mail makes a hash common: 3.
	severalOwners = 3
	// goodWindow is the number of places in which a hash may be stored: 8.
	goodWindow = 8
	// goodLife is how long good mail is remembered, in days: 30.
	goodLife = 30
)

func newGood(memory []byte, now func() time.Time) *Good {
	n := len(memory) / templateShare &^ 63
	return &Good{usages: as[uint32](memory[:n]), places: as[uint32](memory[n:]), now: now}
}

// Enough reports whether enough good mail is known to refuse mail because of its text alone.
func (g *Good) Enough() bool { return g.Messages() >= enoughGood }

// turn sets today to the current day. Call it before looking hashes up.
func (g *Good) turn() { g.today.Store(uint32(g.now().Unix() / (24 * 3600))) }

// window returns the places that a hash may use.
func (g *Good) window(h uint32) []uint32 {
	windows := uint64(len(g.places) / placeSize / goodWindow)
	at := uint64(h*0x9E3779B1) * windows >> 32 * goodWindow * placeSize
	return g.places[at : at+goodWindow*placeSize : at+goodWindow*placeSize]
}

// Messages returns how many good messages have been added.
func (g *Good) Messages() int64 { return g.messages.Load() }

// Add adds a good message. Sender is the domain that authenticates it, or the address if many
// people share the domain. By sending a text again he gets a claim to it that outlasts reports of
// copies from others.
func (g *Good) Add(s *Sketch, sender string) { g.addAll(s, sender, isClaimed, false) }

// AddKnown is Add for a sender with a history of good mail. What he repeats above different texts is
// his template (see Catalogue.ReportedFrom). From others it is taken for one letter with padding.
func (g *Good) AddKnown(s *Sketch, sender string) { g.addAll(s, sender, isClaimed, true) }

// AddUnclaimed is Add for a sender who is not the message's author, such as a list. He gets no claim.
func (g *Good) AddUnclaimed(s *Sketch, sender string) { g.addAll(s, sender, 0, false) }

// addAll adds a message under all seeds. Hashes that only this sender has had get the flag repeated.
func (g *Good) addAll(s *Sketch, sender string, repeated uint32, known bool) {
	g.messages.Add(1)
	g.turn()
	g.writing.Lock()
	defer g.writing.Unlock()
	o := s.own.Owner(sender)
	g.learnTemplate(&s.Marks, o, known)
	g.add(&s.Marks, o, repeated)
	for i := range s.feeds {
		g.add(&s.feeds[i].Marks, s.feeds[i].seed.Owner(sender), repeated)
	}
}

func (g *Good) add(m *Marks, o Owner, repeated uint32) {
	g.preload(m.Text)
	isNew := g.markPassages(m)
	for _, h := range m.Text {
		g.note(h, o, repeated)
	}
	if id := half(m.Exact, 8); id != 0 {
		g.note(idHash(ID(id)), o, repeated)
	}
	for _, f := range m.Files {
		h := uint32(fileKey(f))
		if isNew { // such as a visiting card, or terms of sale
			g.mark([]uint32{h}, isFooter)
		}
		g.note(h, o, repeated)
	}
	for _, l := range m.Links {
		g.note(uint32(l), o, repeated)
	}
}

// mark sets a flag for those of some hashes that are known.
func (g *Good) mark(hashes []uint32, flag uint32) {
	for _, h := range hashes {
		if p := g.find(h); p != nil {
			atomic.OrUint32(&p[placeDay], flag)
		}
	}
}

// note records that a sender's good mail has a hash. If there is no room, it replaces a hash that
// is old and has few senders.
func (g *Good) note(h uint32, o Owner, repeated uint32) {
	w, day := g.window(h), g.today.Load()
	to, least := 0, ^uint32(0)
	for i := 0; i < len(w); i += placeSize {
		p := place(w[i : i+placeSize])
		if p[placeHash] == h && p.day()+goodLife >= day && !p.is(isTaken) {
			flags := p[placeDay] &^ dayBits
			if p.sender(0) == o && p.sender(1) == 0 {
				flags |= repeated
			}
			addOwner(p[placeOwners:], o)
			atomic.StoreUint32(&p[placeDay], flags|day)
			return
		}
		// One more sender counts as much as being seen a week later.
		worth := p.day()
		for _, owner := range p[placeOwners:] {
			if owner != 0 {
				worth += 7
			}
		}
		if worth < least {
			to, least = i, worth
		}
	}
	p := w[to : to+placeSize]
	atomic.StoreUint32(&p[placeDay], 0) // invalid while it is being written
	atomic.StoreUint32(&p[placeHash], h)
	for i := range severalOwners {
		atomic.StoreUint32(&p[placeOwners+i], 0)
	}
	addOwner(p[placeOwners:], o)
	atomic.StoreUint32(&p[placeDay], day)
}

func addOwner(owners []uint32, o Owner) {
	for i, known := range owners {
		if known == 0 || known == uint32(o) {
			atomic.StoreUint32(&owners[i], uint32(o))
			return
		}
	}
}

// find returns the place of a hash, or nil if no good mail has it.
func (g *Good) find(h uint32) place { return g.findPlace(h, false) }

// findPlace returns the place of a hash that is taken back, or the one that is not. A hash can have both.
func (g *Good) findPlace(h uint32, taken bool) place {
	w, day := g.window(h), g.today.Load()
	for i := 0; i < len(w); i += placeSize {
		p := place(w[i : i+placeSize])
		if atomic.LoadUint32(&p[placeHash]) == h && p.day()+goodLife >= day && p.is(isTaken) == taken {
			return p
		}
	}
	return nil
}

// preload reads the windows of some hashes. They are scattered in memory: here they are loaded at the same
// time, while calls of find would wait for one after the other.
func (g *Good) preload(hashes []uint32) {
	const line = 64 / 4 // numbers in a cache line
	for _, h := range hashes {
		w := g.window(h)
		atomic.LoadUint32(&w[0])
		atomic.LoadUint32(&w[line])
		atomic.LoadUint32(&w[len(w)-placeSize])
	}
}

// has reports whether any good mail has a hash.
func (g *Good) has(h uint32) bool { return g.find(h) != nil }

// common reports whether several senders' good mail has a hash.
func (g *Good) common(h uint32) bool { return g.find(h).common() }

// isPassage reports whether messages that say different things have a hash. Padded copies begin
// alike too, so a banner counts only if it is common.
func (g *Good) isPassage(h uint32) bool {
	p := g.find(h)
	return p.is(isFooter) || p.is(isBanner) && p.common()
}

// without returns the marks that a campaign keeps of a message: the smallest hashes of its text,
// and its first files and links. Marks that are common in good mail are left out.
func (g *Good) without(m *Marks) *Marks {
	g.turn()
	out := &Marks{Exact: m.Exact, Text: m.pick(g.common)}
	for _, f := range m.Files {
		if len(out.Files) < rowFiles && !g.common(uint32(fileKey(f))) {
			out.Files = append(out.Files, f)
		}
	}
	for _, l := range m.Links {
		if len(out.Links) < rowLinks && !g.common(uint32(l)) {
			out.Links = append(out.Links, l)
		}
	}
	return out
}
