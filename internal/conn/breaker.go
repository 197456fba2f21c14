package conn

import (
	"cmp"
	"math/rand/v2"
	"sync"
	"time"
)

const (
	// breakerRow is the number of failures in a row that opens a breaker: 5. One crashed child
	// process of a server causes fewer, and clients do not wait long for time-outs.
	breakerRow = 5
	// breakerMin is the smallest number of attempts within breakerSpan at which the share of
	// failures counts: 20. With fewer, the share would depend on chance.
	breakerMin  = 20
	breakerSpan = 30 * time.Second
	// breakerPause is the first pause: 5 s, no longer than a restart takes. breakerPauseMax is the
	// longest: 60 s, so that a server that works again is soon used.
	breakerPause    = 5 * time.Second
	breakerPauseMax = 60 * time.Second
)

// A Breaker keeps callers from waiting for a server that is known not to work. The
// zero value is ready, and closed.
//
//	closed --failures in a row, or >50 % of >=20 in 30 s--> open
//	open   --pause over, next caller--> trial, by this caller alone
//	trial  --Success--> closed    --Failure--> open, pause doubled
//	trial  --Abandon--> open, for the next caller to try
type Breaker struct {
	// Row is the number of failures in a row that opens the breaker. Zero means 5.
	Row int

	mu     sync.Mutex // guards the rest
	open   bool
	trial  bool          // only if open
	until  time.Time     // open: when a trial may be made
	pause  time.Duration // the last one; 0: none since it closed
	row    int           // failures in a row
	since  time.Time     // when the counts began
	tries  int
	failed int // of tries
}

// Allow reports whether a caller may try the server. If so, the caller must call Success, Failure
// or Abandon afterwards.
func (b *Breaker) Allow(now time.Time) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.open && !b.trial && !now.Before(b.until) {
		b.trial = true
		return true
	}
	return !b.open
}

// IsOpen reports whether callers are kept away from the server, except for one trial at a time.
func (b *Breaker) IsOpen() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.open
}

// Abandon ends an attempt that showed nothing about the server.
func (b *Breaker) Abandon() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.trial = false
}

// Success counts an attempt that shows that the server works.
func (b *Breaker) Success(now time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.open {
		b.open, b.trial, b.pause, b.tries = false, false, 0, 0
	}
	b.row = 0
	b.count(now, 0)
}

// Failure counts an attempt that shows that the server does not work. It reports
// whether the breaker opened.
func (b *Breaker) Failure(now time.Time) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.open && !b.trial {
		return false
	}
	b.row++
	b.count(now, 1)
	if !b.open && b.row < cmp.Or(b.Row, breakerRow) && (b.tries < breakerMin || 2*b.failed <= b.tries) {
		return false
	}
	b.pause = min(max(2*b.pause, breakerPause), breakerPauseMax)
	// Up to a fifth longer, so that pods do not all try at once.
	b.open, b.trial, b.until = true, false, now.Add(b.pause+rand.N(b.pause/5))
	return true
}

// OpenUntil opens the breaker, whatever the attempts showed. After until, one caller may try.
func (b *Breaker) OpenUntil(until time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.open, b.trial, b.until = true, false, until
}

func (b *Breaker) count(now time.Time, failed int) {
	if b.tries == 0 || now.Sub(b.since) >= breakerSpan {
		b.since, b.tries, b.failed = now, 0, 0
	}
	b.tries, b.failed = b.tries+1, b.failed+failed
}
