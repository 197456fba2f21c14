package links

import (
	"bytes"
	"encoding/binary"
	"math/bits"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"

	"sluice/filter"
	"sluice/filter/internal/boilerplate"
	"sluice/filter/internal/css"
	vocabulary "sluice/filter/internal/markup"
	sums "sluice/filter/internal/traits"
	"sluice/filter/visible"
	"sluice/internal/byteset"
)

// anchorText is the longest anchor text that is examined: 512 octets. Longer text is no address.
const anchorText = 512

// keptStep is the largest buffer that is kept for reuse: 64 KiB.
const keptStep = 64 << 10

// A page is a text part that is being read.
type page struct {
	s      *scanner
	part   *filter.Part
	svg    bool // it is a picture in SVG
	words  finder
	html   tokenizer
	base   []byte // <base href>, canonical; empty: none
	kept   []byte // content of the open script or style element
	buf    []byte // a value with its character references decoded
	href   []byte // of the tag that is being read; empty: none
	anchor struct {
		open           bool
		href           []byte
		text           []byte
		long           bool        // text is cut
		hidden, filled bool        // by its own style; with a picture or a visible character
		picture        pictureSize // of its largest
		pictures       int
		icon           bool // one is that of a mail program or virus scanner
	}
	file     []byte      // the whole markup, if people open the page as a file
	size     int         // octets of markup
	letters  int         // octets of visible text that are not blank, up to visible.Exact
	picture  pictureSize // of the largest inside an anchor
	hidden   hidden
	view     visible.Page
	styled   styledTag       // that is being read
	cleaned  []byte          // for css.Clean
	calendar *calendarReader // nil: the text is no calendar
	seen     shown           // the visible text, for other modules
	sight    sight
	markup   *vocabulary.Pages // collects its names for another module; nil: none does
	repeats  *repeats          // nil until a page is HTML
	events   int               // counts links, scripts and inner markup: a tag with any is no repeat

	departure departure

	hasFooter    bool // an anchor is that of a mail app or virus scanner
	hasText      bool // outside anchors
	pictureFirst bool // a linked picture came before that
	betweenWords bool // the last thing in this piece was a tag of depth 0 that ends a word

	shown struct {
		on     bool                 // the finder reads an anchor's text
		url    []byte               // the first address in it
		folded [anchorText + 4]byte // that text, as the finder reads it
	}
}

var pages = sync.Pool{New: func() any {
	p := new(page)
	p.words.to = p
	p.html.page = p
	return p
}}

// free makes p available for reuse.
func (p *page) free() {
	p.html.reset()
	p.words.reset()
	p.kept, p.buf, p.file = emptied(p.kept), emptied(p.buf), emptied(p.file)
	p.s, p.part, p.seen.part, p.seen.ch = nil, nil, nil, nil
	p.base, p.href = p.base[:0], p.href[:0]
	p.anchor.open, p.anchor.text, p.anchor.long = false, p.anchor.text[:0], false
	p.shown.on, p.letters, p.picture, p.hasText, p.pictureFirst = false, 0, noPicture, false, false
	p.hidden, p.cleaned = hidden{p.hidden.letters[:0], p.hidden.shown[:0]}, emptied(p.cleaned)
	p.markup, p.betweenWords, p.calendar, p.size, p.hasFooter = nil, false, nil, 0, false
	pages.Put(p)
}

// emptied returns b without its content, for reuse, or nil if its capacity is above keptStep.
func emptied(b []byte) []byte {
	if cap(b) > keptStep {
		return nil
	}
	return b[:0]
}

// close handles what is known only at the end of the text.
func (p *page) close() {
	if p.part.HTML {
		cut := p.isCut()
		p.html.close()
		p.endAnchor()
		p.unused()
		p.endSight()
		if p.isMail() {
			p.discountFooter()
			p.end(cut)
		}
	}
	p.s.traits.quote.endLine()
	p.carried(p.file)
	p.asksPassword(p.file)
	p.judgeDeparture()
	p.words.flush()
	p.seen.close()
	if p.sight.wanted {
		p.publishSight(true)
	}
}

// isCut reports whether the page has reached filter.TextSize, other than in a picture that was pasted into it.
func (p *page) isCut() bool {
	return p.size > filter.TextSize-utf8.UTFMax && (string(p.html.tag.get()) != "img" || !hasPrefixFold(p.html.value, "data:image/"))
}

