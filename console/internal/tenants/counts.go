package tenants

import (
	"context"
	"sync"
	"time"

	"sluice/internal/pace"
	"sluice/tracking/stats"
)

const (
	// ListLife is how long the counts and the order of tenants are kept: 10 s. Both take time for all tenants.
	ListLife = 10 * time.Second
	// countWait is how long requests wait for new counts, from when the reading began: 1 s. A store that hangs takes longer.
	countWait = time.Second
)

// recentCounts are those of all tenants for yesterday and today, as counts are by days of UTC. They never change.
type recentCounts struct {
	days       map[string]stats.Table
	first      time.Time // the beginning of yesterday
	since      time.Time // the same, or when counting began
	read       time.Time
	incomplete bool
}

// of returns the messages that came for a tenant, and how many of them the filter has quarantined or rejected.
func (r *recentCounts) of(tenant string) (all, stopped int64) {
	for _, day := range r.days {
		if row := day[tenant]; row != nil {
			all += row.Counts[stats.Delivered] + row.Counts[stats.Marked] + row.Counts[stats.Held] + row.Counts[stats.Refused]
			stopped += row.Counts[stats.Held] + row.Effect().Did.Reject
		}
	}
	return all, stopped
}

// A countReader reads recentCounts in the background: one reading at a time, and only when somebody looks.
type countReader struct {
	running sync.WaitGroup

	mu       sync.Mutex // guards the rest
	last     *recentCounts
	patience context.Context    // ends with the reading, or after countWait
	abort    context.CancelFunc // nil: no reading is under way
}

// read returns the counts. If new ones take too long, it returns the last ones as incomplete.
func (r *countReader) read(counter *stats.Counter, now func() time.Time) *recentCounts {
	first := now().UTC().Truncate(24*time.Hour).AddDate(0, 0, -1)
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.last == nil || !r.last.first.Equal(first) {
		r.last = &recentCounts{first: first, since: first, incomplete: true}
	}
	if counter == nil || now().Sub(r.last.read).Abs() < ListLife {
		return r.last
	}
	if r.abort == nil {
		r.begin(counter, first, now)
	}
	patience := r.patience
	r.mu.Unlock()
	<-patience.Done()
	r.mu.Lock()
	if r.abort != nil && !r.last.incomplete {
		r.last = &recentCounts{days: r.last.days, first: r.last.first, since: r.last.since, incomplete: true}
	}
	return r.last
}

// begin starts a reading. The caller has the lock.
func (r *countReader) begin(counter *stats.Counter, first time.Time, now func() time.Time) {
	ctx, abort := context.WithCancel(context.Background())
	patience, end := context.WithTimeout(ctx, pace.Limit(countWait))
	r.patience, r.abort = patience, abort
	r.running.Go(func() {
		defer abort()
		defer end()
		found := counter.Read(ctx, []string{stats.DayOf(first), stats.DayOf(first.AddDate(0, 0, 1))}, stats.Selection{Limit: 1 << 30})
		r.mu.Lock()
		defer r.mu.Unlock()
		r.last, r.abort = &recentCounts{found.Tables, first, first, now(), found.Lost || len(found.Silent) > 0}, nil
		if found.Since.After(first) {
			r.last.since = found.Since.UTC()
		}
	})
}

func (r *countReader) close() {
	r.mu.Lock()
	if r.abort != nil {
		r.abort()
	}
	r.mu.Unlock()
	r.running.Wait()
}
