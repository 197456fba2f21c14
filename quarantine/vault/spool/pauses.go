package spool

import (
	"maps"
	"sync"
	"time"

	"sluice/cluster/shard"
	"sluice/quarantine/vault"
)

const (
	// firstPause and longestPause bound the wait after a failure, which doubles: a minute and an hour.
	firstPause   = time.Minute
	longestPause = time.Hour
	// maxPauses is how many entries have a pause of their own: 10,000, in about 2 MB. Further ones share pauses by mailbox,
	// so a server that defers everything costs no more memory than that.
	maxPauses = 10_000
)

// nextPause returns the wait that follows one of this length, or none.
func nextPause(last time.Duration) time.Duration { return min(max(2*last, firstPause), longestPause) }

type pause struct {
	until  time.Time
	length time.Duration // 0: it has not failed here
}

// pauses says which entries this pod leaves alone for now. Losing them causes only an early attempt.
type pauses struct {
	mu      sync.Mutex // guards the rest
	entries map[string]pause
	shared  [1024]pause // by a hash of the mailbox
}

func (p *pauses) sharedBy(e *vault.Entry) *pause {
	return &p.shared[shard.SHA256(e.Box)%uint64(len(p.shared))]
}

// holds reports whether an entry pauses.
func (p *pauses) holds(e *vault.Entry, now time.Time) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if own, ok := p.entries[e.ID]; ok || len(p.entries) < maxPauses {
		return now.Before(own.until)
	}
	return now.Before(p.sharedBy(e).until)
}

// extend begins an entry's next pause. It ends early when the entry expires.
func (p *pauses) extend(e *vault.Entry, now, expires time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	last, ok := p.entries[e.ID]
	if !ok && len(p.entries) >= maxPauses {
		if shared := p.sharedBy(e); !now.Before(shared.until) {
			shared.length = nextPause(shared.length)
			shared.until = now.Add(shared.length)
		}
		return
	}
	next := pause{length: nextPause(last.length)}
	next.until = now.Add(next.length)
	if now.Before(expires) && expires.Before(next.until) {
		next.until = expires
	}
	p.entries[e.ID] = next
}

// noteClaim records that another pod has claimed an entry, and reports whether that is news.
func (p *pauses) noteClaim(e *vault.Entry, now time.Time) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	last, known := p.entries[e.ID]
	if !known && len(p.entries) >= maxPauses {
		return false
	}
	p.entries[e.ID] = pause{now.Add(shortestRest), last.length}
	return !known
}

// end forgets an entry that waits no more.
func (p *pauses) end(e *vault.Entry) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.entries, e.ID)
}

// sweep forgets pauses that ended long ago: another pod has dealt with their entries.
func (p *pauses) sweep(now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	maps.DeleteFunc(p.entries, func(_ string, one pause) bool { return now.Sub(one.until) > longestPause })
	if len(p.entries) < maxPauses {
		clear(p.shared[:])
	}
}
