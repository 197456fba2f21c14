package fingerprint

import (
	"sync"
	"sync/atomic"
)

// A template is what one sender puts around different texts, as a signing service does with the
// words of its customers. Lengths are in groups of three words.
const (
	// templateShare is the share of Good's memory for templates: a quarter, for up to a million hashes.
	templateShare = 4
	// templateWindow is the number of places in which a hash may be stored: 8, in one cache line.
	templateWindow = 8
	// leastUses is the number of a sender's good messages that must have had a template: 3.
	leastUses = 3
	// leastInsert is the shortest insert that shows the text around it to be a template: 10, which is
	// eight words. A name or a title changes less.
	leastInsert = 10
)

// A usage says how one sender has used one hash. Good's places cannot tell: they have only the
// smallest hashes of a long text, and one line may have none of these.
//
//	bits 0-1    in how many good messages, up to leastUses
//	bits 2-3    flags
//	bits 4-11   the day of the last one, modulo 256
//	bits 12-31  the same bits of the hash
type usage uint32

const (
	inTemplate usage = 1 << 2 // it has stood around an insert
	ofKnown    usage = 1 << 3 // and the sender was known then

	usageDayShift = 4
	usageTagShift = 12
)

func (u usage) has(all usage) bool      { return u&all == all }
func (u usage) age(today uint32) uint32 { return (today - uint32(u)>>usageDayShift) & 0xFF }

// usageWindow returns the places that a sender's usage of a hash may have.
func (g *Good) usageWindow(h uint32, o Owner) *[templateWindow]uint32 {
	at := uint64((h^uint32(o))*0x9E3779B1) * uint64(len(g.usages)/templateWindow) >> 32
	return (*[templateWindow]uint32)(g.usages[at*templateWindow:])
}

// usageOf returns the count and the flags of a sender's usage of a hash.
func (g *Good) usageOf(h uint32, o Owner) usage {
	w := g.usageWindow(h, o)
	for i := range w {
		if u := atomic.LoadUint32(&w[i]); (u^h)>>usageTagShift == 0 && usage(u).age(g.today.Load()) <= goodLife {
			return usage(u) & (1<<usageDayShift - 1)
		}
	}
	return 0
}

// usageLists are reused, as each message needs two of up to 32 KiB.
var usageLists = sync.Pool{New: func() any { return new([]usage) }}

// appendUsages appends usageOf each hash.
func (g *Good) appendUsages(all []usage, hashes []uint32, o Owner) []usage {
	for _, h := range hashes {
		atomic.LoadUint32(&g.usageWindow(h, o)[0]) // see preload
	}
	for _, h := range hashes {
		all = append(all, g.usageOf(h, o))
	}
	return all
}

// use counts one more message after usage u, or sets flags if there were enough. If there is no room,
// it replaces a usage that is old and rare.
func (g *Good) use(h uint32, o Owner, u, flags usage) {
	if u.has(leastUses) {
		u |= flags
	} else {
		u++
	}
	w, today := g.usageWindow(h, o), g.today.Load()
	to, least := 0, ^uint32(0)
	for i, old := range w {
		if old == 0 || (old^h)>>usageTagShift == 0 {
			to = i
			break
		}
		// Each step of count and flags is worth two days. Among equals the hash decides, or one
		// place would take all new ones.
		worth := (0xFF-usage(old).age(today)+2*(old%(1<<usageDayShift)))*templateWindow + (h+uint32(i))%templateWindow
		if worth < least {
			to, least = i, worth
		}
	}
	if now := h>>usageTagShift<<usageTagShift | today&0xFF<<usageDayShift | uint32(u); w[to] != now {
		atomic.StoreUint32(&w[to], now)
	}
}

