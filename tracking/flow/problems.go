package flow

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"sluice/policy"
	"sluice/policy/problem"
)

// mostProblems is how many servers in trouble, and how many silent routes, a pod names: 100.
const mostProblems = 100

// easeAfter is how long mail must have arrived without a failure for an outage to be only a warning: 15 minutes. The
// server may be repaired, or be a backup that gets no more mail.
const easeAfter = 15 * time.Minute

// Complete returns the problems of a pod's parts, with those of its mail. Mail that fails because a part is known to be
// down is no second problem, but it can make the first one worse. isCut has the routes that can reach no server.
func (w *Watch) Complete(parts []problem.Problem, isCut map[string]bool, routes *Routes, now time.Time) []problem.Problem {
	found, silent := w.findTroubles(slices.ContainsFunc(parts, stopsScans), isCut, routes, now)
	all := slices.Clone(parts)
	for _, outgoing := range []bool{false, true} {
		all = routes.describeDirection(all, found, place{Outgoing: outgoing})
	}
	return append(all, routes.describeSilence(silent, now)...)
}

func stopsScans(p problem.Problem) bool {
	return p.Code == problem.EngineDown && p.Severity == problem.Waiting
}

// findTroubles returns the streak that tells most of each place in an outage, and since when others are silent.
func (w *Watch) findTroubles(areScansStopped bool, isCut map[string]bool, routes *Routes, now time.Time) (found map[place]streak, silent map[place]time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	found, silent = map[place]streak{}, map[place]time.Time{}
	for _, at := range slices.Collect(maps.Keys(w.troubled)) {
		if at.Domain != "" {
			w.followRepairs(at, areScansStopped, isCut, routes)
		}
	}
	w.endStreaks(now)
	for at, h := range w.troubled {
		for _, s := range h.streaks {
			one := *s
			one.hasEased = w.hasEased(at, s, routes)
			if old, has := found[at]; w.isInOutage(at, s) && (!has || cmp.Or(cmp.Compare(one.grade(), old.grade()), s.Last.Compare(old.Last)) > 0) {
				found[at] = one
			}
		}
	}
	for _, at := range w.silent {
		if w.isSilent(at, now) && (at == at.site() || at.Route != "" && routes.has(at)) {
			silent[at] = w.places[at].delivered
		}
	}
	return found, silent
}

// hasEased reports whether a place's mail has arrived for easeAfter: at most mailboxes, or by another server. w.mu is held.
func (w *Watch) hasEased(at place, s *streak, routes *Routes) bool {
	hasArrived := func(h *history) bool {
		return h != nil && h.delivered.Sub(s.Last) > easeAfter && !h.findShare(s.symptom).isHigh()
	}
	servers := cmp.Or(routes.policy.RouteNamed(at.Route), new(policy.Route)).Servers
	return hasArrived(w.places[at]) || slices.ContainsFunc(servers, func(other policy.Server) bool {
		at.Server = other.Address
		return hasArrived(w.places[at])
	})
}

// followRepairs ends the streaks of a domain that has left its server, and those that a part explained which is back.
// A new name of its route or tenant repairs nothing. w.mu is held.
func (w *Watch) followRepairs(at place, areScansStopped bool, isCut map[string]bool, routes *Routes) {
	h, present := w.troubled[at], at
	if at.Domain != otherDomains {
		present.Route, present.Tenant = cmp.Or(routes.policy.Route(at.Domain), new(policy.Route)).Name, routes.policy.TenantOf(at.Domain)
	}
	isThere := present.Route != "" && routes.has(present)
	_, route := routes.Find(present.Route)
	for _, s := range h.streaks {
		isExplained := s.Stage == inSluice && areScansStopped || s.Stage == atConnect && !at.Outgoing && isCut[route]
		if s.isExplained && !isExplained || !isThere {
			w.endStreak(at, s)
		}
		s.isExplained = isExplained
	}
	if isThere && present != at && len(h.streaks) > 0 {
		h.noteDelivered(w.findHistory(present).delivered)
		w.places[present], w.troubled[present] = h, h
		delete(w.places, at)
		delete(w.troubled, at)
	}
}

