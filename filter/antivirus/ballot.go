package antivirus

import (
	"context"
	"errors"
	"io"
	"slices"
	"sync"
	"time"
)

// Reasons to cancel a scan.
var (
	errDeadline = errors.New("no vote in time")
	errBehind   = errors.New("too far behind the sender")
	errDone     = errors.New("the message has ended")
)

// lanes is the largest number of complete parts of a message that an engine scans at once: 4. So a
// thousand parts need few connections, and five parts are still scanned quickly.
const lanes = 4

// A ballot runs all scans of one message by one engine. The engine's vote on the message is the
// weightiest vote on any of its contents.
type ballot struct {
	module  *Module
	engine  *engine
	after   *ballot // the milter to wait for, as this one also gets the header fields that it adds; nil: none
	ctx     context.Context
	cancel  context.CancelCauseFunc
	paused  time.Duration // how long the engine has delayed the sender; only for the session's goroutine
	lasting bool          // the engine would not scan a retry either; set by publish

	mu      sync.Mutex // guards the rest
	waiting []*Content // complete contents that wait for a lane
	busy    int        // lanes in use
	scans   sync.WaitGroup
	reading []*Content // contents of the scans that run or wait
	worst   Vote
	worstAt *source // nil: no vote yet
	guess   string  // name of the first heuristic that matched
	guessAt *source
	timer   *time.Timer
	began   time.Time
	took    time.Duration
	asked   bool
}

func newBallot(m *Module, e *engine, after *ballot) *ballot {
	b := &ballot{module: m, engine: e, after: after}
	b.ctx, b.cancel = context.WithCancelCause(context.Background())
	return b
}

// ask counts the remembered vote on a complete content, or else scans it once a lane is free.
func (b *ballot) ask(s *source) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if v, ok := b.engine.recall(s); ok {
		b.count(v, s)
		return
	}
	c := b.open(s)
	switch {
	case c == nil:
	case b.busy >= lanes:
		b.waiting = append(b.waiting, c)
	default:
		b.busy++
		b.run(func() { b.lane(c) })
	}
}

// follow starts to scan a content that is still arriving. It uses no lane: nested contents arrive
// at the same time, so none may wait for another.
func (b *ballot) follow(s *source) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if c := b.open(s); c != nil {
		b.run(func() { b.runScan(c) })
	}
}

// open returns a reader of s. After abandon it counts a vote instead, and returns nil. mu is held.
func (b *ballot) open(s *source) *Content {
	b.begin()
	if b.ctx.Err() != nil {
		b.count(verdict(Vote{}, nil, context.Cause(b.ctx)), s)
		return nil
	}
	c := s.open(b.engine.maxSize)
	b.reading = append(b.reading, c)
	return c
}

// begin notes when the engine got its first content. mu is held.
func (b *ballot) begin() {
	if !b.asked {
		b.asked, b.began = true, time.Now()
	}
}

// run starts f in a goroutine. ballot.wait and Module.Wait wait for its end. mu is held.
func (b *ballot) run(f func()) {
	b.module.running.Add(1)
	b.scans.Go(func() {
		defer b.module.running.Done()
		f()
	})
}

// lane scans c and then, one by one, the contents that wait.
func (b *ballot) lane(c *Content) {
	for {
		b.runScan(c)
		b.mu.Lock()
		if len(b.waiting) == 0 {
			b.busy--
			b.mu.Unlock()
			return
		}
		c, b.waiting = b.waiting[0], b.waiting[1:]
		b.mu.Unlock()
	}
}

// runScan runs one scan and counts the vote.
func (b *ballot) runScan(c *Content) {
	if b.after != nil && c.Whole() {
		c.above = b.after.added()
	}
	tag := b.engine.tag() // if it changes during the scan, the vote is not remembered
	v := b.scan(c)
	b.engine.remember(c.source, tag, v)
	b.cast(v, c.source)
	c.close()
	b.mu.Lock()
	defer b.mu.Unlock()
	if i := slices.Index(b.reading, c); i >= 0 {
		b.reading = slices.Delete(b.reading, i, i+1)
	}
}

