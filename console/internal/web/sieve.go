package web

import (
	"slices"
	"strings"
	"time"

	"sluice/internal/casefold"
)

const (
	// sieveWords is how many words of a search count: 64.
	sieveWords = 64
	// sieveBatch is how many rows are read at once for a search: 500, as their subjects are looked up together.
	sieveBatch = 500
	// sieveTime is the time after which a search begins no further batch: 3 s. The next page goes on from there.
	sieveTime = 3 * time.Second
)

// A Sieve searches a list that has no index, by the words in the field q.
type Sieve struct {
	Words []string // folded; none: all rows pass
	now   func() time.Time
}

// SieveOf returns the search that a request asks for.
func (c *Setup) SieveOf(q *Call) Sieve {
	words := strings.Fields(casefold.String(q.URL.Query().Get("q")))
	return Sieve{words[:min(len(words), sieveWords)], c.Now}
}

// Sift returns up to limit rows whose texts have all the words. read returns the rows after one, or after none for nil,
// and fewer than most only at the end. last is the row after which the next page begins, or nil if there is none.
func Sift[T any](s Sieve, limit int, read func(after *T, most int) []T, texts func(*T) []string) (found []T, last *T) {
	most, end := limit+1, s.now().Add(sieveTime)
	if len(s.Words) > 0 {
		most = max(most, sieveBatch)
	}
	for {
		batch := read(last, most)
		for i := range batch {
			if len(s.Words) == 0 || s.isIn(texts(&batch[i])) {
				if len(found) == limit {
					return found, last
				}
				found = append(found, batch[i])
			}
			last = &batch[i]
		}
		if len(batch) < most {
			return found, nil
		}
		if s.now().After(end) {
			return found, last
		}
	}
}

func (s Sieve) isIn(texts []string) bool {
	text := casefold.String(strings.Join(texts, "\n"))
	return !slices.ContainsFunc(s.Words, func(word string) bool { return !strings.Contains(text, word) })
}
