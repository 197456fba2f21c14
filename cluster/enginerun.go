package cluster

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"sluice/internal/pace"
)

const (
	// engineRetry is the pause between attempts to reach Redis: 250 ms.
	engineRetry = 250 * time.Millisecond
	// connectTime bounds an attempt to reach Redis: 3 s. DNS, TLS and the password take some six
	// round trips.
	connectTime = 3 * time.Second
	// maxBatch is the largest number of requests in one pipeline: 256.
	maxBatch = 256
	// pollEvery is how often a pod asks whether registers have changed, and tries a write: 500 ms.
	pollEvery = 500 * time.Millisecond
	// nodesEvery is how often a pod asks a Cluster for its nodes: 1 minute.
	nodesEvery = time.Minute
	// refusalQuiet is how long error replies count as a fault if polls get none: 1 minute.
	refusalQuiet = time.Minute
	// slowAfter is the number of polls in a row that must be too slow for a session before that is
	// a fault: 6, or 3 s. A busy host delays single ones.
	slowAfter = 6
)

// acquire keeps the connection to Redis open until release is called. e may be nil.
func (e *engine) acquire() (release func()) {
	if e == nil || e.connector == nil {
		return func() {}
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.users++
	if e.users == 1 {
		ctx, cancel := context.WithCancel(context.Background())
		var running sync.WaitGroup
		running.Go(func() { e.run(ctx) })
		e.stop = func() { cancel(); running.Wait() }
	}
	return func() {
		e.mu.Lock()
		defer e.mu.Unlock()
		e.users--
		if e.users == 0 {
			e.stop()
		}
	}
}

// run connects to Redis, again after each failure, and sends requests until ctx ends.
func (e *engine) run(ctx context.Context) {
	for again := false; ctx.Err() == nil; {
		served, err := e.connect(ctx)
		switch {
		case ctx.Err() != nil:
			return
		case served:
			engineFailures.Inc()
		default:
			engineErrors.Inc()
		}
		e.connector.noteFailure(err)
		again = served && !again
		if again {
			continue // a connection that was merely cut is no fault
		}
		e.down.raiseError(err)
		pace.Sleep(ctx, pace.Jitter(engineRetry))
	}
}

// connect opens a connection and serves requests on it, until it fails or ctx ends. served reports
// whether Redis had answered before that.
func (e *engine) connect(ctx context.Context) (served bool, err error) {
	client, err := e.connector.open(ctx) // anew for each attempt: the name may lead to another server now
	if err != nil {
		return false, err
	}
	defer client.Close()
	defer closeLate(ctx, client)()
	e.sharded.Store(layoutOf(client).sharded)
	if cluster, is := client.(*redis.ClusterClient); is {
		return e.serveCluster(ctx, cluster)
	}
	return e.serveServer(ctx, client)
}

// publish lets callers use a client that has answered.
func (e *engine) publish(client redis.UniversalClient) {
	e.client.Store(&client)
	e.down.clear(0)
	notify(e.answered)
	e.watch.notifyAll() // registers may have changed meanwhile
}

// serveServer sends requests and polls to a single server. Its results are those of connect.
func (e *engine) serveServer(ctx context.Context, client redis.UniversalClient) (served bool, err error) {
	if err := e.poll(client, connectTime); err != nil {
		return false, err
	}
	engineLost.Add(len(e.unsent)) // the address has led to a Cluster before, which names its keys otherwise
	e.unsent = nil
	e.partly.clear(0)
	e.publish(client)
	defer e.client.Store(nil)
	look := time.NewTicker(pollEvery)
	defer look.Stop()
	for err == nil && (ctx.Err() == nil || len(e.requests) > 0) { // the last writes, too
		select {
		case r := <-e.requests:
			err = e.send(client, requestTime, e.batch(r))
		case <-look.C:
			err = e.poll(client, requestTime)
		case <-ctx.Done():
		}
	}
	return true, err
}

// followNodes keeps the list of a Cluster's nodes up to date, until stop is called.
func (e *engine) followNodes(client redis.UniversalClient) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var following sync.WaitGroup
	following.Go(func() {
		for more := true; more; more = pace.Sleep(ctx, pace.Jitter(nodesEvery)) {
			e.connector.noteNodes(ctx, client)
		}
	})
	return func() {
		cancel()
		_ = client.Close() // it interrupts an open request
		following.Wait()
	}
}

// closeLate closes client 1 s after ctx has ended, unless stop is called before. Nothing else
// interrupts a request to a server that hangs.
func closeLate(ctx context.Context, client redis.UniversalClient) (stop func()) {
	stopped := make(chan struct{})
	cancel := context.AfterFunc(ctx, func() {
		select {
		case <-time.After(drainTime):
			_ = client.Close() // the open request reports the failure
		case <-stopped:
		}
	})
	return func() { cancel(); close(stopped) }
}

// batch returns first and the requests queued after it, up to maxBatch.
func (e *engine) batch(first ...*request) []*request {
	batch := first
	for len(batch) < maxBatch {
		select {
		case r := <-e.requests:
			batch = append(batch, r)
		default:
			return batch
		}
	}
	return batch
}

