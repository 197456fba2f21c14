package css

import (
	"bytes"
	"slices"

	"sluice/internal/byteset"
)

// Beyond one of these limits, all that hides in a page is in doubt.
const (
	// MostRules limits the selectors with properties that matter: 4,096, more than whole frameworks have.
	MostRules = 4096
	// mostSteps limits the comparisons of selectors with the elements of a page: 1 million, some milliseconds.
	mostSteps = 1 << 20
	// mostNested limits at-rules inside each other: 4.
	mostNested = 4
)

const buckets = 256

// Lists of rules. Most rules only set sizes, and matter only for an element that something else hides.
const (
	usual = iota
	showing
)

// harmless are the properties that hide nothing unless another does.
const harmless = Overflow | Position | colors

// A Sheet has the rules of a page's style sheets. The zero value is empty.
type Sheet struct {
	rules      []rule
	first      [2][buckets + 1]uint16 // by list and bucketOf; 1 is rules[0], 0 is none
	found      []uint32               // specificity and index of the rules for an element
	steps      int
	otherCase  bool
	incomplete bool
	anywhere   Properties // that rules may show whose selectors are not understood at all
	fades      []fade
}

type rule struct {
	needs keyBits
	next  uint16 // as Sheet.first
	selector
	style Style
}

// findShown returns the properties by which a style may show text.
func (s *Style) findShown() Properties { return s.Set&^(s.Hiding&^Background) | s.Doubted&^s.Hiding }

// mayHide reports whether a rule whose selector is not fully understood is likely to hide the elements that fit the rest.
func (r *rule) mayHide() bool {
	return !r.unlikely && r.style.Hiding&(Display|Visibility|Opacity) != 0
}

func bucketOf(k Key) int {
	if k == 0 {
		return buckets
	}
	return int(k >> 56)
}

// Reset empties s, and keeps its memory.
func (s *Sheet) Reset() { *s = Sheet{rules: s.rules[:0], found: s.found, fades: s.fades[:0]} }

// Add reads a style sheet that Clean has returned.
func (s *Sheet) Add(text []byte, reach Reach) { s.addRules(text, reach, 0) }

func (s *Sheet) addRules(text []byte, reach Reach, depth int) {
	for reach != NoScreen {
		open := bytes.IndexByte(text, '{')
		if open < 0 {
			return
		}
		head := skipStatements(text[:open])
		block, rest, nested := cutBlock(text[open+1:])
		var space [len("@-webkit-keyframes ")]byte
		switch text = rest; {
		case !hasPrefix(head, "@"):
			s.incomplete = s.incomplete || nested
			s.addRule(head, block, reach)
		case depth == mostNested:
			s.incomplete = true
		case hasPrefix(lower(space[:], head), "@media "), hasPrefix(space[:], "@media("):
			s.addRules(block, max(reach, ParseMedia(head[len("@media"):])), depth+1)
		case hasPrefix(space[:], "@keyframes "), hasPrefix(space[:], "@-webkit-keyframes "):
			_, name := cutWord(head)
			s.addKeyframes(trim(name), block)
		case nested && !bytes.Contains(head, []byte("keyframes")):
			s.addRules(block, SomeScreens, depth+1)
		}
	}
}

// skipStatements leaves out what may stand before a rule: at-rules without a block, and the signs of a comment in HTML.
func skipStatements(head []byte) []byte {
	for {
		switch head = trim(head); {
		case hasPrefix(head, "<!--"):
			head = head[len("<!--"):]
		case hasPrefix(head, "-->"):
			head = head[len("-->"):]
		case hasPrefix(head, "@") && bytes.IndexByte(head, ';') > 0:
			_, head, _ = bytes.Cut(head, []byte(";"))
		default:
			return head
		}
	}
}

var braces = byteset.Of("{}")

// cutBlock splits what follows an opening brace at the closing one. nested reports whether there are others between them.
func cutBlock(b []byte) (block, rest []byte, nested bool) {
	depth := 0
	for i := braces.Find(b); i < len(b); i += 1 + braces.Find(b[i+1:]) {
		if b[i] == '{' {
			depth, nested = depth+1, true
		} else if depth--; depth < 0 {
			return b[:i], b[i+1:], nested
		}
	}
	return b, nil, nested
}