// address receives an address that the finder found, and its tricks.
func (p *page) address(url []byte, t tricks) {
	if p.shown.on {
		if len(p.shown.url) == 0 {
			p.shown.url = append(p.shown.url, url...)
		}
		return
	}
	at := p.place(nil)
	at.passive = p.words.strict // code, comments and the fields of lists
	at.written = true
	p.s.take(at, url, t)
}

// text receives text between tags, whose character references are not decoded yet.
func (p *page) text(z *tokenizer, b []byte) {
	if bytes.IndexByte(b, '&') >= 0 {
		p.buf = appendText(p.buf[:0], b, false)
		b = p.buf
	}
	p.plainText(z, b, false)
}

// plainText receives decoded text between tags. ascii reports that it is known to be ASCII without NULs.
func (p *page) plainText(z *tokenizer, b []byte, ascii bool) {
	p.betweenWords = false
	if z.depth == 0 {
		p.seen.html(b)
		p.view.AddText(b)
		p.hasText = p.hasText || !p.anchor.open && notBlank.Find(b) < len(b)
	}
	p.anchor.filled = p.anchor.filled || p.anchor.open && z.depth == 0 && bytes.ContainsFunc(b, isVisible)
	if p.anchor.open && z.depth == 0 && !p.anchor.long {
		n := min(len(b), anchorText-len(p.anchor.text))
		p.anchor.text = append(p.anchor.text, b[:n]...)
		p.anchor.long = n < len(b)
	}
	p.words.mode(z.depth > 0)
	if !ascii || !p.words.addASCII(b) {
		p.words.add(b)
	}
}

func isVisible(r rune) bool {
	if r <= '~' {
		return r > ' '
	}
	return unicode.In(r, unicode.L, unicode.N, unicode.P, unicode.S) && !unicode.Is(unicode.Other_Default_Ignorable_Code_Point, r)
}

// fewLetters is the least text of a page that is more than a picture: 100 octets. A short answer
// above a linked logo has more: a greeting, a sentence and a name.
const fewLetters = 100

// count adds the number of octets in text that are not blank to p.letters, up to visible.Exact.
func (p *page) count(text []byte) {
	letters, most := p.letters, p.sight.countExact()
	for len(text) > 0 && letters < most {
		if len(text) >= wordLen {
			if x := binary.LittleEndian.Uint64(text); x&highBits == 0 {
				text, letters = text[wordLen:], letters+wordLen-countBlanks(x)
				continue
			}
		}
		if text[0]-'!' <= '~'-'!' {
			text, letters = text[1:], letters+1
			continue
		}
		if n, invisible := skipPadding(text); n > 0 {
			text, letters = text[n:], letters+invisible
			continue
		}
		r, n := utf8.DecodeRune(text)
		text = text[n:]
		if !unicode.IsSpace(r) {
			letters += n
		}
	}
	p.letters = letters
}

// Words with the same value in each octet.
const (
	lowBits  = 0x0101010101010101
	highBits = 0x80 * lowBits
)

// countBlanks returns the number of blanks among eight ASCII characters.
func countBlanks(x uint64) int {
	from := func(c uint64) uint64 { return x + (0x80-c)*lowBits } // sets the high bit of octets from c on
	return bits.OnesCount64((from('\t')&^from('\r'+1) | from(' ')&^from(' '+1)) & highBits)
}

// isMail reports whether mail programs show the page with the message, not as a file.
func (p *page) isMail() bool { return !visible.IsFile(p.part) }

// isRead reports whether the text counts for the traits of hidden text and wording. A text that may
// be in several charsets counts once.
func (p *page) isRead() bool { return p.part.Reading == 0 && p.isMail() }

