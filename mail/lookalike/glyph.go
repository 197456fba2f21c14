package lookalike

import (
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

// A class says what a character can be in a disguise.
type class uint8

const (
	other     class = iota // no part of a word
	sign                   // likewise; a wide or styled form of a digit or a mark of ASCII
	unspaced               // likewise; kana, Han or Hangul
	invisible              // no letter, but it does not end a word
	accent                 // likewise, and it is kept
	latin                  // a letter of ASCII, also with an accent
	native                 // a letter of phonetics or of a script with look-alikes, which is like no Latin one
	similar                // such a letter that a reader can take for a Latin one, and that science has among those
	twin                   // such a letter that a reader cannot tell from a Latin one
	styled                 // a mathematical, enclosed or raised letter, or a small capital
	wide                   // a Latin letter as East Asia writes it
	classes
)

// A glyph is what a Folder knows of a character.
type glyph struct {
	class    class
	ascii    byte   // what it looks like; 0: nothing
	cyrillic uint16 // the Cyrillic letter that it is or looks like; 0: none
}

const (
	// twins are those among the Cyrillic, Greek and Armenian letters. In other scripts all look-alikes count as twins.
	twins = "аеорсухіјѕԁһԛԝӏүАВЕКМНОРСТУХІЈЅԚԜӀҮ" + "οϲϳΑΒΕΖΗΙΚΜΝΟΡΤΥΧϹͿϺ" + "օոսհՕՍՏ"
	// rareTwins are in no Russian, Ukrainian or Bulgarian word.
	rareTwins = "јѕԁһԛԝӏЈЅԚԜӀ"
	// readings has pairs of a character and what it is read as, where Spell has no answer or that for its other case.
	readings = "æaÆAþpғfǫqΝNΥYΣEηnμuωwϲcϹCςcӏlпnиuяrшwєeՍUԼL"
	// cyrillicTwins has pairs of a Latin letter and the Cyrillic one for which it is written.
	cyrillicTwins = "aаcсeеiіïїkкoоpрxхyуAАBВCСEЕHНIІÏЇKКMМOОPРTТXХYУ"
)

// A glyphTable has the glyphs by the high and the low bits of their characters.
type glyphTable [0x200]*[0x100]glyph

func (t *glyphTable) find(r rune) glyph {
	if r>>8 < rune(len(t)) && t[r>>8] != nil {
		return t[r>>8][byte(r)]
	}
	if r >= 0x3040 && r < 0xA000 || r >= 0xAC00 && r < 0xD7A4 {
		return glyph{class: unspaced}
	}
	if r>>12 == 0xE0 { // tags and selectors of variants
		return glyph{class: invisible}
	}
	return glyph{}
}

// decode returns the glyph that text begins with, and its size.
func (t *glyphTable) decode(text []byte) (glyph, int) {
	if c := text[0]; c < utf8.RuneSelf {
		return t[0][c], 1
	}
	r, size := utf8.DecodeRune(text)
	return t.find(r), size
}

var glyphs = sync.OnceValue(func() *glyphTable {
	t := new(glyphTable)
	for _, block := range [...][2]rune{
		{0, 0x590}, {0x13A0, 0x1700}, {0x180E, 0x180F}, {0x1D00, 0x2180}, {0x249C, 0x24EA}, {0x2C80, 0x2D80}, {0xA4D0, 0xA500},
		{0xA640, 0xA800}, {0xAB30, 0xABC0}, {0xFE00, 0xFF5F}, {0x1D400, 0x1D800}, {0x1F110, 0x1F18A},
	} {
		for r := block[0]; r < block[1]; r++ {
			if t[r>>8] == nil {
				t[r>>8] = new([0x100]glyph)
			}
			t[r>>8][byte(r)] = describe(r)
		}
	}
	return t
})

func describe(r rune) (g glyph) {
	plain := norm.NFKC.String(string(r))
	switch {
	case unicode.In(r, unicode.Cf, unicode.Variation_Selector), r == 0x34F:
		return glyph{class: invisible}
	case r >= 0x300 && r < 0x370:
		return glyph{class: accent}
	case r >= 0x249C && r < 0x24B6: // in parentheses
		return glyph{class: styled, ascii: byte('a' + r - 0x249C)}
	case r >= 0x1F110 && (r-0x1F110)%32 < 26: // in four kinds of frames
		return glyph{class: styled, ascii: byte('A' + (r-0x1F110)%32)}
	case r >= 0x2100 && len(plain) == 1:
		g = (glyph{class: styled, ascii: plain[0]})
		if !isLetter(g.ascii) {
			g.class = sign
		} else if r>>8 == 0xFF {
			g.class = wide
		}
		return g
	case !unicode.IsLetter(r), r == 'µ':
		return g
	case r < 0x250 && r != 'ǫ', r >= 0x1E00 && r < 0x1F00:
		g = glyph{class: latin, cyrillic: uint16(findPaired(cyrillicTwins, r)), ascii: byte(findPaired(readings, r))}
		if bare := plainer.Replace(Spell(r)); len(bare) == 1 && g.ascii == 0 {
			g.ascii = inCaseOf(r, bare[0])
		}
		return g
	}
	if unicode.Is(unicode.Cyrillic, r) {
		g.cyrillic = uint16(r)
	}
	g.ascii = byte(findPaired(readings, r))
	if g.ascii == 0 {
		if spelt := Spell(r); len(spelt) == 1 && r != 'й' && r != 'Й' {
			g.ascii = inCaseOf(r, spelt[0])
		}
	}
	switch {
	case g.ascii == 0:
		g.class = native
	case r >= 'ᴀ' && (strings.ContainsRune(smallCapitals, r) || unicode.Is(unicode.Lm, r)): // the others are signs of phonetics
		g.class = styled
	case strings.ContainsRune(twins, r), !unicode.In(r, unicode.Latin, unicode.Common, unicode.Cyrillic, unicode.Greek, unicode.Armenian):
		g.class = twin
	default:
		g.class = similar
	}
	return g
}

// inCaseOf returns a small letter of ASCII as a capital if r is one.
func inCaseOf(r rune, small byte) byte {
	if unicode.IsUpper(r) {
		return small &^ 0x20
	}
	return small
}

// findPaired returns the second character of the pair that begins with r, or 0.
func findPaired(pairs string, r rune) rune {
	if _, rest, found := strings.Cut(pairs, string(r)); found && utf8.RuneCountInString(rest)%2 == 1 {
		second, _ := utf8.DecodeRuneInString(rest)
		return second
	}
	return 0
}

func isLetter(c byte) bool { return c|0x20-'a' < 26 }