func (s *Sheet) addRule(selectors, block []byte, reach Reach) {
	var style Style
	style.DeclareAll(block)
	if reach == SomeScreens { // text that some readers see is not hidden
		style.Set &^= style.Hiding &^ Background
		style.Hiding, style.Color, style.Behind = 0, Unknown, Unknown
	}
	if style.Set|style.Doubted == 0 && style.motion == (motion{}) {
		return
	}
	list := usual
	if style.Hiding|style.Set&(colors|Position)|style.Doubted&colors == 0 {
		list = showing
	}
	from, unsure := len(s.rules), bytes.HasSuffix(selectors, []byte(","))
	for len(selectors) > 0 && len(s.rules) < MostRules {
		r := rule{style: style}
		r.selector, selectors = cutSelector(selectors)
		if r.unsure && style.motion != (motion{}) {
			r.style.Doubted |= stalled
		}
		if r.unsure && r.size == 0 {
			s.anywhere, unsure = s.anywhere|r.style.findShown(), true
			if r.attributes == 0 || !r.mayHide() {
				continue
			}
		}
		for _, k := range r.keys[:r.size] {
			if k > child {
				r.needs.add(k)
			}
		}
		first := &s.first[list][bucketOf(r.last())]
		r.next, *first = *first, uint16(len(s.rules)+1)
		s.rules, unsure = append(s.rules, r), unsure || r.unsure
	}
	s.incomplete = s.incomplete || len(selectors) > 0
	for i := from; unsure && i < len(s.rules); i++ { // one invalid selector voids the whole rule
		s.rules[i].style.Doubted |= style.Hiding | style.Set&colors
	}
}

// Cascade adds to style the rules for the element at a depth, and then its own declarations. inHidden reports
// that an ancestor hides its text.
func (s *Sheet) Cascade(style *Style, path *Path, depth int, own *Style, inHidden bool) {
	var unsure Properties
	if len(s.rules) > 0 {
		s.found = s.found[:0]
		unsure = s.searchList(usual, path, depth)
		hiding := style.Hiding | own.Hiding
		for _, f := range s.found {
			hiding |= s.rules[uint16(f)].style.Hiding
		}
		if inHidden || hiding&^harmless != 0 {
			unsure |= s.searchList(showing, path, depth)
		}
		if len(s.found) > 1 {
			slices.Sort(s.found)
		}
		for _, f := range s.found {
			style.Apply(&s.rules[uint16(f)].style)
		}
	}
	style.Apply(own)
	style.Hiding |= unsure & Suspected
	if s.incomplete || s.steps > mostSteps {
		unsure = All
	}
	style.Doubted |= unsure | s.anywhere
	if style.motion.stays && style.Hiding != 0 {
		s.fadeIn(style)
	}
}

// searchList is findRules for all keys of an element.
func (s *Sheet) searchList(list int, path *Path, depth int) (unsure Properties) {
	first := &s.first[list]
	for _, k := range path.get(depth) {
		if at := first[bucketOf(k)]; at != 0 {
			unsure |= s.findRules(at, path, depth)
		}
	}
	return unsure | s.findRules(first[bucketOf(0)], path, depth)
}

// findRules adds the matching rules of a bucket to s.found. It returns what others may show, if they match,
// and Suspected if they may hide.
func (s *Sheet) findRules(at uint16, path *Path, depth int) (unsure Properties) {
	has := path.levels[depth].bits
	for ; at != 0 && s.steps <= mostSteps; at = s.rules[at-1].next {
		r := &s.rules[at-1]
		s.steps++
		if r.needs[0]&^has[0]|r.needs[1]&^has[1] != 0 {
			continue
		}
		switch s.otherCase = false; {
		case !s.match(&r.selector, r.keys[:r.size], path, depth):
		case r.unsure:
			unsure |= r.style.findShown() &^ Suspected
			if r.mayHide() && r.attributes&^path.levels[depth].attributes == 0 {
				unsure |= Suspected
			}
		default:
			s.found = append(s.found, uint32(r.specificity)<<16|uint32(at-1))
			if s.otherCase {
				unsure |= r.style.Set
			}
		}
	}
	return unsure
}
