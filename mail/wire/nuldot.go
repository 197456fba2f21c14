package wire

import "bytes"

// A nulDots finds lines that end the data only for servers that drop NUL
// octets: a dot with NULs beside it, or in the line ends around it, as in
// "\r\n\x00.\r\n". Such a server could take the text after the line for a
// second message (CVE-2023-51764).
//
//	state     octet  then
//	any       NUL    the same, and a NUL was seen
//	start     .      one dot
//	one dot   .      two dots
//	dots      CR     dots, CR
//	dots, CR  CR     the same if a NUL was seen, as Normalise takes a run of CRs for one
//	dots, CR  LF     found if a NUL was seen, start
//	dots      LF     found if a NUL was seen, start
//	CR        LF     start; a NUL between them counts for the next line
//	any       CR     CR
//	any       LF     start
//	any       other  inside
//
// The first row that fits applies. A line end may be an LF alone, since Normalise
// turns it into a CRLF. A line may have two dots: if the first is dot-stuffing and a
// NUL follows, the dot is removed and not added again. So some of the lines found are
// harmless, but none is ordinary text.
type nulDots struct {
	state dotState
	nul   bool
}

type dotState uint8

const (
	dotStart dotState = iota // of a line, or of the data
	dotOne
	dotTwo
	dotCR // after dots
	dotInside
	dotInsideCR // after anything else
)

// dotReach is how many octets before a NUL matter: an LF, two dots and a CR.
const dotReach = 4

// scan reads p, the next octets, and reports whether a line with FaultNULDot ends
// in them. nul must be true if the message has had a NUL so far, including p.
func (d *nulDots) scan(p []byte, nul bool) bool {
	for len(p) > 0 {
		if d.state == dotInside && len(p) > dotReach {
			next := len(p) // where the next NUL is, or may be
			if nul {
				if i := bytes.IndexByte(p, 0); i >= 0 {
					next = i
				}
			}
			p = p[max(0, next-dotReach):]
		}
		if d.step(p[0]) {
			return true
		}
		p = p[1:]
	}
	return false
}

// step reads one octet and reports whether it ends a line with FaultNULDot.
func (d *nulDots) step(c byte) (found bool) {
	dots := d.state == dotOne || d.state == dotTwo
	switch {
	case c == 0:
		d.nul = true
	case c == '.' && d.state == dotStart:
		d.state = dotOne
	case c == '.' && d.state == dotOne:
		d.state = dotTwo
	case c == '\r' && (dots || d.state == dotCR && d.nul):
		d.state = dotCR
	case c == '\r':
		d.state, d.nul = dotInsideCR, false
	case c == '\n':
		found = d.nul && (dots || d.state == dotCR)
		d.state, d.nul = dotStart, d.nul && d.state == dotInsideCR
	default:
		d.state, d.nul = dotInside, false
	}
	return found
}