// tag handles a complete tag.
func (p *page) tag(z *tokenizer) {
	if z.depth == 0 && p.view.IsStopped() {
		p.view.SkipTag(z.kind&inline == 0)
	} else if z.depth == 0 {
		p.styled.SetName(z.tag.get(), z.end, z.kind&inline == 0)
		p.view.AddTag(&p.styled.Tag, p.styled.keys)
	}
	if z.kind&inline != 0 {
		return
	}
	if p.svg && z.depth == 0 && !z.end {
		p.pictureTag(z.tag.get())
	}
	p.endWord(z)
	if z.depth == 0 && string(z.tag.get()) == "blockquote" {
		p.seen.quote(z.end)
		p.s.traits.quote.found = true
	}
	if p.anchor.open && z.depth == 0 && string(z.tag.get()) == "img" {
		p.anchor.picture, p.anchor.filled = max(p.anchor.picture, p.styled.extent.classify()), true
		p.anchor.pictures++
	}
	if z.kind&anchorKind == 0 || z.depth > 0 {
		return
	}
	p.endAnchor()
	if z.end {
		p.unused()
	} else if len(p.href) > 0 {
		p.anchor.open, p.anchor.picture, p.anchor.pictures, p.anchor.icon, p.anchor.filled = true, noPicture, 0, false, false
		p.anchor.hidden = !p.view.IsStopped() && (p.styled.Style.Hiding|p.styled.Hints.Hiding)&(css.Display|css.Visibility|css.Opacity) != 0
		p.anchor.href, p.href = p.href, p.anchor.href[:0]
	}
}

// endWord handles a tag that is not inline.
func (p *page) endWord(z *tokenizer) {
	p.words.gap()
	if z.depth == 0 {
		p.seen.endWord()
		p.betweenWords = true
	}
}

// unused handles an href without an anchor: its tag was not closed, or is a closing one.
func (p *page) unused() {
	if len(p.href) > 0 {
		p.link(p.href)
		p.href = p.href[:0]
	}
}

// endAnchor takes the address of the open anchor, and compares it with one that its text shows.
func (p *page) endAnchor() {
	a := &p.anchor
	if !a.open {
		return
	}
	a.open = false
	added := p.classifyAnchor()
	if a.picture == large || a.picture != noPicture && added == "" {
		p.picture, p.pictureFirst = max(p.picture, a.picture), p.pictureFirst || !p.hasText
	}
	var shown []byte
	if !a.long && added != boilerplate.File {
		shown = p.showsAddress(bytes.TrimSpace(a.text))
	}
	at := p.place(p.base)
	at.anchor, at.decoy = true, a.hidden || !a.filled
	var domain string
	if shown == nil {
		domain = p.s.take(at, a.href, 0)
	} else {
		domain = p.s.compare(at, a.href, shown)
	}
	t := &p.s.traits
	if domain != "" && domain == t.from && p.isMail() && added == "" { // take looks at an address once, and the text version has it first
		t.sum.AddLink(sums.Link{Host: domain, Domain: domain, Decoy: at.decoy}, t.from, t.sites)
	}
	switch {
	case domain == "" || !p.isMail():
	case added == boilerplate.File:
		p.s.files.add(domain, a.href, a.text)
	case added != "":
		p.hasFooter = true
	case p.s.isOwn(domain):
		t.inward = t.inward || !at.decoy
	case at.decoy && (t.blank.href == "" || t.blank.domain == t.from && domain != t.from):
		t.blank.domain, t.blank.href = domain, string(a.href)
	case at.decoy, domain != t.from && p.isSignature():
	default:
		t.beyondSignature = t.beyondSignature || !p.maySign(domain)
		if t.anchors <= fewLinks {
			t.ownLinks.add(a.href, domain, t.from, shown != nil)
		}
		t.countAnchor(a.href, p.base)
		if t.anchors > fewLinks && !p.sight.whole {
			p.view.Release()
		}
		if shown == nil || t.sum.Misleads {
			addOnce(t.targets[:], domain)
		}
	}
	a.text, a.long = a.text[:0], false
}

// showsAddress returns the address that text looks like to a reader, or nil.
func (p *page) showsAddress(text []byte) []byte {
	if bytes.IndexByte(text, '.') < 0 && asciiLen(text) == len(text) {
		return nil
	}
	space := &p.shown.folded
	n, _ := fold(space[:], 0, text)
	bare := bytes.IndexByte(space[:n], '/') < 0
	if bare && bytes.ContainsAny(space[:n], " \t\r\n") {
		return nil // a sentence with a name in it
	}
	p.shown.on, p.shown.url = true, p.shown.url[:0]
	strict := p.words.strict
	p.words.strict = false
	p.words.scan(space[:n], 0, n)
	p.words.strict, p.shown.on = strict, false
	if len(p.shown.url) == 0 {
		return nil
	}
	return p.shown.url
}

