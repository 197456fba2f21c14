package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/logging"
)

// An engine is a Redis or Valkey, one server or a Cluster, that keeps all entries in place of the pods' tables
// (engineentry.go). It outlives the pods, and any number of them can share it.
//
// One goroutine talks to it (enginerun.go). Requests that arrive while it waits for an answer are
// sent together in the next pipeline, in order, so a pod reads what it wrote. A session that gives
// up does not disturb the connection. While Redis is down or an answer is overdue, sessions do not
// wait at all: nothing is known of senders, nobody is greylisted, and writes are queued. In a Cluster
// all this holds for each shard by itself (enginerouter.go).
type engine struct {
	connector *connector // nil: the address is wrong
	log       *slog.Logger
	wait      time.Duration // of a session

	requests chan *request
	client   atomic.Pointer[redis.UniversalClient] // nil while Redis does not answer
	sharded  atomic.Bool                           // see layout
	answered chan struct{}                         // receives when Redis answers again
	sent     atomic.Pointer[time.Time]             // when the open pipeline was sent; nil: there is none

	since atomic.Pointer[time.Time] // when Redis began to remember; nil: not known yet

	down, partly, refusing, slow, noCalls alarm

	watch  watch
	unread [256]atomic.Bool // kinds of registers that could not be read

	missed         atomic.Pointer[time.Time] // see Peer.MissedSince; nil: never
	downPartitions atomic.Uint32             // a bit for each of clusterTags whose shard is down

	// Used by run alone.
	changes      map[string]string // how often each kind of registers has changed
	probeRefused bool              // the last poll got an error reply
	slowPolls    int               // in a row
	router       *router           // nil unless a Cluster is connected
	unsent       []*fragment       // writes that the last router has left

	mu    sync.Mutex // guards the rest
	users int
	stop  func() // ends run, and waits for it
}

// engineOf returns the engine of p, or nil.
//
// No field or method of Peer and Config, or of the types that these lead to, names a type of go-redis. Otherwise
// every package that uses them would compile some 2,300 methods for that library's generic code, which takes seconds.
// So would a package that inlines a caller of this function; with a real call in them, these are too large for that.
//
//go:noinline
func engineOf(p *Peer) *engine {
	e, _ := p.engine.(*engine)
	return e
}

// A request is a group of commands that are sent together.
type request struct {
	queue     func(pipe redis.Pipeliner) // adds the commands
	then      func()                     // is called by run if all commands have succeeded; may be nil
	done      chan error                 // receives the first failure, or nil; nil: nobody waits
	abandoned atomic.Bool                // its caller has given up
	isBrief   bool                       // a session waits: commands for a shard that is down or slow get errSkipped

	// Used by a router alone.
	pending   int   // fragments without a result
	failure   error // the first of them
	isSkipped bool  // some commands have got errSkipped
}

// end passes on the result of a request.
func (r *request) end(err error) {
	if r.done != nil {
		r.done <- err
	} else if err != nil {
		engineLost.Inc()
	} else if r.then != nil {
		r.then()
	}
}

const (
	// engineTime is how long a session waits for an answer by default: 20 ms. Usually an answer
	// takes 1 ms.
	engineTime = 20 * time.Millisecond
	// requestTime is how long Redis may take to answer before it counts as down: 2 s.
	requestTime = 2 * time.Second
	// maxRequests is the largest number of queued requests: 4096, which a pod writes in some seconds.
	// If Redis does not answer for longer, further writes are dropped and counted.
	maxRequests = 4096
)

func newEngine(c *connector, log *slog.Logger) *engine {
	silenceLibrary()
	return &engine{
		connector: c, log: log, wait: engineTime, requests: make(chan *request, maxRequests), answered: make(chan struct{}, 1),
		down:     alarm{log: log, what: "Redis does not answer: until it does, nothing is known of any sender", mended: "Redis answers again"},
		partly:   alarm{log: log, what: "A shard of Redis does not answer in time: nothing is known of the senders that it has", mended: "All shards of Redis answer again"},
		refusing: alarm{log: log, what: "Redis answers with errors: what pods learn is not saved", mended: "Redis accepts requests again"},
		noCalls:  alarm{log: log, what: "Redis carries no calls between pods: changes in the console, releases and searches stay on one pod", mended: "Redis carries calls between pods again"},
		slow:     alarm{log: log, what: "Redis is too slow for sessions: nobody is greylisted, and a retry may be delivered twice", mended: "Redis is quick enough again"},
	}
}

