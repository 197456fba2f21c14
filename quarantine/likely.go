package quarantine

import (
	"cmp"
	"slices"
)

// splitLikeliest returns the n messages that their recipient is likeliest to want, the newest first, and the rest.
// held has the newest first.
func splitLikeliest(held []Held, n int) (likeliest, rest []Held) {
	held = slices.Clone(held)
	if len(held) <= n {
		return held, nil
	}
	newest := func(a, b Held) int { return a.position().compare(b.position()) }
	slices.SortFunc(held, func(a, b Held) int {
		return cmp.Or(cmp.Compare(a.rankDoubt(), b.rankDoubt()), cmp.Compare(a.Score, b.Score), b.Time.Compare(a.Time), cmp.Compare(a.ID, b.ID))
	})
	slices.SortFunc(held[:n], newest)
	return held[:n:n], held[n:]
}

// rankDoubt orders messages by what outweighs their scores.
func (h *Held) rankDoubt() int {
	switch {
	case h.IsUndelivered(): // it is no spam
		return 0
	case h.Phishing:
		return 2
	}
	return 1
}
