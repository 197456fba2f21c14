package flow

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"sluice/mail/bounce"
	"sluice/mail/wire"
	"sluice/policy"
)

const (
	// probeEvery is how often a server in trouble is asked: every third round.
	probeEvery = 3*Interval - time.Second
	// mostProbes is how many are asked in one round: 5.
	mostProbes = 5
)

// strikeMemory is how long fail2ban, as docker-mailserver sets it, counts refusals. It bans at the sixth.
const strikeMemory = 7 * 24 * time.Hour

// strikePauses is how long a server is left alone after the first, second and third strike.
var strikePauses = [...]time.Duration{5 * time.Minute, time.Hour, strikeMemory}

// isStrike reports whether a server may count a reply against us. With the other codes it blames itself.
func isStrike(r wire.Reply) bool {
	return r.Class() != 2 && r.Code != 421 && r.Code != 451 && r.Code != 452
}

// mayAsk reports whether the pause after the last of a server's strikes is over.
func mayAsk(strikes []time.Time, now time.Time) bool {
	n := len(strikes)
	return n == 0 || now.Sub(strikes[n-1]) >= strikePauses[n-1]
}

// A probe is what a server in trouble has said to a recipient of our own.
type probe struct {
	asked      time.Time
	wasRefused bool
}

// Probe has ask offer a mailbox that has failed to each server that fails at that stage, so that no mail is needed to see
// whether it still does. After a restart it offers the postmaster. A server may treat us better than other senders, so
// an acceptance shows a repair only after a refusal, and a server that accepts at once is not asked again.
func (w *Watch) Probe(p *policy.Snapshot, now time.Time, ask func(*policy.Route, policy.Mailbox) wire.Reply) {
	failing := w.listFailing(now)
	maps.DeleteFunc(w.strikes, func(_ string, at []time.Time) bool { return now.Sub(at[len(at)-1]) >= strikeMemory })
	probes, left := map[streakID]probe{}, mostProbes
	for _, id := range slices.SortedFunc(maps.Keys(failing), func(a, b streakID) int { return w.probes[a].asked.Compare(w.probes[b].asked) }) {
		last, wasAsked := w.probes[id]
		at := slices.MinFunc(slices.Collect(maps.Keys(failing[id])), comparePlaces)
		rt, failed := p.RouteNamed(at.Route), failing[id][at]
		if rt == nil || left == 0 || !mayAsk(w.strikes[at.Server], now) || wasAsked && (!last.wasRefused || now.Sub(last.asked) < probeEvery) {
			if wasAsked {
				probes[id] = last
			}
			continue
		}
		left--
		reply := ask(narrowRoute(rt, id), cmp.Or(failed.to, findPostmaster(p, rt, at)))
		if isStrike(reply) {
			w.strikes[at.Server] = append(w.strikes[at.Server], now)
		}
		failsAlike := reply.Code == id.Code && reply.Enhanced == id.Enhanced
		mayBeMissing := failed.mayBeGuessed || failed.to.IsNull()
		isAnswered := reply.Class() == 2 || mayBeMissing && !failsAlike && bounce.IsNoMailbox(reply, bounce.AtEnd)
		probes[id] = probe{now, failsAlike || last.wasRefused}
		w.mu.Lock()
		for other := range failing[id] {
			s := w.places[other].findStreak(id.symptom)
			if s == nil || other != at && s.IsOutage && !s.IsFault { // a refusal may be about one domain
				continue
			}
			for s := range w.eachStreak(other, id.symptom) {
				if failsAlike {
					s.Last = now
				}
			}
			if isAnswered && wasAsked {
				w.endStreak(other, s)
			}
		}
		w.mu.Unlock()
	}
	w.probes = probes
}

// listFailing returns the domains that are in an outage, or would be if their mail still failed, by server and symptom.
func (w *Watch) listFailing(now time.Time) map[streakID]map[place]streak {
	w.mu.Lock()
	defer w.mu.Unlock()
	failing := map[streakID]map[place]streak{}
	for at, h := range w.troubled {
		for _, s := range h.streaks {
			if at.Domain == "" || at.Outgoing || s.isExplained || s.isOver(now) || s.Stage != atRCPT && s.Stage != atConnect {
				continue
			}
			lasting, id := *s, streakID{at.server(), s.symptom}
			lasting.Last = now
			if w.isInOutage(at, s) || w.judge(at, lasting) != healthy {
				if failing[id] == nil {
					failing[id] = map[place]streak{}
				}
				failing[id][at] = *s
			}
		}
	}
	return failing
}

// narrowRoute returns a route with only the server that has refused.
func narrowRoute(rt *policy.Route, id streakID) *policy.Route {
	server, has := rt.Named(id.Server)
	if !has || len(rt.Servers) == 1 || !id.isReply() {
		return rt
	}
	only := *rt
	only.Servers = []policy.Server{server}
	return &only
}

// findPostmaster returns that of a place's domain, or of another on its route, or else the server's own.
func findPostmaster(p *policy.Snapshot, rt *policy.Route, at place) policy.Mailbox {
	for _, domain := range slices.Concat([]string{at.Domain}, p.DomainsOf(at.Tenant), rt.Domains) {
		if domain != otherDomains && !policy.IsPattern(domain) && p.Route(domain) == rt {
			return policy.Mailbox{Local: "postmaster", Domain: domain}
		}
	}
	return policy.Mailbox{Local: "postmaster"}
}
