package problem

import (
	"slices"
	"strings"
)

// MostUnrouted is how many domains and clients the problems of the codes MailUnrouted and RouteLost name together: 20.
const MostUnrouted = 20

// joinUnrouted makes one problem of each kind of these codes, and puts these first. Pods report one for each name, with
// the subject "KIND NAME" and a text that has the name after a colon. Pods and kinds take turns, so that none fills all places.
func joinUnrouted(all []Problem) []Problem {
	var named, joined, others []Problem
	counts, turns := map[[2]string]int{}, map[string]int{}
	for _, p := range all {
		if p.Code != MailUnrouted && p.Code != RouteLost {
			others = append(others, p)
			continue
		}
		kind, _, _ := strings.Cut(p.Subject, " ")
		source := [2]string{p.Pod, kind}
		counts[source]++
		named, turns[p.Subject] = append(named, p), counts[source]
	}
	slices.SortStableFunc(named, func(a, b Problem) int { return turns[a.Subject] - turns[b.Subject] })
	for _, p := range named[:min(len(named), MostUnrouted)] {
		kind, _, _ := strings.Cut(p.Subject, " ")
		_, name, _ := strings.Cut(p.What, ": ")
		if i := slices.IndexFunc(joined, func(j Problem) bool { return j.Subject == kind }); i >= 0 {
			joined[i].What += ", " + name
			joined[i].Since = earliest(joined[i].Since, p.Since)
		} else {
			p.Subject, p.Pod = kind, ""
			joined = append(joined, p)
		}
	}
	return append(joined, others...)
}
