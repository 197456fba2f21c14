package mime

import (
	"bytes"
	"math/bits"

	"sluice/internal/byteset"
)

// A qp decodes quoted-printable (RFC 2045 section 6.7) as tolerantly as mail programs do: hex
// digits may be in lower case, an invalid escape stays as it is, blanks may stand between the "="
// and the line end of a soft break, and a "=" at the very end is dropped. Blanks before a line end
// are dropped as well (rule 3 there), except in a line that has only blanks: for some programs
// such a line does not end a header.
type qp struct {
	out  output
	held []byte // the last octets, if their meaning depends on the next
	long bool   // the line ends in blanks that are kept, as there are too many to hold
	some bool   // the line has had other characters than blanks

	bad, cut bool // there were invalid escapes; the content ends inside an escape
}

// qpBlanks is how many blanks are held until it is known whether the line ends after them: 1,024,
// although a line may only have 76 octets. A longer run is kept as content.
const qpBlanks = 1024

func newQP() *qp { return &qp{} }

func (d *qp) reset() { *d = qp{out: output{d.out.buf[:0]}, held: d.held[:0]} }

func (d *qp) write(b []byte, emit func([]byte)) {
	for len(d.held) > 0 && len(b) > 0 {
		// The first character that is not a blank shows what the held octets mean.
		n := min(len(b)-len(bytes.TrimLeft(b, " \t"))+1, len(b), qpBlanks+1)
		d.held = append(d.held, b[:n]...)
		d.held = d.held[:copy(d.held, d.held[d.decode(d.held, emit):])]
		b = b[n:]
	}
	if len(b) > 0 {
		d.held = append(d.held, b[d.decode(b, emit):]...)
	}
}

// decode decodes b, except for octets at its end whose meaning depends on the next ones. It returns
// how many octets it has decoded.
func (d *qp) decode(b []byte, emit func([]byte)) int {
	read := 0
	for read < len(b) {
		if !d.long && !d.some {
			read += d.decodeUsual(b[read:], emit)
		}
		end := bytes.IndexByte(b[read:], '\n')
		if end < 0 {
			return len(b) - len(d.text(b[read:], false, emit))
		}
		line := b[read : read+end]
		cr := crs(line)
		if rest := d.text(line[:end-cr], true, emit); len(rest) == 0 || rest[0] != '=' { // else a soft break
			d.out.put(line[end-cr:end], emit)
			d.out.put1('\n', emit)
		}
		d.long, d.some = false, false
		read += end + 1
	}
	return read
}

// qpRun is the longest text between two escapes or line ends that decodeLinesPortably takes: 80 octets,
// a little more than a line may have.
const qpRun = 80

var qpMarks = byteset.Of("=\n")

// decodeUsual decodes lines at the beginning of b as long as they are well-formed and do not end in a
// blank, and returns their length. It leaves the last lines of b, and those that fill the output.
func (d *qp) decodeUsual(b []byte, emit func([]byte)) int {
	buf := d.out.spare(0, emit)
	read, wrote := decodeUsualLines(buf[len(buf):outSize], b)
	d.out.buf = buf[:len(buf)+wrote]
	return read
}

// decodeLinesPortably is decodeUsual for as many lines as fit in dst. It copies qpRun octets for each run,
// whatever its length, as that takes no branch.
func decodeLinesPortably(dst, src []byte) (read, wrote int) {
	from, w := 0, 0 // src[from:] goes to dst[w:]
	// No line grows, so one bound serves for both.
	for at, last := 0, min(len(src), len(dst))-byteset.BlockSize-qpRun; at <= last; at += byteset.BlockSize {
		for marks := qpMarks.Mark((*[byteset.BlockSize]byte)(src[at:])); marks != 0; marks &= marks - 1 {
			i := at + bits.TrailingZeros64(marks)
			if i < from { // the end of a soft break
				continue
			}
			if i-from >= qpRun {
				return read, wrote
			}
			copyRun((*[qpRun]byte)(dst[w:w+qpRun]), (*[qpRun]byte)(src[from:from+qpRun]))
			w += i - from
			mark := src[i : i+3]
			switch high, low := hexValue[mark[1]], hexValue[mark[2]]; {
			case mark[0] == '\n':
				if blanksBefore(src[:i-crs(src[:i])]) > 0 {
					return read, wrote
				}
				from, w = i+1, w+1
				read, wrote = from, w
			case high|low >= 0:
				dst[w] = byte(high<<4 | low)
				from, w = i+3, w+1
			case mark[1] == '\r' && mark[2] == '\n':
				from = i + 3
				read, wrote = from, w
			default:
				return read, wrote
			}
		}
	}
	return read, wrote
}

