package filter

import (
	"cmp"
	"errors"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"sluice/internal/cpulimit"
	"sluice/mail/unpack"
)

const (
	// defaultTime is the default of Content.Time: 30 s.
	defaultTime = 30 * time.Second
	// timeSteps divides Content.Time: a message gets a sixth at once, and a sixth for each MiB. So it has all of it at 5 MiB.
	timeSteps = 6
	// leastStep is the least time for each step: 1 s, as the estimate can be off by a sample or two.
	leastStep = time.Second
	// unpackedPerOctet is how many unpacked octets earn as much time as one that was received: 16.
	// Even pages full of links, in bzip2, need less.
	unpackedPerOctet = 16
	// contentGrace is the processor time for which Content may go on beyond the limit: 1 s.
	contentGrace = time.Second
)

// A timeLimit bounds the processor time of the calls that a message's scanners get on the session's goroutine, where no
// deadline can interrupt them. Beyond it the message gets the finding limit.time, and no archive is read any further. That
// finding defers and does not reject, as the time is an estimate. A scanner that goes on all the same is stuck: see OnStuck.
type timeLimit struct {
	cpulimit.Meter
	run      *Run
	perOctet time.Duration
	content  *Channel // of Content; nil: the chain has none
	over     atomic.Bool
}

// start gives the message its first allowance, by the settings of the chain's Content.
func (l *timeLimit) start(r *Run) {
	l.Owner, l.run = l, r
	limit := defaultTime
	for i := range r.channels {
		if c, is := r.channels[i].entry.Module.(Content); is {
			l.content = &r.channels[i]
			limit = cmp.Or(c.Time, limit)
		}
	}
	step := max(limit/timeSteps, leastStep)
	l.perOctet = step >> 20
	l.Allow(step)
}

// Received allows the time for n octets of the message.
func (l *timeLimit) Received(n int) { l.Allow(l.perOctet * time.Duration(n)) }

// Unpacked allows the time for n octets that were unpacked.
func (l *timeLimit) Unpacked(n int) { l.Allow(l.perOctet * time.Duration(n) / unpackedPerOctet) }

// IsOver reports whether the time is used up.
func (l *timeLimit) IsOver() bool { return l.over.Load() }

// Exceeded ends the unpacking. The message's own parts are still read if that is quick, as the operator may deliver mail
// with limit.time. Otherwise Content fails, which defers by itself.
func (l *timeLimit) Exceeded(beyond time.Duration) {
	if l.content == nil {
		return
	}
	if !l.over.Load() {
		l.content.Publish(ContentRules.Finding(unpack.RuleTime, ""))
		l.over.Store(true)
	}
	if beyond >= contentGrace {
		l.content.fail(overdue)
	}
}

// Stuck takes the run away from its goroutine, if somebody wants to know.
func (l *timeLimit) Stuck() {
	r := l.run
	if r.onStuck == nil || r.closed {
		return
	}
	r.closed, r.abandoned = true, true
	r.content.seal()
	for i := range r.channels {
		r.channels[i].fail(cancelled)
	}
	r.onStuck()
}

// OnStuck sets what happens if a scanner does not return, long after the message has used up its time. Then no further module is
// called, and f runs on another goroutine, in place of the run's own. That one never returns from the run's method: if the
// scanner does return, it waits for f, closes the run, and exits by runtime.Goexit. Until then the scanner may still read the
// argument of Write.
func (r *Run) OnStuck(f func()) {
	if r.chain != nil {
		r.onStuck = f
	}
}

// beginCall must be called before the session's goroutine calls scanners, and endCall must be deferred.
func (r *Run) beginCall() {
	if r.content != nil {
		r.content.limit.Begin()
	}
}

func (r *Run) endCall() {
	if r.content == nil {
		return
	}
	r.content.limit.End()
	if r.abandoned {
		r.abandoned = false
		r.release()
		runtime.Goexit()
	}
}

// ErrStuck means that a message was given up because a scanner did not return.
var ErrStuck = errors.New("reading the message does not end")

// Supervise calls read, which passes a message to r, for a caller that has no session to end. It returns when read has, or
// ErrStuck. Then read does not go on, and r has the findings so far.
func (r *Run) Supervise(read func()) error {
	ended := make(chan any, 2) // the goroutine can end after it was stuck
	r.OnStuck(func() { ended <- ErrStuck })
	go func() {
		defer func() { ended <- recover() }()
		read()
	}()
	switch end := <-ended; end {
	case nil:
		return nil
	case ErrStuck:
		return ErrStuck
	default:
		panic(end) // the caller's goroutine may be one that survives it
	}
}

// Wait calls f, in which an Overflower waits for another machine. That time does not count towards the message's limit, so f
// needs a deadline of its own.
func (ch *Channel) Wait(f func()) {
	if ch != nil && ch.board.limit != nil {
		ch.board.limit.End()
		defer ch.board.limit.Begin()
	}
	f()
}

// awaitOverdue waits for a task whose deadline has passed. If that takes long, it counts as stuck meanwhile.
func awaitOverdue(task *sync.WaitGroup) {
	var m cpulimit.Meter
	m.Begin()
	defer m.End()
	task.Wait()
}
