package links

import (
	"bytes"
	"regexp"
	"unicode/utf8"

	"sluice/filter/links/redirect"
	"sluice/internal/byteset"
	"sluice/mail/dnsname"
)

// blockSize is the amount of text that a finder collects before it searches: 16 KiB, so that
// most mail is searched once, at its end.
const blockSize = 16 << 10

// wordSize is the longest address found in text: 4 KiB. Mail programs only make links of shorter
// ones.
const wordSize = 4 << 10

// lookBehind is the longest text between an address's start and its mark: 300 octets, a long host.
const lookBehind = 300

// A finder finds addresses in text: with a scheme, without one, and disguised so that programs do
// not see them.
//
// It jumps from mark to mark: a colon may belong to a scheme, and a dot, plain or in brackets, to a
// host. It reads no text twice.
type finder struct {
	to *page // receives the addresses, with a scheme

	// strict is set for code and comments: only addresses with a scheme count.
	strict bool
	n      int // octets in buf
	from   int // where the search continues
	buf    [blockSize]byte
	clean  []byte
}

// write adds text, and drops the NULs in it.
func (f *finder) write(b []byte) {
	for len(b) > 0 {
		var text []byte
		text, b, _ = bytes.Cut(b, nul)
		f.add(text)
	}
}

// add is write for text without NULs.
func (f *finder) add(text []byte) {
	for {
		w, n := fold(f.buf[:], f.n, text)
		f.n, text = w, text[n:]
		if len(text) == 0 {
			return
		}
		f.search(false)
	}
}

// addASCII is write for ASCII without NULs. It returns false, and adds nothing, if the buffer is nearly
// full.
func (f *finder) addASCII(b []byte) bool {
	if len(b)+utf8.UTFMax > len(f.buf)-f.n {
		return false
	}
	f.n += copy(f.buf[f.n:], b)
	return true
}

var nul = []byte{0}

var newline = []byte("\n")

// gap ends the current word.
func (f *finder) gap() {
	if f.n > 0 && f.buf[f.n-1] > ' ' {
		f.addNewline()
	}
}

func (f *finder) addNewline() {
	if len(f.buf)-f.n > utf8.UTFMax {
		f.buf[f.n] = '\n'
		f.n++
	} else {
		f.add(newline)
	}
}

// mode sets strict for the text that follows.
func (f *finder) mode(strict bool) {
	if f.strict != strict {
		f.flush()
		f.strict = strict
	}
}

// flush searches the rest of the text, and prepares for another text.
func (f *finder) flush() {
	f.search(true)
	f.n, f.from = 0, 0
}

// reset drops the text.
func (f *finder) reset() { f.n, f.from, f.strict = 0, 0, false }

func (f *finder) search(final bool) {
	b := f.buf[:f.n]
	limit := len(b)
	if !final {
		limit -= wordSize
	}
	done := f.scan(b, f.from, limit)
	if final {
		return
	}
	// An address may begin before its mark, in text that was already searched.
	keep := max(done-1, limit-lookBehind, 0)
	f.n = copy(f.buf[:], b[keep:])
	f.from = max(done-keep, 0)
}

var (
	marks  = byteset.Of(":.[({")
	colons = byteset.Of(":")
	// schemeMark matches each colon at which schemed may find an address.
	schemeMark = byteset.Pair{First: colons, Second: byteset.Of("/\\])" + string(rune(unseen)))}
)

// scanCode is scan for all of b, if strict is set.
func (f *finder) scanCode(b []byte) {
	for i, done := 0, 0; ; {
		p := i + schemeMark.Find(b[i:])
		if p == len(b) {
			return
		}
		done = max(done, f.schemed(b, p, done))
		i = max(done, p+1)
	}
}

// scan passes on the addresses in b whose marks lie from i up to limit. It returns where the next
// search must begin, which is never before the end of the last address.
func (f *finder) scan(b []byte, i, limit int) (done int) {
	wanted := marks
	if f.strict {
		wanted = colons
	}
	done = i
	for {
		p := i + wanted.Find(b[min(i, len(b)):])
		if p >= limit {
			return max(i, done)
		}
		next, end := p+1, 0
		switch {
		case b[p] == '.' && next < len(b) && (b[next] <= ' ' && b[next] != unseen && b[next] != ' ' || b[next] == '.'):
			// A line's end, or an ellipsis.
			for next < limit && b[next] == '.' {
				next++
			}
		case b[p] == '.' && next+1 < len(b) && b[next] == ' ' && stops[b[next+1]] != opens: // a sentence's end
		case b[p] == ':':
			end = f.schemed(b, p, done)
		case b[p] != '.' && dotForm(b[p:]) == 0: // a usual bracket
		default:
			next, end = f.bare(b, p, i)
		}
		if end > 0 {
			next, done = end, end
		}
		i = max(next, p+1)
	}
}

