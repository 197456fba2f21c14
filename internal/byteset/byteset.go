// Package byteset searches text for any octet of a set, in one pass.
//
//	byteset.go      the sets, and the searches in portable Go
//	search_amd64.*  the same searches with AVX2, 32 octets at a time
//	search_other.go other processors
//	after*          pairs whose first octet is fixed
//	kinds*          marks for several sets at once, to split text into words
//
// It uses no AVX-512, after which some Xeons run all code on that core a quarter slower.
package byteset

import (
	"bytes"
	"strings"
	"unsafe"
)

// A Set is a set of octets. It has either all octets beyond ASCII, or none of them.
type Set struct {
	// An octet is in the set if its row has all bits of its column. The assembly knows this layout.
	rows    [16]byte // by the low four bits; the row of an octet beyond ASCII is 0
	columns [16]byte // by the high four bits

	has [256]bool
}

// Of returns the set of the ASCII characters in chars.
func Of(chars string) *Set {
	return Where(func(c byte) bool { return strings.IndexByte(chars, c) >= 0 })
}

// Where returns the set of the octets for which has is true. It panics if has differs between
// octets beyond ASCII.
func Where(has func(c byte) bool) *Set {
	s := new(Set)
	for c := range s.has {
		s.has[c] = has(byte(c))
		switch {
		case c < 0x80:
			s.columns[c>>4] = 1 << (c >> 4)
			if s.has[c] {
				s.rows[c&15] |= 1 << (c >> 4)
			}
		case s.has[c] != s.has[0x80]:
			panic("byteset: only some octets beyond ASCII are in the set")
		case !s.has[c]:
			s.columns[c>>4] = 0xFF
		}
	}
	return s
}

// Has reports whether c is in the set.
func (s *Set) Has(c byte) bool { return s.has[c] }

// Find returns the index of the first octet of b that is in the set, or len(b).
func (s *Set) Find(b []byte) int { return find(s, b) }

// FindInString is Find for a string.
func (s *Set) FindInString(text string) int { return find(s, view(text)) }

// FindUpTo does two searches in one pass. end is the index of the first c in b, or len(b). first is the index
// of the first octet before it that is in the set, or end.
func (s *Set) FindUpTo(b []byte, c byte) (first, end int) { return findUpTo(s, b, c) }

// A Pair matches an octet of First that is followed by one of Second.
type Pair struct{ First, Second *Set }

// Find returns the index of the first pair in b, or len(b).
func (p Pair) Find(b []byte) int { return findPair(p.First, p.Second, b) }

// FindInString is Find for a string.
func (p Pair) FindInString(text string) int { return findPair(p.First, p.Second, view(text)) }

// view returns the octets of text without a copy. They must not be changed.
func view(text string) []byte { return unsafe.Slice(unsafe.StringData(text), len(text)) }

// BlockSize is the number of octets that Mark examines: 64, one for each bit of its result.
const BlockSize = 64

// Mark returns a bit for each octet of block that is in the set, the lowest for the first. It is
// quicker than Find where such octets are close together.
func (s *Set) Mark(block *[BlockSize]byte) uint64 { return mark(s, block) }

func findPortably(s *Set, b []byte) int {
	for i, c := range b {
		if s.has[c] {
			return i
		}
	}
	return len(b)
}

func findUpToPortably(s *Set, b []byte, c byte) (first, end int) {
	end = bytes.IndexByte(b, c)
	if end < 0 {
		end = len(b)
	}
	return findPortably(s, b[:end]), end
}

func findPairPortably(first, second *Set, b []byte) int {
	for i := 0; i+1 < len(b); i++ {
		if first.has[b[i]] && second.has[b[i+1]] {
			return i
		}
	}
	return len(b)
}

func markPortably(s *Set, block *[BlockSize]byte) (marks uint64) {
	for i, c := range block {
		var bit uint64
		if s.has[c] {
			bit = 1
		}
		marks |= bit << i
	}
	return marks
}
