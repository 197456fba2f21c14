package upstream

import (
	"slices"
	"sync"
	"time"
)

// A client has few connections: Postfix opens up to 20, but begins with 5 unless it is told
// otherwise, as by setup's command. If all of them waited for a server that never answers, no other
// mail would leave. So a domain that has answered nobody for the time of patience is late. One
// transaction without accepted recipients, the scout, waits on. All others give up.

const (
	// learnedSpan is how long a domain that answered late has twice that time: a day.
	learnedSpan = 24 * time.Hour
	// lateSpan is how long a domain stays late after the last one gave up: a minute. Otherwise each
	// batch of a queue would use up the whole patience again.
	lateSpan = time.Minute
	// lateDomains is the number of domains that must wait for one host before the host itself is
	// late: 4. Fewer prove nothing, as some providers delay single domains.
	lateDomains = 4
	// scoutGrace is how long a scout waits on once it has an accepted recipient: half a second, as
	// its other domains may be at the slow host that has just answered.
	scoutGrace = 500 * time.Millisecond
	// waitsKept bounds the domains and hosts that are remembered: 16,384, some three megabytes. One
	// that is forgotten has the usual patience again.
	waitsKept = 4 * relayLegs
)

// A waitKey names a domain, or the preferred host of domains, as one route sees it.
type waitKey struct {
	tenant, route, name string
	host                bool
	second              bool // the wait is for another host, after one has deferred
	content             bool // the wait is for the server to take a message (stall.go)
}

// A wait is the state of a domain or host.
type wait struct {
	waiters   map[waitKey]int // tickets, by their domain
	since     time.Time       // since when somebody waits and nobody got an answer
	late      bool
	lateUntil time.Time // when late ends if nobody waits
	scout     *ticket
	learned   time.Duration // patience, until learnedTo
	learnedTo time.Time
}

// A party is one transaction. waits.mu guards it while it has tickets.
type party struct {
	accepted bool // it has an accepted recipient
	tickets  []*ticket
}

// A ticket stands for a party that waits for one domain's replies to RCPT, or to the content.
type ticket struct {
	party    *party
	keys     []waitKey // the domain, and its host once that is known
	began    time.Time
	patience time.Duration
	timer    *time.Timer
	giveUp   func()
	gaveUp   bool
	ended    bool
}

// waits knows who waits for which domain. The zero value is ready.
type waits struct {
	mu    sync.Mutex
	known map[waitKey]*wait
}

// begin returns a ticket, which the caller must end. giveUp is called if the party has to stop
// waiting, perhaps before begin returns. It must not block.
func (ws *waits) begin(p *party, domain waitKey, patience time.Duration, giveUp func()) *ticket {
	t := &ticket{party: p, began: time.Now(), patience: patience, giveUp: giveUp}
	ws.mu.Lock()
	defer ws.mu.Unlock()
	t.timer = time.AfterFunc(patience, func() {
		ws.mu.Lock()
		defer ws.mu.Unlock()
		ws.check(t)
	})
	p.tickets = append(p.tickets, t)
	ws.join(t, domain)
	return t
}

// meet notes the preferred host of a ticket's domain.
func (ws *waits) meet(t *ticket, host string) {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	if key := t.keys[0]; len(t.keys) == 1 && !t.gaveUp {
		key.name, key.host = host, true
		ws.join(t, key)
	}
}

func (ws *waits) join(t *ticket, key waitKey) {
	w, now := ws.known[key], time.Now()
	if w == nil {
		ws.makeRoom()
		w = new(wait)
		ws.known[key] = w
	}
	if len(w.waiters) == 0 {
		w.waiters, w.since, w.late = make(map[waitKey]int), now, w.late && now.Before(w.lateUntil)
	}
	if now.Before(w.learnedTo) {
		t.patience = max(t.patience, w.learned)
	}
	t.keys = append(t.keys, key)
	w.waiters[t.keys[0]]++
	ws.check(t)
}

// makeRoom forgets a quarter of the entries, chosen by chance, if there are too many.
func (ws *waits) makeRoom() {
	if ws.known == nil {
		ws.known = make(map[waitKey]*wait)
	}
	if len(ws.known) < waitsKept {
		return
	}
	for key, w := range ws.known {
		if len(w.waiters) == 0 && len(ws.known) > waitsKept*3/4 {
			delete(ws.known, key)
		}
	}
}

// check makes a ticket give up, or wait on until the next check.
func (ws *waits) check(t *ticket) {
	if t.ended || t.gaveUp {
		return
	}
	next := t.patience
	for _, key := range t.keys {
		w := ws.known[key]
		if left := t.patience - time.Since(w.since); left > 0 {
			next = min(next, left)
		} else if !key.host || len(w.waiters) >= lateDomains {
			w.late = true
		}
		if w.late && (t.party.accepted || w.scout != nil && !w.scout.gaveUp && w.scout.party != t.party) {
			t.gaveUp = true
			t.giveUp()
			return
		}
	}
	for _, key := range t.keys {
		if w := ws.known[key]; w.late {
			w.scout = t
		}
	}
	t.timer.Reset(next)
}

// accept notes that a party has an accepted recipient, and so can be no scout.
func (ws *waits) accept(p *party) {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	if p.accepted {
		return
	}
	p.accepted = true
	for _, t := range p.tickets {
		if ws.isLate(t) {
			t.timer.Reset(scoutGrace)
		}
	}
}

func (ws *waits) isLate(t *ticket) bool {
	return slices.ContainsFunc(t.keys, func(key waitKey) bool { return ws.known[key].late })
}

// end ends a ticket, if that was not done before, and reports whether it had to give up.
func (ws *waits) end(t *ticket, answered bool) bool {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	if t.ended {
		return t.gaveUp
	}
	t.ended = true
	t.timer.Stop()
	t.party.tickets = slices.DeleteFunc(t.party.tickets, func(other *ticket) bool { return other == t })
	now := time.Now()
	took, wasLate := now.Sub(t.began), ws.isLate(t)
	for _, key := range t.keys {
		w := ws.known[key]
		switch {
		case answered:
			if wasLate && took >= t.patience {
				w.learned, w.learnedTo = 2*took, now.Add(learnedSpan)
			}
			w.since, w.late, w.scout = now, false, nil
		case took >= t.patience:
			w.lateUntil = now.Add(lateSpan)
		case w.scout == t && !t.gaveUp: // it fails quickly now, which holds nobody up
			w.since, w.late = now, false
		}
		if w.scout == t {
			w.scout = nil
		}
		w.waiters[t.keys[0]]--
		if w.waiters[t.keys[0]] == 0 {
			delete(w.waiters, t.keys[0])
		}
		if len(w.waiters) == 0 {
			w.waiters = nil
			if !w.late && !now.Before(w.learnedTo) {
				delete(ws.known, key)
			}
		}
	}
	return t.gaveUp
}
