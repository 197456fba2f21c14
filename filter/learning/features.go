package learning

import (
	"crypto/sha256"
	"encoding/binary"
	"math"
	"math/bits"

	"github.com/zeebo/xxh3"

	"sluice/filter/learning/background"
)

// The groups of features. Each is divided by the root of its size, so that all three weigh the same.
const (
	textGroup   = iota // pieces of four octets of the excerpt
	buildGroup         // how the message is put together
	markupGroup        // the vocabulary of its pages
	groups
)

// half is the number of weights for text, and of those for the two other groups: 65,536 each, so
// that a feature takes two octets.
const half = 1 << 16

// mostFeatures limits each group. The excerpt has 3,500 octets; the others seldom reach 200.
var mostFeatures = [groups]int{mostText, 512, 512}

const mostText = 4096

// Features are the indexes of a message's weights, by group. They never change once they are shared.
type features struct {
	list  []uint16
	sizes [groups]uint16
}

func (f *features) isEmpty() bool { return len(f.list) == 0 }

// Weights has a weight for each feature: text in the first half, all else in the second.
type weights [2][half]float32

// sum returns how much features look like spam.
func (w *weights) sum(f *features) (sum float64) {
	list := f.list
	for g, n := range f.sizes {
		table, part := &w[min(g, 1)], float32(0)
		for _, i := range list[:n] {
			part += table[i]
		}
		list = list[n:]
		sum += float64(part) / math.Sqrt(float64(max(n, 1)))
	}
	return sum
}

// move changes the weights of features, so that each group's part of their sum grows by step.
func (w *weights) move(f *features, step float64) {
	list := f.list
	for g, n := range f.sizes {
		table, each := &w[min(g, 1)], float32(step/math.Sqrt(float64(max(n, 1))))
		for _, i := range list[:n] {
			table[i] += each
		}
		list = list[n:]
	}
}

// A key makes hashes that mean nothing without the pods' secret. Pods of different versions share
// them: if one changes, so must formatVersion.
type key struct {
	secret [32]byte
	mixers [3]uint64
	mark   uint64 // tells keys apart, and reveals nothing
}

func newKey(secret [32]byte) *key {
	k := &key{secret: secret}
	for i := range k.mixers {
		k.mixers[i] = k.hash('k', string(rune('0'+i))) | 1
	}
	k.mark = k.hash('k', "mark")
	return k
}

// Kinds of names that are hashed.
const (
	ofMessage  = 'm'
	ofSender   = 's'
	ofStranger = '?' // an author whom nothing proves
	ofTenant   = 't'
	ofUser     = 'u'
)

// hash returns the hash of a name, or 0 for the empty one.
func (k *key) hash(kind byte, name string) uint64 {
	if name == "" {
		return 0
	}
	var space [128]byte
	sum := sha256.Sum256(append(append(append(space[:0], k.secret[:]...), kind), name...))
	return binary.BigEndian.Uint64(sum[:]) // cut off, so it cannot be extended; HMAC takes five times as long
}

// shortInput is the most that XXH3 hashes without vector instructions: 240 octets.
const shortInput = 240

// hashText returns the hash of an excerpt. It chains short pieces, because xxh3 takes AVX-512 for a long
// input, after which some Xeons run all code on that core a quarter slower.
func (k *key) hashText(text []byte) uint64 {
	sum := k.mixers[2]
	for ; len(text) > shortInput; text = text[shortInput:] {
		sum = xxh3.HashSeed(text[:shortInput], sum)
	}
	return xxh3.HashSeed(text, sum)
}

// hashTextAtOnce returns the hash that stored examples of earlier versions have.
func (k *key) hashTextAtOnce(text []byte) uint64 { return xxh3.HashSeed(text, k.mixers[2]) }

// index returns the index of a feature's weight.
func (k *key) index(feature uint64) uint16 { return mix(feature, k.mixers[0], k.mixers[1]) }

// mix multiplies by a secret, and folds the product twice, so that the result is not linear in x.
func mix(x, mask, factor uint64) uint16 {
	x = (x ^ mask) * factor
	return uint16((x ^ x>>32) * factor >> 48)
}

// A collector collects the features of one message, each once.
type collector struct {
	key      *key
	unhashed *background.Mail // also gets the features, if it is not nil
	groups   [groups][]uint16
	// Each half is cleared just before its first use, which also brings it into the processor's cache.
	seen [2][half / 64]uint64
}

func (c *collector) reset() {
	c.unhashed = nil
	for g := range c.groups {
		c.groups[g] = c.groups[g][:0]
	}
}

// add adds a feature to a group, and reports whether it is new. Pieces of text must come before all others.
func (c *collector) add(group int, feature uint64) bool {
	seen := &c.seen[min(group, 1)]
	if len(c.groups[group])+len(c.groups[buildGroup])+len(c.groups[markupGroup]) == 0 {
		clear(seen[:])
	}
	i := c.key.index(feature)
	word, bit := &seen[i/64], uint64(1)<<(i%64)
	if *word&bit != 0 || len(c.groups[group]) == mostFeatures[group] {
		return false
	}
	if c.unhashed != nil {
		c.unhashed.Facts[group-buildGroup] = append(c.unhashed.Facts[group-buildGroup], feature)
	}
	*word |= bit
	c.groups[group] = append(c.groups[group], i)
	return true
}

// addText sets the group for text. It is add without branches, as this loop is most of the cost.
func (c *collector) addText(text []byte) {
	text = text[:min(len(text), mostText)]
	if c.groups[textGroup] == nil {
		c.groups[textGroup] = make([]uint16, mostText)
	}
	list, seen := (*[mostText]uint16)(c.groups[textGroup][:mostText]), &c.seen[0]
	clear(seen[:])
	mask, factor, n := c.key.mixers[0], c.key.mixers[1], uint64(0)
	for at := 0; at < len(text)-3; at++ {
		i := mix(uint64(binary.BigEndian.Uint32(text[at:at+4])), mask, factor)
		before := seen[i/64]
		after := before | 1<<(i%64)
		seen[i/64], list[n%mostText] = after, i
		_, isNew := bits.Sub64(before, after, 0)
		n += isNew
	}
	c.groups[textGroup] = list[:n]
}

// addFact adds a feature of the build, and reports whether it is new. Case does not matter.
func addFact[T string | []byte](c *collector, kind byte, value T) bool {
	return c.add(buildGroup, hashFact(kind, value))
}

func hashFact[T string | []byte](kind byte, value T) uint64 {
	h := uint64(kind)
	for i := range min(len(value), 100) {
		h = (h ^ uint64(value[i]|0x20)) * 0x100000001b3
	}
	return h
}

// addAmount adds a feature of the build for a number's power of two.
func (c *collector) addAmount(kind byte, n int) {
	c.add(buildGroup, uint64(kind)<<56|uint64(bits.Len(uint(n))))
}

// features returns a copy of what was collected.
func (c *collector) features() (f features) {
	f.list = make([]uint16, 0, len(c.groups[textGroup])+len(c.groups[buildGroup])+len(c.groups[markupGroup]))
	for g, list := range c.groups {
		f.list, f.sizes[g] = append(f.list, list...), uint16(len(list))
	}
	return f
}