// copyRun copies in pieces that the compiler moves without a call.
func copyRun(dst, src *[qpRun]byte) {
	type piece = [16]byte
	*(*piece)(dst[0:]) = piece(src[0:])
	*(*piece)(dst[16:]) = piece(src[16:])
	*(*piece)(dst[32:]) = piece(src[32:])
	*(*piece)(dst[48:]) = piece(src[48:])
	*(*piece)(dst[64:]) = piece(src[64:])
}

// text decodes a line without its end, or the beginning of a line. It returns the rest whose
// meaning depends on what follows: a "=" or blanks.
func (d *qp) text(b []byte, whole bool, emit func([]byte)) []byte {
	if d.long {
		rest := bytes.TrimLeft(b, " \t")
		d.out.put(b[:len(b)-len(rest)], emit)
		b, d.long = rest, len(rest) == 0
	}
	for {
		i := bytes.IndexByte(b, '=')
		if i < 0 {
			break
		}
		d.out.put(b[:i], emit)
		b, d.some = b[i:], true
		if len(b) >= 3 && hexValue[b[1]]|hexValue[b[2]] >= 0 {
			d.out.put1(byte(hexValue[b[1]]<<4|hexValue[b[2]]), emit)
			b = b[3:]
			continue
		}
		after := b[1:]
		if !whole {
			after = after[:len(after)-crs(after)]
		}
		blank := len(after) <= qpBlanks && len(bytes.TrimLeft(after, " \t")) == 0
		if blank || !whole && len(b) == 2 && hexValue[b[1]] >= 0 {
			return b
		}
		d.bad = true
		d.out.put1('=', emit)
		b = b[1:]
	}
	cr := 0
	if !whole {
		cr = crs(b)
	}
	end := len(b) - cr
	blanks := blanksBefore(b[:end])
	d.some = d.some || end > blanks
	switch {
	case blanks > qpBlanks:
		d.long, blanks = cr == 0, 0
	case whole && !d.some:
		blanks = 0
	}
	d.out.put(b[:end-blanks], emit)
	return b[end-blanks:]
}

// blanksBefore returns the number of blanks at the end of b.
func blanksBefore(b []byte) int {
	n := 0
	for n < len(b) && (b[len(b)-1-n] == ' ' || b[len(b)-1-n] == '\t') {
		n++
	}
	return n
}

// crs returns 1 if line ends in CR, else 0.
func crs(line []byte) int {
	if n := len(line); n > 0 && line[n-1] == '\r' {
		return 1
	}
	return 0
}

func (d *qp) close(emit func([]byte)) {
	if len(d.held) > 0 && d.held[0] == '=' {
		digit := len(d.held) == 2 && hexValue[d.held[1]] >= 0
		d.cut = digit || len(d.held) == 1
		if digit {
			d.out.put(d.held, emit)
		}
	}
	d.held = d.held[:0]
	d.out.flush(emit)
}

func (d *qp) defects() []Defect {
	var list []Defect
	if d.bad {
		list = append(list, Defect{RuleQP, Middle, "bad escape"})
	}
	if d.cut {
		list = append(list, Defect{RuleQP, Low, "cut escape"})
	}
	return list
}

// hexValue has the value of each hex digit, and -1 for all other octets.
var hexValue = func() (t [256]int8) {
	for c := range t {
		t[c] = -1
	}
	for i, c := range []byte("0123456789abcdef") {
		t[c] = int8(i)
	}
	for i, c := range []byte("ABCDEF") {
		t[c] = int8(10 + i)
	}
	return t
}()