// silenceLibrary keeps the library from printing failures: we report them ourselves.
var silenceLibrary = sync.OnceFunc(func() { redis.SetLogger(&logging.VoidLogger{}) })

var (
	errNotConnected = errors.New("it is not connected yet")
	errQueueFull    = errors.New("too many requests wait for it")
)

// query sends commands for a session, and waits briefly for their answers. The caller may read the
// answers only if query returns true. Some may be errSkipped even then.
func (e *engine) query(ctx context.Context, k kind, queue func(pipe redis.Pipeliner)) bool {
	r := &request{queue: queue, isBrief: true}
	answered := e.submitBrief(ctx, k, r)
	if (!answered || r.isSkipped) && k != greylistKind && k != registerKind {
		e.missed.Store(new(time.Now()))
	}
	return answered
}

func (e *engine) submitBrief(ctx context.Context, k kind, r *request) bool {
	if e.client.Load() == nil {
		return false
	}
	engineLookups[k].Inc()
	if sent := e.sent.Load(); sent != nil && time.Since(*sent) > e.wait {
		engineLate.Inc()
		return false
	}
	limited, cancel := context.WithTimeout(ctx, e.wait)
	defer cancel()
	err := e.submit(limited, r)
	if err == errQueueFull || err == context.DeadlineExceeded && ctx.Err() == nil {
		engineLate.Inc()
	}
	return err == nil
}

// do sends commands and waits until Redis has answered or failed. The caller may read the answers
// only if do returns nil.
func (e *engine) do(ctx context.Context, queue func(pipe redis.Pipeliner)) error {
	if e.client.Load() == nil {
		f, _ := e.down.current()
		return fmt.Errorf("%w: %s", ErrRedis, cmp.Or(f.Reason, errNotConnected.Error()))
	}
	ctx, cancel := context.WithTimeout(ctx, 2*requestTime) // the open pipeline, and then this one
	defer cancel()
	return asRedisError(e.submit(ctx, &request{queue: queue}))
}

func asRedisError(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%w: %s", ErrRedis, reasonOf(err))
}

// submit queues a request and waits for its result, or until ctx ends.
func (e *engine) submit(ctx context.Context, r *request) error {
	r.done = make(chan error, 1)
	select {
	case e.requests <- r:
	default:
		return errQueueFull
	}
	select {
	case err := <-r.done:
		return err
	case <-ctx.Done():
		r.abandoned.Store(true)
		return ctx.Err()
	}
}

// write queues commands whose answers nobody needs.
func (e *engine) write(queue func(pipe redis.Pipeliner)) { e.enqueue(&request{queue: queue}) }

func (e *engine) enqueue(r *request) {
	select {
	case e.requests <- r:
	default:
		engineLost.Inc()
	}
}

// flush waits until Redis has the queued writes, for 1 s at most. e may be nil.
func (e *engine) flush() {
	if e == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), drainTime)
	defer cancel()
	_ = e.awaitWrites(ctx) // lost writes are counted where they fail
}

// awaitWrites waits until Redis has answered the earlier requests. It fails if any shard is down.
func (e *engine) awaitWrites(ctx context.Context) error { return e.do(ctx, func(redis.Pipeliner) {}) }

// await returns when Redis has answered, after limit, or when ctx ends.
func (e *engine) await(ctx context.Context, limit time.Duration) {
	for late := time.After(limit); e.client.Load() == nil; {
		select {
		case <-e.answered:
		case <-late:
			return
		case <-ctx.Done():
			return
		}
	}
}

// remembers returns how long ago Redis began to remember entries, or 0 if that is not known.
func (e *engine) remembers() time.Duration {
	if began := e.since.Load(); began != nil {
		return time.Since(*began)
	}
	return 0
}
