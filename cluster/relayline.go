package cluster

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"sluice/internal/pace"
)

const (
	// relayPatience is the number of failures in a row, while Redis answers other requests, after
	// which the relay reports a fault of its own: 4.
	relayPatience = 4
	// maxPublished is about the most data in one pipeline: 1 MiB, or 10 MiB/s if Redis is 100 ms away.
	maxPublished = 1 << 20
)

var errNotHeard = errors.New("this pod does not get what it publishes")

// run subscribes and publishes, again after each failure, until ctx ends.
func (r *relay) run(ctx context.Context) {
	e, failures := engineOf(r.peer), 0
	for first := true; ctx.Err() == nil; first = false {
		served, err := r.connect(ctx, first)
		failures++
		if served || e.client.Load() == nil {
			failures = 0
		}
		pause := engineRetry
		if failures >= relayPatience && ctx.Err() == nil {
			engineErrors.Inc()
			e.noCalls.raiseError(err)
			r.mu.Lock()
			r.endSearch()
			r.mu.Unlock()
			pause = relayBeat
		}
		pace.Sleep(ctx, pace.Jitter(pause))
	}
}

// connect opens connections to Redis, and uses them until one fails or ctx ends. served reports
// whether they had worked before that.
func (r *relay) connect(ctx context.Context, first bool) (served bool, err error) {
	client, err := engineOf(r.peer).connector.openLine(ctx)
	if err != nil {
		return false, err
	}
	defer client.Close()
	defer closeLate(ctx, client)()
	sub, err := subscribe(ctx, client, r.channels, r.peer.name)
	if err != nil {
		return false, err
	}
	engineOf(r.peer).noCalls.clear(0)
	r.begin(first, engineOf(r.peer).connector.isSharded())
	search := time.AfterFunc(callTime, func() { // a subscriber may hang, or have another secret
		r.mu.Lock()
		defer r.mu.Unlock()
		r.endSearch()
	})
	line, cut := context.WithCancelCause(context.Background())
	var reading sync.WaitGroup
	reading.Go(func() { cut(readPackets(line, r, sub)) })
	err = writePackets(ctx, line, r, client)
	cut(err)
	search.Stop()
	_ = sub.Close() // it ends read
	reading.Wait()
	r.end()
	return true, err
}

// subscribe subscribes to the channels of a pod, and tests that it can be reached there.
func subscribe(ctx context.Context, client *redis.Client, c channels, name string) (*redis.PubSub, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*connectTime) // there are two connections
	defer cancel()
	sub := client.Subscribe(ctx)
	stop := context.AfterFunc(ctx, func() { _ = sub.Close() }) // nothing else interrupts it
	defer stop()
	err := sub.Subscribe(ctx, c.all, c.of(name))
	if err == nil {
		_, err = sub.ReceiveTimeout(ctx, connectTime)
	}
	if err == nil {
		_, err = checkLine(ctx, client, c.of(name))
	}
	if err != nil {
		_ = sub.Close() // the first error counts
		return nil, err
	}
	return sub, nil
}

// checkLine returns an error unless client publishes on the server on which this pod listens, and
// that is the primary. After a fail-over, either connection may stay with the former primary. down
// is the reply of a node that finds its Cluster down, or nil: it still passes on what is published.
func checkLine(ctx context.Context, client *redis.Client, own string) (down, err error) {
	ctx, cancel := context.WithTimeout(ctx, connectTime)
	defer cancel()
	pipe := client.Pipeline()
	heard := pipe.Publish(ctx, own, "")
	probe := pipe.Del(ctx, checkKey) // a write that changes nothing
	if err = connectionError(pipe.Exec(ctx)); hasCode(err, "CLUSTERDOWN") {
		down, err = err, nil
	}
	if err := cmp.Or(err, heard.Err()); err != nil {
		return nil, err
	}
	if err := probe.Err(); err != nil && strings.Contains(err.Error(), "READONLY ") {
		return nil, err
	}
	if heard.Val() == 0 {
		return nil, errNotHeard
	}
	return down, nil
}

