package cluster

import (
	"context"
	"slices"
	"time"
)

// confirmTime is how long the reply for a new triplet or note may wait for other pods to confirm it: 250
// ms, which no sender notices. Nobody waits for a slower pod again until it has caught up.
const confirmTime = 250 * time.Millisecond

// A waiter waits until all pods have our changes up to a number.
type waiter struct {
	number uint64
	done   chan struct{}
}

// confirm notes that n has our changes up to number.
func (a *nodes) confirm(n *node, number uint64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	n.confirmed = max(n.confirmed, min(number, a.last()))
	if n.confirmed >= n.slowUntil {
		n.slowUntil = 0
	}
	a.release()
}

// release wakes the waiters whose changes all nodes have confirmed. It ignores nodes that were
// too slow. Call it with mu held.
func (a *nodes) release() {
	if len(a.waiters) == 0 {
		return
	}
	everybody := ^uint64(0)
	for _, n := range a.byName {
		if len(n.streams) > 0 && n.slowUntil == 0 {
			everybody = min(everybody, n.confirmed)
		}
	}
	a.waiters = slices.DeleteFunc(a.waiters, func(w *waiter) bool {
		if w.number <= everybody {
			close(w.done)
		}
		return w.number <= everybody
	})
}

// await returns when all nodes have our changes up to number, after limit, or when ctx ends. Nodes
// that have not confirmed the changes within limit are marked as too slow.
func (a *nodes) await(ctx context.Context, number uint64, limit time.Duration) {
	w := &waiter{number, make(chan struct{})}
	a.mu.Lock()
	a.waiters = append(a.waiters, w)
	a.release()
	a.mu.Unlock()
	timer := time.NewTimer(limit)
	defer timer.Stop()
	select {
	case <-w.done:
		return
	case <-ctx.Done():
	case <-timer.C:
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.waiters = slices.DeleteFunc(a.waiters, func(other *waiter) bool { return other == w })
	if ctx.Err() != nil {
		return
	}
	for _, n := range a.byName {
		if n.confirmed < number && n.slowUntil == 0 {
			n.slowUntil = a.last()
		}
	}
	a.release()
}

// expectAll makes await wait again for nodes that were too slow.
func (a *nodes) expectAll() {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, n := range a.byName {
		n.slowUntil = 0
	}
}

// publish queues a change for all other pods. It returns the number by which they confirm the
// change, or 0 if there can be no other pods.
func (p *Peer) publish(record []byte) (number uint64) {
	if k, body, _, err := cutRecord(record); err == nil {
		p.tables.changes.add(k, body)
	}
	number = p.ring.add(p.clock.moment(), record)
	if number > 0 {
		p.nodes.wake()
	}
	return number
}

// AwaitPuts returns when the other pods have what was Put here so far, after 250 ms, or when ctx ends.
// With Redis it does not wait: a value is there once Get finds it.
func (p *Peer) AwaitPuts(ctx context.Context) {
	if p.engine == nil {
		p.awaitOthers(ctx, p.ring.lastNumber())
	}
}

// awaitOthers returns when all other pods have the change with this number, after confirmTime, or
// when ctx ends.
func (p *Peer) awaitOthers(ctx context.Context, number uint64) {
	if number > 0 {
		began := time.Now()
		p.nodes.await(ctx, number, confirmTime)
		confirmSeconds.UpdateDuration(began)
	}
}
