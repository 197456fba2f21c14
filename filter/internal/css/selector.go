package css

import (
	"bytes"
	"math/rand/v2"
	"slices"
)

// A Key is the hash of an element's name, id or class. Its upper half does not depend on the case of letters, which
// counts only in some pages. It differs from process to process, so senders cannot choose names that collide.
type Key uint64

var keyFactor = rand.Uint64() | 1

// NewKey returns the key of a name. sign is '.' for a class, '#' for an id, and 0 for an element.
func NewKey(sign byte, name []byte) Key {
	h, capitals := uint64(sign)<<8, uint32(0)
	for _, c := range name {
		small := inName[c]
		if small == 0 {
			small = '_' // as Clean writes it
		}
		h = (h ^ h>>32 ^ uint64(small)) * keyFactor
		capitals = capitals*31 + uint32(c^small)
	}
	if sign == 0 {
		capitals = 0
	}
	return Key(h>>32<<32 | uint64(capitals))
}

// longestMarker limits the name of a marker: 23 octets, as the reader of HTML cuts longer ones.
const longestMarker = 23

// IsMarker reports whether selectors for an attribute are followed: data-* and aria-*, but for those with addresses.
func IsMarker(name []byte) bool {
	if len(name) > longestMarker {
		return false
	}
	return hasPrefix(name, "aria-") || hasPrefix(name, "data-") && !hasPrefix(name, "data-src") && string(name) != "data-href" && !bytes.HasSuffix(name, []byte("url"))
}

// NewMarkerKey returns the key of such an attribute with a value, or with nil for any value.
func NewMarkerKey(name, value []byte) Key { return NewKey(0, name) ^ NewKey('=', value) ^ 1<<32 }

// MostKeys limits the classes and markers of one element: 64.
const MostKeys = 64

// AppendClasses appends the keys for the value of a class attribute, and reports whether all had room.
func AppendClasses(keys []Key, value []byte) (_ []Key, all bool) {
	for class, rest := cutWord(value); len(class) > 0; class, rest = cutWord(rest) {
		if len(keys) >= MostKeys {
			return keys, false
		}
		keys = append(keys, NewKey('.', class))
	}
	return keys, true
}

// A Path has the keys of the open elements, from the outermost on.
type Path struct {
	keys   []Key
	levels []level
}

type level struct {
	start      int     // in Path.keys
	bits       keyBits // of the element and its ancestors
	attributes Attributes
}

// keyBits has a bit for each of some keys. Most selectors need one that a path lacks.
type keyBits [2]uint64

func (b *keyBits) add(k Key) { b[k>>54&1] |= 1 << (k >> 48 & 63) }

// Push adds an element.
func (p *Path) Push(name Key, others []Key, attributes Attributes) {
	l := level{start: len(p.keys), attributes: attributes}
	if n := len(p.levels); n > 0 {
		l.bits = p.levels[n-1].bits
	}
	l.bits.add(name)
	p.keys = append(p.keys, name)
	for _, k := range others {
		l.bits.add(k)
		p.keys = append(p.keys, k)
	}
	p.levels = append(p.levels, l)
}

// Cut removes the elements from a depth on.
func (p *Path) Cut(depth int) {
	if depth < len(p.levels) {
		p.keys, p.levels = p.keys[:p.levels[depth].start], p.levels[:depth]
	}
}

// Clear takes away the keys of the element at a depth.
func (p *Path) Clear(depth int) { clear(p.get(depth)) }

func (p *Path) get(depth int) []Key {
	if depth+1 < len(p.levels) {
		return p.keys[p.levels[depth].start:p.levels[depth+1].start]
	}
	return p.keys[p.levels[depth].start:]
}

// A selector has the keys that an element and its ancestors need, from left to right, with combinators between them.
type selector struct {
	keys        [7]Key
	size        uint8
	unsure      bool // it has further conditions, which are not understood
	unlikely    bool // one of them is other than :not() or one of the attributes
	specificity uint16
	attributes  Attributes // that the element needs, besides markers

	// without has the first keys in :not(). They only spare elements: many programs skip such a rule, so it stays unsure.
	without  [4]negation
	negated  uint8 // how many of them are set
	compound uint8 // where the keys of the last element begin
}

// A negation is a key that an element must lack. compound is where the keys of that element begin.
type negation struct {
	key      Key
	compound uint8
}

// forget drops what a selector has said so far.
func (s *selector) forget() {
	s.size, s.negated, s.compound, s.unsure, s.unlikely = 0, 0, 0, true, true
}

// Combinators in selector.keys.
const (
	descendant Key = iota + 1
	child
)

func (s *selector) add(k Key) {
	if int(s.size) == len(s.keys) {
		s.forget()
	}
	s.keys[s.size] = k
	s.size++
	if k <= child {
		s.compound = s.size
	}
}

// last returns a key that the element itself needs, or 0.
func (s *selector) last() Key {
	if s.size == 0 || s.keys[s.size-1] <= child {
		return 0
	}
	return s.keys[s.size-1]
}

// cutSelector reads the first selector of a list.
func cutSelector(list []byte) (s selector, rest []byte) {
	var pending Key
	list = trim(list)
	whole := len(list)
	for len(list) > 0 && list[0] != ',' {
		c, n := list[0], 1
		switch {
		case isBlank(c):
			pending = max(pending, descendant)
		case c == '>':
			pending = child
		case c == '+', c == '~':
			s.forget()
		default:
			if pending != 0 && s.size > 0 {
				s.add(pending)
			} else if pending != 0 {
				s.unsure, s.negated = true, 0
			}
			pending, n = 0, s.readCondition(list)
		}
		list = list[n:]
	}
	if pending == child || len(list) == whole {
		s.unsure, s.unlikely = true, true
	}
	return s, list[min(1, len(list)):]
}

