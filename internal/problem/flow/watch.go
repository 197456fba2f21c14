package flow

import (
	"cmp"
	"context"
	"hash/maphash"
	"iter"
	"slices"
	"sync"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"

	"sluice/internal/cluster/persist"
	"sluice/internal/problem"
	"sluice/policy"
	"sluice/store/seal"
	"sluice/stream"
)

const (
	// Interval is the time between two calls of Tend: 10 s.
	Interval = 10 * time.Second
	// forgetAfter is how long a place without any mail is remembered, and so how long its silence or outage is shown: 3 days.
	forgetAfter = 72 * time.Hour
	// Failures that are 12 hours apart have no common cause.
	apart = 12 * time.Hour
	// mostDeferred is how many deferred messages are remembered, so that their retries do not count: 16,384, in about 2 MB.
	mostDeferred = 1 << 14
	// firstRetry is the least time after which senders try again: 4 minutes. What comes sooner is taken for another message.
	firstRetry = 4 * time.Minute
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
	mailboxes *lru.Cache[uint64, mailbox]
	deferred  *lru.Cache[uint64, time.Time] // by sender and mailbox: since when

	mu        sync.Mutex // guards this group
	places    map[place]*history
	troubled  map[place]*history // all places that have streaks, and some that had them
	silent    []place            // as of the last Tend
	inherited map[place]problem.Problem
	routes    *Routes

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
		inherited: map[place]problem.Problem{}, saved: map[streakID]savedStreak{}, strikes: map[string][]time.Time{},
	}
	w.mailboxes, _ = lru.New[uint64, mailbox](mostMailboxes) // fails only for a size of 0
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

// Record counts a transaction that has ended.
func (w *Watch) Record(r *stream.Record, p *policy.Snapshot) {
	if a, ok := readAttempt(r, p, w.seed, w.HasDNS); ok && a.Stage == "" {
		w.recordDelivery(a, r)
	} else if ok {
		w.recordFailure(a, r, p)
	}
}

func (w *Watch) recordDelivery(a attempt, r *stream.Record) {
	w.deferred.Remove(a.message)
	w.rememberMailbox(anyMailbox, r.Time)
	wasKnown := false
	for _, one := range r.Recipients {
		if !a.Outgoing && cmp.Or(one.Verdict, r.Verdict) == stream.Delivered {
			wasKnown = w.rememberMailbox(nameMailbox(one.To), r.Time)
		}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if isNew := w.places[a.place] == nil; isNew && len(w.places) >= mostPlaces {
		a.Domain = otherDomains
	} else if isNew && w.troubled[a.others()] != nil { // its failures were counted there
		w.places[a.others()].noteDelivered(r.Time)
	}
	server := w.findHistory(a.server())
	for _, h := range [...]*history{w.findHistory(a.place), w.findHistory(a.route()), server, w.findHistory(a.site())} {
		h.addDelivery(a, server, wasKnown, r.Time)
	}
}

func (w *Watch) recordFailure(a attempt, r *stream.Record, p *policy.Snapshot) {
	m, isKnown, now := mailbox{}, false, r.Time
	if !a.Outgoing && !a.IsFault {
		m, isKnown = w.findMailbox(a.name, now)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	h := w.places[a.place]
	if h == nil && !isKnown && !a.Outgoing && !slices.Contains(p.DomainsOf(a.Tenant), a.Domain) && !slices.Contains(p.RouteNamed(a.Route).Domains, a.Domain) {
		a.Domain, h = otherDomains, w.places[a.route()] // under a pattern, domains can be guessed too
	}
	if isKnown {
		isAlone := m.failsAlone(a, h.findStreak(a.symptom), now)
		if w.mailboxes.Add(maphash.String(w.seed, a.name), m); isAlone {
			return
		}
	} else if a.blamesMailbox || !a.IsFault && a.Stage == atRCPT && h.knowsMailboxes() {
		return
	}
	if a.Stage != inSluice { // only now, as guessed addresses can come by the million
		a.reply = quoteFor(r, a.reply)
	}
	isRetry := false
	if a.Code < 500 {
		first, had, _ := w.deferred.PeekOrAdd(a.message, now)
		isRetry = had && now.Sub(first) >= firstRetry
	}
	for _, at := range [...]place{a.place, a.server(), a.site()} {
		w.troubled[at] = w.findHistory(at)
		w.troubled[at].addFailure(a, isRetry, now)
	}
	w.findHistory(a.route()).failed = now
}

// Tend decides which streaks are outages, looks for places that have fallen silent, and forgets what is old. Each pod sees
// only some of the mail, so it first asks the others about the places that are in doubt.
func (w *Watch) Tend(ctx context.Context, now time.Time) {
	w.load(ctx)
	doubted := w.sweep(now)
	theirs := w.askPods(ctx, doubted[:min(len(doubted), mostAsked)])
	w.mu.Lock()
	w.endStreaks(now)
	for at, h := range w.troubled {
		for _, s := range h.streaks {
			all := *s
			for _, other := range theirs[at] {
				if other.symptom == s.symptom && other.Since.After(h.delivered) && s.Since.After(h.delivered) {
					all = all.join(*other)
				}
			}
			s.IsOutage = s.IsOutage || w.judge(at, all)
		}
	}
	w.silent = slices.DeleteFunc(doubted, func(at place) bool { return !w.isSilent(at, now) })
	w.mu.Unlock()
	w.save(ctx, now)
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
func (w *Watch) judge(at place, s streak) bool {
	h := w.places[at]
	return isOutage(s, max(h.findShare(s.symptom), w.findHistory(at.server()).findShare(s.symptom)), len(h.takers))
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
	for at := range w.inherited {
		if !w.findHistory(at).delivered.IsZero() {
			delete(w.inherited, at)
		}
	}
	for at, h := range w.places {
		_, isInDoubt := w.inherited[at]
		for _, s := range h.streaks {
			age, isOpen := now.Sub(s.Last), w.isInOutage(at, s)
			if age > forgetAfter || age > apart && !isOpen {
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
