package starter

import (
	_ "embed"
	"encoding/binary"
	"errors"
	"math"
	"sync"

	"sluice/filter/learning"
)

// File is the model that ships. It has
//
//	magic
//	a weight for each piece, as a signed octet, in 32nds
//	for each language: the least share of usual words in 256ths (1 octet), the number of those (2), and their hashes (2 each)
//
// Numbers are big-endian.
//
//go:embed weights
var File string

const (
	// magic ends with the version, which must change with the excerpt, the pieces or the words.
	magic = "SLUICES\x01"
	unit  = 32
	// mostLanguages is the number of bits in Model.spoken.
	mostLanguages = 32
)

// A Model tells spam from good mail by their text. It never changes.
type Model struct {
	weights string
	spoken  [wordHashes]uint32 // for each hash of a word, a bit for each language in which it is usual
	least   []int              // for each language, the share of a text's words that must be usual, in 256ths
}

var shipped = sync.OnceValue(func() *Model {
	m, err := Parse(File)
	if err != nil {
		panic(err) // a test has read the same octets
	}
	return m
})

var errFile = errors.New("no starter model of this version")

// Parse reads what Fit has made.
func Parse(file string) (*Model, error) {
	const languagesAt = len(magic) + learning.TextWeights
	if len(file) < languagesAt || file[:len(magic)] != magic {
		return nil, errFile
	}
	m := &Model{weights: file[len(magic):languagesAt]}
	for b := []byte(file[languagesAt:]); len(b) > 0; {
		if len(b) < 3 || len(b) < 3+2*int(binary.BigEndian.Uint16(b[1:])) || len(m.least) == mostLanguages {
			return nil, errFile
		}
		least, n := b[0], binary.BigEndian.Uint16(b[1:])
		for b = b[3:]; n > 0; b, n = b[2:], n-1 {
			m.spoken[binary.BigEndian.Uint16(b)] |= 1 << len(m.least)
		}
		m.least = append(m.least, int(least))
	}
	return m, nil
}

var hashers = sync.Pool{New: func() any { return new(learning.PieceHasher) }}

// Sum returns how much an excerpt looks like spam, as the logarithm of the odds.
func (m *Model) Sum(text []byte) float64 {
	h := hashers.Get().(*learning.PieceHasher)
	defer hashers.Put(h)
	total, weights, pieces := 0, m.weights[:learning.TextWeights], h.Hash(text)
	for _, i := range pieces {
		total += int(int8(weights[i]))
	}
	return float64(total) / unit / math.Sqrt(float64(max(1, len(pieces))))
}