// has reports whether a place is still one of the settings in force.
func (r *Routes) has(at place) bool {
	isThere := func(rt *policy.Route) bool {
		_, isNamed := rt.Named(at.Server)
		return isNamed || rt != nil && NameServer(rt) == at.Server
	}
	switch {
	case at.Tenant != "" && !r.policy.HasTenant(at.Tenant):
		return false
	case at.Outgoing:
		return slices.ContainsFunc(r.policy.RelayRoutes(), isThere)
	case at.Route == "":
		return slices.ContainsFunc(r.policy.Routes(), isThere)
	}
	return isThere(r.policy.RouteNamed(at.Route))
}

// describeDirection adds to all a problem for each server whose mail fails, and one for Sluice's own faults.
func (r *Routes) describeDirection(all []problem.Problem, found map[place]streak, site place) []problem.Problem {
	byCause := map[place][]place{}
	var open []place
	for _, at := range slices.SortedFunc(maps.Keys(found), comparePlaces) {
		if f := found[at]; at.Route != "" && at.Outgoing == site.Outgoing && !f.isExplained {
			cause := at.server()
			if f.Stage == inSluice {
				cause = site
			}
			byCause[cause], open = append(byCause[cause], at), append(open, at)
		}
	}
	var told []int // the problems of this direction
	for i, p := range all {
		if !site.Outgoing && p.Cause == "" && (p.Reach != nil || stopsScans(p)) {
			told = append(told, i)
		}
	}
	for _, cause := range slices.SortedFunc(maps.Keys(byCause), comparePlaces) {
		places, whole := byCause[cause], found[cause]
		worst := found[slices.MaxFunc(places, func(a, b place) int { return cmp.Compare(found[a].grade(), found[b].grade()) })]
		isGeneral := whole.IsOutage && whole.grade() >= worst.grade() && (whole.Stage == inSluice) == (cause == site)
		if !isGeneral {
			places = slices.DeleteFunc(places, func(at place) bool { return found[at].grade() < max(worst.grade(), partial) })
			if len(places) == 0 {
				continue
			}
		}
		if !isGeneral || len(places) == 1 && worst.IsOutage {
			whole = worst
		}
		whole.hasEased = whole.hasEased || !slices.ContainsFunc(places, func(at place) bool { return !found[at].hasEased })
		if len(told) < mostProblems {
			p := describeTrouble(cause, places, whole)
			p.Cause = findCause(all, whole)
			r.setReach(&p, places, isGeneral && len(places) > 1 && !slices.ContainsFunc(places, func(at place) bool { return found[at.server()].Delivered > 0 }))
			told, all = append(told, len(all)), append(all, rate(p, cause != site && (!isGeneral || p.Reach.Tenants == 1)))
		}
	}
	// The problems may be small, and still be most of the mail. One customer with half of it is not enough.
	switch whole := found[site]; {
	case !whole.IsOutage, slices.ContainsFunc(told, func(i int) bool { return all[i].Severity == problem.Waiting }):
	case len(told) > 0 && 5*whole.Failed <= 6*whole.Delivered+5:
	case len(told) == 1 && all[told[0]].IsPartial():
	case len(told) == 1:
		all[told[0]].Severity = problem.Waiting
	default:
		p := describeTrouble(site, nil, whole)
		for at, f := range found {
			if f.isExplained && at.Outgoing == site.Outgoing {
				open = append(open, at)
			}
		}
		if slices.ContainsFunc(open, func(at place) bool { return at.Server != open[0].Server }) {
			r.setReach(&p, open, false)
			all = append(all, rate(p, false))
		}
	}
	return all
}

// findCause returns the key of the problem that has brought a failure about, or "".
func findCause(all []problem.Problem, f streak) string {
	var code problem.Code
	switch {
	case strings.HasPrefix(f.Reply, "451 4.4.3"): // the DNS
		code = problem.ResolverDown
	case f.Reply == "smtp.not_stored":
		code = problem.StoreFailing
	case f.Stage == inSluice:
		code = problem.ModuleDown
	}
	if i := slices.IndexFunc(all, func(p problem.Problem) bool { return p.Code == code }); i >= 0 {
		return all[i].Key()
	}
	return ""
}

