package quarantine

import (
	"slices"
	"time"
)

// Large senders give up after 8 to 48 hours, so mail that waits with its sender cannot wait for a daily digest.
// With Site.EarlyDigests each half hour is a time for digests that have such mail. All pods name the same
// times, so the logbook says how many early digests a mailbox has had.

const (
	// earlyEvery is the time between chances for an early digest: 30 minutes.
	earlyEvery = 30 * time.Minute
	// A mailbox gets at most earlyMost early digests in any earlySpan: 2 in 8 hours, so 6 a day. With one limit
	// for the day, a night's spam would use them all up.
	earlyMost = 2
	earlySpan = 8 * time.Hour
)

// lastEarly returns the latest time for early digests up to now, or zero if they are off.
func (d *Desk) lastEarly(now time.Time) time.Time {
	if !d.Site.EarlyDigests() {
		return time.Time{}
	}
	return now.Truncate(earlyEvery)
}

// newEarly returns an early digest without messages. It is due a second late, so that it has another key and
// Message-ID than a planned digest of that minute.
func newEarly(mailbox string, plan Plan, at time.Time) *digest {
	return &digest{mailbox: mailbox, plan: plan, due: at.Add(time.Second), early: true}
}

// dropNeedless removes the early digests without a row for mail whose sender still tries, and those of mailboxes that have
// had enough.
func (r *round) dropNeedless(digests []*digest) []*digest {
	digests = slices.DeleteFunc(digests, func(g *digest) bool {
		return !slices.ContainsFunc(g.held, func(h Held) bool { return h.Where == AtSender && !h.Stopped && !g.plan.onlyCounts(&h) })
	})
	sent := map[uint64]bool{}
	for _, g := range digests {
		for key := range g.keysBefore {
			sent[key] = false
		}
	}
	r.logbook.mark(sent)
	return slices.DeleteFunc(digests, func(g *digest) bool {
		n := 0
		for key := range g.keysBefore {
			if sent[key] {
				n++
			}
		}
		return n >= earlyMost
	})
}

// keysBefore yields the keys that the mailbox's early digests of the last earlySpan would have.
func (g *digest) keysBefore(yield func(uint64) bool) {
	for back := earlyEvery; back < earlySpan; back += earlyEvery {
		if before := (digest{mailbox: g.mailbox, due: g.due.Add(-back)}); !yield(before.key()) {
			return
		}
	}
}

// wantedSince returns from when on a digest has waited for pods and stores. An early one gets a new time
// at each chance, so its oldest message counts.
func (g *digest) wantedSince() time.Time {
	if g.early && len(g.held) > 0 {
		return g.held[len(g.held)-1].Time
	}
	return g.due
}
