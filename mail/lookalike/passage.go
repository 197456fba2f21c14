package lookalike

import (
	"strings"
	"unicode/utf8"
)

// Many words do not show by themselves whether they are disguised: "оре" may be Russian, "ɪn" phonetics, and "α" a
// variable. So the words of a passage are counted by their kinds, and the doubtful ones follow the others.

// A kind says what the letters of a word show.
type kind uint8

const (
	latinWord    kind = iota // it has only Latin letters
	nativeWord               // it has a letter that is like no Latin one
	foreignWord              // it is probably of another script, but could be read as Latin
	twinWord                 // it has only twins
	wideWord                 // it has only wide letters
	mixedWord                // it has only twins, and they are rare or of both sides, Latin and Cyrillic
	doubtfulWord             // it may be a formula or phonetics
	suspectWord              // it is disguised, unless it stands in another script
	unspacedWord             // it is a character of East Asia
	falseWord                // it is disguised
	kinds
)

const (
	// leastStyled is the length from which styled letters are a word, and no formula: 3.
	leastStyled = 3
	// A similar letter is suspect inside a word with leastAround small letters of ASCII, and at the edge of one with
	// leastBeside. Science writes "IκB", "sinα" and "μmol", but seldom a Greek letter between small ones.
	leastAround, leastBeside = 3, 6
	// leastWide is the number of wide words that are a disguise, if there is no East Asian text: 3.
	leastWide = 3
	// mostRemembered is how many words of one kind count for the next passage: 8.
	mostRemembered = 8
)

// A word is a run of letters in a passage.
type word struct {
	start, end uint16
	kind       kind
	hasLatin   bool
	cyrillic   bool // all its letters are Cyrillic, or have a Cyrillic twin
	split      bool // by an invisible character
}

// A census counts words by their kinds.
type census struct {
	words     [kinds]int
	latinised int // Cyrillic words with Latin letters
}

// readWord reads the word that begins at text[start].
func (t *glyphTable) readWord(text []byte, start int) word {
	var (
		has             [classes]int
		small, capitals int   // letters of ASCII
		inner           uint  // a bit for each class that stands between a Latin letter and a small one
		last            class // of a letter
		greek, cyrillic bool  // it has such a letter
		rare            bool  // it has one of rareTwins
	)
	w, at := word{start: uint16(start), cyrillic: true}, start
	for at < len(text) {
		g, size := t.decode(text[at:])
		if g.class < invisible {
			break
		}
		switch c := text[at]; {
		case c-'a' < 26:
			small++
			if has[latin] > 0 {
				inner |= 1 << last
			}
		case c-'A' < 26:
			capitals++
		case c == 0xCE, c == 0xCF:
			greek = true
		case g.class > latin && g.cyrillic != 0:
			cyrillic, rare = true, rare || g.class == twin && strings.ContainsRune(rareTwins, rune(g.cyrillic))
		}
		if g.class >= latin {
			w.cyrillic, w.split, last = w.cyrillic && g.cyrillic != 0, has[invisible] > 0, g.class
		}
		has[g.class]++
		at += size
	}
	w.end, w.hasLatin = uint16(at), has[latin]+has[styled]+has[wide] > 0
	transcribed := start > 0 && (text[start-1] == '/' || text[start-1] == '[')
	inside := inner&(1<<similar) != 0 && (small >= leastAround || greek && capitals == 0)
	isName := capitals > 0 && (!greek || inner&(1<<similar) != 0) // phonetics has no capitals
	switch odd := has[similar] + has[twin] + has[styled] + has[wide]; {
	case has[native] > 0 && (w.cyrillic || has[twin] == 0 || !w.hasLatin):
		w.kind = nativeWord
	case has[native] > 0:
		w.kind = doubtfulWord
	case odd == 0:
		w.kind = latinWord
	case has[styled] > 0 && odd+has[latin] < leastStyled:
		w.kind = doubtfulWord
	case has[styled] > 0:
		w.kind = falseWord
	case has[latin] == 0 && odd == has[wide]:
		w.kind = wideWord
	case has[latin] == 0 && odd == has[twin] && !rare:
		w.kind = twinWord
	case has[similar] > 0 && (!w.hasLatin || w.cyrillic):
		w.kind = foreignWord
	case w.cyrillic:
		w.kind = mixedWord
	case has[similar] == 0, inner&(1<<twin) != 0, inside && (greek || cyrillic):
		w.kind = falseWord
	case cyrillic, has[twin] > 0, !transcribed && (inside || small >= leastBeside), isName:
		w.kind = suspectWord
	default:
		w.kind = doubtfulWord
	}
	return w
}

// isNative is the fast way for text in another script. It reports whether some letters are like no Latin ones, and no
// word has anything to fold.
func (t *glyphTable) isNative(text []byte) bool {
	const foreign = 1<<native | 1<<similar | 1<<twin
	var seen, last, touched uint // a bit for each class
	for at := 0; at < len(text); at++ {
		c := t[0][text[at]].class
		if lead := text[at]; lead >= 0xCE && lead <= 0xD5 && at+1 < len(text) { // from Greek to Armenian
			at++
			c = t[lead>>2&7][lead<<6|text[at]&0x3F].class
		} else if lead >= utf8.RuneSelf {
			g, size := t.decode(text[at:])
			c, at = g.class, at+size-1
		}
		this := uint(1) << (c % 16)
		if (this|last)&(1<<latin) != 0 {
			touched |= this | last
		}
		seen, last = seen|this, this
	}
	return seen&(1<<native) != 0 && touched&foreign == 0 && seen&(1<<invisible|1<<styled|1<<wide) == 0
}

