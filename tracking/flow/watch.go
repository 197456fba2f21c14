package flow

import (
	"context"
	"hash/maphash"
	"iter"
	"maps"
	"slices"
	"sync"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"

	"sluice/cluster/persist"
	"sluice/cluster/seal"
)

const (
	// Interval is the time between two calls of Tend: 10 s.
	Interval = 10 * time.Second
	// forgetAfter is how long a place without any mail is remembered, and so how long its silence or outage is shown: 3 days.
	forgetAfter = 72 * time.Hour
	// Failures that are 12 hours apart have no common cause.
	apart = 12 * time.Hour
	// acceptAfter is how long an outage stays open while only few mailboxes fail and the others get mail: a day.
	acceptAfter = 24 * time.Hour
	// mostDeferred is how many deferred messages are remembered, so that their retries do not count: 16,384, in about 2 MB.
	mostDeferred = 1 << 14
	// FirstRetry is the least time after which senders try again: 4 minutes. What comes sooner is taken for another message.
	FirstRetry = 4 * time.Minute
	// mostAsked is about how many places a pod asks the others at once: 500.
	mostAsked = 500
	// mostPlaces bounds the domains that a route's pattern can add: 50,000.
	mostPlaces = 50_000
)

// A Config is what a Watch needs.
type Config struct {
	Pods   Pods
	Keys   seal.Keys                                                     // for registers
	Keep   func(ctx context.Context, kind byte, writes ...persist.Write) // has the stores keep changes of registers
	HasDNS func() bool                                                   // reports whether any resolver works
}

// A Watch follows what becomes of one pod's mail.
type Watch struct {
	Config
	seed      maphash.Seed
	mailboxes *lru.Cache[uint64, time.Time] // when each was labelled
	deferred  *lru.Cache[uint64, time.Time] // by sender and mailbox: since when

	mu       sync.Mutex // guards this group
	places   map[place]*history
	troubled map[place]*history // all places that have streaks, and some that had them
	silent   []place            // as of the last Tend
	routes   *Routes

	// These belong to Tend and Probe.
	saved   map[streakID]savedStreak
	changed <-chan struct{}
	probes  map[streakID]probe
	strikes map[string][]time.Time // by server; they outlast the trouble
}

// New returns a Watch.
func New(c Config) *Watch {
	w := &Watch{
		Config: c, seed: maphash.MakeSeed(), places: map[place]*history{}, troubled: map[place]*history{},
		saved: map[streakID]savedStreak{}, strikes: map[string][]time.Time{},
	}
	w.mailboxes, _ = lru.New[uint64, time.Time](mostMailboxes) // fails only for a size of 0
	w.deferred, _ = lru.New[uint64, time.Time](mostDeferred)
	return w
}

// findHistory returns that of a place, which may be new. w.mu is held.
func (w *Watch) findHistory(at place) *history {
	h := w.places[at]
	if h == nil {
		h = new(history)
		w.places[at] = h
	}
	return h
}

// Tend decides which streaks are outages, looks for places that have fallen silent, and forgets what is old. Each pod sees
// only some of the mail, so it first asks the others about the places that are in doubt.
func (w *Watch) Tend(ctx context.Context, now time.Time) {
	w.Load(ctx)
	doubted := w.sweep(now)
	theirs := w.askPods(ctx, doubted[:min(len(doubted), mostAsked)])
	w.mu.Lock()
	w.endStreaks(now)
	for at, h := range w.troubled {
		for _, s := range h.streaks {
			if g := w.judge(at, h.joinPods(s, theirs[at])); g != healthy {
				s.open(g == partial)
			}
		}
	}
	for at, h := range w.troubled {
		for _, s := range h.streaks {
			if !w.isInOutage(at, s) {
				s.confirmed, s.isHeld = time.Time{}, s.isHeld && h.findShare(s.symptom).keepsStreak()
			} else if s.confirmed.IsZero() || h.findShare(s.symptom).isHigh() {
				s.confirmed, s.isHeld = now, len(h.listFailed(s.symptom)) > 0
			}
		}
	}
	w.silent = slices.DeleteFunc(doubted, func(at place) bool { return !w.isSilent(at, now) })
	w.mu.Unlock()
	w.save(ctx, now)
}