// schemed passes on an address around the colon b[p], from b[from] on, and returns its end, or 0.
func (f *finder) schemed(b []byte, p, from int) (end int) {
	t := tricks(0)
	name, slash := p, p+1
	if p > from && p+1 < len(b) && (b[p-1] == '[' && b[p+1] == ']' || b[p-1] == '(' && b[p+1] == ')') {
		name, slash = p-1, p+2
		t |= wasDefanged
	}
	for slash < len(b) && b[slash] == unseen {
		slash++
	}
	if slash >= len(b) || b[slash] != '/' && b[slash] != '\\' {
		return 0
	}
	scheme, fanged := schemeBefore(b[max(from, name-maxScheme):name])
	if scheme == "" {
		return 0
	}
	if !fanged {
		t |= wasDefanged
	}
	end = wordEnd(b, slash)
	host := slash
	for host < end && (b[host] == '/' || b[host] == '\\' || b[host] == unseen) {
		host++
	}
	if host == end {
		return 0
	}
	f.clean = append(append(f.clean[:0], scheme...), "://"...)
	t |= f.append(b[host:end])
	f.to.address(f.clean, t)
	return end
}

// maxScheme is the length of the longest scheme with characters in between: "h.t.t.p.s".
const maxScheme = 9

// schemeEnd matches a scheme, and what people write instead of "http": hxxp, h**p.
var schemeEnd = regexp.MustCompile(`(?:(https?|ftp)|h[tx*_#-]{2}p(s?))$`)

// schemeBefore returns the scheme at the end of b, or "", and whether it is written plainly.
func schemeBefore(b []byte) (scheme string, plain bool) {
	for _, usual := range [...]string{"https", "http"} {
		if bytes.HasSuffix(b, []byte(usual)) {
			return usual, true
		}
	}
	name := bytes.ReplaceAll(bytes.ToLower(b), []byte{unseen}, nil)
	found := schemeEnd.FindSubmatch(name)
	switch {
	case found == nil:
		return "", false
	case found[1] == nil:
		return "http" + string(found[2]), false
	}
	return string(found[1]), len(name) == len(b)
}

// append appends authority and path to f.clean without their disguises, which it returns.
func (f *finder) append(b []byte) (t tricks) {
	end := authorityEnd.Find(b)
	if disguising.Find(b[:end]) == end {
		f.clean = append(f.clean, b[:end]...)
	} else {
		t = f.appendAuthority(b[:end])
	}
	for b = b[end:]; ; {
		n := bytes.IndexByte(b, unseen)
		if n < 0 {
			f.clean = append(f.clean, b...)
			return t
		}
		f.clean = append(f.clean, b[:n]...)
		b = b[n+1:]
	}
}

// disguising has the octets that may need a change in an authority.
var disguising = byteset.Where(func(c byte) bool { return c <= ' ' || c >= 0x7f || stops[c] == opens })

// appendAuthority appends an authority with plain dots to f.clean, and returns its disguises.
func (f *finder) appendAuthority(b []byte) (t tricks) {
	start := len(f.clean)
	for i := 0; i < len(b); {
		switch n := dotForm(b[i:]); {
		case n > 0 && b[i] != '.':
			f.clean = append(f.clean, '.')
			t |= wasDefanged
			i += n
			continue
		case b[i] == unseen:
			// QUIRK: shops disguise their own names, so that programs do not make links of them.
			t |= wasDefanged
		default:
			f.clean = append(f.clean, b[i])
		}
		i++
	}
	f.clean = append(f.clean[:start], cutHost(f.clean[start:])...)
	return t
}

// cutHost removes text that follows a top-level domain without a blank, as in languages that write
// none: "example.comをご覧".
func cutHost(host []byte) []byte {
	last := host[bytes.LastIndexByte(host, '.')+1:]
	n := asciiLen(last)
	if n < len(last) && n > 0 && len(last) < len(host) && dnsname.IsTopLevel(last[:n]) {
		return host[:len(host)-len(last)+n]
	}
	return host
}