var brackets = byteset.Of("<>")

// attribute handles the value of an attribute.
func (p *page) attribute(z *tokenizer, v []byte) {
	// A bracket may mean that the closing quote is missing. Then the address ends before it.
	if z.want == reference || z.want == urlValue {
		if cut := brackets.Find(v); cut > 0 && cut < len(v) && !hasPrefixFold(v, "data:") {
			p.linkOrLoad(z, v[:cut])
		}
	}
	if bytes.IndexByte(v, '&') >= 0 {
		p.buf = appendText(p.buf[:0], v, true)
		v = p.buf
	}
	p.decodedAttribute(z, v)
}

// decodedAttribute handles a value without character references.
func (p *page) decodedAttribute(z *tokenizer, v []byte) {
	if z.want < styles {
		p.events++
	}
	switch z.want {
	case reference:
		p.reference(z, v)
	case urlValue:
		if z.depth == 0 && string(z.attr.get()) == "background" {
			p.styled.Hints.Doubted |= css.Picture
		}
		p.linkOrLoad(z, v)
	case urlSet:
		p.set(v)
	case styles:
		p.style(z, v)
		p.css(v)
	case content:
		if z.kind&metaKind != 0 {
			p.refresh(z, v)
		}
	case perhaps:
		if n := scheme(v); n > 0 || bytes.HasPrefix(v, []byte("//")) {
			p.load(v)
		}
	case program:
		if z.depth == 0 {
			p.pictureScript(v)
			if !bytes.HasSuffix(z.attr.get(), []byte("click")) {
				p.startScript(v)
			}
		}
		p.script(v, z.depth == 0)
	case markup:
		if z.depth == 0 {
			z.begin()
			z.inner.write(bytes.Clone(v)) // v may be in buf
			z.inner.close()
		}
	default:
		p.styled.addHint(z, v)
	}
}

// trimSpace is bytes.TrimSpace, and quicker for a word after at most one blank.
func trimSpace(b []byte) []byte {
	if len(b) < 2 {
		return bytes.TrimSpace(b)
	}
	first := 0
	if b[0] == ' ' {
		first = 1
	}
	if b[first]-'!' <= '~'-'!' && b[len(b)-1]-'!' <= '~'-'!' {
		return b[first:]
	}
	return bytes.TrimSpace(b)
}

// reference handles an href. The href of an anchor is kept until the anchor's text is known.
func (p *page) reference(z *tokenizer, v []byte) {
	switch {
	case z.kind&baseKind != 0 && len(p.base) == 0:
		if c := &p.s.canon; c.parse(v) {
			p.base = append(p.base, c.out...)
		}
		p.link(v)
	case z.kind&anchorKind != 0 && z.depth == 0 && len(p.href) == 0 && !hasPrefixFold(v, "data:"):
		p.href = append(p.href, v[:min(len(v), urlSize)]...)
	default:
		p.linkOrLoad(z, v)
	}
}

// linkOrLoad handles the address in an attribute that may lead the reader somewhere.
func (p *page) linkOrLoad(z *tokenizer, v []byte) {
	if z.want == reference && string(z.tag.get()) != "link" || bytes.HasSuffix(z.attr.get(), []byte("action")) {
		p.link(v)
	} else {
		p.load(v)
	}
}

// load handles the address of something that the page loads, and that readers cannot click.
func (p *page) load(v []byte) {
	at := p.place(p.base)
	at.passive = true
	p.s.take(at, v, 0)
}

// link handles an address from an attribute that is not known to be that of an anchor.
func (p *page) link(v []byte) {
	p.s.take(place{part: p.part, page: p, base: p.base, decoy: true}, v, 0)
}

// place returns the place of a link in this page. Base is for relative addresses, and may be nil.
func (p *page) place(base []byte) place { return place{part: p.part, page: p, base: base} }

var setBlanks = byteset.Of(" \t\n\f\r")

// set takes the addresses in a srcset. Commas follow an address at once, or after its descriptor.
func (p *page) set(v []byte) {
	for {
		v = bytes.TrimLeft(v, " \t\n\f\r,")
		if len(v) == 0 {
			return
		}
		word := v[:setBlanks.Find(v)]
		url := bytes.TrimRight(word, ",")
		p.load(url)
		v = v[len(word):]
		if len(url) == len(word) {
			_, v, _ = bytes.Cut(v, []byte(","))
		}
	}
}

