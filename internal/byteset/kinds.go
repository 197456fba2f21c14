package byteset

import "encoding/binary"

// Kinds are up to four sets, which are marked in one pass. They serve to split text into words
// without a branch for each octet.
type Kinds struct {
	tables [4][2][16]byte // rows and columns of each set. The assembly knows this layout.
	of     [256]uint8     // a bit for each set that has the octet
}

// KindsOf returns the Kinds of at most four sets.
func KindsOf(sets ...*Set) *Kinds {
	k := new(Kinds)
	for i := range k.tables {
		s := Of("")
		if i < len(sets) {
			s = sets[i]
		}
		k.tables[i] = [2][16]byte{s.rows, s.columns}
		for c, has := range s.has {
			if has {
				k.of[c] |= 1 << i
			}
		}
	}
	return k
}

// A Block describes the first BlockSize octets of a text, or all of a shorter one.
type Block struct {
	// Marks has for each set what Set.Mark returns. Bits beyond the text are 0.
	Marks [4]uint64
	// Folded has the octets, with ASCII letters in lower case and spaces for the octets below 0x20.
	// The rest is undefined, and allows for copies of a fixed size.
	Folded [2 * BlockSize]byte
}

// Read sets block to describe the beginning of b.
func (k *Kinds) Read(block *Block, b []byte) { readKinds(k, block, b) }

// ReadString is Read for a string.
func (k *Kinds) ReadString(block *Block, text string) { readKinds(k, block, view(text)) }

func readKindsPortably(k *Kinds, block *Block, b []byte) {
	var kinds [BlockSize]uint8
	for i, c := range b[:min(len(b), BlockSize)] {
		kinds[i], block.Folded[i] = k.of[c], folded[c]
	}
	block.Marks = [4]uint64{}
	for at := 0; at < min(len(b), BlockSize); at += 8 {
		eight := binary.LittleEndian.Uint64(kinds[at:])
		for i := range block.Marks {
			// The product has the lowest bits of all eight octets in its highest octet.
			block.Marks[i] |= (eight >> i & 0x0101010101010101) * 0x0102040810204080 >> 56 << at
		}
	}
}

var folded = func() (t [256]byte) {
	for c := range t {
		if t[c] = byte(max(c, ' ')); 'A' <= c && c <= 'Z' {
			t[c] |= 0x20
		}
	}
	return t
}()
