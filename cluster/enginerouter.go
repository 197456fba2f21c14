package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
)

// A router sends requests to a Redis Cluster. The library knows which primary has a key, and follows redirections, but
// its pipeline ends only when the slowest node has answered. So each shard gets a queue and pipelines of its own, and
// one that is down or slow holds up only its keys.
//
// The goroutine of engine.run owns the router. Each open pipeline has a further one.
type router struct {
	*engine
	cluster  *redis.ClusterClient
	ctx      context.Context        // ends with the router
	shards   map[string]*redisShard // by the name of the primary
	finished chan *pipeline
	open     int // pipelines

	counts    []*redis.MapStringStringCmd // of changes, by partition, as last read
	isPolling bool                        // the last poll has not been concluded
}

// A redisShard is the queue for one primary.
type redisShard struct {
	name    string
	key     string        // the last one that went to it; the library tells by it whether the primary was replaced
	waiting []*fragment   // while it is down, only writes
	probe   []redis.Cmder // its part of a poll, which is sent first
	open    *pipeline     // nil: none

	failure   error // why it is down; nil: it is not
	isFailed  bool  // a probe has confirmed that; a connection that was merely cut is no fault
	refusal   error // the error reply to its last probe
	roundTrip time.Duration
	slowPolls int // in a row
}

// isFaulty reports whether sessions go without the shard.
func (s *redisShard) isFaulty() bool { return s.failure != nil || s.slowPolls >= slowAfter }

// A fragment is the commands of a request that go to one shard.
type fragment struct {
	*request
	commands []redis.Cmder
}

// A pipeline is a probe, or some fragments, on their way to a shard.
type pipeline struct {
	shard     *redisShard
	probe     []redis.Cmder
	fragments []*fragment
	sent      time.Time

	took   time.Duration
	broken error
}

// errSkipped is the result of a session's command whose shard is down or slow.
var errSkipped = errors.New("its shard does not answer in time")

// serveCluster is serveServer for a Cluster. It fails only if all shards do.
func (e *engine) serveCluster(ctx context.Context, cluster *redis.ClusterClient) (served bool, err error) {
	own, cancel := context.WithCancel(context.Background())
	r := &router{engine: e, cluster: cluster, ctx: own, shards: map[string]*redisShard{}, finished: make(chan *pipeline)}
	for range clusterTags {
		r.counts = append(r.counts, redis.NewMapStringStringCmd(own))
	}
	e.router = r
	defer r.stop(cancel)
	if err := r.loadSlots(); err != nil {
		return false, err
	}
	defer e.followNodes(cluster)()
	look := time.NewTicker(pollEvery)
	defer look.Stop()
	r.poll()
	for ended := ctx.Done(); err == nil && (ended != nil || r.hasWork()); err = r.findOutage() {
		for _, s := range r.shards {
			r.send(s)
		}
		var requests <-chan *request // they wait until a shard has answered
		served = e.client.Load() != nil
		if served {
			requests = e.requests
		}
		select {
		case first := <-requests:
			r.followFailovers()
			for _, q := range e.batch(first) {
				r.route(q)
			}
		case p := <-r.finished:
			r.finish(p)
		case <-look.C:
			r.poll()
		case <-ended:
			ended = nil
		}
	}
	return served, cmp.Or(err, ctx.Err())
}

// loadSlots has the library ask which primary has which slots. From then on it tells that without waiting.
func (r *router) loadSlots() error {
	ctx, cancel := context.WithTimeout(r.ctx, connectTime)
	defer cancel()
	if _, err := r.cluster.MasterForKey(ctx, beganKey); !errors.Is(err, redis.ErrClusterTopologyUnhealthy) {
		return err
	}
	return nil
}

// stop ends the open pipelines, and keeps the writes that were not sent for the next connection.
func (r *router) stop(cancel func()) {
	r.client.Store(nil)
	r.downPartitions.Store(0)
	cancel()
	_ = r.cluster.Close() // it interrupts open requests
	for ; r.open > 0; r.open-- {
		r.settleAll(<-r.finished)
	}
	for _, s := range r.shards {
		r.fail(s, cmp.Or(s.failure, errNotConnected))
		r.unsent = append(r.unsent, s.waiting...)
	}
	r.router = nil
}

// hasWork reports whether requests are left that can be sent.
func (r *router) hasWork() bool {
	for _, s := range r.shards {
		if s.failure == nil && (len(s.waiting) > 0 || s.open != nil && s.open.probe == nil) {
			return true
		}
	}
	return len(r.requests) > 0 && r.client.Load() != nil
}

// findOutage returns an error if all shards are down.
func (r *router) findOutage() (err error) {
	for _, s := range r.shards {
		if !s.isFailed {
			return nil
		}
		err = s.failure
	}
	return err
}

// findPrimary returns the name of the primary that has a key.
func (r *router) findPrimary(key string) string {
	primary, err := r.cluster.MasterForKey(r.ctx, key)
	if err != nil { // the Cluster has marked it as failed, and the text names it after the slot
		_, name, _ := strings.Cut(err.Error(), " master ")
		return name
	}
	return primary.Options().Addr
}

