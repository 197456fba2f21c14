package cluster

import (
	"context"
	"slices"
	"time"
)

// confirmTime is how long the reply for a new triplet may wait for other pods to confirm it: 250
// ms, which no sender notices. Triplets do not wait for a slower pod again until it has caught up.
const confirmTime = 250 * time.Millisecond

// putTime is how long AwaitPuts waits, also for pods that were too slow before: 5 s. Changes can queue behind
// a snapshot for a second or more, and a note that comes too late costs a second copy of a message.
const putTime = 5 * time.Second

// A waiter waits until all pods have our changes up to a number.
type waiter struct {
	number  uint64
	patient bool // it also waits for pods that were too slow
	done    chan struct{}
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

// release wakes the waiters whose changes all nodes have confirmed. Only patient ones wait for nodes
// that were too slow. Call it with mu held.
func (a *nodes) release() {
	if len(a.waiters) == 0 {
		return
	}
	everybody, quick := ^uint64(0), ^uint64(0)
	for _, n := range a.byName {
		if len(n.streams) == 0 {
			continue
		}
		everybody = min(everybody, n.confirmed)
		if n.slowUntil == 0 {
			quick = min(quick, n.confirmed)
		}
	}
	a.waiters = slices.DeleteFunc(a.waiters, func(w *waiter) bool {
		done := w.number <= everybody || w.number <= quick && !w.patient
		if done {
			close(w.done)
		}
		return done
	})
}

// await returns when all nodes have our changes up to number, after limit, or when ctx ends. Nodes
// that have not confirmed the changes within limit are marked as too slow.
func (a *nodes) await(ctx context.Context, number uint64, limit time.Duration, patient bool) {
	w := &waiter{number, patient, make(chan struct{})}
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

// AwaitPuts returns when the other pods have what was Put here so far, after 5 s, or when ctx ends.
// With Redis it does not wait: a value is there once Get finds it.
func (p *Peer) AwaitPuts(ctx context.Context) {
	if p.engine == nil {
		p.awaitOthers(ctx, p.ring.lastNumber(), putTime, true)
	}
}

// awaitOthers returns when all other pods have the change with this number, after limit, or
// when ctx ends. Unless it is patient, it leaves out pods that were too slow.
func (p *Peer) awaitOthers(ctx context.Context, number uint64, limit time.Duration, patient bool) {
	if number > 0 {
		began := time.Now()
		p.nodes.await(ctx, number, limit, patient)
		confirmSeconds.UpdateDuration(began)
	}
}
