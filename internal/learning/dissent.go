package learning

import (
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
// A tenant's share of the examples is more than the model's test allows to be wrong. So a model that
// fails is fitted once more, without its dissenters. They may be right about their own mail, which is
// why the second model does not score it: nobody gets points from a model that ignores his objections.
func fitSet(ctx context.Context, all []*example) *model {
	good, spam := chooseLessons(all)
	first := fit(ctx, good, spam)
	if first == nil || first.counts() || len(first.dissenters) == 0 || !hasSeveralTenants(all) {
		return first
	}
	first.weights = nil // workMemory has no room for them
	// Reports also decide whom a tenant knows, and so which of his other mail is taken for good.
	good, spam = chooseLessons(slices.DeleteFunc(slices.Clone(all), func(x *example) bool {
		return (x.Source == byUser || x.Source == byStanding) && slices.Contains(first.dissenters, x.Tenant)
	}))
	second := fit(ctx, good, spam)
	switch {
	case second == nil:
		return nil
	case !second.counts():
		return first
	}
	second.leftOut = first.dissenters
	return second
}

// A tally counts examples, and those whose label is contradicted by a model that has not seen their sender.
type tally struct{ all, contradicted int }

func (t tally) plus(contradicted bool) tally {
	return tally{t.all + 1, t.contradicted + btoi(contradicted)}
}

// A hearing has the tallies of one fit.
type hearing struct {
	examples tally
	reports  map[uint64]tally // of users, by tenant
}

func (h *hearing) add(x *example, sum float64) {
	contradicted := x.Spam != (sum > 0)
	h.examples = h.examples.plus(contradicted)
	if x.Source == byUser {
		h.reports[x.Tenant] = h.reports[x.Tenant].plus(contradicted)
	}
}

// listDissenters returns the tenants whose reports are contradicted far more than the rest, sorted.
func (h *hearing) listDissenters() (tenants []uint64) {
	for tenant, own := range h.reports {
		rest := tally{h.examples.all - own.all, h.examples.contradicted - own.contradicted}
		if own.contradicted >= leastContradicted &&
			own.contradicted*(rest.all-rest.contradicted) > dissentFactor*rest.contradicted*(own.all-own.contradicted) {
			tenants = append(tenants, tenant)
		}
	}
	slices.Sort(tenants)
	return tenants
}
