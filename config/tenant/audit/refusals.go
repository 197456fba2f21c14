package audit

import (
	"slices"
	"sync"
	"time"
)

// maxRefusals is the largest number of lines a minute about refusals for one reason: 20, so that a flood of requests
// does not become a flood of lines, nor hide the other reasons. Each client gets one of them.
const maxRefusals = 20

// refusals bounds the lines about refusals.
type refusals struct {
	mu      sync.Mutex // guards minutes
	minutes map[string]*minute
}

type minute struct {
	began   time.Time
	clients []string // that have got a line
	skipped int      // refusals since the last line, also of earlier minutes
}

// admit reports whether a refusal gets a line. If so, skipped is the number of those before it that got none.
func (r *refusals) admit(reason, client string, now time.Time) (skipped int, ok bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.minutes == nil {
		r.minutes = map[string]*minute{}
	}
	m := r.minutes[reason]
	if m == nil {
		m = &minute{}
		r.minutes[reason] = m
	}
	if now.Sub(m.began).Abs() >= time.Minute {
		m.began, m.clients = now, nil
	}
	if len(m.clients) >= maxRefusals || slices.Contains(m.clients, client) {
		m.skipped++
		return 0, false
	}
	skipped, m.skipped, m.clients = m.skipped, 0, append(m.clients, client)
	return skipped, true
}