// endStreak ends that of a domain whose repair no delivery has shown. w.mu is held.
func (w *Watch) endStreak(at place, s *streak) {
	s.Excess = 0
	for _, wider := range [...]place{at, at.server(), at.site()} {
		w.findHistory(wider).noteRecovery(s.symptom)
	}
}

// endStreaks removes those that are over. That of a server or site is over with the last of its domains'. w.mu is held.
func (w *Watch) endStreaks(now time.Time) {
	lasts := map[*streak]bool{}
	for at, h := range w.troubled {
		for _, s := range h.streaks {
			for one := range w.eachStreak(at, s.symptom) {
				lasts[one] = lasts[one] || at.Domain != "" && !s.isOver(now)
			}
		}
	}
	for s := range lasts {
		if !lasts[s] {
			s.Excess = 0
		}
	}
	for _, h := range w.troubled {
		h.endStreaks(now)
	}
}

// judge applies the rule. A domain with little mail learns from its server what is usual. w.mu is held.
func (w *Watch) judge(at place, s streak) grade {
	h := w.places[at]
	return gradeStreak(s, h.findShare(s.symptom), max(h.findUsual(s.symptom), w.findHistory(at.server()).findUsual(s.symptom)))
}

// isInOutage reports whether a streak is an outage, or a part of that of its server or site. w.mu is held.
func (w *Watch) isInOutage(at place, s *streak) bool {
	for one := range w.eachStreak(at, s.symptom) {
		if one.IsOutage {
			return true
		}
	}
	return false
}

// eachStreak yields those with a symptom of a place, its server and its site. w.mu is held.
func (w *Watch) eachStreak(at place, of symptom) iter.Seq[*streak] {
	return func(yield func(*streak) bool) {
		for _, wider := range [...]place{at, at.server(), at.site()} {
			if s := w.places[wider].findStreak(of); s != nil && !yield(s) {
				return
			}
		}
	}
}

// sweep returns the places that are silent, in an outage, or on the way to one, the widest first.
func (w *Watch) sweep(now time.Time) (doubted []place) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for at, h := range w.places {
		maps.DeleteFunc(h.marks, func(_ uint32, m mark) bool { return now.Sub(m.since) > labelLife })
		isInDoubt := false
		for _, s := range h.streaks {
			h.easeOutage(s)
			age, isOpen := now.Sub(s.Last), w.isInOutage(at, s)
			isAccepted := s.IsOutage && s.isHeld && h.delivered.Sub(later(s.confirmed, s.Since)) > acceptAfter && !h.findShare(s.symptom).isHigh()
			if age > forgetAfter || age > apart && !isOpen || isAccepted {
				s.Excess = 0
			}
			isInDoubt = isInDoubt || !s.repaired.After(s.Last) && (isOpen || s.Excess > 1 && age < time.Minute)
		}
		if len(h.streaks) == 0 {
			delete(w.troubled, at)
		}
		if len(h.streaks) == 0 && !isInDoubt && now.Sub(later(h.delivered, h.failed)) > forgetAfter {
			delete(w.places, at)
		} else if isInDoubt || w.isSilent(at, now) {
			doubted = append(doubted, at)
		}
	}
	slices.SortFunc(doubted, comparePlaces)
	return doubted
}

// isSilent reports whether a place that had mail every hour has had none for too long. Mail that fails is no silence.
func (w *Watch) isSilent(at place, now time.Time) bool {
	h := w.places[at]
	if h == nil || at.Domain != "" || now.Sub(h.delivered) < time.Hour || h.failed.After(h.delivered) && (now.Sub(h.failed) < apart || len(h.streaks) > 0) {
		return false
	}
	pause, isSteady := h.rhythm.longestPause()
	return isSteady && now.Sub(h.delivered) >= pause
}
