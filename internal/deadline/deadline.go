// Package deadline has contexts for look-ups, most of which end before anybody waits for their context.
package deadline

import (
	"context"
	"sync"
	"time"
)

// Ended is a context that has ended. With it the resolver answers only from its cache.
var Ended = func() context.Context {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	return ctx
}()

// After is context.WithTimeout for work that ends before that of its parent does. Its timer and its link to the parent are
// made only when Done or Value is called. A message has some thirty such contexts, one inside the other.
//
// If the parent is from After too, the result follows that one's deadline and parent, but not a later call of its cancel.
func After(parent context.Context, d time.Duration) (context.Context, context.CancelFunc) {
	c := &lazy{parent: parent, at: time.Now().Add(d)}
	if at, ok := parent.Deadline(); ok && at.Before(c.at) {
		c.at = at
	}
	if outer, ok := parent.(*lazy); ok && outer.Err() == nil {
		c.parent = outer.parent
	}
	return c, c.cancel
}

type lazy struct {
	parent context.Context
	at     time.Time

	mu        sync.Mutex // guards the rest
	cancelled bool
	made      context.Context // nil until it is needed
	stop      context.CancelFunc
}

func (c *lazy) Deadline() (time.Time, bool) { return c.at, true }
func (c *lazy) Done() <-chan struct{}       { return c.make().Done() }
func (c *lazy) Value(key any) any           { return c.make().Value(key) }

func (c *lazy) Err() error {
	if time.Until(c.at) <= 0 {
		<-c.Done() // the timer of an inner context may have been quicker
	}
	c.mu.Lock()
	untouched := c.made == nil && !c.cancelled
	c.mu.Unlock()
	if untouched && c.parent.Err() == nil {
		return nil
	}
	return c.make().Err()
}

// make returns the context that c stands for.
func (c *lazy) make() context.Context {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.made == nil {
		c.made, c.stop = context.WithDeadline(c.parent, c.at)
		if c.cancelled {
			c.stop()
		}
	}
	return c.made
}

func (c *lazy) cancel() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.cancelled = true
	if c.made != nil {
		c.stop()
	}
}