// hearsAll reports whether there are other pods, and all are reachable.
func (r *relay) hearsAll() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	all := r.roster.members()
	return len(all) > 0 && !slices.ContainsFunc(all, func(m Member) bool { return m.State == Unreachable })
}

// begin starts the search for the other pods on a new connection. After a failure the number of
// subscribers says nothing, as others may still be connecting. Nor does it in a Cluster, where a
// node counts only its own. The search then takes its full time.
func (r *relay) begin(first, sharded bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.connected, r.sharded, r.listeners = true, sharded, -1
	if !first || sharded {
		r.listeners = math.MaxInt
	}
	r.enqueue(&packet{kind: helloPacket, flags: askBit})
}

// end gives up all that depends on a connection, and waits for the handlers of calls.
func (r *relay) end() {
	r.mu.Lock()
	r.connected, r.sure, r.queue = false, false, nil
	for _, n := range r.roster.pods {
		n.cutOff = true
		r.dropCalls(n.name)
	}
	r.mu.Unlock()
	r.answers.Wait()
}

// readPackets handles what is published for this pod, until the connection fails. Its own beats keep a
// working connection from being silent.
func readPackets(ctx context.Context, r *relay, sub *redis.PubSub) error {
	for {
		got, err := sub.ReceiveTimeout(ctx, unreachableBeats*relayBeat)
		if err != nil {
			return err
		}
		if m, is := got.(*redis.Message); is {
			r.receive(ctx, m.Payload)
		}
	}
}

// writePackets publishes the queue and the beats until line ends or that fails. When ctx ends, it tells
// the others that this pod leaves.
func writePackets(ctx, line context.Context, r *relay, client *redis.Client) (err error) {
	beat := time.NewTicker(relayBeat)
	defer beat.Stop()
	for err == nil {
		select {
		case <-r.wake:
			_, err = publishPackets(r, client)
		case <-beat.C:
			r.announce(beatBit)
			var down error
			if down, err = checkLine(line, client, r.channels.of(r.peer.name)); down != nil && !r.hearsAll() {
				err = down // this node may be cut off from the others: try another
			}
		case <-line.Done():
			return context.Cause(line)
		case <-ctx.Done():
			r.announce(byeBit)
			for more := true; more && err == nil; {
				more, err = publishPackets(r, client)
			}
			return ctx.Err()
		}
	}
	return err
}

// publishPackets sends the first packets of the queue. more reports that others are left.
func publishPackets(r *relay, client *redis.Client) (more bool, err error) {
	packets, more := r.dequeue()
	ctx, cancel := context.WithTimeout(context.Background(), connectTime)
	defer cancel()
	pipe := client.Pipeline()
	heard := make([]*redis.IntCmd, len(packets))
	for i, p := range packets {
		if p.kind == helloPacket {
			p.card = r.peer.card()
		}
		heard[i] = pipe.Publish(ctx, r.channels.of(p.to), r.channels.seal(p))
	}
	if _, err := pipe.Exec(ctx); err != nil {
		return false, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for i, p := range packets {
		n := r.roster.pods[p.to]
		switch {
		case p.to == "" && r.listeners < 0:
			r.listeners = max(int(heard[i].Val())-1, 0)
			r.checkSearch()
		case n != nil && !r.sharded && heard[i].Val() == 0 && n.number == p.echo: // nobody need wait for a dead pod
			n.cutOff = true
			r.dropCalls(n.name)
		}
	}
	return more, nil
}

// dequeue takes the packets for one pipeline from the queue, and numbers them.
func (r *relay) dequeue() (packets []*packet, more bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for size := 0; len(r.queue) > 0 && size < maxPublished; {
		p := r.queue[0]
		r.queue[0], r.queue = nil, r.queue[1:]
		r.number++
		p.from, p.number = r.peer.name, r.number
		packets, size = append(packets, p), size+len(p.data)
	}
	if len(r.queue) > 0 {
		notify(r.wake)
	}
	return packets, len(r.queue) > 0
}
