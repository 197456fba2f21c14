package quarantine

import (
	"cmp"
	"context"
	"slices"
	"time"

	"sluice/cluster/shard"
)

const (
	// sendersAtOnce is the largest number of digests that a pod has begun to send and not yet recorded:
	// 8. So many can come twice if the pod is killed.
	sendersAtOnce = 8
	// gatherTime is how long a digest that was sent waits for others, to be recorded with them: 100 ms.
	gatherTime = 100 * time.Millisecond
)

// A result says what became of a digest.
type result struct {
	keys     []uint64 // for the logbook
	sent     bool     // its server has taken it, or refused it for good
	deferred bool
	unread   bool // it waits for its register
}

// sendAll sends digests and records them. It stops if they cannot be recorded, or if the crew changes.
func (r *round) sendAll(ctx context.Context, digests []*digest) error {
	if len(digests) == 0 {
		return nil
	}
	lists := make([][]Held, len(digests))
	for i, g := range digests {
		lists[i] = g.held
	}
	r.warnOfReports(ctx, forRound, lists...)

	// A pod that stops finishes the digests that are on their way, or they would come twice.
	finishing, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(leaveTime, cancel) })()
	defer r.deleting.Wait() // before finishing ends

	err := r.keep(finishing, r.logbook.add(r.Now(), nil), true) // only to see that it works
	results := make(chan result, sendersAtOnce)
	var keys []uint64 // not yet in the logbook
	for running := 0; ; {
		if len(digests) > 0 && !slices.Equal(shard.Alive(r.Pods.Members()), r.crew) {
			r.leaves(yielded)
			digests = nil
		}
		for ; running < sendersAtOnce && len(digests) > 0 && err == nil && ctx.Err() == nil; running++ {
			go func(g *digest) { results <- r.send(finishing, g) }(digests[0])
			digests = digests[1:]
		}
		if running == 0 {
			break
		}
		sent := false
		for _, one := range gather(results, running) {
			running--
			keys, sent = append(keys, one.keys...), sent || one.sent
			if one.deferred {
				r.leaves(deferred)
			}
			r.waits = r.waits || one.unread
		}
		if sent {
			err, keys = cmp.Or(err, r.keep(finishing, r.logbook.add(r.Now(), keys), true)), nil
		}
	}
	if len(keys) > 0 {
		err = cmp.Or(err, r.keep(finishing, r.logbook.add(r.Now(), keys), true))
	}
	return err
}

// gather waits for a result, and returns it with those that follow within gatherTime, n at most.
func gather(results <-chan result, n int) []result {
	all := []result{<-results}
	timer := time.NewTimer(gatherTime)
	defer timer.Stop()
	for len(all) < n {
		select {
		case one := <-results:
			all = append(all, one)
		case <-timer.C:
			return all
		}
	}
	return all
}

// keep passes pages to the stores and, if they are new, to the other pods. It fails if there are stores
// and neither one of them nor another pod has the pages: a restart would then repeat digests.
func (r *round) keep(ctx context.Context, pages []page, isNew bool) error {
	shared := len(r.contacts.answering(r.Pods.Members())) > 0
	if isNew {
		shared = r.sendToPods(ctx, pages)
	}
	if r.storeless && shared {
		return nil // each digest would wait for the stores
	}
	err := r.sendToStores(ctx, pages)
	if err != nil && shared {
		r.storeless = true
		r.leaves(incomplete) // a later round stores them
		return nil
	}
	return err
}

// send delivers a digest, unless registers say that all its messages have been listed.
func (r *round) send(ctx context.Context, g *digest) (done result) {
	known, unread := r.told(ctx, g, r.since)
	if unread != nil && r.now.Sub(g.wantedSince()) < wholeWait {
		return result{deferred: true, unread: true} // the cluster reports the failure
	}
	g.held = slices.DeleteFunc(g.held, func(h Held) bool {
		if known.has(&h) && r.whole {
			done.keys = append(done.keys, h.key()) // its sender may try for longer than its first attempt is found
		}
		return known.has(&h)
	})
	if !g.hasRows() {
		done.keys = append(done.keys, g.listPassed()...)
		return done
	}
	var sent bool
	sent, done.deferred = r.deliverToReaders(ctx, g)
	if !sent {
		return done
	}
	if r.registers && unread == nil { // else the register would lose what it has
		r.tell(g, known, r.whole)
	}
	done.sent, done.keys = true, append(done.keys, g.key())
	for i := range g.held {
		done.keys = append(done.keys, g.held[i].key())
	}
	return done
}
