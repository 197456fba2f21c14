package oidc

import (
	"sync"
	"time"
)

// Anybody can begin a sign-in and come back with any code. These limits hold for each issuer and minute.
const (
	// maxFailedCodes is the number of codes that are sent to the issuer and sign nobody in: 600.
	maxFailedCodes = 600
	// maxLines is the number of log lines about failures: 30.
	maxLines = 30
)

// A quota counts what is done in a minute.
type quota struct {
	mu    sync.Mutex // guards the rest
	began time.Time
	used  int
}

// take counts one more, unless this minute has had the most.
func (q *quota) take(now time.Time, most int) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if now.Sub(q.began) >= time.Minute {
		q.began, q.used = now, 0
	}
	if q.used >= most {
		return false
	}
	q.used++
	return true
}

func (q *quota) giveBack() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.used = max(0, q.used-1)
}

// MayLog reports whether one more failure at a tenant's issuer may be logged, and counts it. Each issuer has its
// own quota, so that a flood hides nobody else's failures. all may be nil.
func (all *Issuers) MayLog(tenant, issuer string) bool {
	if all == nil {
		return true
	}
	lines := &all.strays
	if s, ok := all.Source(tenant); ok && s.Issuer == issuer {
		lines = &all.Issuer(tenant, s).lines
	}
	return lines.take(all.Now(), maxLines)
}