// appendPassage appends text, which has at most passageSize octets, with its words folded.
func (f *Folder) appendPassage(dst, text []byte) []byte {
	if f.before.latinised == 0 && glyphs().isNative(text) {
		f.before, f.afterLatin = census{words: [kinds]int{nativeWord: mostRemembered}}, false
		return append(dst, text...)
	}
	var space [passageSize / 2]word
	t, words, c := glyphs(), space[:0], f.before
	if f.afterLatin {
		c.words[latinWord]++
	}
	for at := 0; at < len(text); {
		g, size := t.decode(text[at:])
		if g.class < latin {
			at += size
			if g.class == unspaced {
				c.words[unspacedWord]++
			}
			continue
		}
		w := t.readWord(text, at)
		c.words[w.kind]++
		if w.kind != latinWord && w.hasLatin && w.cyrillic {
			c.latinised++
		}
		words, at = append(words, w), int(w.end)
	}
	f.before, f.afterLatin = c.shrink(), false

	disguised, done := c.isDisguised(), 0
	between := asWritten
	if disguised && c.words[unspacedWord] == 0 { // East Asian text has its own wide marks
		between = inLatin
	}
	for _, w := range words {
		if to := c.chooseScript(w, disguised); to != asWritten || w.split || disguised {
			if to == inCyrillic && w.kind == latinWord && isInAddress(text, w) {
				continue
			}
			dst = t.appendIn(dst, text[done:w.start], between, false)
			dst, done = t.appendIn(dst, text[w.start:w.end], to, w.split || to != asWritten), int(w.end)
		}
	}
	return t.appendIn(dst, text[done:], between, false)
}

// shrink returns the counts in proportion, with at most mostRemembered of a kind.
func (c census) shrink() census {
	most := mostRemembered
	for _, n := range c.words {
		most = max(most, n)
	}
	for k, n := range c.words {
		c.words[k] = n * mostRemembered / most
	}
	c.latinised = c.latinised * mostRemembered / most
	return c
}

// countForeign returns the number of words that show another script.
func (c *census) countForeign() int { return c.words[nativeWord] + c.words[foreignWord] }

// isDisguised reports whether the text is in Latin letters that are disguised. Such a text has foreign words by chance.
func (c *census) isDisguised() bool {
	signs := c.words[falseWord] + c.words[suspectWord]
	if c.countForeign() == 0 {
		signs += c.words[mixedWord]
	}
	if c.words[unspacedWord] == 0 {
		signs += c.words[wideWord] / leastWide
	}
	return signs > c.words[nativeWord]+c.words[foreignWord]/4
}

// A script is how a word is to be spelled.
type script uint8

const (
	asWritten script = iota
	inLatin
	inASCII // likewise, and without accents
	inCyrillic
)

func (c *census) chooseScript(w word, disguised bool) script {
	switch {
	case w.kind == latinWord:
		if w.cyrillic && !disguised && c.latinised > 0 && c.countForeign() > c.words[latinWord] {
			return inCyrillic
		}
	case w.kind == falseWord, disguised && (w.kind != nativeWord || w.hasLatin && !w.cyrillic):
		return inLatin
	case w.hasLatin && w.cyrillic:
		return inCyrillic
	case w.kind == twinWord && c.countForeign() == 0 && c.words[latinWord]+c.words[unspacedWord] > 0,
		w.kind == wideWord && c.words[unspacedWord] == 0 && c.words[latinWord] > 0:
		return inLatin
	}
	return asWritten
}

// isInAddress reports whether a word may be part of a link, an address or a code.
func isInAddress(text []byte, w word) bool {
	const joints = "/@_=0123456789"
	before, after := text[:w.start], text[w.end:]
	return len(before) > 0 && strings.IndexByte(joints+".", before[len(before)-1]) >= 0 ||
		len(after) > 0 && strings.IndexByte(joints, after[0]) >= 0 || len(after) > 1 && after[0] == '.' && isLetter(after[1])
}

// appendIn appends text in a script. joined leaves out invisible characters.
func (t *glyphTable) appendIn(dst, text []byte, to script, joined bool) []byte {
	if to == asWritten && !joined {
		return append(dst, text...)
	}
	for len(text) > 0 {
		g, size := t.decode(text)
		switch {
		case g.class == invisible && joined, g.class == accent && to == inASCII:
		case g.ascii != 0 && (to == inASCII || to == inLatin && g.class != latin):
			if g.cyrillic == 'Ӏ' && len(dst) > 0 && dst[len(dst)-1]-'a' < 26 { // a bare stroke, which elsewhere is an I
				g.ascii = 'l'
			}
			dst = append(dst, g.ascii)
		case to == inCyrillic && g.cyrillic != 0:
			dst = utf8.AppendRune(dst, rune(g.cyrillic))
		default:
			dst = append(dst, text[:size]...)
		}
		text = text[size:]
	}
	return dst
}
