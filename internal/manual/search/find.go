package search

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"sluice/internal/manual"
)

// A Result is a section that was found.
type Result struct {
	Title, PageTitle string
	Path             string // in the console, with the anchor
	Excerpt          []Word
}

// A term is a word of a query. The fewer sections have it, the greater is its weight.
type term struct {
	stem   stems
	weight float64
}

// A match is an entry with its rank for a query.
type match struct {
	*entry
	naming int // see rateName; it counts before the score
	score  float64
}

// Find returns at most so many sections, the best first. Each word of the query costs a pass over the manual's text, so
// the caller limits its length.
func (x *Index) Find(query string, most int) (results []Result) {
	terms, name := x.weighTerms(query), manual.MakeRowAnchor(query)
	var matches []match
	for i := range x.entries {
		e := &x.entries[i]
		if m := (match{e, e.rateName(name), e.score(terms)}); m.score > 0 {
			matches = append(matches, m)
		}
	}
	slices.SortStableFunc(matches, func(a, b match) int {
		return cmp.Or(cmp.Compare(b.naming, a.naming), cmp.Compare(b.score, a.score))
	})
	for _, m := range matches[:min(most, len(matches))] {
		results = append(results, Result{m.Title, m.pageTitle, manual.MakePath(m.file, m.Anchor), makeExcerpt(m.shown, terms)})
	}
	return results
}

func (x *Index) weighTerms(query string) (terms []term) {
	for _, word := range splitQuery(query) {
		stem, sections := makeStems(word), 1
		for _, e := range x.entries {
			if e.title.has(stem) || e.hidden.has(stem) || e.text.has(stem) {
				sections++
			}
		}
		terms = append(terms, term{stem, math.Log(1 + float64(len(x.entries))/float64(sections))})
	}
	return terms
}

// rateName returns 2 for the row of a name, 1 for that of a key which ends with it, and otherwise 0. An ending that is a
// plain word, such as "quarantine", does not count: whoever types that wants the guide.
func (e *entry) rateName(name string) int {
	switch {
	case e.name != "" && e.name == name:
		return 2
	case strings.ContainsAny(name, "._") && strings.HasSuffix(e.name, "."+name):
		return 1
	}
	return 0
}

// What a term counts in a section. However often the text has it, that counts less than 1.
const (
	inHeading   = 1.5 // or among the hidden words
	inPageTitle = 0.5
	// wholeHeading is added if the heading has no words but the query's, and a part of it for a part of them.
	wholeHeading = 1.0
	// usualLength is that of a section, in words. A longer one must have a term more often for the same score.
	usualLength = 100.0
)

// score says how well an entry answers a query. It is 0 if the entry has none of the terms.
func (e *entry) score(terms []term) float64 {
	var score, foundWeight, allWeight float64
	for _, t := range terms {
		allWeight += t.weight
		if points := e.countPoints(t.stem); points > 0 {
			score += points * t.weight
			foundWeight += t.weight
		}
	}
	if score == 0 {
		return 0
	}
	// A section that lacks a word is still found, but far behind those that have all.
	share := foundWeight / allWeight
	return score * share * share * e.weighPlace()
}

func (e *entry) countPoints(stem stems) (points float64) {
	if times := float64(e.text.count(stem)); times > 0 {
		points = times / (times + 0.5 + float64(e.text.countWords())/usualLength)
	}
	if e.title.has(stem) {
		points += inHeading + wholeHeading/float64(e.title.countWords())
	} else if e.hidden.has(stem) {
		points += inHeading
	}
	if e.page.has(stem) {
		points += inPageTitle
	}
	return points
}

// weighPlace puts guides before the reference, and that before pages for developers and about past releases. A guide's
// row about a name is reference too.
func (e *entry) weighPlace() float64 {
	isAside := !strings.HasPrefix(e.file, "docs/") || strings.HasPrefix(e.file, "docs/dev/")
	switch {
	case isAside:
		return 0.5
	case strings.HasPrefix(e.file, "docs/reference/"), e.isAboutName():
		return 0.7
	}
	return 1
}
