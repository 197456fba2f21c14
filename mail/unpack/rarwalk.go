package unpack

import (
	"hash/crc32"
	"math/bits"
)

// RAR 3 data consists of blocks, packed by LZSS with Huffman codes or by PPMd,
// and the method may change with each block. PPMd needs as much memory as the
// data says, up to 256 MiB, so it is refused. To find it, a rarWalk reads the
// codes without unpacking anything. It also finds filters with a program of their own. Thousands
// of those can each run for 25 million steps, in one call of the library.

// Sizes of the four code tables of a block.
const (
	rarMain   = 299
	rarOffset = 60
	rarLow    = 17
	rarLength = 28
)

// rarTablesCost is charged for the tables of a block: 1 KiB. Some 20 bytes can ask for new ones.
const rarTablesCost = 1 << 10

// A rarWalk keeps its tables from one solid file to the next.
type rarWalk struct {
	lengths [rarMain + rarOffset + rarLow + rarLength]byte
	main    rarCode
	offset  rarCode
	low     rarCode
	length  rarCode
	inside  bool // the next file begins inside a block

	filters int  // programs so far
	last    int  // the one used last
	foreign bool // one is not among rarFilters

	b    []byte
	at   int // bytes taken
	bits uint64
	have int
}

// isRefused reports whether packed data has a PPMd block or a foreign program, or the budget is exhausted.
// Blocks after damaged data do not count, since no decoder reaches them. Fresh is set for a file that is not solid.
func (w *rarWalk) isRefused(out *emitter, b []byte, fresh bool) bool {
	w.b, w.at, w.bits, w.have = b, 0, 0, 0
	w.foreign = false
	if fresh {
		clear(w.lengths[:])
		w.inside = false
		w.filters, w.last = 0, 0
	}
	for {
		if !w.inside {
			w.take(w.have % 8) // blocks begin at whole bytes
			if w.ended() {
				return false
			}
			if w.take(1) == 1 || !out.charge(rarTablesCost) {
				return true
			}
			if !w.tables() {
				return false
			}
			w.inside = true
		}
		if file, ok := w.symbols(); !ok || file {
			return w.foreign
		}
	}
}

// symbols reads to the end of the block. File reports whether the file ends
// there, too. If the data is damaged, ok is false.
func (w *rarWalk) symbols() (file, ok bool) {
	repeats := 0
	for !w.ended() {
		switch s := w.main.read(w); {
		case s < 0:
			return false, false
		case s < 256 || s == 258:
		case s == 256:
			if w.take(1) == 1 {
				w.inside = false
				return false, true
			}
			w.inside = w.take(1) == 0
			return true, true
		case s == 257:
			if !w.filter() {
				w.foreign = true
				return false, false
			}
		case s >= 271:
			w.take(int(rarLengthBits[s-271]))
			o := w.offset.read(w)
			if o < 0 {
				return false, false
			}
			bits := int(rarOffsetBits[o])
			if bits < 4 {
				w.take(bits)
				break
			}
			w.take(bits - 4)
			if repeats > 0 {
				repeats--
			} else if w.low.read(w) == 16 {
				repeats = 15
			}
		case s >= 263:
			w.take(int(rarShortBits[s-263]))
		default:
			n := w.length.read(w)
			if n < 0 {
				return false, false
			}
			w.take(int(rarLengthBits[n]))
		}
	}
	return false, false
}

// rarFilters has the CRC-32 of the six programs that RAR writes, by their lengths.
var rarFilters = map[int]uint32{53: 0xAD576887, 57: 0x3CD7E57E, 120: 0x3769893F, 29: 0x0E06077D, 149: 0x1C2C5DC8, 216: 0xBC85E701}

// filter reads the record of a filter. It returns false if that brings a foreign program.
func (w *rarWalk) filter() bool {
	flags := w.take(8)
	n := flags&7 + 1
	switch n {
	case 7:
		n = w.take(8) + 7
	case 8:
		n = w.take(16)
	}
	record := rarWalk{b: w.octets(n)}
	if flags&0x80 != 0 {
		w.last = record.number() - 1
		if w.last < 0 { // all programs are forgotten
			w.filters, w.last = 0, 0
		}
	}
	if w.last != w.filters {
		return true
	}
	w.filters++
	record.number() // where it applies
	if flags&0x20 != 0 {
		record.number() // to how many bytes
	}
	if flags&0x10 != 0 {
		for range bits.OnesCount(uint(record.take(7))) {
			record.number() // of a register
		}
	}
	program := record.octets(min(record.number(), n))
	sum, ok := rarFilters[len(program)]
	return ok && sum == crc32.ChecksumIEEE(program)
}

// octets returns the next n bytes, or fewer at the end.
func (w *rarWalk) octets(n int) (b []byte) {
	for len(b) < n && !w.ended() {
		b = append(b, byte(w.take(8)))
	}
	return b
}

// number reads a number in the record of a filter. Two bits give its size.
func (w *rarWalk) number() int {
	switch w.take(2) {
	case 0:
		return w.take(4)
	case 1:
		if high := w.take(4); high != 0 {
			return high<<4 | w.take(4)
		}
		return 0xFFFFFF00 | w.take(8)
	case 2:
		return w.take(16)
	}
	return w.take(16)<<16 | w.take(16)
}

