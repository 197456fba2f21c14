package cluster

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// nodeMemory is how long a pod that has gone is remembered, with the number of its last change that
// we have: 1 hour. If it comes back, only its changes after that number are applied.
const nodeMemory = time.Hour

// A node is what this pod knows of another one.
type node struct {
	name string

	applying sync.Mutex    // held while its changes are merged into our tables
	applied  atomic.Uint64 // number of its last change in our tables

	// Guarded by nodes.mu.
	card       card
	address    string    // of its memberlist; empty: not a member
	streams    []*stream // the newest last; rarely more than one
	confirmed  uint64    // number of our last change that it has
	slowUntil  uint64    // if not 0, only patient waiters wait for it before it has this change
	backlog    uint64    // number of its last change before the stream began; 0: we have it
	hadStream  bool      // it has been connected
	dialFailed bool      // the last attempt to dial it has failed
	seen       time.Time // when it was last connected or a member
}

// nodes are the other pods.
type nodes struct {
	self string
	last func() uint64 // returns the number of our last change

	mu       sync.Mutex // guards the rest
	byName   map[string]*node
	expected map[string]expectedPod // by address
	waiters  []*waiter
	news     chan struct{} // closed at the next change of any node
}

func newNodes(self string, last func() uint64) *nodes {
	return &nodes{self: self, last: last, byName: map[string]*node{}, expected: map[string]expectedPod{}, news: make(chan struct{})}
}

// node returns the node with this name, and adds it if it is new. Call it with mu held.
func (a *nodes) node(name string) *node {
	n := a.byName[name]
	if n == nil {
		n = &node{name: name, seen: time.Now()}
		a.byName[name] = n
	}
	return n
}

// join adds a stream to the node that sent HELLO on it, and reports whether it is the node's only
// one. If two pods have dialed each other, one stream is enough: the pod whose name comes first
// closes the older one.
func (a *nodes) join(s *stream, name string, last uint64, c card) (first bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	n := a.node(name)
	n.card, n.slowUntil, n.backlog, n.dialFailed = c, a.last(), last, false
	if a.self < name {
		for _, old := range n.streams {
			old.conn.Close()
		}
	}
	s.node, n.hadStream = n, true
	n.streams = append(n.streams, s)
	a.changed()
	return len(n.streams) == 1
}

// leave removes a stream that has ended, and reports whether it was the node's last one.
func (a *nodes) leave(s *stream) (last bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	n := s.node
	n.streams = slices.DeleteFunc(n.streams, func(other *stream) bool { return other == s })
	n.seen = time.Now()
	a.release()
	a.changed()
	return len(n.streams) == 0
}

func (a *nodes) update(n *node, c card) {
	a.mu.Lock()
	defer a.mu.Unlock()
	n.card = c
	a.changed()
}

// changed wakes those who wait for news. Call it with mu held.
func (a *nodes) changed() {
	close(a.news)
	a.news = make(chan struct{})
}

// wake makes all streams send new changes.
func (a *nodes) wake() {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, n := range a.byName {
		for _, s := range n.streams {
			notify(s.outbox.wake)
		}
	}
}

// scheduleHello makes all streams send this pod's card. Of two streams to one pod, either may be closed next.
func (a *nodes) scheduleHello() {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, n := range a.byName {
		for _, s := range n.streams {
			s.outbox.schedule(func(d *due) { d.hello = true })
		}
	}
}

// setMembers replaces the list of members, and forgets nodes that have long been gone.
func (a *nodes) setMembers(members []member) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, n := range a.byName {
		n.address = ""
	}
	for _, m := range members {
		n := a.node(m.name)
		n.address, n.seen = m.address, time.Now()
		a.expected[m.address] = expectedPod{last: n}
		if len(n.streams) == 0 && n.card.state != Draining { // only streams tell that a pod leaves
			n.card = m.card
		}
	}
	for name, n := range a.byName {
		if n.gone() > nodeMemory {
			delete(a.byName, name)
		}
	}
	a.changed()
}

// dialFailed notes that a node could not be reached.
func (a *nodes) dialFailed(name string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if n := a.byName[name]; n != nil {
		n.dialFailed = true
		a.changed()
	}
}

func (a *nodes) connected(name string) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	n := a.byName[name]
	return n != nil && len(n.streams) > 0
}

// applied notes that our tables have the changes of n up to last.
func (a *nodes) applied(n *node, last uint64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if n.backlog > 0 && last >= n.backlog {
		n.backlog = 0
		a.changed()
	}
}

// gone returns how long n has been away. Call it with nodes.mu held.
func (n *node) gone() time.Duration {
	if n.address != "" || len(n.streams) > 0 {
		return 0
	}
	return time.Since(n.seen)
}

// survey reports whether we have the backlogs of all members that can be reached (complete), and
// whether any member is ready. news is closed when that may have changed.
func (a *nodes) survey() (news <-chan struct{}, complete, ready bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	complete = true
	for _, n := range a.byName {
		there := n.address != "" || len(n.streams) > 0
		if len(n.streams) > 0 {
			complete = complete && n.backlog == 0
		} else if there {
			complete = complete && n.dialFailed
		}
		ready = ready || there && n.card.state == Ready
	}
	return a.news, complete, ready
}

// sources returns the nodes that can send a snapshot, in random order: only the given node, or if
// that is nil, all that are ready.
func (a *nodes) sources(only *node) []contact {
	a.mu.Lock()
	defer a.mu.Unlock()
	var found []contact
	for _, n := range a.byName { // a map's order is random
		if len(n.streams) > 0 && (n == only || only == nil && n.card.state == Ready) {
			found = append(found, n.contact())
		}
	}
	return found
}
