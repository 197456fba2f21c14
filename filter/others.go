package filter

import "sluice/policy"

// EachFinding calls f with what all modules have published so far about ch's subject, and about the
// session and the sender before it, except findings about single recipients. Scores are the modules'
// own, before any setting applies. f must not publish.
func (ch *Channel) EachFinding(f func(policy.Finding)) {
	if ch == nil {
		return
	}
	forAll := func(n note) {
		if n.to == 0 {
			f(n.Finding)
		}
	}
	for _, before := range ch.board.before {
		before.eachNote(forAll)
	}
	ch.board.eachNote(forAll)
}