// learnTemplate counts the hashes of a good message, and flags its template, if it has one. The flags
// tell the template from an insert that then comes many times too. Call it with writing held.
func (g *Good) learnTemplate(m *Marks, o Owner, known bool) {
	others := make([]uint32, 0, len(m.Files)+len(m.Links))
	for _, f := range m.Files {
		others = append(others, uint32(fileKey(f)))
	}
	for _, l := range m.Links {
		others = append(others, uint32(l))
	}
	list := usageLists.Get().(*[]usage)
	defer usageLists.Put(list)
	*list = g.appendUsages(g.appendUsages((*list)[:0], m.order, o), others, o)
	usages := *list // all before the first change, as a text may have a hash twice
	var flags usage
	switch l := layoutOf(usages[:len(m.order)], leastUses); {
	case l.longest < leastInsert || l.isReworded():
	case known:
		flags = inTemplate | ofKnown
	case !l.isPadded():
		flags = inTemplate
	}
	for i, h := range m.order {
		g.use(h, o, usages[i], flags)
	}
	for i, h := range others {
		g.use(h, o, usages[len(m.order)+i], flags)
	}
}

// A layout divides a text into what its sender has repeated, inserts, and small changes.
type layout struct {
	repeated int      // hashes
	solid    int      // those of them in stretches of leastPassage or more
	known    int      // those of them with the flag ofKnown
	inserts  [][2]int // bounds of other stretches of leastSentence or more
	inserted int      // hashes in these
	changed  int      // hashes in shorter ones
	longest  int      // length of the longest insert
	// first and last are the repeated hashes before the first and the last insert of about that
	// length: text and HTML have one each.
	first, last int
}

// layoutOf returns the layout of a text. A hash is repeated if its usage has all bits of repeated.
func layoutOf(text []usage, repeated usage) (l layout) {
	for from, to := 0, 0; from < len(text); from = to {
		isRepeated := text[from].has(repeated)
		for ; to < len(text) && text[to].has(repeated) == isRepeated; to++ {
			if text[to].has(ofKnown) {
				l.known++
			}
		}
		n, length := to-from, to-from
		if from == 0 || to == len(text) {
			length += 2 // so many more groups would have its words in the middle of a text
		}
		switch {
		case isRepeated && n >= leastPassage:
			l.repeated, l.solid = l.repeated+n, l.solid+n
		case isRepeated:
			l.repeated += n
		case length < leastSentence:
			l.changed += n
		default:
			l.inserts, l.inserted = append(l.inserts, [2]int{from, to}), l.inserted+n
			if length > 2*l.longest {
				l.first = l.repeated
			}
			l.longest = max(l.longest, length)
			if 2*length >= l.longest {
				l.last = l.repeated
			}
		}
	}
	return l
}

// isSolid reports whether most of the repeated text is in long stretches.
func (l *layout) isSolid() bool { return 3*l.solid > 2*l.repeated }

// isReworded reports whether the text looks like the copy of a letter with changes all over.
func (l *layout) isReworded() bool {
	return !l.isSolid() || l.changed > max(l.inserted, l.repeated/6)
}

// isPadded reports whether the insert is in the last third, where spam has its padding. Only who sent
// it tells such spam from a template above a customer's text.
func (l *layout) isPadded() bool { return l.first > 2*(l.repeated-l.last) }

// withoutTemplate returns the excerpt of a message that leaves out its sender's template, or nil if
// it has none.
func (g *Good) withoutTemplate(m *Marks, o Owner) *Marks {
	list := usageLists.Get().(*[]usage)
	defer usageLists.Put(list)
	*list = g.appendUsages((*list)[:0], m.order, o)
	usages, template := *list, usage(leastUses)
	l := layoutOf(usages, template)
	if l.longest < leastInsert || l.isReworded() || l.isPadded() {
		template = inTemplate
		l = layoutOf(usages, template)
		if isKnown := l.isSolid() && 2*l.known > l.repeated; !isKnown && (l.longest == 0 || l.isReworded() || l.isPadded()) {
			return nil
		}
	}
	text := make([]uint32, 0, l.inserted)
	for _, in := range l.inserts {
		text = append(text, m.order[in[0]:in[1]]...)
	}
	return m.excerpt(text, func(key uint64) bool { return g.usageOf(uint32(key), o).has(template) })
}
