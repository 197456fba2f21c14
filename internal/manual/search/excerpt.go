package search

import "strings"

// A Word is one of an excerpt.
type Word struct {
	Text    string
	IsAsked bool // the query has it
}

// An excerpt has 32 words at most, which fill two lines. It begins 8 words before the first that was asked for.
const excerptWords, leadingWords = 32, 8

// makeExcerpt returns a piece of the line that has the most of a query.
func makeExcerpt(lines []string, terms []term) []Word {
	var words []Word
	firstAsked := -1
	for i, text := range strings.Fields(chooseLine(lines, terms)) {
		isAsked := sumWeights(text, terms) > 0
		if isAsked && firstAsked < 0 {
			firstAsked = i
		}
		words = append(words, Word{text, isAsked})
	}
	if start := min(firstAsked-leadingWords, len(words)-excerptWords); start > 0 {
		words = append([]Word{{Text: "…"}}, words[start:]...)
	}
	if len(words) > excerptWords+1 {
		words = append(words[:excerptWords], Word{Text: "…"})
	}
	return words
}

// chooseLine returns the line with the weightiest terms, or else the first that has any text.
func chooseLine(lines []string, terms []term) (best string) {
	most := 0.0
	for _, line := range lines {
		if weight := sumWeights(line, terms); weight > most || best == "" {
			best, most = line, weight
		}
	}
	return best
}

// sumWeights adds up the weights of the terms that a text has.
func sumWeights(text string, terms []term) (sum float64) {
	words := makeStems(text)
	for _, t := range terms {
		if words.has(t.stem) {
			sum += t.weight
		}
	}
	return sum
}
