package wire

import (
	"encoding/binary"
	"math/bits"
)

// step is how many octets lines.scan checks at once: four words of 8 octets. This is
// fast for long lines, and costs nothing for short ones.
const step = 32

// lines finds the line ends and the faults of message data, in one pass. Calling
// bytes.IndexByte for each line, with one more pass for CR and one for NUL, took 1.4
// times as long for lines of 76 octets, and 1.5 times for lines of 8, because of the
// many calls. It took 0.8 times as long for lines of 500. Where the processor has vectors,
// skipUsualLines passes over the lines in which there is nothing to find.
type lines struct {
	faults  Fault
	length  int  // octets of the current line so far; 0: line start
	afterLF bool // scan has stopped after a bare LF
	dots    nulDots
}

// findNULDots looks for FaultNULDot in p: the octets that scan has just read, as on the wire.
func (l *lines) findNULDots(p []byte) {
	if l.dots.scan(p, l.faults&FaultNUL != 0) {
		l.faults |= FaultNULDot
	}
}

// scan reads p and returns how many octets it has read. If dots is set, it stops
// before a line that begins with a dot, also after a bare LF. It does not read a CR at
// the end of p, as its meaning depends on the next octet.
func (l *lines) scan(p []byte, dots bool) int {
	start := 0 // of the line, or of its part in p
	i := 0
	for {
		for ; len(p)-i >= step; i += step {
			q := p[i : i+step : i+step]
			a, b, c, d := controls(q), controls(q[8:]), controls(q[16:]), controls(q[24:])
			if a|b|c|d != 0 {
				i += lowest(a, b, c, d)
				break
			}
		}
		for i < len(p) && p[i] > '\r' { // the last few octets of p
			i++
		}
		if i == len(p) {
			l.inside(i - start)
			return i
		}
		switch {
		case p[i] != '\r':
			if p[i] == '\n' {
				l.faults |= FaultBareLF
				if dots && (i+1 == len(p) || p[i+1] == '.') {
					l.inside(i + 1 - start)
					l.afterLF = true
					return i + 1
				}
			} else if p[i] == 0 {
				l.faults |= FaultNUL
			}
			i++
		case i+1 == len(p):
			l.inside(i - start)
			return i
		case p[i+1] != '\n':
			l.faults |= FaultBareCR
			i++
		default:
			l.inside(i - start)
			l.length = 0
			i += 2
			start = i
			if dots && i < len(p) && p[i] == '.' {
				return i
			}
			i += skipUsualLines(p[i:])
			start = i
		}
	}
}

// inside adds n octets to the length of the current line.
func (l *lines) inside(n int) {
	l.length += n
	if l.length > maxTextLine {
		l.faults |= FaultLongLine
	}
}

// lowest returns the index of the first octet that is marked in four results of
// controls. At least one octet must be marked.
func lowest(a, b, c, d uint64) int {
	switch {
	case a != 0:
		return bits.TrailingZeros64(a) / 8
	case b != 0:
		return 8 + bits.TrailingZeros64(b)/8
	case c != 0:
		return 16 + bits.TrailingZeros64(c)/8
	}
	return 24 + bits.TrailingZeros64(d)/8
}

// controls returns a word in which the high bit marks each of the first eight octets
// of q that is not above CR. Only the lowest mark is reliable, as the subtraction
// borrows from the octets above it. Octets from 128 on are never marked.
func controls(q []byte) uint64 {
	const each = 0x0101010101010101
	v := binary.LittleEndian.Uint64(q)
	return (v - each*('\r'+1)) &^ v & (each * 0x80)
}
