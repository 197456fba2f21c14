package cluster

import (
	"context"
	"slices"
	"sync"
	"time"
)

// A relay connects pods that have Redis but no Peers: they find and call each other by publish and
// subscribe, so nothing of it is stored. Each pod subscribes to the channel to all and to its own.
//
// A pod publishes a hello to all when it has connected, and at each beat. A pod that does not know
// the sender greets it on its own channel and is greeted back. Only such a hello makes a member: it
// cannot be a recording. From then on, each packet of that pod must have a higher number.
type relay struct {
	peer     *Peer
	channels channels

	wake    chan struct{} // receives when queue has grown
	answers sync.WaitGroup

	mu        sync.Mutex // guards the rest
	running   bool
	connected bool
	sharded   bool      // to a node of a Cluster
	queue     []*packet // to be published
	number    uint64    // of the last packet that left the queue
	ownBeat   uint64    // number of the last beat that came back
	roster    roster
	listeners int           // how many pods end the search by answering; -1: not known yet
	searched  chan struct{} // closed when they have answered, or cannot
	sure      bool          // this connection's search is over
	rejoined  chan struct{} // see Peer.Rejoined
	warned    time.Time     // of a foreign packet
	relayCalls
}

// maxQueued is the largest number of packets that wait to be published: 16384. They share their
// data with the calls and answers that they are part of.
const maxQueued = 16384

func newRelay(p *Peer, database int) *relay {
	return &relay{
		peer: p, channels: newChannels(database, p.config.Secrets), wake: make(chan struct{}, 1),
		roster: roster{pods: map[string]*relayPod{}}, rejoined: make(chan struct{}),
		relayCalls: relayCalls{open: map[transferKey]chan<- []byte{}, sending: map[transferKey]*transfer{}},
	}
}

// Unknown is the Name of the member that Call yields, without an answer, while Redis is the only
// way to other pods, does not work, and none of them is known: this pod may not be alone.
const Unknown = "any other pod"

// Rejoined returns a channel that is closed when this pod next reaches a pod through Redis after
// calls between them may have been lost. Who keeps data equal by calls should compare it then. The
// channel is nil without Redis, and with Peers.
func (p *Peer) Rejoined() <-chan struct{} {
	if p.relay == nil {
		return nil
	}
	p.relay.mu.Lock()
	defer p.relay.mu.Unlock()
	return p.relay.rejoined
}

// runRelay takes part in the cluster through Redis, until ctx ends.
func (p *Peer) runRelay(ctx context.Context) {
	r, searched := p.relay, make(chan struct{})
	r.mu.Lock()
	r.running, r.searched = true, searched
	r.mu.Unlock()
	p.address.Store(new(redisAddress))
	p.state.CompareAndSwap(uint32(Draining), uint32(Ready)) // after a hand-over that has failed
	var running sync.WaitGroup
	running.Go(func() { r.run(ctx) })

	start, cancel := context.WithTimeout(ctx, p.searchTime)
	defer cancel()
	engineOf(p).await(start, p.searchTime)
	select {
	case <-searched:
	case <-start.Done():
	}
	if ctx.Err() == nil {
		p.setState(Ready)
	}
	<-ctx.Done()

	p.setState(Draining)
	running.Wait()
	p.address.Store(new(string))
	r.mu.Lock()
	defer r.mu.Unlock()
	r.running = false
}

// contacts returns the pods that are members through Redis. unsure reports that there may be more.
// r may be nil.
func (r *relay) contacts() (all []contact, unsure bool) {
	if r == nil {
		return nil, false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.running {
		return nil, false
	}
	for _, m := range r.roster.members() {
		all = append(all, contact{Member: m, relay: r})
	}
	return all, !r.sure
}

// expected implements Peer.Expected.
func (r *relay) expected() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	others := len(r.roster.members()) + r.roster.missing()
	if !r.running || others == 0 && !r.sure {
		return 0
	}
	return 1 + others
}

// announce sends this pod's card to all. r may be nil.
func (r *relay) announce(flags byte) {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.enqueue(&packet{kind: helloPacket, flags: flags})
}

// enqueue queues a packet, and reports whether it will be published. Call it with mu held.
func (r *relay) enqueue(p *packet) bool {
	if !r.connected || len(r.queue) >= maxQueued {
		return false
	}
	if n := r.roster.pods[p.to]; n != nil {
		p.echo = n.number
	}
	r.queue = append(r.queue, p)
	notify(r.wake)
	return true
}

// receive handles a text that was published on one of this pod's channels.
func (r *relay) receive(ctx context.Context, text string) {
	p, ok, foreign := r.channels.open(text)
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case foreign:
		r.warnOfForeign()
	case !ok, p.to != "" && p.to != r.peer.name:
	case p.from == r.peer.name:
		r.receiveOwn(&p)
	default:
		r.receiveOther(ctx, &p)
	}
}

// foreignEvery is the least time between two log lines about foreign packets: 1 hour.
const foreignEvery = time.Hour

func (r *relay) warnOfForeign() {
	if time.Since(r.warned) >= foreignEvery {
		r.warned = time.Now()
		r.peer.log.Warn("a pod has another cluster secret", "address", redisAddress,
			"remedy", "Give it the same secret; or, if it belongs to another installation, another database.")
	}
}

// receiveOwn lets time pass if p is a beat.
func (r *relay) receiveOwn(p *packet) {
	if p.kind != helloPacket || p.flags&beatBit == 0 || p.number <= r.ownBeat {
		return
	}
	r.ownBeat = p.number
	for _, n := range r.roster.beat() {
		r.peer.log.Info("another pod has gone", "pod", n.name)
	}
	r.grant() // drops transfers that are stuck
}

func (r *relay) receiveOther(ctx context.Context, p *packet) {
	n := r.roster.pods[p.from]
	wasMember, wasReachable := n != nil && r.roster.isMember(n), r.roster.isReachable(n)
	if n == nil && p.to == "" && p.flags&byeBit == 0 {
		r.enqueue(&packet{kind: helloPacket, flags: askBit, to: p.from, echo: p.number})
	}
	n = r.roster.admit(p, r.number)
	if n == nil {
		return
	}
	if n.left {
		if wasMember {
			r.peer.log.Info("another pod has gone", "pod", n.name)
		}
		r.dropCalls(n.name)
		return
	}
	if !wasMember {
		r.peer.log.Info("another pod is there", "pod", n.name, "version", n.card.version, "state", n.card.state)
	}
	asks := p.kind == helloPacket && p.flags&askBit != 0
	if asks {
		r.enqueue(&packet{kind: helloPacket, to: n.name})
	}
	if (asks || !wasReachable) && n.card.state != Starting { // a pod that starts has nothing of its own yet
		close(r.rejoined)
		r.rejoined = make(chan struct{})
	}
	if !r.sure {
		r.checkSearch()
	}
	switch p.kind {
	case piecePacket:
		r.receivePiece(ctx, n, p)
	case grantPacket:
		r.sendPieces(transferKey{n.name, p.id, p.flags&replyBit != 0}, p.offset)
	}
}

// checkSearch ends the search if all who listened to our first hello have answered.
func (r *relay) checkSearch() {
	answered := slices.DeleteFunc(r.roster.members(), func(m Member) bool { return m.State == Unreachable })
	if r.listeners >= 0 && len(answered) >= r.listeners {
		r.endSearch()
	}
}

// endSearch lets a starting pod become ready. Call it with mu held.
func (r *relay) endSearch() {
	r.sure = r.connected
	if r.searched != nil {
		close(r.searched)
		r.searched = nil
	}
}
