package quarantine

import (
	"cmp"

	"sluice/policy/catalog"
	"sluice/tracking"
)

// compareLikeliest puts those messages first that their recipient is likeliest to want. Scores count without their caps, at
// which most spam would be level.
func compareLikeliest(a, b *Held) int {
	return cmp.Or(cmp.Compare(a.rankDoubt(), b.rankDoubt()), cmp.Compare(a.Score+a.withheld, b.Score+b.withheld), a.Time.Compare(b.Time), cmp.Compare(a.ID, b.ID))
}

// rankDoubt orders messages by what outweighs their scores.
func (h *Held) rankDoubt() int {
	switch {
	case h.IsUndelivered(): // it is no spam
		return 0
	case h.known:
		return 1
	case h.Phishing:
		return 3
	}
	return 2
}

func knowsSender(f tracking.Finding) bool { return catalog.KnowsSender(f.Rule) }

// isSure reports whether a message is spam so surely that nobody need look at it.
func (h *Held) isSure() bool { return h.sure && !h.known && h.State == Waiting && !h.IsUndelivered() }

// onlyCounts reports whether the plan's digests give a message no row.
func (p *Plan) onlyCounts(h *Held) bool { return !p.Full && h.isSure() }
