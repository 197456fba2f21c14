package tally

// A Kind marks the findings that the limits for DNS lists are about.
type Kind uint8

// The kinds. The first two have a preset's score.
const (
	ListedLink    Kind = 1 + iota // in mail whose sender's domains are on no list
	TrustedServer                 // its points are below 0
	LockedFile                    // see TagsByPoints
)

// isPreset reports whether l is of a kind, and the operator has left its score alone.
func (l *Line) isPreset(k Kind) bool { return l.Kind == k && !l.IsSet }

// markLinkLeeway makes the points for listed links leeway, and returns its sum. Lists mostly state the same fact, so only
// the highest stays firm, as far as it is below rejection.
func markLinkLeeway(lines []Line, reject Grains) (sum Grains) {
	var highest *Line
	for i := range lines {
		if l := &lines[i]; l.isPreset(ListedLink) {
			l.Leeway = l.Counted
			sum += l.Leeway
			if highest == nil || l.Counted > highest.Counted {
				highest = l
			}
		}
	}
	if highest == nil || reject == 0 {
		return 0
	}
	firm := min(highest.Counted, max(0, reject-margin))
	highest.Leeway -= firm
	return sum - firm
}

// limitTrust keeps the tag that a locked file gives, as trust in a provider's server says nothing about a customer's file.
// What speaks for the sender himself still lifts the tag. It returns the score.
func limitTrust(lines []Line, score, tag Grains) Grains {
	var byFile Grains
	for i := range lines {
		if l := &lines[i]; l.Kind == LockedFile || l.Counted < 0 && !l.isPreset(TrustedServer) {
			byFile += l.Counted
		}
	}
	if tag == 0 || byFile < tag {
		return score
	}
	for i := range lines {
		if l := &lines[i]; l.isPreset(TrustedServer) && score < tag {
			back := min(-l.Counted, tag-score)
			l.count(l.Counted+back, TrustCap)
			score += back
		}
	}
	return score
}
