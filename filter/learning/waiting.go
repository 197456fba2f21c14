package learning

import (
	"slices"
	"sync"
)

// A waiter is a recent message, which a report or its sender's standing may yet label.
type waiter struct {
	example
	// harmless: it is good mail if its sender becomes known. Only promote changes it.
	harmless bool
}

// A queue has waiters in the order of their arrival.
type queue struct {
	list    []*waiter
	dropped uint64 // so many came before list[0]
	octets  int64
}

func (q *queue) push(w *waiter) {
	q.list = append(q.list, w)
	q.octets += w.countOctets()
}

// trim drops the oldest waiters until the rest takes at most so many octets.
func (q *queue) trim(octets int64) {
	for len(q.list) > 0 && q.octets > octets {
		q.octets -= q.list[0].countOctets()
		q.list[0], q.list = nil, q.list[1:]
		q.dropped++
	}
}

// waiting has the latest messages of this pod. Its lock is the only one that mail takes, so nothing
// that takes long is done under it.
type waiting struct {
	mu                    sync.Mutex
	recent                queue
	fresh                 queue // those with a label, until the next round
	recentRoom, freshRoom int64
}

// add adds a message that has just ended.
func (w *waiting) add(x example, harmless bool) {
	recent := &waiter{x, harmless && x.Source == unlabelled}
	var fresh *waiter
	if x.Source != unlabelled {
		fresh = &waiter{example: x}
	}
	if x.Source == byStanding { // a user's report on it teaches no spam, so strangers' mail gets the room
		recent.features = features{}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.recent.push(recent)
	w.recent.trim(w.recentRoom)
	if fresh != nil {
		w.fresh.push(fresh)
		w.fresh.trim(w.freshRoom)
	}
}

// inherit adds the messages of the process that this one replaces.
func (w *waiting) inherit(x *example, harmless bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.recent.push(&waiter{*x, harmless})
	w.recent.trim(w.recentRoom)
}

// addFresh adds an example that has got its label after its outcome.
func (w *waiting) addFresh(x example) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.fresh.push(&waiter{example: x})
	w.fresh.trim(w.freshRoom)
}

func (w *waiting) setRoom(recent, fresh int64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.recentRoom, w.freshRoom = recent, fresh
	w.recent.trim(recent)
	w.fresh.trim(fresh)
}

// takeFresh removes and returns the examples that were labelled since the last call.
func (w *waiting) takeFresh() (all []*example) {
	w.mu.Lock()
	list := w.fresh.list
	w.fresh = queue{}
	w.mu.Unlock()
	for _, one := range list {
		all = append(all, &one.example)
	}
	return all
}

// listLatest returns up to most of the latest messages, the oldest first, and how many came before them.
func (w *waiting) listLatest(most int) (list []*waiter, before uint64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	skipped := max(0, len(w.recent.list)-most)
	return slices.Clone(w.recent.list[skipped:]), w.recent.dropped + uint64(skipped)
}
