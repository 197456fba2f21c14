package settings

import (
	"errors"
	"fmt"

	"sluice/cluster/store"
	"sluice/policy/problem"
)

// A Problem is something that is wrong now, and its remedy, each in sentences for people.
type Problem problem.Problem

// Works reports whether each store works, by the store's name.
func (b *Book) Works() map[string]bool {
	all := map[string]bool{}
	for _, j := range b.journals {
		j.mu.Lock()
		all[j.store.Name()] = j.err == nil && len(j.unopened.Sealed) == 0
		j.mu.Unlock()
	}
	return all
}

// Problems returns what is wrong with the stores, and then which changes are not in force.
func (b *Book) Problems() (all []Problem) {
	if b.Incomplete() && (b.waited() || b.cutOff.Load()) {
		all = append(all, Problem{
			Code: problem.StateUnread, Subject: "settings",
			What:   "This pod does not know what people have changed: no store and no other pod has answered. Until one does, rejected mail is only deferred.",
			Remedy: "Fix the stores or Redis first.",
		})
	}
	failed := 0
	for _, j := range b.journals {
		p, failing := j.problem()
		if p != (Problem{}) {
			all = append(all, p)
		}
		if failing {
			failed++
		}
	}
	if failed > 0 && failed == len(b.journals) {
		all = append(all, Problem{
			Code: problem.StateUnsaved, Subject: "settings",
			What:   "Nobody can change settings or release mail, as no store can save it.",
			Remedy: "One working store is enough.",
		})
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, r := range b.refused {
		if r.reason == "" {
			continue
		}
		name := kindNumbered(r.kind).name
		all = append(all, Problem{
			Code: problem.ChangeRefused, Subject: r.owner + " " + name + ": " + r.reason,
			What:   fmt.Sprintf("A change for %s (%s) is not in force, as the configuration file does not allow it: %s.", r.owner, name, r.reason),
			Remedy: "Find it under Changes and correct it, or change the file.",
		})
	}
	return all
}

// problem returns what is wrong with the store, if anything is, and whether it fails to read or
// write.
func (j *journal) problem() (p Problem, failing bool) {
	j.mu.Lock()
	defer j.mu.Unlock()
	name := j.store.Name()
	if sealed := j.unopened.Sealed; len(sealed) > 0 {
		return Problem{
			Code: problem.StoreDamaged, Subject: name + " settings",
			What: fmt.Sprintf("%d objects in the store %s cannot be opened: they were encrypted with a secret that is not listed, or are damaged. The first is %s.", len(sealed), name, sealed[0]),
			Remedy: "Add the old secret to console.secret, after the new one, and restart. If there is no other secret, " +
				"put the objects back from a backup, or delete them to go on without the changes in them.",
		}, j.err != nil
	}
	if damaged := j.unopened.Damaged; len(damaged) > 0 && j.err == nil {
		return Problem{
			Code: problem.StoreDamaged, Subject: name + " settings",
			What:   fmt.Sprintf("%d changes in the store %s are damaged and not in force. The first is %s. All other changes are in force.", len(damaged), name, damaged[0]),
			Remedy: "The name has the time of the change. If it was confirmed, make it again. Then delete the object, or wait a day or two.",
		}, false
	}
	if j.err == nil {
		return p, false
	}
	p = Problem{
		Code: problem.StoreFailing, Subject: name, Since: j.since,
		What:   fmt.Sprintf("The store %s has failed since %s: %s.", name, j.since.UTC().Format("2 January 15:04 UTC"), j.err),
		Remedy: "Look at the store's own log.",
	}
	if e, ok := errors.AsType[*store.Error](j.err); ok {
		p.Remedy = e.Remedy
	}
	return p, true
}
