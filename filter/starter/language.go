package starter

import (
	"encoding/binary"
	"iter"
	"maps"
	"math/bits"
	"slices"
	"unicode"
	"unicode/utf8"

	"sluice/internal/byteset"
	"sluice/mail/lookalike"
)

// A language is known by its usual words. Pieces would not do: related languages share most of theirs.

// wordHashes is the number of different hashes of words.
const wordHashes = 1 << 16

// hashWords returns a hash of each word in an excerpt. In scripts without blanks each letter is a word.
func hashWords(text []byte) iter.Seq[uint16] {
	return func(yield func(uint16) bool) {
		word := uint32(0) // 0: none has begun; even: it is a letter by itself
		for _, r := range string(text) + " " {
			letter := r >= 'a' && r <= 'z' || r >= utf8.RuneSelf && (unicode.IsLetter(r) || unicode.IsMark(r))
			alone := r >= 0x2e80 || r >= 0xe00 && r < 0xf00 // CJK; Thai and Lao
			if word != 0 && (!letter || alone || word&1 == 0) {
				if !yield(uint16(word >> 16)) {
					return
				}
				word = 0
			}
			if letter {
				word = (bits.RotateLeft32(word, 5)^uint32(r))*2654435761 | 1 // Knuth's multiplicative hash
				if alone {
					word--
				}
			}
		}
	}
}

// Knows reports whether an excerpt is in a language for which the model has enough good examples.
func (m *Model) Knows(text []byte) bool { return m.findLanguage(m.countUsual(text)) >= 0 }

// leastUsual is the least number of words that show a language.
const leastUsual = 3

// findLanguage returns the index of the language that an excerpt with these counts is most clearly in, or -1.
func (m *Model) findLanguage(usual [mostLanguages]int, words int) int {
	best, margin := -1, -1
	for language, least := range m.least {
		if beyond := 256*usual[language] - least*words; beyond > margin && usual[language] >= leastUsual {
			best, margin = language, beyond
		}
	}
	return best
}

// countUsual returns how many words of an excerpt are usual in each language, and how many it has.
func (m *Model) countUsual(text []byte) (usual [mostLanguages]int, words int) {
	for i := range hashWords(text) {
		words++
		for set := m.spoken[i]; set != 0; set &= set - 1 {
			usual[bits.TrailingZeros32(set)]++
		}
	}
	return usual, words
}

var beyondASCII = byteset.Where(func(c byte) bool { return c >= 0x80 })

// countAccents returns the number of octets that can be the first of an accent, or of a Latin letter that has one.
func countAccents(text []byte) (n int) {
	for i := 0; i < len(text); i++ {
		if c := text[i]; c < 0x80 {
			i += beyondASCII.Find(text[i+1:])
		} else if c >= 0xC3 && (c <= 0xCD || c == 0xE1) {
			n++
		}
	}
	return n
}

// undoAccents returns an excerpt without its accents if they are a disguise, and else nil. True accents make words usual,
// and false ones hide them: "yọur ạccount".
func (m *Model) undoAccents(text []byte) []byte {
	if countAccents(text) < leastUsual {
		return nil
	}
	bare := lookalike.InASCII(text)
	after, words := m.countUsual(bare)
	language := m.findLanguage(after, words)
	if language < 0 {
		return nil
	}
	if before, _ := m.countUsual(text); after[language] < slices.Max(before[:])+leastUsual {
		return nil
	}
	return bare
}

const (
	// leastOfLanguage is the number of written good examples with which a model knows a language.
	leastOfLanguage = 40
	// mostUsual is the number of its most frequent words that stand for a language.
	mostUsual = 2500
	// A text is in a language if its share of usual words is at least ownPart of that in the language's own examples, and
	// has come gapPart of the way from that in the nearest other language.
	ownPart = 0.62
	gapPart = 0.35
)

// appendLanguages appends the languages of the written examples to a model's file.
func appendLanguages(file []byte, examples []Example) []byte {
	texts, good := map[string][][]uint16{}, map[string]int{}
	for _, x := range examples {
		if x.Language == "" {
			continue
		}
		texts[x.Language] = append(texts[x.Language], slices.Collect(hashWords(x.Text)))
		if !x.Spam {
			good[x.Language]++
		}
	}
	maps.DeleteFunc(good, func(_ string, n int) bool { return n < leastOfLanguage })
	for _, name := range slices.Sorted(maps.Keys(good))[:min(len(good), mostLanguages)] {
		counts, least := countWords(texts[name])
		own, nearest := findShare(texts[name], counts, least+1), 0.0 // as if each text were not among them
		for other := range texts {
			if other != name {
				nearest = max(nearest, findShare(texts[other], counts, least))
			}
		}
		var usual []byte
		for i, n := range counts {
			if n >= least {
				usual = binary.BigEndian.AppendUint16(usual, uint16(i))
			}
		}
		file = append(file, byte(256*max(ownPart*own, nearest+gapPart*(own-nearest))))
		file = append(binary.BigEndian.AppendUint16(file, uint16(len(usual)/2)), usual...)
	}
	return file
}

// countWords returns in how many texts each word is, and the least count of a usual one.
func countWords(texts [][]uint16) (counts []int, least int) {
	counts = make([]int, wordHashes)
	for _, text := range texts {
		for _, i := range slices.Compact(slices.Sorted(slices.Values(text))) {
			counts[i]++
		}
	}
	return counts, max(2, slices.Sorted(slices.Values(counts))[len(counts)-1-mostUsual]+1)
}

// findShare returns the share of words with at least a count, in the median text.
func findShare(texts [][]uint16, counts []int, least int) float64 {
	var shares []float64
	for _, text := range texts {
		n := 0
		for _, i := range text {
			if counts[i] >= least {
				n++
			}
		}
		shares = append(shares, float64(n)/float64(max(1, len(text))))
	}
	slices.Sort(shares)
	return shares[len(shares)/2]
}