// Extra bits of lengths, offsets and short offsets.
var (
	rarLengthBits = [28]byte{8: 1, 1, 1, 1, 2, 2, 2, 2, 3, 3, 3, 3, 4, 4, 4, 4, 5, 5, 5, 5}
	rarOffsetBits = [60]byte{
		4: 1, 1, 2, 2, 3, 3, 4, 4, 5, 5, 6, 6, 7, 7, 8, 8, 9, 9, 10, 10, 11, 11, 12, 12, 13, 13, 14, 14, 15, 15,
		16, 16, 16, 16, 16, 16, 16, 16, 16, 16, 16, 16, 16, 16, 18, 18, 18, 18, 18, 18, 18, 18, 18, 18, 18, 18,
	}
	rarShortBits = [8]byte{2, 2, 3, 4, 5, 6, 6, 6}
)

// tables reads the code tables of a block. It returns false if they are damaged.
func (w *rarWalk) tables() bool {
	if w.take(1) == 0 {
		clear(w.lengths[:])
	}
	var first [20]byte
	for i := 0; i < len(first); i++ {
		n := w.take(4)
		if n == 15 {
			if k := w.take(4); k > 0 {
				i += k + 1
				continue
			}
		}
		first[i] = byte(n)
	}
	var code rarCode
	code.set(first[:])
	for i := 0; i < len(w.lengths); {
		s := code.read(w)
		switch {
		case s < 0 || w.ended():
			return false
		case s < 16:
			w.lengths[i] = (w.lengths[i] + byte(s)) & 15
			i++
			continue
		}
		n, v := 0, byte(0)
		if s == 16 || s == 18 {
			n = w.take(3) + 3
		} else {
			n = w.take(7) + 11
		}
		if s < 18 {
			if i == 0 {
				return false
			}
			v = w.lengths[i-1]
		}
		for ; n > 0 && i < len(w.lengths); n-- {
			w.lengths[i] = v
			i++
		}
	}
	l := w.lengths[:]
	for _, c := range []struct {
		code *rarCode
		size int
	}{{&w.main, rarMain}, {&w.offset, rarOffset}, {&w.low, rarLow}, {&w.length, rarLength}} {
		c.code.set(l[:c.size])
		l = l[c.size:]
	}
	return true
}

// take returns the next n bits. N is at most 16. Bits beyond the end are zeros.
func (w *rarWalk) take(n int) int {
	w.fill()
	w.have -= n
	return int(w.bits >> w.have & (1<<n - 1))
}

// fill makes at least 16 bits available.
func (w *rarWalk) fill() {
	if w.have >= 16 {
		return
	}
	for w.have <= 48 {
		w.bits <<= 8
		if w.at < len(w.b) {
			w.bits |= uint64(w.b[w.at])
		}
		w.at++
		w.have += 8
	}
}

// ended reports whether more bits were taken than there are.
func (w *rarWalk) ended() bool { return w.at-w.have/8 > len(w.b) }

// A rarCode is a canonical Huffman code of up to 15 bits.
type rarCode struct {
	limit  [16]int // the first code after those of each length, extended to 15 bits
	pos    [16]int
	symbol [rarMain]uint16
	n      int
	quick  [1 << rarQuick]uint16 // symbol, and length in the high bits; 0: the code is longer
}

// rarQuick is the number of bits that are looked up at once: 10. Nearly all
// codes are no longer than that.
const rarQuick = 10

func (c *rarCode) set(lengths []byte) {
	var count [16]int
	for _, n := range lengths {
		count[n]++
	}
	count[0] = 0
	for i := 1; i < 16; i++ {
		c.limit[i] = c.limit[i-1] + count[i]<<(15-i)
		c.pos[i] = c.pos[i-1] + count[i-1]
	}
	next := c.pos
	c.n = 0
	for s, n := range lengths {
		if n > 0 {
			c.symbol[next[n]] = uint16(s)
			next[n]++
			c.n++
		}
	}
	for i := range c.quick {
		c.quick[i] = 0
		if s, n := c.slow(i << (15 - rarQuick)); s >= 0 && n <= rarQuick {
			c.quick[i] = uint16(s) | uint16(n)<<10
		}
	}
}

// slow decodes the code at the beginning of v, which has 15 bits. It returns
// the symbol, or -1 if the code is invalid, and the length of the code.
func (c *rarCode) slow(v int) (symbol, n int) {
	for n = 1; n < 15 && v >= c.limit[n]; n++ {
	}
	i := c.pos[n] + (v-c.limit[n-1])>>(15-n)
	if v >= c.limit[n] || i >= c.n {
		return -1, n
	}
	return int(c.symbol[i]), n
}

// read decodes a symbol and returns it, or -1 if there is none.
func (c *rarCode) read(w *rarWalk) int {
	w.fill()
	v := int(w.bits >> (w.have - 15) & (1<<15 - 1))
	if q := c.quick[v>>(15-rarQuick)]; q != 0 {
		w.have -= int(q >> 10)
		return int(q & (1<<10 - 1))
	}
	s, n := c.slow(v)
	w.have -= n
	return s
}