// setReach sets the tenants of some places. With isWhole, it sets all who have the same routes.
func (r *Routes) setReach(p *problem.Problem, places []place, isWhole bool) {
	var tenants, routes []string
	for _, at := range places {
		_, route := r.Find(at.Route)
		tenants, routes = append(tenants, at.Tenant), append(routes, route)
	}
	slices.Sort(tenants)
	slices.Sort(routes)
	staff, isPartial := p.Reach.Staff, p.IsPartial()
	tenants = slices.Compact(tenants)
	if len(tenants) > mostNames || tenants[0] == "" || isWhole && len(tenants) > 1 {
		p.Reach = r.findReach(slices.Compact(routes))
	} else {
		p.Reach = &problem.Reach{Tenants: len(tenants), Of: r.policy.CountTenants(), Names: tenants}
	}
	p.Reach.Staff, p.Reach.Partial = staff, isPartial
	if len(tenants) > 1 && !isWhole { // the reply may be about another's mail
		p.Reach.Staff, _, _ = strings.Cut(staff, ": ")
	}
}

// describeTrouble words the trouble of a server, or of a whole direction.
func describeTrouble(at place, domains []place, t streak) problem.Problem {
	p := problem.Problem{
		Code: problem.MailDeferred, Subject: at.Server, Since: t.Since,
		Remedy: "Senders try again, so no mail is lost yet. The server's own log says more. This ends soon after the repair, at the latest when the mail is delivered.",
	}
	verb := "deferred"
	if t.Code >= 500 {
		p.Code, verb = problem.MailRefused, "rejected"
		p.Remedy = `Senders get it back as undeliverable. The server's own log says more. If you cannot repair the server at once, stop it: then mail waits.`
		if t.grade() == partial {
			p.Remedy = `Senders get it back as undeliverable. See under Mail whom it was for. If these people have left, this ends within four days.`
		}
		p.Remedy += " After a repair, send a message to a mailbox that has failed."
	}
	mail, staff := "Mail for several servers", "Your mail"
	if len(domains) == 1 && domains[0].Domain != otherDomains {
		mail = "Mail for " + domains[0].Domain + " at " + at.Server
	} else if at.Server != "" {
		mail = "Mail for " + at.Server
	}
	if at.Outgoing {
		p.Subject, mail, staff = policy.OutgoingRoute+" "+at.Server, "Outgoing mail", "Your outgoing mail"
		p.Remedy = `"sluice trace" shows the messages, and what their servers said. This ends when mail leaves again.`
	}
	if t.Stage == inSluice {
		p.What = "Messages cannot be scanned or stored, and are deferred by " + t.Reply
		p.Remedy = `Senders get 451 and try again, so no mail is lost yet. "sluice trace" shows the messages, and the scanner's own log says why.`
		p.Reach = new(problem.Reach)
		return p
	}
	p.What = fmt.Sprintf(`%s is %s: %d of the last %d messages have failed, most with "%s"`, mail, verb, t.Failed, t.Failed+t.Delivered, t.Reply)
	p.Reach = &problem.Reach{Staff: fmt.Sprintf(`%s is %s: most messages get "%s"`, staff, verb, t.Reply)}
	if t.grade() == partial {
		p.What = strings.Replace(p.What, " is ", " is partly ", 1)
		p.Reach = &problem.Reach{Partial: true, Staff: fmt.Sprintf(`%s is partly %s: some mailboxes get "%s"`, staff, verb, t.Reply)}
	}
	return p
}

// describeSilence returns a problem for each direction that is silent as a whole, or else for each of its silent routes.
func (r *Routes) describeSilence(silent map[place]time.Time, now time.Time) (all []problem.Problem) {
	for _, at := range slices.SortedFunc(maps.Keys(silent), comparePlaces) {
		if _, isWhole := silent[at.site()]; isWhole && at.Route != "" || len(all) == mostProblems {
			continue
		}
		p := problem.Problem{Code: problem.MailSilent, Since: silent[at], Tenant: at.Tenant}
		what, whose := "No mail has been delivered", cmp.Or(at.Tenant, at.Route)
		p.Remedy = `Until then, there was mail every hour. See whether the MX records point here and port 25 is open, and whether "sluice trace" shows refusals.`
		if at.Outgoing {
			what, whose, p.Tenant = "No outgoing mail has left", at.Tenant, ""
			p.Subject, p.Remedy = policy.OutgoingRoute+" "+at.Tenant, "Until then, there was mail every hour. Look at the queue of the server that sends it."
		} else if at.Route != "" {
			p.Subject = at.Route + " " + at.Tenant
		}
		if whose != "" {
			what += " for " + whose
		}
		p.What = what + " since " + problem.Clock(p.Since, now)
		all = append(all, p)
	}
	return all
}
