package leak

import (
	"bytes"
	"slices"
)

// What numbers has in the place of characters beyond ASCII.
const (
	otherLetter = 0x80
	otherSign   = 0x81
)

const (
	// reach is how far the text around a number's beginning is looked at: 256 characters each way, more
	// than the longest IBAN with the longest gaps.
	reach = 256
	// lineSize is how much text is collected before it is searched: 4 KiB.
	lineSize = 4 << 10
)

// numbers finds card numbers and IBANs in text that comes character by character.
type numbers struct {
	line   []byte // the latest text, in lower case, without links
	next   int    // where in line the search goes on
	ended  int    // where the last number has ended; 0: nowhere near
	inLink bool
}

func (n *numbers) add(s *search, c byte) {
	switch {
	case s.missing[card]+s.missing[iban] == 0, n.inLink && !endsLink(c):
		return
	case n.inLink:
		n.line, n.inLink = append(n.line, cut), false
	default:
		n.inLink = beginsLink(n.line, c)
	}
	n.line = append(n.line, c)
	if len(n.line) >= lineSize {
		n.scan(s, len(n.line)-reach)
		gone := n.next - reach
		n.line = slices.Delete(n.line, 0, gone)
		n.next, n.ended = reach, max(n.ended-gone, 0)
	}
}

// scan finds the numbers that begin before limit.
func (n *numbers) scan(s *search, limit int) {
	var space [maxIBAN]byte
	for b := window(n.line); n.next < limit; n.next++ {
		i := n.next
		if !isAlnum(b[i]) || isWordly(b.at(i-1)) {
			continue
		}
		k, end, number := iban, 0, space[:0]
		switch {
		case isLetter(b[i]):
			number, end = b.readIBAN(i, number)
		case b.mayBeginCard(i, n.ended):
			k = card
			number, end = b.readCard(i, number, true)
		}
		if end > 0 {
			s.add(k, number)
			n.next, n.ended = end-1, end
		}
	}
}

// isWordly reports whether c makes one word with a number beside it.
func isWordly(c byte) bool { return isAlnum(c) || c == otherLetter || c == '_' }

// A window is a piece of text.
type window []byte

// at returns the character at i. Outside the window that is cut.
func (b window) at(i int) byte {
	if i < 0 || i >= len(b) {
		return cut
	}
	return b[i]
}

// skip returns the place after at most so many characters of a set.
func (b window) skip(i int, set string, most int) int {
	for ; most > 0 && bytes.IndexByte([]byte(set), b.at(i)) >= 0; most-- {
		i++
	}
	return i
}

// skipGap returns the place after what may stand between the groups of a number: up to two blanks, a
// hyphen, or the end of a line with the next line's quote marks. Wider gaps and tabs are a table's.
func (b window) skipGap(i int) (next int, wraps bool) {
	i = b.skip(i, " ", 2)
	if b.at(i) == '-' {
		i = b.skip(i+1, " ", 1)
	}
	if end := b.skip(i, "\r", 1); b.at(end) == '\n' {
		return b.skip(end+1, "> ", 8), true
	}
	return i, false
}

// digits returns the number of digits at i, or 0 unless they are a whole word of at most maxCard.
func (b window) digits(i int) int {
	n := 0
	for n < maxCard && isDigit(b.at(i+n)) {
		n++
	}
	if isWordly(b.at(i + n)) {
		return 0
	}
	return n
}

// mayBeginCard reports whether the digits at i do not continue something: a fraction, a serial number
// with hyphens, or a longer number in groups of four. ended is where the last number has ended.
func (b window) mayBeginCard(i, ended int) bool {
	switch c := b.at(i - 1); {
	case c == '.' || c == '-':
		return !isDigit(b.at(i - 2))
	case c != ' ' || b.digits(i) != 4 || ended == i-1:
		return true
	}
	before := i - 5
	isGroup := before >= 0 && !isWordly(b.at(before-1)) && b.at(before-1) != '/' && b.at(before-1) != '.' &&
		isAlnum(b[before]) && isAlnum(b[before+1]) && isDigit(b[before+2]) && isDigit(b[before+3])
	return !isGroup || b.isYear(before)
}

func (b window) isYear(i int) bool { return b.at(i) == '2' && b.at(i+1) == '0' }

// isExpiry reports whether the four digits at i can be a year, or a month and a year.
func (b window) isExpiry(i int) bool {
	month := string(b[i : i+2])
	return b.isYear(i) || month >= "01" && month <= "12" && (b[i+2] == '2' || b[i+2] == '3')
}

// groupings are the ways in which card numbers are written, the longer ones first.
var groupings = [][]int{{4, 4, 4, 4, 3}, {4, 4, 4, 4}, {4, 6, 5}, {4, 6, 4}, {4, 4, 4, 3}, {4, 4, 4, 2}, {4, 4, 4, 1}, {8, 8}, {6, 13}}

// readCard appends the digits of the card number at i, and returns where it ends, or 0 if there is
// none. If alone is set, that must be the end of a number.
func (b window) readCard(i int, number []byte, alone bool) ([]byte, int) {
	first := b.digits(i)
	if first >= minCard {
		if c := b.at(i + first); !isCard(b[i:i+first]) || c == '@' || c == '-' && isDigit(b.at(i+first+1)) {
			return nil, 0
		}
		return append(number, b[i:i+first]...), i + first
	}
	for _, sizes := range groupings {
		if sizes[0] != first {
			continue
		}
		if all, end := b.readGroups(i, sizes, number); end > 0 && isCard(all) && (!alone || b.endsCard(end)) {
			return all, end
		}
	}
	return nil, 0
}

// readGroups is readCard for digits in groups of these sizes, on at most two lines.
func (b window) readGroups(i int, sizes []int, number []byte) (_ []byte, end int) {
	lines := 1
	for _, size := range sizes {
		if b.digits(i) != size || lines > 2 {
			return nil, 0
		}
		number, end = append(number, b[i:i+size]...), i+size
		var wraps bool
		i, wraps = b.skipGap(end)
		if wraps {
			lines++
		}
	}
	return number, end
}

// endsCard reports whether no further group follows at i, unless it is a date or begins another card.
func (b window) endsCard(i int) bool {
	switch {
	case b.at(i) == '-':
		return !isDigit(b.at(i + 1))
	case b.at(i) != ' ' || b.digits(i+1) != 4 || b.isExpiry(i+1):
		return true
	}
	_, end := b.readCard(i+1, nil, false)
	return end > 0
}

// readIBAN is readCard for an IBAN. Its country says how long it is, so any grouping will do.
func (b window) readIBAN(i int, number []byte) (_ []byte, end int) {
	if !isDigit(b.at(i+3)) || !isDigit(b.at(b.skip(i+2, " ", 1))) { // "de89" or "de 89"
		return nil, 0
	}
	size, lines := ibanSizes[string(b[i:i+2])], 1
	for range size {
		if !isAlnum(b.at(i)) || lines > 2 {
			return nil, 0
		}
		number, end = append(number, b[i]), i+1
		var wraps bool
		i, wraps = b.skipGap(end)
		if wraps {
			lines++
		}
	}
	if size == 0 || isWordly(b.at(end)) || !hasIBANCheck(number) {
		return nil, 0
	}
	return number, end
}
