package lookalike

import (
	"slices"
	"strings"
	"unicode"
)

// plainer has the letters that Spell leaves alone, but that people take for others or write as others.
var plainer = strings.NewReplacer("ø", "o", "ł", "l", "đ", "d", "ð", "d", "ħ", "h", "ŧ", "t", "ß", "ss", "æ", "ae", "œ", "oe", "ς", "o")

// shapes makes the characters of ASCII equal that look so in common type.
var shapes = strings.NewReplacer("i", "l", "1", "l", "0", "o", "m", "rn", "w", "vv")

// capitals has the Greek capitals that look like another Latin letter than their small forms do.
var capitals = map[rune]rune{'Ν': 'n', 'Υ': 'y'}

// Words returns the words of a text in a form that is the same for all that look alike. It is only
// good for comparing. In scripts without blanks each character is a word.
func Words(text string) (words []string) {
	var spelled strings.Builder
	for _, r := range text {
		switch {
		case r <= unicode.MaxASCII:
			spelled.WriteRune(unicode.ToLower(r))
		case unicode.In(r, unicode.Cf, unicode.Me, unicode.Other_Default_Ignorable_Code_Point): // invisible
		case capitals[r] != 0:
			spelled.WriteRune(capitals[r])
		case unicode.In(r, unicode.Han, unicode.Hiragana, unicode.Katakana, unicode.Hangul):
			spelled.WriteString(" " + Spell(r) + " ")
		default:
			spelled.WriteString(Spell(r))
		}
	}
	plain := spelled.String()
	if strings.ContainsFunc(plain, func(r rune) bool { return r > unicode.MaxASCII }) {
		plain = plainer.Replace(plain)
	}
	return strings.FieldsFunc(shapes.Replace(plain), func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsNumber(r) && !unicode.Is(unicode.Mc, r)
	})
}

// A Name is the name of a person or a company, in each of its spellings as Words.
type Name [][]string

// written has the letters that are written out where a keyboard lacks them.
var written = strings.NewReplacer("ä", "ae", "ö", "oe", "ü", "ue", "ø", "oe", "å", "aa")

// NewName returns the Name for a text, which may have titles and remarks as in a directory.
func NewName(text string) (n Name) {
	for _, form := range slices.Compact(append([]string{text}, findPlainNames(text)...)) {
		n = n.addSpellings(form)
	}
	return n
}

func (n Name) addSpellings(text string) Name {
	lower := strings.ToLower(text)
	for _, spelling := range [...]string{text, lower, strings.ToUpper(text), written.Replace(lower)} {
		words := Words(spelling)
		if len(words) > 0 && !slices.ContainsFunc(n, func(known []string) bool { return slices.Equal(known, words) }) {
			n = append(n, words)
		}
	}
	return n
}

// IsIn reports whether the result of Words shows the name.
func (n Name) IsIn(shown []string) bool {
	for _, words := range n {
		for i := range shown {
			if beginsScattered(shown[i:], words) || beginsJoined(shown[i:], words) {
				return true
			}
		}
	}
	return false
}

// mostBetween is the largest number of other words among those of a name: 2, for middle names and
// titles. With more, "Ann Roe and Bob Lee" would show Ann Lee.
const mostBetween = 2

// beginsScattered reports whether shown begins with all words, in any order.
func beginsScattered(shown, words []string) bool {
	if !slices.Contains(words, shown[0]) {
		return false
	}
	shown = shown[:min(len(shown), len(words)+mostBetween)]
	return !slices.ContainsFunc(words, func(w string) bool { return count(shown, w) < count(words, w) })
}

func count(words []string, word string) (n int) {
	for _, w := range words {
		if w == word {
			n++
		}
	}
	return n
}

// beginsJoined reports whether shown begins with the letters of words, divided in another way, as in
// "AnnLee" and "A n n L e e". Any word may be the first, if the others follow in turn.
func beginsJoined(shown, words []string) bool {
	for first := range words {
		if spellsOut(shown, words, first) {
			return true
		}
	}
	return false
}

func spellsOut(shown, words []string, first int) bool {
	rest := "" // of a word of shown
	for i := range words {
		for word := words[(first+i)%len(words)]; word != ""; {
			if rest == "" {
				if len(shown) == 0 {
					return false
				}
				rest, shown = shown[0], shown[1:]
			}
			n := min(len(word), len(rest))
			if word[:n] != rest[:n] {
				return false
			}
			word, rest = word[n:], rest[n:]
		}
	}
	return rest == ""
}
