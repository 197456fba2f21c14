package cpulimit

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// Each case has calls that go on for ever, with a share of a processor. They begin with an allowance of 5 s.
func TestUsage(t *testing.T) {
	const never = time.Hour
	for name, c := range map[string]struct {
		share           time.Duration // one over it
		earns           float64       // allowance for each second of the processor
		exceeded, stuck time.Duration // on the clock
	}{
		"alone":                           {1, 0, 5 * time.Second, 25 * time.Second},
		"one of ten":                      {10, 0, 50 * time.Second, 70 * time.Second},
		"one of 50, without progress":     {50, 0, 65 * time.Second, 165 * time.Second},
		"one of 1,000, without progress":  {1000, 0, 65 * time.Second, 305 * time.Second},
		"one of 50, with little progress": {50, 0.5, 500 * time.Second, 600 * time.Second},
		"honest, alone":                   {1, 1.5, never, never},
		"honest, one of 1,000":            {1000, 1.5, never, never},
	} {
		var u usage
		allowance := 5 * time.Second
		exceeded, stuck := never, never
		for now := time.Duration(0); now < stuck; now += sampleEvery {
			cpu := sampleEvery / c.share
			allowance += time.Duration(c.earns * float64(cpu))
			u.add(sampleEvery, cpu, allowance)
			if u.exceeded {
				exceeded = min(exceeded, now)
			}
			if u.isStuck() {
				stuck = now
			}
		}
		if exceeded != c.exceeded || stuck != c.stuck {
			t.Errorf("%s: exceeded after %v and stuck after %v, want %v and %v", name, exceeded, stuck, c.exceeded, c.stuck)
		}
	}
}

// A call that needs a little more of a processor is not stuck, although that takes long among 100 others.
func TestSlowCallIsNotStuck(t *testing.T) {
	u := usage{exceeded: true}
	for u.overdueCPU < 1500*time.Millisecond {
		u.add(sampleEvery, sampleEvery/100, 0)
	}
	if u.overdue < stuckAfter || u.isStuck() {
		t.Errorf("after %v it is stuck: %v", u.overdue, u.isStuck())
	}
}

// An owner counts what it is told.
type owner struct{ exceeded, stuck atomic.Int32 }

func (o *owner) Exceeded(time.Duration) { o.exceeded.Add(1) }
func (o *owner) Stuck()                 { o.stuck.Add(1) }

func TestCallIsStuckUntilItEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var o owner
		m := Meter{Owner: &o}
		m.Allow(time.Second)
		m.Begin()
		time.Sleep(time.Hour)
		if o.exceeded.Load() == 0 || o.stuck.Load() != 1 || CountStuck() != 1 {
			t.Errorf("exceeded %d times, stuck %d times, and %d are counted", o.exceeded.Load(), o.stuck.Load(), CountStuck())
		}
		m.End()
		if CountStuck() != 0 {
			t.Errorf("%d are counted after the end", CountStuck())
		}
	})
}

func TestTimeBetweenCallsIsFree(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var o owner
		m := Meter{Owner: &o}
		m.Allow(time.Second)
		for range 100 {
			m.Begin()
			time.Sleep(time.Millisecond)
			m.End()
			time.Sleep(time.Minute)
		}
		if o.exceeded.Load() != 0 {
			t.Error("the limit is exceeded")
		}
	})
}

// No sample meets one of these calls, as if a sender had timed them.
func TestShortCallsAddUp(t *testing.T) {
	var o owner
	m := Meter{Owner: &o}
	m.Allow(100 * time.Millisecond)
	for i := 0; o.exceeded.Load() == 0; i++ {
		if i == 100 {
			t.Fatal("the limit is not exceeded")
		}
		m.Begin()
		for until := readProcessTime() + 40*time.Millisecond; readProcessTime() < until; {
		}
		m.End()
		time.Sleep(sampleEvery)
	}
}

// Twenty goroutines that compute at once are charged with what the process has used, and not each with all of it.
func TestRivalsShareTheTime(t *testing.T) {
	const rivals = 20
	var stop atomic.Bool
	defer stop.Store(true)
	for range rivals {
		go func() {
			for !stop.Load() {
			}
		}()
	}
	s := share{total: readProcessTime()}
	before := s.total
	for readProcessTime() < before+100*time.Millisecond {
		time.Sleep(time.Millisecond)
	}
	got := s.estimate(time.Hour, true)
	if fair := (s.total - before) / rivals; got < fair/2 || got > 2*fair {
		t.Errorf("one is charged %v, want about %v", got, fair)
	}
}