// refreshing matches the beginning of a meta refresh with an address: "5; url=", or without "url=".
var refreshing = regexp.MustCompile(`(?is)^(?:.*?url[ \t\r\n\f]*=|[ .\d]+[;,])`)

var letterUR = byteset.Pair{First: byteset.Of("uU"), Second: byteset.Of("rR")}

// refresh takes the address in a meta refresh.
func (p *page) refresh(z *tokenizer, v []byte) {
	if len(v) > 0 && strings.IndexByte(" .0123456789", v[0]) < 0 && letterUR.Find(v) == len(v) {
		return // as for most meta elements
	}
	if begin := refreshing.Find(v); begin != nil {
		url := bytes.Trim(v[len(begin):], " \t\r\n\f\"'")
		p.startRefresh(z, begin, url)
		p.link(url)
	}
}

// keep collects the content of a script or style element, up to rawSize.
func (p *page) keep(b []byte) {
	p.kept = append(p.kept, b[:min(len(b), rawSize-len(p.kept))]...)
}

// endKept searches the collected content, which is a script or a style sheet.
func (p *page) endKept(k kind) {
	if k&scriptKind != 0 {
		p.pictureScript(p.kept)
		p.startScript(p.kept)
		p.script(p.kept, true)
	} else {
		p.addSheet(p.kept)
		p.css(p.kept)
	}
	p.kept = p.kept[:0]
}

// strictly looks for addresses with a scheme in code.
func (p *page) strictly(b []byte) {
	strict := p.words.strict
	p.words.strict = true
	p.words.scanCode(b)
	p.words.strict = strict
}

// css looks for addresses in a style sheet: those with a scheme, and those that findStyleAddress
// finds.
func (p *page) css(v []byte) {
	if bytes.IndexByte(v, '\\') >= 0 {
		v = unescapeCSS(v)
	}
	p.strictly(v)
	for {
		url, rest, found := findStyleAddress(v)
		if !found {
			return
		}
		p.load(bytes.Trim(url, " \t\r\n\f\"'"))
		v = rest
	}
}

var styleMarks = byteset.Of("(@")

// findStyleAddress returns the argument of the first url(…) or @import "…", and what follows it.
func findStyleAddress(v []byte) (url, rest []byte, found bool) {
	for i := styleMarks.Find(v); i < len(v); i += 1 + styleMarks.Find(v[i+1:]) {
		switch c := v[i]; {
		case c == '(' && i >= len("url") && hasPrefixFold(v[i-len("url"):], "url"):
			url, _, _ = bytes.Cut(v[i+1:], []byte(")"))
			return url, v[i+1+len(url):], true
		case c == '@' && hasPrefixFold(v[i:], "@import"):
			quoted := bytes.TrimLeft(v[i+len("@import"):], " \t\r\n\f")
			if len(quoted) == 0 || quoted[0] != '"' && quoted[0] != '\'' {
				continue
			}
			url, rest, found = bytes.Cut(quoted[1:], quoted[:1])
			if found {
				return url, rest, true
			}
		}
	}
	return nil, nil, false
}

// styleEscape matches an escape of CSS (CSS Syntax section 4.3.7), with the blank after a number.
var styleEscape = regexp.MustCompile(`(?s)\\(?:[[:xdigit:]]{1,6}\s?|.)`)

func unescapeCSS(v []byte) []byte {
	return styleEscape.ReplaceAllFunc(v, func(e []byte) []byte {
		if r, err := strconv.ParseUint(string(bytes.TrimSpace(e[1:])), 16, 32); err == nil {
			return utf8.AppendRune(nil, rune(r))
		}
		return bytes.TrimPrefix(e[1:], newline)
	})
}

// hasPrefixFold reports whether b begins with prefix, which is ASCII, in any case of letters.
func hasPrefixFold(b []byte, prefix string) bool {
	if len(b) < len(prefix) {
		return false
	}
	for i := range len(prefix) {
		if b[i] != prefix[i] && (b[i]^prefix[i] != 0x20 || !isAlpha(b[i])) {
			return false
		}
	}
	return true
}
