package daemon

import (
	"fmt"
	"time"

	"sluice/fingerprint"
	"sluice/policy/problem"
)

const (
	// nearlyFull is the fill from which memory that makes room by forgetting is short: 0.9.
	nearlyFull = 0.9
	// refusalShown is how long an entry without room is a problem: 2 hours, as a store offers its entries again each hour.
	refusalShown = 2 * time.Hour
)

// watchMemory reports the memory that runs short. Redis has problems of its own.
func watchMemory(pod *pod, campaigns *campaigns) service {
	return service{problems: func() []problem.Problem {
		fill := pod.Fill()
		if c := campaigns.catalogue(); c != nil {
			used := c.Count(fingerprint.None) + c.Count(fingerprint.Score) + c.Count(fingerprint.Disputed) + c.Count(fingerprint.Refuse)
			fill["campaign"] = float64(used) / float64(c.Room())
		}
		return findShortages(fill, pod.Refusals())
	}}
}

// shortages has what follows if the memory for a kind of entries is short.
var shortages = []struct {
	kind, holds, effect, key string
	severity                 problem.Severity
	refuses                  bool // new entries; if not, it forgets old ones
}{
	{"greylist", "greylisting", "New senders for whom there is no room pass without greylisting.", "cluster.memory", problem.Warning, true},
	{"register", "lists made by command, suspensions and retries", "Entries may be missing on a pod, and a retry may be delivered twice.", "cluster.memory", problem.Warning, true},
	{"report", "reports", "When it is full, the oldest reports of the most active reporters expire early.", "cluster.memory", problem.Warning, false},
	{"campaign", "fingerprints", "When it is full, copies of spam that was not seen for long are no longer recognised, even if it was reported.", "fingerprint.memory", problem.Warning, false},
	{"known", "senders who have passed greylisting", "Rare senders are forgotten, and greylisted again.", "cluster.memory", problem.Advice, false},
	{"label", "known senders and recipients", "Rare senders are forgotten, and count as strangers again.", "cluster.memory", problem.Advice, false},
	{"reputation", "reputation", "Rare senders lose their reputation, good or bad.", "cluster.memory", problem.Advice, false},
}

// findShortages returns the problems that follow from cluster.Peer's Fill and Refusals.
func findShortages(fill map[string]float64, refusals map[string]time.Duration) (all []problem.Problem) {
	for _, s := range shortages {
		p := problem.Problem{
			Code: problem.MemoryShort, Subject: s.kind, Severity: s.severity,
			Remedy: fmt.Sprintf("%s Raise %s on all pods, and restart them.", s.effect, s.key),
		}
		switch ago, hasRefused := refusals[s.kind]; {
		case s.refuses && hasRefused && ago < refusalShown:
			p.What = "The memory for " + s.holds + " has had no room for new entries"
			p.Remedy += " This warning clears two hours after the last such entry."
		case !s.refuses && fill[s.kind] >= nearlyFull:
			p.What = "The memory for " + s.holds + " is more than 90 % full"
		default:
			continue
		}
		all = append(all, p)
	}
	return all
}
