package cluster

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"sluice/internal/pace"
)

// A pod that has missed changes fetches a snapshot: all entries of another pod's tables, one frame
// for each shard. This happens
//
//	when a pod starts
//	when it was cut off for longer than changes are kept
//	when it lacks changes of a pod that has died: the others announce which ones they have, when
//	that pod goes and to each pod that connects later
//	every 10 minutes, so that the mechanism is always in use

const (
	// searchTime is how long a new pod looks for one that is ready: 5 s. If it finds none, it is
	// the first.
	searchTime = 5 * time.Second
	// startTime is how long after its start a pod becomes ready even without a snapshot: 15 s.
	startTime = 15 * time.Second
	// repairEvery is how often a pod fetches a snapshot even if it has missed nothing: 10 minutes.
	repairEvery = 10 * time.Minute
	// repairDelay is the pause before a pod fetches a snapshot for any other reason: 2 s. Often
	// several pods stop at the same time.
	repairDelay = 2 * time.Second
	// If another pod's memory reaches further back than ours by more than olderBy, 1 minute, its
	// snapshot is fetched. Younger entries arrive as changes.
	olderBy = time.Minute
	// snapshotTime bounds the transfer of a snapshot: 1 minute.
	snapshotTime = time.Minute
)

// A repair is a snapshot that has to be fetched.
type repair struct {
	cause string // a label in metrics: start, older, gap, gone or interval
	from  *node  // nil: any pod that is ready
	// With cause gone, the repair is for changes of this pod up to last. Another repair may bring
	// them first.
	gone *node
	last uint64
}

// isLacking reports whether r is for changes of a pod that has gone, and these are still missing.
func (r repair) isLacking() bool { return r.gone != nil && r.gone.applied.Load() < r.last }

// repairs are the snapshots still to be fetched.
type repairs struct {
	more chan struct{} // receives when a repair is added

	mu      sync.Mutex // guards waiting
	waiting []repair
}

func (r *repairs) add(new repair) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !slices.Contains(r.waiting, new) {
		r.waiting = append(r.waiting, new)
	}
	notify(r.more)
}

func (r *repairs) takeAll() []repair {
	r.mu.Lock()
	defer r.mu.Unlock()
	all := r.waiting
	r.waiting = nil
	return all
}

// podCame notes the first stream to another pod. If that pod's memory reaches further back, a
// snapshot is fetched: DNS may not have listed the pod when this one started.
func (p *Peer) podCame(n *node, c card) {
	p.log.Info("another pod is there", "pod", n.name, "version", c.version, "state", c.state)
	if c.state == Ready && time.Duration(c.reach)*tick > p.Remembers()+olderBy {
		p.repairs.add(repair{cause: "older", from: n})
	}
}

// podLeft notes that a stream has ended. If it was the last one to its pod, we tell the other pods
// which changes of that pod we have: its last ones may have reached only some pods.
func (p *Peer) podLeft(s *stream) {
	if !p.nodes.leave(s) {
		return
	}
	if p.Ready() != errDraining { // otherwise this pod is leaving
		p.log.Info("another pod has gone", "pod", s.node.name)
	}
	for _, c := range p.nodes.others(nil) {
		if c.stream != nil {
			c.stream.outbox.schedule(func(d *due) { d.have = true })
		}
	}
}

// compare handles a HAVE frame, in which a pod lists the changes it has of pods that have gone. If
// this pod has fewer, a snapshot is fetched.
func (p *Peer) compare(from *node, body []byte) error {
	for len(body) > 0 {
		_, record, rest, err := cutRecord(body)
		if err != nil {
			return err
		}
		h, err := readProgress(record)
		if err != nil {
			return err
		}
		if n := p.nodes.subject(h); n != nil && n.applied.Load() < h.last {
			p.repairs.add(repair{cause: "gone", from: from, gone: n, last: h.last})
		}
		body = rest
	}
	return nil
}