func (r *router) findShard(key string) *redisShard {
	name := r.findPrimary(key)
	if r.shards[name] == nil {
		r.shards[name] = &redisShard{name: name}
	}
	r.shards[name].key = key
	return r.shards[name]
}

// keyOf returns the first key of a command. Each of ours has one in a Cluster.
func keyOf(c redis.Cmder) string {
	at := 1
	if c.Name() == "eval" {
		at = 3
	}
	key, _ := c.Args()[at].(string)
	return key
}

// split divides commands by their shards.
func (r *router) split(commands []redis.Cmder) map[*redisShard][]redis.Cmder {
	parts := map[*redisShard][]redis.Cmder{}
	for _, c := range commands {
		s := r.findShard(keyOf(c))
		parts[s] = append(parts[s], c)
	}
	return parts
}

// spareKeys is the number of keys that may stand in for one: 9, so that some shard that works has one.
const spareKeys = 9

// chooseKey returns key, or a stand-in for it if its shard is down or slow. r may be nil.
func (r *router) chooseKey(key string) string {
	chosen := key
	for n := 1; r != nil && n <= spareKeys && r.findShard(chosen).isFaulty(); n++ {
		chosen = key + strconv.Itoa(n)
	}
	return chosen
}

// route queues the commands of a request at their shards. One without commands waits for the earlier ones at all.
func (r *router) route(q *request) {
	if q.abandoned.Load() {
		return
	}
	pipe := r.cluster.Pipeline()
	q.queue(pipe)
	parts := r.split(pipe.Cmds())
	if len(parts) == 0 {
		for _, s := range r.shards {
			parts[s] = nil
		}
	}
	q.pending = len(parts)
	for s, commands := range parts {
		r.admit(s, &fragment{q, commands})
	}
}

// admit queues a fragment, or settles it if its caller should not wait for the shard.
func (r *router) admit(s *redisShard, f *fragment) {
	switch {
	case f.isBrief && (s.isFaulty() || s.open != nil && time.Since(s.open.sent) > r.wait):
		if s.failure == nil {
			engineLate.Inc()
		}
		for _, c := range f.commands {
			c.SetErr(errSkipped)
		}
		f.isSkipped = true
		f.settle(nil)
	case f.done != nil && s.failure != nil:
		f.settle(s.failure)
	case len(s.waiting) >= maxRequests:
		f.settle(errQueueFull)
	default:
		s.waiting = append(s.waiting, f)
	}
}

// settle notes the result of a fragment, and ends its request with the last.
func (f *fragment) settle(err error) {
	f.failure = cmp.Or(f.failure, err)
	f.pending--
	if f.pending == 0 {
		f.end(f.failure)
	}
}

// reroute queues fragments at the shards that have their keys now.
func (r *router) reroute(all []*fragment) {
	for _, f := range all {
		parts := r.split(f.commands)
		f.pending += len(parts)
		for s, commands := range parts {
			r.admit(s, &fragment{f.request, commands})
		}
		f.settle(nil)
	}
}

// followFailovers forgets the shards that are down and have been replaced. Their writes go before any newer ones.
func (r *router) followFailovers() {
	for name, s := range r.shards {
		if s.failure != nil && r.findPrimary(s.key) != name {
			r.forget(s)
		}
	}
}

func (r *router) forget(s *redisShard) {
	waiting := s.waiting
	s.waiting = nil
	delete(r.shards, s.name)
	r.reroute(waiting)
}

// send opens the next pipeline to a shard, if it has none and there is something to send.
func (r *router) send(s *redisShard) {
	if s.open != nil || s.probe == nil && (s.failure != nil || len(s.waiting) == 0) {
		return
	}
	p, pipe, limit := &pipeline{shard: s, probe: s.probe, sent: time.Now()}, r.cluster.Pipeline(), requestTime
	s.open, s.probe = p, nil
	if p.probe == nil {
		n := min(len(s.waiting), maxBatch)
		p.fragments = slices.DeleteFunc(slices.Clone(s.waiting[:n]), func(f *fragment) bool { return f.abandoned.Load() })
		s.waiting = slices.Delete(s.waiting, 0, n)
	}
	_ = pipe.BatchProcess(r.ctx, p.probe...) // it only queues
	for _, f := range p.fragments {
		_ = pipe.BatchProcess(r.ctx, f.commands...)
	}
	if s.roundTrip == 0 {
		limit = connectTime
	}
	r.open++
	go func() {
		ctx, cancel := context.WithTimeout(r.ctx, limit)
		defer cancel()
		p.broken = connectionError(execute(ctx, r.cluster, pipe))
		p.took = time.Since(p.sent)
		r.finished <- p
	}()
}

