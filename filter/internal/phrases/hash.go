package phrases

import (
	"encoding/binary"
	"math/bits"
	"unicode/utf8"
)

// A hash stands for a word or a phrase. That of a word is made from its UTF-8, eight octets at a time.
type hash uint64

const (
	hashMask   = 0x9E3779B97F4A7C15
	hashFactor = 0xD6E8FEB86659FD93
)

func (h hash) with(eight uint64) hash {
	hi, lo := bits.Mul64(uint64(h)^eight^hashMask, hashFactor)
	return hash(hi ^ lo)
}

// withFirst is with for the first n octets of b, 1 to 8. b must have eight.
func (h hash) withFirst(b []byte, n uint) hash {
	return h.with(binary.LittleEndian.Uint64(b) & firstOctets[n])
}

var firstOctets = [...]uint64{0, 1<<8 - 1, 1<<16 - 1, 1<<24 - 1, 1<<32 - 1, 1<<40 - 1, 1<<48 - 1, 1<<56 - 1, 1<<64 - 1}

// then returns the hash of a phrase with one more word.
func (h hash) then(word hash) hash { return (h^hashMask)*hashFactor + word }

// longestWord is the greatest length of a word in a phrase: 64 octets. Longer words all have the same hash.
const (
	longestWord      = 64
	tooLong     hash = hashMask
)

var letterM = hashASCII([]byte("m"))

// A spelling makes the hash of a word that arrives in pieces.
type spelling struct {
	hash  hash   // of the octets before eight
	eight uint64 // the last one to eight octets, the first in the lowest bits
	size  int
}

func (s *spelling) add(c byte) {
	if s.size > 0 && s.size%8 == 0 {
		s.hash, s.eight = s.hash.with(s.eight), 0
	}
	s.eight |= uint64(c) << (uint(s.size) % 8 * 8)
	s.size++
}

func (s *spelling) addRune(c rune) {
	var space [utf8.UTFMax]byte
	for _, octet := range utf8.AppendRune(space[:0], c) {
		s.add(octet)
	}
}

// addASCII adds letters, in lower case, or digits.
func (s *spelling) addASCII(b []byte) {
	if s.size+len(b) > longestWord {
		s.size += len(b)
		return
	}
	for _, c := range b {
		s.add(c | 0x20)
	}
}

func (s *spelling) sum() hash {
	if s.size > longestWord {
		return tooLong
	}
	return s.hash.with(s.eight)
}

// hashASCII returns the hash of a word of ASCII letters or digits.
func hashASCII(b []byte) hash {
	var s spelling
	s.addASCII(b)
	return s.sum()
}
