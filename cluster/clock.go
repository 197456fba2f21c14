package cluster

import (
	"time"
)

// tick is the unit of moments: 125 ms. Ages that pods exchange can be wrong by two ticks, which
// does not matter to senders who may retry after 1 s.
const tick = time.Second / 8

// A moment is a time on this process's own monotonic clock, in ticks. Moments are never sent:
// records carry ages and remaining lifetimes, so the clocks of pods may differ. 0 means never.
type moment uint32

// beginning is the moment at which a process starts: 2 years instead of 0, because entries received
// from other pods may be older than the process.
const beginning = moment(2 * 365 * 24 * time.Hour / tick)

// A clock counts moments.
type clock struct {
	now   func() time.Time
	start time.Time
}

func newClock(now func() time.Time) clock { return clock{now, now()} }

func (c clock) moment() moment {
	return beginning + ticks(c.now().Sub(c.start))
}

// since returns the time from earlier to m, or 0 if earlier is after m.
func (m moment) since(earlier moment) time.Duration {
	if earlier > m {
		return 0
	}
	return time.Duration(m-earlier) * tick
}

func ticks(d time.Duration) moment { return moment(d / tick) }
