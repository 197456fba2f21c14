package conn

import "slices"

// A Pool counts the connections to one server, keeps the unused ones, and has the queue of those
// who wait for one. It neither blocks nor uses a connection: the caller closes those that are not
// kept, and guards the Pool with a lock.
type Pool[C comparable] struct {
	Limit   int          // connections at once
	Total   int          // being opened, in use, or unused
	Idle    []C          // unused; the one used last is the last
	Waiting []*Waiter[C] // the first is served first
}

// A Waiter waits for a connection.
type Waiter[C comparable] struct {
	Fits func(C) bool // reports whether the waiter can use an unused connection
	// Ready gets an unused connection, or the zero value: then the waiter may open one.
	// The Pool's owner closes Ready if there will be neither.
	Ready chan C
}

// NewWaiter returns a Waiter whose Ready has room for the one value that it gets.
func NewWaiter[C comparable](fits func(C) bool) *Waiter[C] { return &Waiter[C]{fits, make(chan C, 1)} }

// Busy returns the number of connections in use or being opened, plus the number of waiters.
func (p *Pool[C]) Busy() int { return p.Total - len(p.Idle) + len(p.Waiting) }

// Take removes and returns the most recently used of the unused connections that fit, if
// there is one. The others grow old, and Expire removes them.
func (p *Pool[C]) Take(fits func(C) bool) (c C, found bool) {
	for i := len(p.Idle) - 1; i >= 0; i-- {
		if fits(p.Idle[i]) {
			c = p.Idle[i]
			p.Idle = slices.Delete(p.Idle, i, i+1)
			return c, true
		}
	}
	return c, false
}

// Open counts one more connection, which the caller may then open. If the limit is reached but a
// connection is unused, Open returns that one, and the caller must close it first. ok is false if
// all are in use.
func (p *Pool[C]) Open() (evicted C, ok bool) {
	switch {
	case p.Total < p.Limit:
		p.Total++
	case len(p.Idle) > 0:
		evicted = p.Idle[0]
		p.Idle = slices.Delete(p.Idle, 0, 1)
	default:
		return evicted, false
	}
	return evicted, true
}

// Wait adds w to the end of the queue.
func (p *Pool[C]) Wait(w *Waiter[C]) { p.Waiting = append(p.Waiting, w) }

// Cancel removes w from the queue. It reports false if w was served before: then
// w.Ready has what it got.
func (p *Pool[C]) Cancel(w *Waiter[C]) bool {
	i := slices.Index(p.Waiting, w)
	if i >= 0 {
		p.Waiting = slices.Delete(p.Waiting, i, i+1)
	}
	return i >= 0
}

// Put returns c to the pool after use. The first waiter gets c if it fits. If nobody waits, c is
// kept if the pool has fewer unused connections than the number most. Otherwise, or above the
// limit, Put returns false: c no longer counts, and the caller must close it.
func (p *Pool[C]) Put(c C, most int) bool {
	if p.Total <= p.Limit {
		switch {
		case len(p.Waiting) == 0 && len(p.Idle) < most:
			p.Idle = append(p.Idle, c)
			return true
		case len(p.Waiting) > 0 && p.Waiting[0].Fits(c):
			p.serve(c)
			return true
		}
	}
	p.Free()
	return false
}

// Free counts a connection as closed, and lets the first waiter open another.
func (p *Pool[C]) Free() {
	p.Total--
	p.admit()
}

// SetLimit sets Limit. If it leaves room for more connections, the first waiters may open them.
func (p *Pool[C]) SetLimit(n int) {
	p.Limit = n
	p.admit()
}

func (p *Pool[C]) admit() {
	for p.Total < p.Limit && len(p.Waiting) > 0 {
		p.Total++
		var open C
		p.serve(open)
	}
}

func (p *Pool[C]) serve(c C) {
	p.Waiting[0].Ready <- c
	p.Waiting = slices.Delete(p.Waiting, 0, 1)
}

// Expire removes the unused connections that are old, and returns them for the caller
// to close.
func (p *Pool[C]) Expire(old func(C) bool) (dead []C) {
	p.Idle = slices.DeleteFunc(p.Idle, func(c C) bool {
		if !old(c) {
			return false
		}
		dead = append(dead, c)
		return true
	})
	p.Total -= len(dead)
	return dead
}
