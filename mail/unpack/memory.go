package unpack

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// maxWait is the longest time that one message may wait for memory in total: 10 s.
// Clients wait much longer for a reply to the end of data.
const maxWait = 10 * time.Second

// Memory limits the memory of all messages together. When it runs short, the
// network that holds least is served first, so that a flood from one network
// does not keep others waiting. If messages wait for each other's memory, the
// one that holds most goes on, and others are refused to make room for it.
type Memory struct {
	limit atomic.Int64 // changed under mu
	mu    sync.Mutex   // guards the fields below
	held  int64
	nets  map[string]*share // networks that hold memory or wait for it
	queue []*waiter         // in order of arrival
}

// A share counts the bytes that one network holds, and its requests that are waiting.
type share struct {
	held    int64
	waiters int
}

// A waiter waits for n bytes.
type waiter struct {
	net    string
	n      int64
	held   int64 // what its message holds meanwhile
	share  *share
	hasWon bool      // others were refused to make room for it
	ready  chan bool // receives whether it has got the bytes
}

// NewMemory returns a Memory of limit bytes.
func NewMemory(limit int64) *Memory {
	m := &Memory{nets: make(map[string]*share)}
	m.SetLimit(limit)
	return m
}

// SetLimit changes the limit. Memory that is already held may exceed it until
// it is released.
func (m *Memory) SetLimit(limit int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.limit.Store(limit)
	m.serve()
}

// Held returns the number of bytes in use, for a metric.
func (m *Memory) Held() int64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.held
}

// take takes n bytes for a message that already has held bytes, and waits no longer than wait. It
// returns the time that it waited, and whether it got the bytes.
func (m *Memory) take(net string, n, held int64, wait time.Duration) (time.Duration, bool) {
	m.mu.Lock()
	if n > m.limit.Load() {
		m.mu.Unlock()
		return 0, false
	}
	s := m.nets[net]
	if s == nil {
		s = &share{}
		m.nets[net] = s
	}
	s.waiters++
	w := &waiter{net: net, n: n, held: held, share: s, ready: make(chan bool, 1)}
	m.queue = append(m.queue, w)
	m.serve()
	m.mu.Unlock()

	select {
	case ok := <-w.ready:
		return 0, ok
	default:
	}
	start := time.Now()
	timer := time.NewTimer(wait)
	defer timer.Stop()
	select {
	case ok := <-w.ready:
		return time.Since(start), ok
	case <-timer.C:
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	i := slices.Index(m.queue, w)
	if i < 0 {
		return time.Since(start), <-w.ready // answered just after the timer ended
	}
	m.dequeue(i)
	m.forget(net, s)
	m.serve() // smaller requests may have waited behind this one
	return time.Since(start), false
}

// give releases n bytes that a network holds.
func (m *Memory) give(net string, n int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	s := m.nets[net]
	m.held -= n
	s.held -= n
	m.forget(net, s)
	m.serve()
}

func (m *Memory) dequeue(i int) {
	m.queue[i].share.waiters--
	m.queue = slices.Delete(m.queue, i, i+1)
}

// forget removes a network that neither holds memory nor waits for it.
func (m *Memory) forget(net string, s *share) {
	if s.held == 0 && s.waiters == 0 {
		delete(m.nets, net)
	}
}

// serve gives memory to waiters: first to the network that holds least, then in
// order of arrival. If the first of them needs more than is free, the others
// wait too: otherwise it might never be served.
func (m *Memory) serve() {
	for len(m.queue) > 0 {
		least := -1
		for i, w := range m.queue {
			if w.n <= m.limit.Load() && (least < 0 || w.share.held < m.queue[least].share.held) {
				least = i // w.n may exceed a limit that was lowered
			}
		}
		if least < 0 {
			return
		}
		winner := m.findWinner(m.queue[least])
		w := cmp.Or(winner, m.queue[least])
		if w.n > m.limit.Load()-m.held {
			if w == winner {
				w.hasWon = true
				m.refuseRival(w) // its message releases memory, which calls serve again
			}
			return
		}
		m.held += w.n
		w.share.held += w.n
		m.dequeue(slices.Index(m.queue, w))
		w.ready <- true
	}
}

// findWinner returns the waiter that holds most, if the waiters block each other and the others
// hold enough for it. Otherwise it returns nil, and next keeps its turn.
func (m *Memory) findWinner(next *waiter) *waiter {
	var blocked int64
	for _, w := range m.queue {
		blocked += w.held
	}
	limit := m.limit.Load()
	free := limit - m.held
	// Half of the limit counts as stuck, too, since the rest may belong to slow senders.
	isStuck := next.n > free && blocked > min(limit-next.n, limit/2)
	w := slices.MaxFunc(m.queue, func(a, b *waiter) int { return cmp.Compare(a.held, b.held) })
	if (isStuck || w.hasWon) && w.n <= free+blocked-w.held {
		return w
	}
	return nil
}

// refuseRival refuses one other waiter that holds memory: the largest of the network that holds most.
func (m *Memory) refuseRival(winner *waiter) {
	rivals := slices.DeleteFunc(slices.Clone(m.queue), func(w *waiter) bool { return w == winner || w.held == 0 })
	w := slices.MaxFunc(rivals, func(a, b *waiter) int {
		return cmp.Or(cmp.Compare(a.share.held, b.share.held), cmp.Compare(a.held, b.held))
	})
	m.dequeue(slices.Index(m.queue, w))
	w.ready <- false
}
