package learning

import (
	"cmp"
	"context"
	"slices"
)

const (
	// leastContradicted is the least number of contradicted reports that make a dissenter: 3.
	leastContradicted = 3
	// dissentFactor is how much higher the odds of being contradicted are for a dissenter's reports than
	// for all other examples: 3 times. Odds, as many wrong labels also blur the model for the right ones.
	dissentFactor = 3
)

// fitSet returns the model of a set, or nil if ctx ends first. It reorders all.
//
// A tenant's share of the examples is enough to blur the model for all. So it is fitted once more,
// without its dissenters, and the second model is taken if it judges the others' examples much better.
// Dissenters may be right about their own mail, which is why the second model does not score it:
// nobody gets points from a model that ignores his objections.
func fitSet(ctx context.Context, bg backgroundFunc, all []*example) *model {
	good, spam := chooseLessons(all)
	first := fit(ctx, bg, good, spam)
	if first == nil {
		return nil
	}
	if len(first.dissenters) == 0 || !hasSeveralTenants(all) {
		return first
	}
	if !first.counts() {
		first.weights = nil
	}
	isDissenting := func(x *example) bool { return x.dissents(first.dissenters) }
	good, spam = chooseLessons(slices.DeleteFunc(slices.Clone(all), isDissenting))
	second := fit(ctx, bg, good, spam)
	switch {
	case second == nil:
		return nil
	case !second.counts(), first.counts() && !isMuchBetter(second.tests, first.tests):
		return first
	}
	second.leftOut = first.dissenters
	return second
}

// dissents reports whether an example's label is from one of the tenants. Reports also decide whom a tenant knows, and
// so which of his other mail is taken for good.
func (x *example) dissents(tenants []uint64) bool {
	return (x.Source == byUser || x.Source == byStanding) && slices.Contains(tenants, x.Tenant)
}

// A test is an example with its sum by a model that has not seen its sender.
type test struct {
	*example
	sum float64
}

// isMuchBetter reports whether a ranks the examples that both have with less than two thirds of b's
// mistakes. Reports of missed spam are hard examples, so honest tenants are often dissenters; but they
// do not make the model worse for the others.
func isMuchBetter(a, b []test) bool {
	return 3*countMisranked(keepCommon(a, b)) < 2*countMisranked(keepCommon(b, a))
}

// keepCommon returns the tests of a whose examples b has too.
func keepCommon(a, b []test) []test {
	inB := make(map[*example]bool, len(b))
	for _, t := range b {
		inB[t.example] = true
	}
	return slices.DeleteFunc(slices.Clone(a), func(t test) bool { return !inB[t.example] })
}

// countMisranked returns the number of pairs in which good mail has a higher sum than spam. It sorts tests.
func countMisranked(tests []test) (pairs int) {
	slices.SortFunc(tests, func(a, b test) int { return cmp.Or(cmp.Compare(a.sum, b.sum), cmp.Compare(a.ID, b.ID)) })
	spam := 0
	for _, t := range tests {
		if t.Spam {
			spam++
		} else {
			pairs += spam
		}
	}
	return pairs
}

// A dispute counts examples, and those whose label is contradicted by a model that has not seen their sender.
type dispute struct{ all, contradicted int }

func (t dispute) plus(contradicted bool) dispute {
	return dispute{t.all + 1, t.contradicted + btoi(contradicted)}
}

// A hearing has the disputes of one fit.
type hearing struct {
	examples dispute
	reports  map[uint64]dispute // of users, by tenant
}

func (h *hearing) add(x *example, sum float64) {
	contradicted := x.Spam != (sum > spamSum/2)
	h.examples = h.examples.plus(contradicted)
	if x.Source == byUser {
		h.reports[x.Tenant] = h.reports[x.Tenant].plus(contradicted)
	}
}

// listDissenters returns the tenants whose reports are contradicted far more than the rest, sorted.
func (h *hearing) listDissenters() (tenants []uint64) {
	for tenant, own := range h.reports {
		rest := dispute{h.examples.all - own.all, h.examples.contradicted - own.contradicted}
		if own.contradicted >= leastContradicted &&
			own.contradicted*(rest.all-rest.contradicted) > dissentFactor*rest.contradicted*(own.all-own.contradicted) {
			tenants = append(tenants, tenant)
		}
	}
	slices.Sort(tenants)
	return tenants
}
