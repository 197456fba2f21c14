package fingerprint

import "sluice/internal/byteset"

// A batch collects words, so that one loop finds many of them and another one hashes them.
type batch struct {
	// take receives the words, each followed by its separator. Both slices are valid during the call.
	take   func(text []byte, list []listed)
	quoted bool // the words are quoted

	size, count int // used of octets and list
	octets      [batchSize + wordSize + byteset.BlockSize]byte
	list        [batchWords + byteset.BlockSize/2]listed
}

// A batch is passed on when it has 2 KiB or 256 words. It has room for one more word or block.
const (
	batchSize  = 2 << 10
	batchWords = 256
)

// A listed describes a word of a batch.
type listed struct {
	size  uint16
	class bool // the word stands for any address, number or the like
}

// separator returns the octet that follows each word.
func (b *batch) separator() byte {
	if b.quoted {
		return 1
	}
	return 0
}

// word adds the next word.
func (b *batch) word(w []byte, class bool) {
	b.makeRoom()
	b.size += copy(b.octets[b.size:], w)
	b.octets[b.size], b.list[b.count] = b.separator(), listed{uint16(len(w)), class}
	b.size, b.count = b.size+1, b.count+1
}

func (b *batch) makeRoom() {
	if b.size >= batchSize || b.count >= batchWords {
		b.flush()
	}
}

// flush passes the words on.
func (b *batch) flush() {
	b.take(b.octets[:b.size], b.list[:b.count])
	b.size, b.count = 0, 0
}
