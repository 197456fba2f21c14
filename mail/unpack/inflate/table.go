package inflate

import (
	"math/bits"
	"sync"
)

// Codes are decoded by a table, whose index is the next bits of the stream. A
// code that is longer than the index has an entry that leads to a second,
// smaller table after the first. The low bits mean the same in all entries:
//
//	bits 0-5    number of bits used, with the extra bits of the symbol
//
// One literal, or two whose codes fit into the index together:
//
//	bit  31     1
//	bits 26-29  length of the code of the first
//	bits 24-25  number of literals
//	bits 16-23  the second
//	bits 8-15   the first
//
// All other entries:
//
//	bit  31     0
//	bits 16-30  the least length or distance, or where the second table begins
//	bit  15     it is no length or distance, but:
//	bit  14     a second table
//	bit  13     the end of the block
//	bit  12     invalid
//	bits 8-11   length of the code in this table, or bits of the second one's
//	            index
const (
	isLiteral = 1 << 31
	isOther   = 1 << 15
	isTable   = 1 << 14
	isEnd     = 1 << 13
	isInvalid = 1 << 12

	baseShift   = 16
	codeShift   = 8
	firstShift  = 26
	numberShift = 24
	secondShift = 16
	literal     = 8 // the shift of the first

	usedMask = 63
	codeMask = 15
)

// withCode returns the entry of a symbol whose code has l bits in its table.
func withCode(symbol uint32, l int) uint32 {
	if symbol&isLiteral != 0 {
		return symbol + uint32(l)<<firstShift + uint32(l)
	}
	return symbol + uint32(l)<<codeShift + uint32(l)
}

const (
	litBits    = 11 // bits of the index of the first table
	distBits   = 8
	lengthBits = 7 // likewise; no code for a code length is longer

	maxLit   = 286 // the most codes of a block (RFC 1951 section 3.2.7)
	maxDist  = 30
	fixedLit = 288 // codes of a block that has none of its own (section 3.2.6)

	maxCode = 15 // bits of the longest code
)

// These are the most entries that first and second tables can have together.
// They were computed by enough, a program of zlib, for 288 or 32 symbols, these
// indexes and 15 bits.
const (
	litSize  = 2342
	distSize = 402
)

type (
	litTable  [litSize]uint32
	distTable [distSize]uint32
)

// These are the entries of symbols without their codes (RFC 1951 section 3.2.5).
var (
	litEntries  = makeLitEntries()
	distEntries = makeDistEntries()
)

func makeLitEntries() (e [fixedLit]uint32) {
	for i := range uint32(256) {
		e[i] = isLiteral | 1<<numberShift | i<<literal
	}
	e[256] = isOther | isEnd
	base := uint32(3)
	for i := 257; i < 285; i++ {
		extra := uint32(max(0, (i-261)/4))
		e[i] = base<<baseShift | extra
		base += 1 << extra
	}
	e[285] = 258 << baseShift
	e[286], e[287] = isOther|isInvalid, isOther|isInvalid
	return e
}

func makeDistEntries() (e [32]uint32) {
	base := uint32(1)
	for i := range 30 {
		extra := uint32(max(0, i/2-1))
		e[i] = base<<baseShift | extra
		base += 1 << extra
	}
	e[30], e[31] = isOther|isInvalid, isOther|isInvalid
	return e
}

// fixed returns the tables of blocks that have none of their own (section 3.2.6).
var fixed = sync.OnceValue(func() *fixedTables {
	var lens [fixedLit]uint8
	for i := range lens {
		switch {
		case i < 144:
			lens[i] = 8
		case i < 256:
			lens[i] = 9
		case i < 280:
			lens[i] = 7
		default:
			lens[i] = 8
		}
	}
	f := new(fixedTables)
	makeTable(f.lit[:], litBits, lens[:], litEntries[:], nil)
	for i := range 32 {
		lens[i] = 5
	}
	makeTable(f.dist[:], distBits, lens[:32], distEntries[:], nil)
	return f
})

type fixedTables struct {
	lit  litTable
	dist distTable
}

