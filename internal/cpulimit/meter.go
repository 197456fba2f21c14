// Package cpulimit bounds the processor time of calls that no deadline can interrupt.
//
// Go does not say how much time a goroutine has used, and the clock also counts the wait for a processor, which is most of
// it on a busy machine. So a Meter estimates: it divides the time of the process among the goroutines that could run.
package cpulimit

import (
	"sync"
	"sync/atomic"
	"time"
)

const (
	// sampleEvery is how often a Meter looks at its calls: every 250 ms. Most work is over before the first look.
	sampleEvery = 250 * time.Millisecond
	// longestSample is the most that one look counts: 2 s. A process that was stopped must not find all its calls overdue.
	longestSample = 2 * time.Second
	// longestStall is how much longer than their allowance calls may take on the clock without earning more: 1 min.
	// Otherwise each of hundreds of endless calls would get its small share for hours.
	longestStall = time.Minute

	// stuckAfter is how long calls may go on beyond the limit: 20 s. Those that get less than a tenth of a processor
	// may only be slow, so they have until they have used stuckCPU, but no more than stuckAtLatest.
	stuckAfter    = 20 * time.Second
	stuckCPU      = 2 * time.Second
	stuckAtLatest = 4 * time.Minute
)

// An Owner learns what a Meter has found. Its methods run on another goroutine. Begin and End wait until they have returned.
type Owner interface {
	// Exceeded is called when the allowance is used up, and the work should end. It is called again at each sample
	// beyond the limit, with the processor time that was used there.
	Exceeded(beyond time.Duration)
	// Stuck is called during a call that has not ended long after that.
	Stuck()
}

// A Meter measures the calls of one piece of work. Its zero value has no allowance.
type Meter struct {
	// Owner may be nil. Set it before the first Begin.
	Owner Owner

	allowance atomic.Int64

	mu       sync.Mutex
	calls    int           // that have begun and not ended
	since    time.Time     // up to which worked is counted
	worked   time.Duration // on the clock in calls, since the last sample
	timer    *time.Timer
	sampling bool // the timer runs
	share    share
	usage    usage
	isStuck  bool // it counts in stuck
}

// stuck is the number of calls that are stuck now.
var stuck atomic.Int32

// CountStuck returns the number of calls in this process that go on long after their limit. Only the end of the process
// is sure to free their processor and memory.
func CountStuck() int { return int(stuck.Load()) }

// Allow adds d to the allowance.
func (m *Meter) Allow(d time.Duration) { m.allowance.Add(int64(d)) }

// Begin marks the beginning of a call.
func (m *Meter) Begin() { m.count(1) }

// End marks the end of a call. End followed by Begin leaves out a wait.
func (m *Meter) End() { m.count(-1) }

// Stop spares work that is over its last sample.
func (m *Meter) Stop() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.sampling && m.timer.Stop() {
		m.sampling = false
	}
}

func (m *Meter) count(calls int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.readClock()
	m.calls += calls
	if m.calls > 0 {
		m.sampleLater()
	} else if m.isStuck {
		m.isStuck = false
		stuck.Add(-1)
	}
}

func (m *Meter) readClock() {
	now := time.Now()
	if m.calls > 0 {
		m.worked += now.Sub(m.since)
	}
	m.since = now
}

func (m *Meter) sampleLater() {
	switch {
	case m.sampling, m.isStuck:
		return
	case m.timer == nil:
		m.timer = time.AfterFunc(sampleEvery, m.sample)
	default:
		m.timer.Reset(sampleEvery)
	}
	m.sampling = true
}

// sample charges the calls since the last sample. Between calls no timer runs, so work that waits costs nothing.
func (m *Meter) sample() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.readClock()
	worked := min(m.worked, longestSample)
	m.worked, m.sampling = 0, false
	within := m.usage.add(worked, m.share.estimate(worked, m.calls > 0), time.Duration(m.allowance.Load()))
	if !within && m.Owner != nil {
		m.Owner.Exceeded(m.usage.overdueCPU)
	}
	switch {
	case m.calls <= 0:
	case !m.usage.isStuck():
		m.sampleLater()
	default:
		m.isStuck = true
		stuck.Add(1)
		if m.Owner != nil {
			m.Owner.Stuck()
		}
	}
}

// A usage is the sum of a Meter's samples.
type usage struct {
	allowance time.Duration
	cpu       time.Duration
	stalled   time.Duration // on the clock since the allowance has changed
	exceeded  bool

	overdue, overdueCPU time.Duration // beyond the limit
}

// add adds calls that took the time worked on the clock, and cpu of a processor. It reports whether they are within the limit.
func (u *usage) add(worked, cpu, allowance time.Duration) (within bool) {
	if allowance != u.allowance {
		u.allowance, u.stalled = allowance, 0
	}
	u.cpu += cpu
	u.stalled += worked
	switch {
	case u.cpu <= allowance && u.stalled <= allowance+longestStall:
		return true
	case !u.exceeded:
		u.exceeded = true
	default:
		u.overdue += worked
		u.overdueCPU += cpu
	}
	return false
}

func (u *usage) isStuck() bool {
	return u.overdue >= stuckAfter && u.overdueCPU >= stuckCPU || u.overdue >= stuckAtLatest
}