// stayCurrent makes this pod ready, and then fetches snapshots when they are due, until ctx
// ends.
func (p *Peer) stayCurrent(ctx context.Context, list membership) {
	p.catchUp(ctx)
	if ctx.Err() != nil {
		return
	}
	p.setState(Ready)
	list.announce(p.card())
	for {
		interval := time.NewTimer(pace.Jitter(repairEvery)) // not all at once
		select {
		case <-ctx.Done():
		case <-interval.C:
			p.repairs.add(repair{cause: "interval"})
		case <-p.repairs.more:
			pace.Sleep(ctx, pace.Jitter(repairDelay))
		}
		interval.Stop()
		if ctx.Err() != nil {
			return
		}
		p.awaitBacklog(ctx)
		for _, r := range p.repairs.takeAll() {
			if r.gone == nil || r.isLacking() {
				p.repair(ctx, r)
			}
		}
	}
}

// catchUp fetches the entries that other pods have. It waits first for streams to all of them,
// which bring their latest changes, and then for a snapshot: in this order, no change is lost in
// between. The first pod finds no snapshot.
func (p *Peer) catchUp(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, startTime)
	defer cancel()
	enough := time.After(p.searchTime)
	searched := false
	for {
		news, complete, ready := p.nodes.survey()
		if ready && (complete || searched) && p.repair(ctx, repair{cause: "start"}) {
			// Its sender may lack the last changes of a dead pod. They cannot wait for repairDelay: once this pod
			// is ready, the only one that has them may be replaced. All other repairs have become unnecessary.
			for _, r := range p.repairs.takeAll() {
				if r.isLacking() && !p.repair(ctx, r) {
					p.repairs.add(r)
				}
			}
			return
		}
		if !ready && searched {
			return
		}
		select {
		case <-news:
		case <-enough:
			searched = true
		case <-ctx.Done():
			p.repairs.add(repair{cause: "start"})
			return
		}
	}
}

// awaitBacklog returns when this pod has the changes that others made before it connected to them,
// or after 5 s. Changes are added to our counts exactly, while merging a snapshot keeps only the
// greater of two counts.
func (p *Peer) awaitBacklog(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, searchTime)
	defer cancel()
	for {
		news, complete, _ := p.nodes.survey()
		if complete {
			return
		}
		select {
		case <-news:
		case <-ctx.Done():
			return
		}
	}
}

// repair fetches a snapshot, and reports whether all of it has arrived.
func (p *Peer) repair(ctx context.Context, r repair) bool {
	ctx, cancel := context.WithTimeout(ctx, snapshotTime)
	defer cancel()
	from := p.nodes.sources(r.from)
	if r.from != nil {
		from = append(from, p.nodes.sources(nil)...) // in case it has gone, too
	}
	for _, c := range from {
		if c.stream.fetch(ctx) == nil {
			snapshots(r.cause).Inc()
			return true
		}
	}
	return false
}

var errNoSnapshot = errors.New("the stream ended before the snapshot did")

// fetch requests a snapshot, and returns when all of it has been merged into our tables.
func (s *stream) fetch(ctx context.Context) error {
	select {
	case <-s.fetched: // drop the signal of an earlier snapshot that came too late
	default:
	}
	s.outbox.schedule(func(d *due) { d.ask = true })
	select {
	case <-s.fetched:
		return nil
	case <-s.outbox.ended:
		return errNoSnapshot
	case <-ctx.Done():
		return ctx.Err()
	}
}

// mergeSnapshot merges one frame of a snapshot.
func (s *stream) mergeSnapshot(f frame) error {
	a := arrival{now: s.peer.clock.moment(), snapshot: true}
	a.written = a.now
	for b := f.body; len(b) > 0; {
		k, body, rest, err := cutRecord(b)
		switch {
		case err != nil:
		case k == haveKind:
			var h progress
			if h, err = readProgress(body); err == nil {
				s.peer.nodes.advance(h)
			}
		default:
			_, err = s.peer.tables.merge(b, a)
		}
		if err != nil {
			return err
		}
		b = rest
	}
	if f.flags&lastFlag != 0 {
		s.peer.extendReach(s.node)
		notify(s.fetched)
	}
	return nil
}