// makeTable makes a table whose index has index bits, from the lengths of the
// symbols' codes (RFC 1951 section 3.2.2). It returns false for an invalid
// code: one that leaves bit patterns unused. As in zlib, a single code of one
// bit is valid, and so is a table without codes until one is read. If short is
// not nil the table gets pairs of literals.
func makeTable(table []uint32, index int, lens []uint8, entries []uint32, short *shortLits) bool {
	count := countLengths(lens)
	used := len(lens) - count[0]
	var at [maxCode + 1]int
	left := 1
	for l := 1; l <= maxCode; l++ {
		left = left<<1 - count[l]
		if left < 0 {
			return false
		}
		if l < maxCode {
			at[l+1] = at[l] + count[l]
		}
	}
	if left > 0 {
		return (used == 0 || used == 1 && count[1] == 1) && makeSparse(table[:1<<index], lens, entries)
	}
	var sorted [fixedLit]uint16 // symbols in the order of their codes
	for sym, l := range lens {
		if l != 0 {
			sorted[at[l&maxCode]] = uint16(sym)
			at[l&maxCode]++
		}
	}
	// The table for l bits is the one for l-1 bits, repeated, and the codes of
	// length l. Their bits come from the high end.
	code, next := 0, 0
	for l := 1; l <= index; l++ {
		half := 1 << (l - 1)
		if next > 0 {
			copy(table[half:2*half], table[:half])
		}
		for _, sym := range sorted[next : next+count[l]] {
			r := reverse(code, l)
			table[r] = withCode(entries[sym], l)
			if short != nil && sym < 256 {
				short.add(r, sym)
			}
			code++
		}
		next += count[l]
		code <<= 1
		if short != nil {
			short.from[l+1] = short.n
			short.pairs(table, l)
		}
	}
	if next < used {
		makeSecond(table, index, code, sorted[next:used], &count, entries)
	}
	return true
}

// countLengths counts the codes of each length. Four counters take turns:
// neighbours are often equal, and additions to one counter wait for each other.
func countLengths(lens []uint8) (count [maxCode + 1]int) {
	var c [4][maxCode + 1]uint16
	for len(lens) >= 4 {
		c[0][lens[0]&maxCode]++
		c[1][lens[1]&maxCode]++
		c[2][lens[2]&maxCode]++
		c[3][lens[3]&maxCode]++
		lens = lens[4:]
	}
	for _, l := range lens {
		c[0][l&maxCode]++
	}
	for l := range count {
		count[l] = int(c[0][l] + c[1][l] + c[2][l] + c[3][l])
	}
	return count
}

// makeSparse makes a table without codes, or with a single code of one bit. It always returns true.
func makeSparse(table []uint32, lens []uint8, entries []uint32) bool {
	for i := range table {
		table[i] = isOther | isInvalid | 1
	}
	for sym, l := range lens {
		for i := 0; l == 1 && i < len(table); i += 2 {
			table[i] = withCode(entries[sym], 1)
		}
	}
	return true
}

// makeSecond makes the second tables, for codes longer than the index. Code is
// the first of these codes.
func makeSecond(table []uint32, index, code int, sorted []uint16, count *[maxCode + 1]int, entries []uint32) {
	end := 1 << index
	for l := index + 1; len(sorted) > 0; {
		if count[l] == 0 {
			l++
			code <<= 1
			continue
		}
		// The second table is as large as the codes with this beginning need.
		// Since all bit patterns are used, they fill it.
		first, size, filled := code>>(l-index), l-index, count[l]
		for filled < 1<<size {
			size++
			filled = filled<<1 + count[index+size]
		}
		table[reverse(first, index)] = isOther | isTable | uint32(end)<<baseShift | uint32(size)<<codeShift | uint32(index)
		second := table[end : end+1<<size]
		end += 1 << size
		for {
			step := 1 << (l - index)
			for count[l] > 0 && code>>(l-index) == first {
				e := withCode(entries[sorted[0]], l-index)
				for i := reverse(code, l) >> index; i < len(second); i += step {
					second[i] = e
				}
				sorted = sorted[1:]
				count[l]--
				code++
			}
			if code>>(l-index) != first {
				break
			}
			l++
			code <<= 1
		}
	}
}

// reverse returns the l bits of a code in the order of the stream.
func reverse(code, l int) int { return int(bits.Reverse16(uint16(code)) >> (16 - l)) }

// A shortLit is a literal with its code in the order of the stream.
type shortLit struct{ code, lit uint16 }

// shortLits has the literals whose codes leave room in an index for a second code.
type shortLits struct {
	n    int
	all  [256]shortLit    // in the order of their codes
	from [litBits + 2]int // where the codes of each length begin in all
}

func (s *shortLits) add(code int, lit uint16) {
	s.all[s.n&255] = shortLit{uint16(code), lit}
	s.n++
}

func (s *shortLits) of(length int) []shortLit { return s.all[s.from[length]:s.from[length+1]] }

// pairs makes the entries for all pairs of literals whose codes have length
// bits together.
func (s *shortLits) pairs(table []uint32, length int) {
	for l := 1; l < length; l++ {
		seconds := s.of(length - l)
		if len(seconds) == 0 {
			continue
		}
		for _, a := range s.of(l) {
			e := isLiteral | uint32(l)<<firstShift | 2<<numberShift | uint32(a.lit)<<literal | uint32(length)
			for _, b := range seconds {
				table[int(a.code)|int(b.code)<<l] = e | uint32(b.lit)<<secondShift
			}
		}
	}
}
