package tracking

import (
	"cmp"
	"slices"
)

// Union joins the results of searches with the same Query.Limit and Query.Next into one page. Its Next
// continues each of them. Counts are added, so they count twice what two searches have found.
func Union(limit int, results ...Result) (all Result) {
	p := page{limit: min(cmp.Or(max(limit, 0), defaultLimit), maxLimit)}
	for n, r := range results {
		for _, o := range r.Mail {
			at := position{o.Time.UnixMilli(), parseID(o.ID)}
			if i, known := p.index(at); !known {
				p.positions, p.mail = slices.Insert(p.positions, i, at), slices.Insert(p.mail, i, o)
			}
		}
		if floor, err := parsePosition(r.Next); err == nil && (p.floor == nil || floor.compare(*p.floor) > 0) {
			p.floor, all.Since, all.Unfinished = &floor, r.Since, r.Unfinished
		} else if p.floor == nil && (n == 0 || r.Since.Before(all.Since)) {
			all.Since = r.Since
		}
		if all.Counts == nil && r.Counts != nil {
			all.beginCounts()
		}
		for e, count := range r.Counts {
			all.Counts[e] += count
		}
		for e, count := range r.Forecasts {
			all.Forecasts[e] += count
		}
		for e, count := range r.Shown {
			all.Shown[e] += count
		}
		all.limitCounts(r.CountedSince)
		all.Shadowed, all.Uncounted = all.Shadowed+r.Shadowed, all.Uncounted || r.Uncounted
		all.Pods = joinPods(all.Pods, r.Pods)
	}
	p.cut()
	if len(p.positions) > p.limit {
		p.raise(p.positions[p.limit-1])
		p.cut()
		all.Since, all.Unfinished = p.mail[p.limit-1].Time, false
	}
	all.Mail, all.Next = p.mail, p.next()
	return all
}

// joinPods adds more to pods. A pod that has failed once counts as failed.
func joinPods(pods, more []Pod) []Pod {
	for _, p := range more {
		if i := slices.IndexFunc(pods, func(known Pod) bool { return known.Name == p.Name }); i < 0 {
			pods = append(pods, p)
		} else if !p.OK {
			pods[i] = p
		}
	}
	return pods
}
