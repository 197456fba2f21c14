package byteset

import "encoding/binary"

// Kinds are up to four sets, which are marked in one pass. They serve to split text into words
// without a branch for each octet.
type Kinds struct {
	tables [4][2][16]byte // rows and columns of each set. The assembly knows this layout.
	of     [256]uint32    // for each set that has the octet, the lowest bit of one of four octets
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
				k.of[c] |= 1 << (8 * i)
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
	n := copy(block.Folded[:BlockSize], b)
	var m0, m1, m2, m3 uint64
	for at := (n - 1) &^ 7; at >= 0; at -= 8 { // eight octets at a time, the last first
		c := (*[8]byte)(block.Folded[at:])
		of := k.of[c[0]] | k.of[c[1]]<<1 | k.of[c[2]]<<2 | k.of[c[3]]<<3 | k.of[c[4]]<<4 | k.of[c[5]]<<5 | k.of[c[6]]<<6 | k.of[c[7]]<<7
		m0, m1, m2, m3 = m0<<8|uint64(uint8(of)), m1<<8|uint64(uint8(of>>8)), m2<<8|uint64(uint8(of>>16)), m3<<8|uint64(of>>24)
		binary.LittleEndian.PutUint64(c[:], foldEight(binary.LittleEndian.Uint64(c[:])))
	}
	text := uint64(1)<<n - 1
	block.Marks = [4]uint64{m0 & text, m1 & text, m2 & text, m3 & text}
}

// foldEight folds the eight octets of x.
func foldEight(x uint64) uint64 {
	const each = 0x0101010101010101
	// Each sum sets the highest bit of the octets from one character on.
	low, ascii := x&(0x7F*each), ^x&(0x80*each)
	capital := (low + (0x80-'A')*each) &^ (low + (0x7F-'Z')*each) & ascii
	control := ascii &^ (low + (0x80-' ')*each)
	return x&^(control-control>>7) | (capital|control)>>2
}
