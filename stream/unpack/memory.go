package unpack

import (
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
// does not keep others waiting.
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
	net   string
	n     int64
	share *share
	ready chan struct{} // closed when it has them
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

// take takes n bytes for a network, and waits for them no longer than wait. It
// returns the time that it waited, and whether it got the bytes.
func (m *Memory) take(net string, n int64, wait time.Duration) (time.Duration, bool) {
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
	w := &waiter{net: net, n: n, share: s, ready: make(chan struct{})}
	m.queue = append(m.queue, w)
	m.serve()
	m.mu.Unlock()

	select {
	case <-w.ready:
		return 0, true
	default:
	}
	start := time.Now()
	timer := time.NewTimer(wait)
	defer timer.Stop()
	select {
	case <-w.ready:
		return time.Since(start), true
	case <-timer.C:
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	i := slices.Index(m.queue, w)
	if i < 0 {
		return time.Since(start), true // served just after the timer ended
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
		if least < 0 || m.queue[least].n > m.limit.Load()-m.held {
			return
		}
		w := m.queue[least]
		m.held += w.n
		w.share.held += w.n
		m.dequeue(least)
		close(w.ready)
	}
}
