package inflate

import (
	"bufio"
	"encoding/binary"
	"io"
	"strconv"
	"sync"
)

const (
	// history is the largest distance of a match: 32 KiB (RFC 1951 section 2).
	history = 32 << 10
	// windowSize is 64 KiB: history, and as much for new bytes. When it is full
	// the last 32 KiB become history.
	windowSize = 2 * history
	// room is the most that one step may write: 320 bytes. That is six literals, or
	// four and a match of 258 bytes, and the bytes that a copy writes after its end.
	room = 320
	// beyond is added to the window so that the compiler sees that 16 bytes can be
	// loaded and stored at any place in it.
	beyond     = 16
	windowMask = windowSize - 1
	// limit is an offset in the window: no step begins at or after it.
	limit = windowSize - room
)

// MaxPiece is the longest piece that Next returns: 32 KiB.
const MaxPiece = windowSize - history

// Size is the memory of a Decoder: 80 KiB, for the window and two tables.
const Size = 80 << 10

// A CorruptError is returned for data that is not valid DEFLATE. Its value is
// the number of bytes of the stream that were read.
type CorruptError int64

func (e CorruptError) Error() string {
	return "deflate: corrupt at byte " + strconv.FormatInt(int64(e), 10)
}

// A Decoder decodes one stream after the other. Call Reset before each.
type Decoder struct {
	r     *bufio.Reader
	in    []byte // the buffer of r
	pos   int    // index of the next byte in it
	taken int64  // bytes of the stream before in

	// The next n bits of the stream, from the low end. The bits above them are
	// zeros, or already have the values that in[pos:] will add.
	bits uint64
	n    uint

	lit    *litTable  // of the current block, nil: it has none
	dist   *distTable // likewise
	stored int        // bytes left of a stored block
	value  int        // the last length or distance
	lits   int        // symbols of ownLit
	alone  int        // bytes until ownLit gets pairs of literals; at most 0: never
	final  bool       // the current block is the last
	err    error      // that ended the stream

	out      int // where the next byte goes in window
	returned int // the end of what Next has returned
	low      int // where the stream begins in window

	window [windowSize + beyond]byte
	ownLit litTable
	ownDis distTable
	lens   [maxLit + maxDist]uint8
}

// Reset begins a stream at the next byte of r. Do not use r until Next has returned
// an error. Reset(nil) drops the references to the last reader and its buffer.
func (d *Decoder) Reset(r *bufio.Reader) {
	d.r, d.in, d.pos, d.taken = r, nil, 0, 0
	d.bits, d.n = 0, 0
	d.lit, d.dist, d.stored, d.final, d.err = nil, nil, 0, false, nil
	d.out, d.returned, d.low = history, history, history
}

// Next returns the next bytes, at most MaxPiece. They are valid until the next
// call. It returns bytes, an error, or both: io.EOF at the end of the stream, a
// CorruptError, io.ErrUnexpectedEOF if the reader ends before the stream, or
// another error of the reader. After that it returns the same error again.
//
// Empty blocks are input without output, and Next reads on through them. To
// stop it, let the reader return an error: Next reads from it whenever its
// buffer is used up, and no block takes longer than a microsecond or two.
func (d *Decoder) Next() ([]byte, error) {
	if d.out >= limit { // what was returned becomes history
		from := d.out - history
		copy(d.window[:history], d.window[from:d.out])
		d.low = max(0, d.low-from)
		d.out, d.returned = history, history
	}
	for d.out < limit && d.err == nil {
		switch {
		case d.lit != nil:
			d.symbols()
		case d.stored > 0:
			d.copyStored()
		case d.final:
			d.end(io.EOF)
		default:
			d.block()
		}
	}
	b := d.window[d.returned:d.out]
	d.returned = d.out
	return b, d.err
}

var decoders = sync.Pool{New: func() any { return new(Decoder) }}

// Decode decodes the stream that begins at the next byte of r and passes its
// content to f, piece by piece. It returns nil at the end of the stream, or the
// error of f or of Decoder.Next that ended it.
func Decode(r *bufio.Reader, f func([]byte) error) error {
	d := decoders.Get().(*Decoder)
	defer func() {
		d.Reset(nil)
		decoders.Put(d)
	}()
	d.Reset(r)
	for {
		b, err := d.Next()
		if len(b) > 0 {
			if err := f(b); err != nil {
				return err
			}
		}
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return err
		}
	}
}

// corrupt ends the stream with a CorruptError.
func (d *Decoder) corrupt() {
	if d.err == nil {
		d.end(CorruptError(d.taken + int64(d.pos) - int64(d.n>>3)))
	}
}

// end ends the stream, and leaves the reader after the last byte that was used.
func (d *Decoder) end(err error) {
	d.err = err
	d.unread()
	d.discard()
}

// unread returns the complete bytes in d.bits to the input.
func (d *Decoder) unread() {
	d.pos -= int(d.n >> 3)
	d.n &= 7
	d.bits &= 1<<d.n - 1
}

// discard takes the used bytes from the reader.
func (d *Decoder) discard() {
	d.r.Discard(d.pos)
	d.taken += int64(d.pos)
	d.in, d.pos = nil, 0
}

// need makes at least k bits available. K is at most 56. It reads only what is
// missing. If it returns false the stream has ended, with d.err.
func (d *Decoder) need(k uint) bool {
	for d.n < k {
		if d.pos+8 <= len(d.in) {
			d.bits |= binary.LittleEndian.Uint64(d.in[d.pos:]) << d.n
			d.pos += int((63 - d.n) >> 3)
			d.n |= 56
			return true
		}
		if d.pos == len(d.in) && !d.more() {
			return false
		}
		d.bits |= uint64(d.in[d.pos]) << d.n
		d.pos++
		d.n += 8
	}
	return true
}

// drop removes k bits.
func (d *Decoder) drop(k uint) {
	d.bits >>= k
	d.n -= k
}

// more reads further input. The complete bytes in d.bits stay in the reader, since they may
// be after the end of the stream. If it returns false the stream has ended, with d.err.
func (d *Decoder) more() bool {
	keep := int(d.n >> 3)
	d.unread()
	d.discard()
	_, err := d.r.Peek(keep + 1)
	d.in, _ = d.r.Peek(d.r.Buffered())
	if len(d.in) > keep {
		return true
	}
	if err == io.EOF {
		err = io.ErrUnexpectedEOF
	}
	d.err = err
	d.pos = len(d.in)
	d.discard()
	return false
}
