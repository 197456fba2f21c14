package web

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

// However slow the reading is, the pages together have each row that matches, once.
func TestSiftFindsEachRowOnce(t *testing.T) {
	const rows, limit = 3 * sieveBatch, 7
	for _, step := range []time.Duration{0, 2 * sieveTime} {
		for _, word := range []string{"", "99", "1499", "x"} {
			var want, got []int
			for n := range rows {
				if strings.Contains(strconv.Itoa(n), word) {
					want = append(want, n)
				}
			}
			now, from, pages := time.Time{}, 0, 0
			s := Sieve{strings.Fields(word), func() time.Time { return now }}
			read := func(after *int, most int) (batch []int) {
				if now = now.Add(step); after != nil {
					from = *after + 1
				}
				for n := from; n < min(rows, from+most); n++ {
					batch = append(batch, n)
				}
				return batch
			}
			for {
				found, last := Sift(s, limit, read, func(n *int) []string { return []string{strconv.Itoa(*n)} })
				if got, pages = append(got, found...), pages+1; len(found) > limit {
					t.Fatalf("%q: a page has %d rows", word, len(found))
				}
				if last == nil {
					break
				}
				from = *last + 1
			}
			if !slices.Equal(got, want) || word == "x" && (pages > 1) != (step > 0) {
				t.Errorf("%q at %v a batch: %d pages with %v", word, step, pages, got)
			}
		}
	}
}
