package fingerprint

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"hash"
	"math/bits"
	"strings"
)

// A Seed is the secret of all hashes. Sketches of different seeds cannot be compared.
type Seed [16]byte

// Owner returns the hash of a sender: a domain, or an address in a domain that many people share.
func (s *Seed) Owner(sender string) Owner {
	sum := newMAC(s).of(ofOwner, []byte(strings.ToLower(sender)))
	return Owner(max(binary.BigEndian.Uint32(sum[:]), 1)) // zero means nobody
}

// shingle mixes the seed into the hash of three words. It is not a MAC, because it is called for
// each word of a message. Senders never see a hash, so they cannot guess the seed.
func (s *Seed) shingle(words uint64) uint32 {
	a, b := binary.LittleEndian.Uint64(s[:8]), binary.LittleEndian.Uint64(s[8:])
	hi, lo := bits.Mul64(words^a, b|1)
	hi, lo = bits.Mul64(hi^lo^b, a|1)
	return uint32((hi ^ lo) >> 32)
}

// A mac computes keyed hashes (HMAC-SHA-256).
type mac struct {
	hash.Hash
	space *[sha256.Size]byte // for arguments of Hash, which would be allocated each time
}

func newMAC(s *Seed) mac { return mac{hmac.New(sha256.New, s[:]), new([sha256.Size]byte)} }

// Kinds of hashed texts, so that the hash of a link never equals that of a file.
const (
	ofOwner byte = 'o'
	ofExact byte = 'n'
	ofFile  byte = 'x'
	ofLink  byte = 'u'
)

func (m mac) of(kind byte, text []byte) [sha256.Size]byte {
	m.Reset()
	m.Write(append(m.space[:0], kind))
	m.Write(text)
	m.Sum(m.space[:0])
	return *m.space
}