// send executes a batch. It returns an error if the connection has failed. An error reply concerns
// only the request that got it.
func (e *engine) send(client redis.UniversalClient, limit time.Duration, batch []*request) error {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	pipe := client.Pipeline()
	ends := make([]int, len(batch)) // of each request's commands
	for i, r := range batch {
		if !r.abandoned.Load() {
			r.queue(pipe)
		}
		ends[i] = pipe.Len()
	}
	e.sent.Store(new(time.Now()))
	commands, err := execute(ctx, client, pipe)
	e.sent.Store(nil)
	broken := connectionError(commands, err)
	begin := 0
	for i, r := range batch {
		r.end(e.judgeReplies(commands[begin:ends[i]], broken))
		begin = ends[i]
	}
	return broken
}

// judgeReplies returns the result of some commands of a pipeline, and reports an error reply. broken is the
// connectionError of that pipeline.
func (e *engine) judgeReplies(commands []redis.Cmder, broken error) error {
	if broken != nil {
		return broken
	}
	err := firstRefusal(commands)
	if err != nil {
		engineErrors.Inc()
		e.refusing.raiseError(err)
	}
	return err
}

// connectionError returns the error that kept Redis from answering a pipeline, or nil. err is the
// result of the pipeline.
func connectionError(commands []redis.Cmder, err error) error {
	replied := err == nil
	for _, c := range commands {
		if e := c.Err(); e != nil && e != redis.Nil && !isRefusal(e) || hasCode(e, "CLUSTERDOWN") {
			return e
		}
		replied = replied || c.Err() != nil
	}
	if !replied {
		return err
	}
	return nil
}

func firstRefusal(commands []redis.Cmder) error {
	for _, c := range commands {
		if isRefusal(c.Err()) {
			return c.Err()
		}
	}
	return nil
}

// poll finds out whether Redis takes writes, how long it remembers, and which registers have
// changed. It returns an error if Redis cannot even be read.
func (e *engine) poll(client redis.UniversalClient, limit time.Duration) error {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	pipe := client.Pipeline()
	left, changes := queuePoll(ctx, pipe, serverTags)
	sent := time.Now()
	e.sent.Store(&sent)
	commands, err := pipe.Exec(ctx)
	e.sent.Store(nil)
	if err := cmp.Or(connectionError(commands, err), left.Err()); err != nil {
		return err
	}
	if e.client.Load() != nil { // else the time includes connecting
		e.noteRoundTrip(time.Since(sent))
	}
	e.noteProbe(firstRefusal(commands))
	e.noteAge(left.Val())
	if firstRefusal(commands[len(commands)-len(changes):]) == nil {
		e.noteChanges(joinChanges(changes))
	}
	return nil
}

// queuePoll adds the commands of a poll.
func queuePoll(ctx context.Context, pipe redis.Pipeliner, tags []string) (left *redis.DurationCmd, changes []*redis.MapStringStringCmd) {
	pipe.Eval(ctx, beganScript, []string{beganKey}, beganLife.Milliseconds())
	left = pipe.PTTL(ctx, beganKey)
	for _, tag := range tags {
		changes = append(changes, pipe.HGetAll(ctx, changesKey+tag))
	}
	return left, changes
}

// joinChanges returns for each kind of registers a text with its counts of changes in all partitions.
func joinChanges(partitions []*redis.MapStringStringCmd) map[string]string {
	all := map[string]string{}
	for i, counts := range partitions {
		for kind, count := range counts.Val() {
			all[kind] += strconv.Itoa(i) + ":" + count + " "
		}
	}
	return all
}

func (e *engine) noteRoundTrip(d time.Duration) {
	if d <= e.wait {
		e.slowPolls = 0
		e.slow.clear(slowAfter * pollEvery)
	} else if e.slowPolls++; e.slowPolls >= slowAfter {
		e.slow.raise(fmt.Sprintf("an answer takes %s, and a session waits %s", d.Round(time.Millisecond), e.wait), waitRemedy(d))
	}
}

// waitRemedy suggests a wait for a round trip. A look-up may have to wait for an open pipeline
// first, so it takes up to two round trips.
func waitRemedy(roundTrip time.Duration) string {
	const step = 10 * time.Millisecond
	return fmt.Sprintf("Set cluster.redis_wait to %s, or use a Redis that is nearer.", (roundTrip*5/2 + step).Truncate(step))
}

// noteProbe raises or clears the alarm for error replies. refusal is the reply to a poll, or nil.
func (e *engine) noteProbe(refusal error) {
	switch {
	case refusal != nil:
		engineErrors.Inc()
		e.refusing.raiseError(refusal)
	case e.probeRefused:
		e.refusing.clear(0)
	default:
		e.refusing.clear(refusalQuiet)
	}
	e.probeRefused = refusal != nil
}

// noteAge notes when Redis began to remember. left is the remaining life of beganKey, and negative
// if there is none.
func (e *engine) noteAge(left time.Duration) {
	began := time.Now()
	if left > 0 {
		began = began.Add(left - beganLife)
	}
	if before := e.since.Swap(&began); before != nil && began.Sub(*before) > 2*connectTime && left > 0 {
		e.log.Warn("Redis has lost its entries; have it save them to disk (appendonly yes)")
	}
}

// noteChanges wakes those who wait for a kind of registers that has changed, or could not be read.
func (e *engine) noteChanges(changes map[string]string) {
	for kind := range e.unread {
		name := []byte{byte(kind)}
		if e.unread[kind].Swap(false) || changes[string(name)] != e.changes[string(name)] {
			e.watch.notify(byte(kind))
		}
	}
	e.changes = changes
}