// added waits for a milter's vote, and returns the header fields that this milter and those before
// it add, its own first.
func (b *ballot) added() []headerField {
	b.scans.Wait()
	b.mu.Lock()
	defer b.mu.Unlock()
	var fields []headerField
	if o := b.worst.advice; o != nil {
		fields = slices.Clone(o.fields)
	}
	if b.after != nil {
		fields = append(fields, b.after.added()...)
	}
	return fields
}

// scan lets the engine scan c, and returns its vote as corrected by verdict.
func (b *ballot) scan(c *Content) (v Vote) {
	defer func() {
		if recover() != nil { // the value may quote the message: it is not kept
			panics.Inc()
			v = fail(Panicked)
		}
	}()
	if b.ctx.Err() == nil {
		v = b.engine.Scan(b.ctx, c)
	}
	return verdict(v, c.err, context.Cause(b.ctx))
}

// verdict returns v, or a vote in its place: Clean does not count if reading the content failed
// (ended is neither nil nor io.EOF) or the scan was cancelled (cause is not nil).
func verdict(v Vote, ended, cause error) Vote {
	switch {
	case v.Result == Infected:
		return infected([]byte(v.Name)) // an Engine of another package may not have sanitised it
	case ended == errTooLarge:
		return unscannable(TooLarge)
	case ended == errNoMemory:
		return fail(NoMemory)
	case v.Result == Unscannable:
		return unscannable(v.Reason.known())
	case v.Result == Clean && cause == nil && (ended == nil || ended == io.EOF):
		return v
	case errors.Is(cause, errBehind):
		return fail(Behind)
	case errors.Is(cause, errDeadline), errors.Is(cause, context.DeadlineExceeded):
		return fail(Deadline)
	case cause != nil:
		return fail(Cancelled)
	case v.Result == Clean:
		return fail(Cut)
	}
	return fail(v.Reason.known())
}

// cast counts v, the vote on s. Of votes with equal weight, the one on the earliest content counts.
func (b *ballot) cast(v Vote, s *source) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.count(v, s)
}

// count counts a vote as cast does. mu is held.
func (b *ballot) count(v Vote, s *source) {
	b.begin()
	b.took = time.Since(b.began)
	if v.Result == Infected && heuristic(v.Name) {
		if b.guessAt == nil || s.index < b.guessAt.index {
			b.guess, b.guessAt = v.Name, s
		}
		v = clean() // a guess is published as RuleHeuristic
	}
	w, old := v.Result.weight(), b.worst.Result.weight()
	if b.worstAt == nil || w > old || w == old && s.index < b.worstAt.index {
		b.worst, b.worstAt = v, s
	}
}

// due starts the engine's deadline. Call it at the end of the message, before wait.
func (b *ballot) due() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.timer = time.AfterFunc(b.engine.deadline, func() { b.abandon(errDeadline) })
}

// wait returns when all scans have ended. The caller must have called due.
func (b *ballot) wait() {
	b.scans.Wait()
	b.mu.Lock()
	defer b.mu.Unlock()
	b.timer.Stop()
}

// behind reports whether the engine delays the sender: it has over half of maxQueue left to read.
func (b *ballot) behind() bool {
	if b.ctx.Err() != nil {
		return false
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	n := int64(0)
	for _, c := range b.reading {
		n += c.source.backlog(c)
	}
	return n > maxQueue/2
}

// abandon cancels all scans, also those that wait. why is the cause that verdict gets.
func (b *ballot) abandon(why error) {
	b.cancel(why)
	b.mu.Lock()
	reading := slices.Clone(b.reading)
	b.mu.Unlock()
	for _, c := range reading {
		c.drop()
	}
}