// readCondition reads what b begins with, which is no combinator, and returns its length.
func (s *selector) readCondition(b []byte) (n int) {
	for n = 1; n < len(b) && inName[b[n]] != 0; {
		n++
	}
	switch c := b[0]; {
	case c == '.' || c == '#':
		s.add(NewKey(c, b[1:n]))
		s.unsure = s.unsure || n == 1 || isDigit(b[1])
		s.specificity += 1 << 4
		if c == '#' {
			s.specificity += 1 << 8
		}
	case inName[c] != 0:
		s.add(NewKey(0, b[:n]))
		s.specificity++
	case c == '[', c == '(':
		n = bytes.IndexAny(b, "])") + 1
		if n == 0 {
			n = len(b)
		}
		if c != '[' || b[n-1] != ']' || !s.readAttribute(b[1:n-1]) {
			s.unsure = true
			s.suspectAttribute(b[:n])
		}
	case hasPrefix(b, ":not(") && findClosing(b) > 0:
		end := findClosing(b)
		s.readNegation(b[n+1 : end])
		return end + 1
	case c != '*' || n > 1:
		s.unsure, s.unlikely = true, s.unlikely || string(b[:n]) != ":not"
	}
	return n
}

// mostNegated is the longest :not() that is read: 256 octets.
const mostNegated = 256

// findClosing returns the place of the parenthesis that closes the first one in b, or 0.
func findClosing(b []byte) int {
	depth := 0
	for i, c := range b[:min(len(b), mostNegated)] {
		if c == '(' {
			depth++
		} else if c == ')' {
			depth--
			if depth == 0 {
				return i
			}
		}
	}
	return 0
}

// readNegation reads the list in :not(). It understands the items that are a single name, class, id or marker.
func (s *selector) readNegation(list []byte) {
	s.unsure = true
	if bytes.ContainsAny(list, `"'(`) && bytes.Contains(list, []byte(",")) { // the comma may be in a string or an inner list
		return
	}
	for item := range bytes.SplitSeq(list, []byte(",")) {
		var one selector
		item = trim(item)
		if len(item) > 0 && one.readCondition(item) == len(item) && one.size == 1 && !one.unsure && int(s.negated) < len(s.without) {
			s.without[s.negated] = negation{one.keys[0], s.compound}
			s.negated++
		}
	}
}

// spares reports whether an element has a key that it must lack. The keys that it needs begin at compound.
func (s *selector) spares(compound int, has []Key) bool {
	for _, n := range s.without[:s.negated] {
		if int(n.compound) == compound && slices.Contains(has, n.key) {
			return true
		}
	}
	return false
}

// Attributes is a Bloom filter of the names of an element's attributes.
type Attributes uint64

// Add adds a name with small letters, which must not be empty.
func (a *Attributes) Add(name []byte) {
	h := (uint64(name[0])<<16 | uint64(name[len(name)-1])<<8 | uint64(len(name))) * 0x9e3779b97f4a7c15
	*a |= 1<<(h>>58) | 1<<(h>>52&63) | 1<<(h>>46&63) | 1<<(h>>40&63)
}

// suspectAttribute notes the name in a condition in brackets that is not understood.
func (s *selector) suspectAttribute(b []byte) {
	if b[0] != '[' {
		return
	}
	if end := bytes.IndexAny(b, "]=~|^$*"); end > 0 {
		b = b[:end]
	}
	var space [longestMarker + 1]byte
	switch name := lower(space[:], trim(b[1:])); string(name) {
	case "", "hidden", "class", "id", "style", "role", "dir": // followed anyway, or too common to go by the name alone
		s.unlikely = true
	default:
		s.attributes.Add(name)
	}
}

func isSign(c byte) bool { return inName[c] == 0 }

// readAttribute reads what stands in brackets, and reports whether it is understood.
func (s *selector) readAttribute(b []byte) bool {
	name, value, hasValue := bytes.Cut(b, []byte("="))
	if n := len(value); n > 2 && value[0] == value[n-1] && (value[0] == '"' || value[0] == '\'') {
		value = value[1 : n-1]
	} else if hasValue && (n == 0 || isDigit(value[0])) {
		return false
	}
	switch {
	case slices.ContainsFunc(value, isSign):
		return false
	case hasValue && string(name) == "id":
		s.add(NewKey('#', value))
	case hasValue && string(name) == "class~":
		s.add(NewKey('.', value))
	case hasValue && string(name) == "class": // in doubt, as with another case of letters: the element may have further classes
		s.add(NewKey('.', value) ^ 1)
	case IsMarker(name) && !slices.ContainsFunc(name, isSign):
		s.add(NewMarkerKey(name, value))
	default:
		return false
	}
	s.specificity += 1 << 4
	return true
}

// match reports whether the first keys of a selector fit the element at a depth. It sets s.otherCase if a name may not.
func (s *Sheet) match(of *selector, keys []Key, path *Path, depth int) bool {
	has := path.get(depth)
	s.steps += 1 + len(has)
	for i := len(keys) - 1; i >= 0; i-- {
		k := keys[i]
		if k <= child {
			if of.spares(i+1, has) {
				return false
			}
			for depth--; depth >= 0 && s.steps <= mostSteps; depth-- {
				if found := s.match(of, keys[:i], path, depth); found || k == child {
					return found
				}
			}
			return false
		}
		if !slices.Contains(has, k) {
			if !slices.ContainsFunc(has, func(other Key) bool { return other>>32 == k>>32 }) {
				return false
			}
			s.otherCase = true
		}
	}
	return !of.spares(0, has)
}
