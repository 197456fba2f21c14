package stream

import "sync/atomic"

// mostIdle is the largest number of goroutines that wait for the next connection of a listener: 64,
// with at most 2 MiB of stacks. Few more sessions end while no new one begins.
const mostIdle = 64

// A crew has the goroutines that serve the sessions of one listener. A goroutine whose session has
// ended waits for the next, because its stack has grown to what a message needs. To grow a new one
// takes 3 % of the CPU time of a letter, or of a client that is turned away.
type crew struct {
	next chan func() // without a buffer, so no session waits for a goroutine
	idle atomic.Int32
}

func newCrew() *crew { return &crew{next: make(chan func())} }

// start calls serve in a goroutine that waits, or else in a new one.
func (c *crew) start(serve func()) {
	select {
	case c.next <- serve:
	default:
		go c.work(serve)
	}
}

func (c *crew) work(serve func()) {
	for serve != nil {
		serve()
		serve = c.await()
	}
}

// await returns the next session's function, or nil if the goroutine is not needed any more.
func (c *crew) await() func() {
	defer c.idle.Add(-1)
	if c.idle.Add(1) > mostIdle {
		return nil
	}
	return <-c.next
}

// dismiss ends each goroutine as soon as it has no session. The caller must not call start again.
func (c *crew) dismiss() { close(c.next) }
