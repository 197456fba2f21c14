package search

import (
	"cmp"
	"slices"
	"strings"
	"unicode"
)

// stems are the words of a text without their endings. Each has a space of its own on both sides, so that a search for
// a substring finds whole words: " block  sender ".
type stems string

func makeStems(text string) stems {
	var out strings.Builder
	for _, word := range splitWords(text) {
		out.WriteString(" " + cutEnding(word) + " ")
	}
	return stems(out.String())
}

func (s stems) count(other stems) int { return strings.Count(string(s), string(other)) }
func (s stems) has(other stems) bool  { return strings.Contains(string(s), string(other)) }
func (s stems) countWords() int       { return strings.Count(string(s), " ") / 2 }

func splitWords(text string) []string {
	return strings.FieldsFunc(strings.ToLower(text), func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
}

// fillers say nothing about the subject of a question.
var fillers = strings.Fields("a an the i my how what do does can is to of for in")

// splitQuery returns the words of a query, without fillers unless it has no others.
func splitQuery(query string) []string {
	words := slices.DeleteFunc(splitWords(query), func(word string) bool { return slices.Contains(fillers, word) })
	if len(words) == 0 {
		return splitWords(query)
	}
	return words
}

// synonyms has the manual's stems for some that people bring from other filters.
var synonyms = map[string]string{
	"whitelist": "allow", "allowlist": "allow", "blacklist": "block", "graylist": "greylist", "disabl": "off",
}

// shortestStem keeps words such as "dns" and "red" whole: 3 letters.
const shortestStem = 3

// cutEnding gives the forms of an English word one stem, which need not be a word: "tag" for "tagged", "releas" for "release".
func cutEnding(word string) string {
	for _, ending := range []string{"s", "ing", "ed", "e", "y", "i"} {
		if stem, has := strings.CutSuffix(word, ending); has && len(stem) >= shortestStem {
			word = stem
		}
	}
	word = cmp.Or(synonyms[word], word)
	last := len(word) - 1
	endsDoubled := last >= shortestStem && word[last] == word[last-1] && unicode.IsLetter(rune(word[last]))
	if endsDoubled {
		return word[:last]
	}
	return word
}
