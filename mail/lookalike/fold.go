package lookalike

import (
	"math/bits"
	"unicode/utf8"

	"sluice/internal/byteset"
)

const (
	// passageSize is the most text whose words are judged together: 256 octets, a sentence or two.
	passageSize = 256
	// longestLead is how far a passage begins before its first odd letter, at most: 32 octets.
	longestLead = 32
	// mostSearched limits one search for odd letters, since callers want only the beginning of a text: 2 KiB.
	mostSearched = 2 << 10
)

// A Folder spells disguised words as a reader takes them: "раypal" and "ᴘᴀʏᴘᴀʟ" in Latin letters, "cпaм" in Cyrillic
// ones, and all without invisible characters inside. Other text passes unchanged, in whatever script.
//
// It does not matter how the text is cut. The zero Folder is ready for use, and it does not allocate.
type Folder struct {
	n          int // octets in held
	afterLatin bool
	before     census // of the passages so far
	held       [passageSize]byte
	out        [2 * passageSize]byte
}

// Fold returns a whole text as a Folder spells it. The result may be text itself.
func Fold(text []byte) []byte {
	if _, odd := findPlain(text); !odd {
		return text
	}
	var f Folder
	all := make([]byte, 0, len(text))
	for len(text) > 0 {
		var folded []byte
		folded, text = f.Next(text)
		all = append(all, folded...)
	}
	return append(all, f.Flush()...)
}

// InASCII returns a text with each letter that looks like one of ASCII written so, also in true words of other scripts or
// with true accents. It is for comparing with known words, where Fold cannot tell a disguise.
func InASCII(text []byte) []byte {
	return glyphs().appendIn(make([]byte, 0, len(text)), text, inASCII, true)
}

// Unaccent returns a Latin letter without its accent or stroke, and any other character as it is.
func Unaccent(r rune) rune {
	if g := glyphs().find(r); g.class == latin && g.ascii != 0 {
		return rune(g.ascii)
	}
	return r
}

// Next reads some of a text in UTF-8, and returns the rest. folded has whole characters, and is valid until the next
// call. The last words may be held back.
func (f *Folder) Next(text []byte) (folded, rest []byte) {
	if f.n == 0 {
		n, odd := findPlain(text[:min(len(text), mostSearched)])
		f.pass(text[:n])
		if !odd && len(text) <= mostSearched {
			f.n = copy(f.held[:], text[n:])
			return text[:n], nil
		}
		if n > 0 {
			return text[:n], text[n:]
		}
	}
	had := f.n
	f.n += copy(f.held[had:], text)
	held, rest := f.held[:f.n], text[f.n-had:]
	n, _ := findPlain(held)
	switch {
	case n > 0:
		folded = append(f.out[:0], held[:n]...)
		f.pass(folded)
	case f.n < passageSize:
		return nil, nil
	default:
		n = findPassageEnd(held)
		folded = f.appendPassage(f.out[:0], held[:n])
	}
	if n >= had {
		f.n = 0
		return folded, text[n-had:]
	}
	f.n = copy(f.held[:], held[n:])
	return folded, rest
}

// Flush ends a word, and returns what was held back. Text that follows is still read in the light of it.
func (f *Folder) Flush() []byte {
	if f.n == 0 {
		return nil
	}
	held := f.held[:f.n]
	f.n = 0
	n, odd := findPlain(held)
	if !odd {
		f.pass(held)
		return held
	}
	f.pass(held[:n])
	return f.appendPassage(append(f.out[:0], held[:n]...), held[n:])
}

// pass notes whether text without odd letters ends in Latin ones.
func (f *Folder) pass(text []byte) {
	for i := len(text) - 1; i >= 0; i-- {
		if c := text[i]; isLetter(c) || c >= utf8.RuneSelf {
			f.afterLatin = c < utf8.RuneSelf
			return
		}
	}
}

var (
	beyondASCII = byteset.Where(func(c byte) bool { return c >= utf8.RuneSelf })
	highOctets  = byteset.KindsOf(beyondASCII)
)

// mayBeOdd has the first octets of invisible characters and of all letters after the class latin.
var mayBeOdd = func() (is [256]bool) {
	for _, c := range []byte("\xc2\xc7\xc9\xca\xcb\xcd\xce\xcf\xd0\xd1\xd2\xd3\xd4\xd5\xd6\xe1\xe2\xea\xef\xf0\xf3") {
		is[c] = true
	}
	return is
}()

// findPlain returns the length of the text before the first word with an odd letter, or with an invisible character.
// Without such a word it leaves out the last one, which may go on.
func findPlain(text []byte) (n int, odd bool) {
	t := glyphs()
	for start := beyondASCII.Find(text); start < len(text); start += beyondASCII.Find(text[start:]) {
		var block byteset.Block
		highOctets.Read(&block, text[start:])
		for high := block.Marks[0]; high != 0; high &= high - 1 {
			at := start + bits.TrailingZeros64(high)
			if !mayBeOdd[text[at]] {
				continue
			}
			if g, _ := t.decode(text[at:]); g.class > latin || g.class == invisible && t.findLead(text, at) < at {
				return t.findLead(text, at), true
			}
		}
		start = min(start+byteset.BlockSize, len(text))
	}
	return t.findLead(text, countWhole(text)), false
}

// findLead returns where the Latin letters before text[end] begin.
func (t *glyphTable) findLead(text []byte, end int) int {
	at := end
	for at > 0 {
		size := 1
		if c := text[at-1]; c >= utf8.RuneSelf {
			var r rune
			r, size = utf8.DecodeLastRune(text[:at])
			if t.find(r).class != latin {
				break
			}
		} else if !isLetter(c) {
			break
		}
		if end-at+size > longestLead {
			break
		}
		at -= size
	}
	return at
}

// countWhole returns the length of text without a last character that is cut.
func countWhole(text []byte) int {
	for at := len(text) - 1; at >= 0 && at > len(text)-utf8.UTFMax && text[at] >= utf8.RuneSelf; at-- {
		if utf8.RuneStart(text[at]) && !utf8.FullRune(text[at:]) {
			return at
		}
	}
	return len(text)
}

// findPassageEnd returns the length of text without its last word, unless that is most of it.
func findPassageEnd(text []byte) int {
	t, whole := glyphs(), countWhole(text)
	for end := whole; end > passageSize/4; {
		r, size := utf8.DecodeLastRune(text[:end])
		if t.find(r).class < invisible {
			return end
		}
		end -= size
	}
	return whole
}
