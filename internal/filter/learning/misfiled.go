package learning

import (
	"cmp"
	"context"
	"slices"
)

// findMisfiled returns the filed examples of the Lesson's tenant that a model is sure are in the wrong folder, the
// good ones first. The model is fitted to the Lesson and to what was known before, without the example's sender.
func (n *Lesson) findMisfiled(ctx context.Context) (misfiled []*example) {
	all := slices.DeleteFunc(n.learner.listExamples(), func(x *example) bool { return n.staged.entries[x.ID].example != nil })
	good, spam := chooseLessons(all)
	for _, x := range n.staged.list() {
		if x.Spam {
			spam = append(spam, x)
		} else {
			good = append(good, x)
		}
	}
	m := fit(ctx, good, spam)
	if m == nil {
		return nil
	}
	for _, t := range m.tests {
		if n.owns(t.example) && (t.Spam && t.sum < -2 || !t.Spam && t.sum > 2) {
			misfiled = append(misfiled, t.example)
		}
	}
	slices.SortFunc(misfiled, func(a, b *example) int { return cmp.Or(btoi(a.Spam)-btoi(b.Spam), cmp.Compare(a.ID, b.ID)) })
	return misfiled
}
