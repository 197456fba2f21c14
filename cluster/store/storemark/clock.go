package storemark

import (
	"sync"
	"time"
)

const (
	// longestOff is how long all pods may have been off without an operator's word: 10 days, a week and two weekends.
	// A clock that is ahead by less at a start cannot be told from that.
	longestOff = 10 * 24 * time.Hour
	// stepAhead is the largest step forward that is believed while a process runs: 1 hour, as for a virtual machine
	// that was paused.
	stepAhead = time.Hour
	// stepBack is the largest step back that is believed: 15 minutes, by which S3 servers let clocks differ.
	stepBack = 15 * time.Minute
)

// A Clock compares the machine's clock with the time that is known to have passed. While they agree, all its methods
// return the machine's time.
type Clock struct {
	wall  func() time.Time
	began time.Time

	mu       sync.Mutex // guards the rest
	expected time.Time  // what the machine's clock should have said at the last reading
	read     time.Time  // of that reading, on the monotonic clock
	slept    time.Duration
	running  bool // no time off can explain a gap, as there was no start and no step back since the last proof
	hasMark  bool // expected comes from a store, or an operator
}

// NewClock returns a Clock that believes wall until a store says otherwise. nil means time.Now.
func NewClock(wall func() time.Time) *Clock {
	if wall == nil {
		wall = time.Now
	}
	now := time.Now()
	return &Clock{wall: wall, began: now, expected: wall().Round(0), read: now, slept: measureSleep(), running: true}
}

// Earliest returns the time that has certainly come. All that expires goes by it.
func (c *Clock) Earliest() time.Time {
	wall, expected := c.readBoth()
	if expected.Before(wall.Round(0)) {
		return expected
	}
	return wall
}

// Latest returns the time that has certainly not passed. What is dated by it does not expire early, whichever clock is right.
func (c *Clock) Latest() time.Time {
	wall, expected := c.readBoth()
	if expected.After(wall.Round(0)) {
		return expected
	}
	return wall
}

// Doubt returns by how much the machine's clock is ahead of the expected time, or behind it if negative. It is 0 while
// the clock is believed.
func (c *Clock) Doubt() time.Duration {
	wall, expected := c.readBoth()
	return wall.Round(0).Sub(expected)
}

// Machine returns the machine's time, believed or not.
func (c *Clock) Machine() time.Time { return c.wall() }

// describe returns the times for a mark.
func (c *Clock) describe() (expected, ahead time.Time) {
	wall, expected := c.readBoth()
	if wall.After(expected) {
		return expected, wall
	}
	return expected, time.Time{}
}

func (c *Clock) readBoth() (wall, expected time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.advance(), c.expected
}

// advance brings expected up to date, and returns the machine's time. c.mu is held.
func (c *Clock) advance() time.Time {
	now, wall := time.Now(), c.wall()
	passed := now.Sub(c.read)
	c.read, c.expected = now, c.expected.Add(passed)
	if wall.Sub(c.expected) > stepAhead { // the monotonic clock stands still while the machine is suspended
		slept := measureSleep()
		if slept-c.slept > time.Second {
			c.expected, c.slept = c.expected.Add(slept-c.slept), slept
		}
	}
	switch gap := wall.Sub(c.expected); {
	case gap < -stepBack:
		// It may have been the earlier time that was wrong. At half speed the two meet without anybody's help.
		c.expected, c.running = c.expected.Add(-passed/2), false
	case gap <= stepAhead, !c.running && gap <= longestOff:
		c.expected, c.running = wall.Round(0), true
	}
	return wall
}

// learnLastUse takes the mark that a store had when this process first read it.
func (c *Clock) learnLastUse(m mark) {
	c.mu.Lock()
	defer c.mu.Unlock()
	wall, at := c.advance(), m.time
	if at.Before(wall) { // the time for which the store has kept us waiting has certainly passed
		at = at.Add(min(time.Since(c.began), wall.Sub(at)))
	}
	if !c.hasMark || at.After(c.expected) {
		stillAhead := !m.ahead.IsZero() && wall.After(m.ahead.Add(-stepBack)) // a restart proves nothing
		c.expected, c.running, c.hasMark = at, stillAhead, true
	}
}

// learnWitness takes the time of a mark that another pod has just written. If that is the machine's time, the other
// pod has proof of it, or an operator's word.
func (c *Clock) learnWitness(at time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if wall := c.advance(); wall.Sub(at).Abs() <= stepBack {
		c.expected, c.running = wall.Round(0), true
	}
}

func (c *Clock) believe() {
	c.mu.Lock()
	defer c.mu.Unlock()
	wall := c.advance()
	c.expected, c.running, c.hasMark = wall.Round(0), true, true
}
