package learning

import (
	"cmp"
	"context"
	"slices"
)

const (
	// A model is sure that good mail is spam from the sum misfiledGood, and that spam is good mail up to misfiledSpam.
	// Good mail that is learned as spam does more harm, so it takes less.
	misfiledGood = 12
	misfiledSpam = 4
	// misfiledRounds is the number of fits that look for misfiled mail: 2. The mistakes blur the first.
	misfiledRounds = 2
	// leastHabit is the number of a sender's examples in one folder that are no mistake, if he has none in the other: 3.
	// As many of a known sender's make him established.
	leastHabit = 3
)

// findMisfiled returns the filed examples of the Lesson's tenant that a model is sure are in the wrong folder, the
// good ones first. The model is fitted to the Lesson and to what was known before, without the example's sender
// and other tenants' word. Against the background, any rare kind of spam would look misfiled.
func (n *Lesson) findMisfiled(ctx context.Context) (misfiled []*example) {
	var labelled [2][]*example // good mail and spam
	labelled[0], labelled[1] = chooseLessons(slices.DeleteFunc(n.learner.listExamples(), func(x *example) bool {
		return n.staged.entries[x.ID].example != nil || x.isForeign(n.tenant)
	}))
	for _, x := range n.staged.list() {
		labelled[btoi(x.Spam)] = append(labelled[btoi(x.Spam)], x)
	}
	senders := quota{}
	for _, x := range slices.Concat(labelled[:]...) {
		senders[quotaKey{btoi(x.Spam), x.Sender}]++
	}
	for range misfiledRounds {
		m := fit(ctx, noBackground, labelled[0], labelled[1])
		if m == nil || m.tests == nil {
			break
		}
		before := len(misfiled)
		labelled = [2][]*example{}
		for _, t := range m.tests {
			if n.owns(t.example) && t.isMisfiled(senders[quotaKey{btoi(t.Spam), t.Sender}], senders[quotaKey{btoi(!t.Spam), t.Sender}]) {
				misfiled = append(misfiled, t.example)
			} else {
				labelled[btoi(t.Spam)] = append(labelled[btoi(t.Spam)], t.example)
			}
		}
		if len(misfiled) == before {
			break
		}
	}
	slices.SortFunc(misfiled, func(a, b *example) int { return cmp.Or(btoi(a.Spam)-btoi(b.Spam), cmp.Compare(a.ID, b.ID)) })
	return misfiled
}

// isMisfiled reports whether an example is in the wrong folder. same and other count its sender's examples with its
// label, and with the other one.
func (t test) isMisfiled(same, other int) bool {
	switch {
	case same >= leastHabit && other == 0: // such as a newsletter that looks like spam, of which the model has most to learn
		return false
	case other > same:
		return t.Spam != (t.sum > spamSum/2)
	case t.Spam:
		return t.sum <= misfiledSpam
	}
	return t.sum >= misfiledGood
}