// bare looks for an address without a scheme around the dot, of any form, at b[p], but not before
// b[from]. It returns where to continue the search, and the end of the address or 0.
func (f *finder) bare(b []byte, p, from int) (next, end int) {
	if b[p] != '.' && p > from && b[p-1] == ' ' {
		p--
	}
	width := dotForm(b[p:])
	next = p + width
	if next >= len(b) || p == from { // nothing unread before it
		return next, 0
	}
	start := p
	for start > from && hostByte[b[start-1]] {
		start--
	}
	for start < p && b[start] == unseen {
		start++
	}
	if start == p || !hostByte[b[next]] && dotForm(b[next:]) == 0 {
		return next, 0
	}
	stop := next
	for stop < len(b) {
		if hostByte[b[stop]] {
			stop++
		} else if n := dotForm(b[stop:]); n > 0 {
			stop += n
		} else {
			break
		}
	}
	if start > 0 && stops[b[start-1]] == goesOn && b[start-1] != '=' { // a mail address, a path
		return stop, 0
	}
	if stop < len(b) && b[stop] == '@' {
		return stop, 0
	}
	f.clean = append(f.clean[:0], "http://"...)
	n := len(f.clean)
	t := f.append(b[start:stop])
	f.clean = append(f.clean[:n], bytes.Trim(f.clean[n:], ".-_")...)
	if !dnsname.LikeHost(f.clean[n:]) {
		return stop, 0
	}
	end = stop
	if stop < len(b) && (b[stop] == '/' || b[stop] == '?' || b[stop] == ':' && stop+1 < len(b) && isDigit(b[stop+1])) {
		if tail := wordEnd(b, stop); tail > stop+1 {
			f.clean = append(f.clean, b[stop:tail]...)
			end = tail
		}
	}
	if end == stop && isFileName(f.clean[n:]) {
		t |= likeFile
	}
	f.to.address(f.clean, t)
	return stop, end
}

// dotForm returns the length of the dot at the start of b, or 0 if there is none. The dot may be
// disguised, as in "[.]", "(dot)" and " [dot] ".
func dotForm(b []byte) int {
	if len(b) > 0 && b[0] == '.' {
		return 1
	}
	inside := bytes.TrimPrefix(b, []byte(" "))
	if len(inside) < 3 || stops[inside[0]] != opens || inside[1] != '.' && inside[1]|0x20 != 'd' {
		return 0 // nearly always
	}
	return len(disguisedDot.Find(b[:min(len(b), len(" [dot] "))]))
}

var disguisedDot = func() *regexp.Regexp {
	const dot = `(?:\[(?:\.|dot)\]|\((?:\.|dot)\)|\{(?:\.|dot)\})`
	return regexp.MustCompile(`(?i)^(?: ` + dot + ` ?|` + dot + `)`)
}()

// Classes of octets in a word.
const (
	goesOn = iota
	ends
	opens
	closes
	separates
	trailing
)

// stops has the class of each octet, by which wordEnd finds the end of an address.
var stops = func() (t [256]uint8) {
	for c := range t {
		if c <= ' ' && c != unseen || c == 0x7f {
			t[c] = ends
		}
	}
	set := func(s string, class uint8) {
		for i := range len(s) {
			t[s[i]] = class
		}
	}
	set("<>\"`", ends)
	set("([{", opens)
	set(")]}", closes)
	set(",;|", separates)
	set(".:!?'*_~", trailing)
	return t
}()

var wordStops = byteset.Where(func(c byte) bool { return stops[c] != goesOn && stops[c] != trailing })

// wordEnd returns the index after the address that continues at b[i]. An address ends before the
// first blank, quote, unmatched bracket or further address, and without final punctuation.
func wordEnd(b []byte, i int) int {
	start := i
	b = b[:min(len(b), i+wordSize)]
	depth := 0
loop:
	for ; i < len(b); i++ {
		i += wordStops.Find(b[i:])
		if i == len(b) {
			break
		}
		switch stops[b[i]] {
		case ends:
			break loop
		case opens:
			if redirect.SchemeLen(string(b[i+1:min(len(b), i+8)])) > 0 { // "address[address]", as text is made of pages
				break loop
			}
			depth++
		case closes:
			depth--
			if depth < 0 {
				break loop
			}
		case separates:
			if rest := b[i+1:]; len(rest) > 4 && rest[0]|0x20 == 'h' && rest[3]|0x20 == 'p' && (rest[4] == ':' || rest[4]|0x20 == 's') {
				break loop
			}
		}
	}
	for i > start && (stops[b[i-1]] == separates || stops[b[i-1]] == trailing || stops[b[i-1]] == opens) {
		i--
	}
	return i
}