// finish takes the result of a pipeline.
func (r *router) finish(p *pipeline) {
	s := p.shard
	s.open, r.open = nil, r.open-1
	r.settleAll(p)
	if p.probe != nil {
		r.noteProbed(p)
	} else if p.broken != nil {
		r.fail(s, p.broken)
		s.probe = []redis.Cmder{r.cluster.Pipeline().PTTL(r.ctx, s.key)}
	}
	for _, s := range r.shards {
		if !s.isFaulty() && s.isProbing() {
			return
		}
	}
	r.concludePoll()
}

func (s *redisShard) isProbing() bool { return s.probe != nil || s.open != nil && s.open.probe != nil }

func (r *router) settleAll(p *pipeline) {
	for _, f := range p.fragments {
		f.settle(r.judgeReplies(f.commands, p.broken))
	}
}

// fail marks a shard as down. Only writes go on waiting for it.
func (r *router) fail(s *redisShard, err error) {
	waiting := s.waiting
	s.failure, s.waiting = err, nil
	for _, f := range waiting {
		r.admit(s, f)
	}
}

// poll is engine.poll for a Cluster. Each shard gets its part as a probe, unless it still has the last one.
func (r *router) poll() {
	r.concludePoll()
	r.isPolling = true
	r.followFailovers()
	pipe := r.cluster.Pipeline()
	queuePoll(r.ctx, pipe, clusterTags)
	parts := r.split(pipe.Cmds())
	for name, s := range r.shards {
		switch {
		case s.isProbing():
		case parts[s] != nil:
			s.probe = parts[s]
		case r.findPrimary(s.key) == name: // there are more shards than partitions
			s.probe = []redis.Cmder{pipe.PTTL(r.ctx, s.key)}
		case s.open == nil:
			r.forget(s)
		}
	}
}

// noteProbed takes the answers to a probe. A shard that cannot even be read is down.
func (r *router) noteProbed(p *pipeline) {
	s, err := p.shard, p.broken
	s.refusal = firstRefusal(p.probe)
	if !slices.ContainsFunc(p.probe, func(c redis.Cmder) bool { return !isRefusal(c.Err()) }) {
		err = cmp.Or(err, s.refusal)
	}
	if err != nil {
		if !s.isFailed && r.client.Load() != nil {
			engineFailures.Inc()
		}
		s.isFailed, s.refusal = true, nil
		r.fail(s, err)
		r.cluster.ReloadState(r.ctx) // after a timeout the library would go on asking a primary that was replaced
		return
	}
	s.failure, s.isFailed, s.roundTrip = nil, false, p.took
	s.slowPolls++
	if p.took <= r.wait {
		s.slowPolls = 0
	}
	for _, c := range p.probe {
		if c.Err() != nil {
			continue
		}
		if counts, is := c.(*redis.MapStringStringCmd); is {
			r.counts[slices.Index(clusterTags, strings.TrimPrefix(keyOf(c), changesKey))] = counts
		} else if left, is := c.(*redis.DurationCmd); is && keyOf(c) == beganKey {
			r.noteAge(left.Val())
		}
	}
}

// concludePoll acts on the answers to the last poll, once. It does not wait for shards that are down or slow.
func (r *router) concludePoll() {
	if !r.isPolling {
		return
	}
	r.isPolling = false
	var quickest time.Duration
	var refusal error
	for _, s := range r.shards {
		if s.failure == nil && s.roundTrip > 0 {
			quickest, refusal = min(s.roundTrip, cmp.Or(quickest, s.roundTrip)), cmp.Or(refusal, s.refusal)
		}
	}
	if quickest == 0 {
		return
	}
	r.notePartitions()
	if r.client.Load() != nil {
		r.noteRoundTrip(quickest)
	} else { // the time includes connecting
		r.reroute(r.unsent)
		r.unsent = nil
		r.publish(r.cluster)
	}
	r.noteProbe(refusal)
	r.noteChanges(joinChanges(r.counts))
	r.noteShards()
}

// notePartitions notes which partitions cannot be read, and has registers read anew if that changes.
func (r *router) notePartitions() {
	var down uint32
	for i, tag := range clusterTags {
		if s := r.shards[r.findPrimary(changesKey+tag)]; s != nil && s.failure != nil {
			down |= 1 << i
		}
	}
	if r.downPartitions.Swap(down) != down {
		r.watch.notifyAll()
	}
}

// noteShards raises or clears the alarm for single shards.
func (r *router) noteShards() {
	for _, name := range slices.Sorted(maps.Keys(r.shards)) {
		switch s := r.shards[name]; {
		case s.isFailed && isRefusal(s.failure):
			r.partly.raise(name+": "+reasonOf(s.failure), remedyFor(s.failure))
		case s.isFailed:
			r.partly.raise(reasonOf(s.failure), shardRemedy)
		case s.slowPolls >= slowAfter && r.slowPolls == 0: // else all are slow
			r.partly.raise(fmt.Sprintf("an answer of %s takes %s, and a session waits %s", name, s.roundTrip.Round(time.Millisecond), r.wait),
				"Find out why that shard is slower than the others. Mail flows meanwhile.")
		default:
			continue
		}
		return
	}
	r.partly.clear(0)
}
