package quarantine

import (
	"hash/fnv"
	"math/bits"
	"strings"
)

// Copies of one campaign share a row of a digest. A copy that is missed costs a row, but good mail that is taken for one
// is out of sight. So all doubts are settled against it.

const (
	// leastWords is the length from which a text tells messages apart: 20 words. A sketch has at most mostWords.
	leastWords, mostWords = 20, 500
	// nearBits is in how many bits the sketches of two copies may differ: 10. Those of other texts differ in 32, give or take 4.
	nearBits = 10
)

// sketchText returns a hash of which few bits change if few words do (Charikar's simhash), or 0 for a short text.
func sketchText(text string) (sketch uint64) {
	var votes [64]int
	words, before, hash := 0, uint64(0), fnv.New64a()
	for word := range strings.FieldsSeq(text) {
		words++
		if words > mostWords {
			break
		}
		hash.Reset()
		hash.Write([]byte(word))
		high, low := bits.Mul64(hash.Sum64()^bits.RotateLeft64(before, 29), 0x9e3779b97f4a7c15) // of pairs, as all texts share single words
		before = hash.Sum64()
		for i := range votes {
			votes[i] += int((high^low)>>i&1)*2 - 1
		}
	}
	for i, n := range votes {
		if n > 0 && words >= leastWords {
			sketch |= 1 << i
		}
	}
	return sketch
}

// isCopyOf reports whether two messages seem to be of one campaign. Without their texts, sender, subject and size have to tell.
func (h *Held) isCopyOf(first *Held) bool {
	switch {
	case h.known || first.known || h.IsUndelivered() || first.IsUndelivered() || h.Phishing != first.Phishing || h.ByRule != first.ByRule:
		return false
	case h.From == first.From && h.subject != first.subject: // such as two invoices
		return false
	case h.sketch != 0 && first.sketch != 0:
		return bits.OnesCount64(h.sketch^first.sketch) <= nearBits
	}
	return h.From == first.From && h.subject != "" && 10*max(h.Size, first.Size) <= 11*min(h.Size, first.Size)
}
