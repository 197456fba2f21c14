package stats

import (
	"cmp"
	"context"
	"crypto/rand"
	"iter"
	"log/slog"
	"maps"
	mathrand "math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"

	"sluice/cluster"
	"sluice/cluster/numbering"
	"sluice/cluster/seal"
	"sluice/cluster/store"
	"sluice/cluster/store/sealed"
	"sluice/internal/pace"
)

const (
	// flushEvery is how often new counts go to the stores: 5 s. A pod that is killed loses what is newer.
	flushEvery = 5 * time.Second
	// putTime is how long the stores may take to confirm a batch: 30 s. Then it is written again.
	putTime = 30 * time.Second
	// maxKept is the memory for a pod's own batches: 64 MiB, about a million rows. The oldest go first.
	maxKept = 64 << 20
	// maxCached is the number of stored objects that stay in memory: 256, of some 100 kB at most.
	maxCached = 256
)

// Pods are the other pods. A *cluster.Peer implements it.
type Pods interface {
	Call(ctx context.Context, kind byte, body []byte, to ...string) iter.Seq2[cluster.Member, []byte]
	Handle(kind byte, f func(ctx context.Context, body []byte) []byte)
}

// Config has what a Counter needs. Its zero value is that of a single pod without stores.
type Config struct {
	Stores store.Set
	Keys   seal.Keys // needed with stores
	Pods   Pods
	Now    func() time.Time
	Log    *slog.Logger
}

// A Counter counts for one pod, and reads the counts of all.
type Counter struct {
	config  Config
	objects sealed.Objects
	began   time.Time
	cache   *lru.Cache[string, *object]
	settle  atomic.Pointer[func()] // see SetSettler
	stopped atomic.Bool            // Run has returned

	adding sync.Mutex // guards fresh. Nobody holds it for long, as messages wait for it
	fresh  map[cell]*Row

	mu     sync.Mutex         // guards the rest
	series map[string]*series // by day
	size   int                // of all batches
	since  time.Time          // from when on nothing was dropped
	handed map[string][]byte  // batches of pods that have stopped, by name
}

// A cell is a tenant on a day, which is counted from 1970.
type cell struct {
	day    int64
	tenant string
}

const daySeconds = 24 * 60 * 60

// A series has the counts of this process for one day.
type series struct {
	id      string
	dropped int      // so many batches, the first, are no longer in memory
	batches []packed // the first has the number dropped+1
	stored  int      // the number of the last batch that needs no writing
	open    Table    // the next batch
}

func (s *series) last() int { return s.dropped + len(s.batches) }

// newID returns a name that no other series or sum has: 80 random bits.
func newID() string { return rand.Text()[:16] }

// New returns a Counter that answers the calls of other pods.
func New(conf Config) *Counter {
	if conf.Now == nil {
		conf.Now = time.Now
	}
	conf.Log = cmp.Or(conf.Log, slog.Default())
	c := &Counter{config: conf, began: conf.Now(), fresh: map[cell]*Row{}, series: map[string]*series{}, handed: map[string][]byte{}}
	c.objects, c.since = sealed.Objects{Stores: conf.Stores, Keys: conf.Keys}, c.began
	c.cache, _ = lru.New[string, *object](maxCached) // fails only for a size of 0
	if conf.Pods != nil {
		conf.Pods.Handle(numbering.TallyCall, c.answerCall)
		conf.Pods.Handle(numbering.BatchesCall, c.takeBatches)
	}
	return c
}

// Durable reports whether there are stores, so that counts outlive their pod.
func (c *Counter) Durable() bool { return len(c.config.Stores.Stores()) > 0 }

// An Event is what one message or one act of a person adds to a tenant's row.
type Event struct {
	Time   time.Time
	Tenant string // All: it concerns no single tenant
	Counts Counts
	Rule   string // that Stops are about
	Stops  Stops
}

// Add counts an event. It waits neither for stores nor for readers.
func (c *Counter) Add(e *Event) {
	at := cell{e.Time.Unix() / daySeconds, e.Tenant}
	c.adding.Lock()
	defer c.adding.Unlock()
	row := c.fresh[at]
	if row == nil {
		row = new(Row)
		c.fresh[at] = row
	}
	row.addCounts(&e.Counts)
	if e.Stops != (Stops{}) {
		row.addStops(e.Rule, e.Stops)
	}
}

// AddOne counts one of a kind, now.
func (c *Counter) AddOne(tenant string, each ...Kind) {
	e := Event{Time: c.config.Now(), Tenant: tenant}
	for _, k := range each {
		e.Counts[k] = 1
	}
	c.Add(&e)
}

// SetSettler names a function that is called before counts are read or stored, and adds the events that
// its owner has kept back. It may wait briefly.
func (c *Counter) SetSettler(f func()) { c.settle.Store(&f) }

func (c *Counter) callSettler() {
	if f := c.settle.Load(); f != nil {
		(*f)()
	}
}

// collect moves fresh counts into the open batches. Call it with mu held.
func (c *Counter) collect() {
	c.adding.Lock()
	fresh := c.fresh
	c.fresh = map[cell]*Row{}
	c.adding.Unlock()
	for at, row := range fresh {
		s := c.seriesOf(DayOf(time.Unix(at.day*daySeconds, 0)))
		s.open.rowOf(All).Add(row)
		if at.tenant != All {
			s.open.rowOf(at.tenant).Add(row)
		}
	}
}

// seriesOf returns the series of a day, which it adds if there is none. Call it with mu held.
func (c *Counter) seriesOf(day string) *series {
	if c.series[day] == nil {
		c.series[day] = &series{id: newID(), open: Table{}}
	}
	return c.series[day]
}

// closeBatches packs the open batches that can be written now, and those of past days. So while the stores
// fail, today's counts add up in one batch.
func (c *Counter) closeBatches() {
	c.callSettler()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.collect()
	today, days := DayOf(c.config.Now()), slices.Sorted(maps.Keys(c.series))
	for _, day := range days {
		if s := c.series[day]; day < today || c.Durable() && s.stored == s.last() {
			c.closeBatch(s)
		}
	}
	for _, day := range days {
		for s := c.series[day]; c.size > maxKept && len(s.batches) > 0; {
			if s.stored == s.dropped {
				c.config.Log.Warn("counts dropped from memory, and no store has them", "day", day)
				end, _ := time.Parse(time.DateOnly, day)
				c.since = end.AddDate(0, 0, 1)
			}
			c.drop(s, s.dropped+1)
		}
	}
}

// closeBatch packs the open batch of a series, unless it is empty. Call it with mu held.
func (c *Counter) closeBatch(s *series) {
	if len(s.open) > 0 {
		p := s.open.pack()
		s.batches, s.open, c.size = append(s.batches, p), Table{}, c.size+len(p)
	}
}

func (c *Counter) encodeBatch(rows packed) []byte {
	began := c.began
	if !c.Durable() { // then only HandOver encodes, with mu held
		began = c.since
	}
	return (&object{header{Began: began.Unix()}, rows}).encode()
}

// drop forgets the batches of a series up to a number. Call it with mu held.
func (c *Counter) drop(s *series, upTo int) {
	for s.dropped < upTo && len(s.batches) > 0 {
		c.size -= len(s.batches[0])
		s.batches[0], s.batches = nil, s.batches[1:]
		s.dropped++
	}
	s.stored = max(s.stored, s.dropped)
}

// nextUnstored returns the first batch of a series that no store has confirmed, or nil.
func (c *Counter) nextUnstored() (batchName, packed) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for day, s := range c.series {
		if s.stored < s.last() {
			return batchName{day, s.id, s.stored + 1}, s.batches[s.stored-s.dropped]
		}
	}
	return batchName{}, nil
}

// Flush writes all counts that no store has. It must not be called while Run runs.
func (c *Counter) Flush(ctx context.Context) error {
	err := c.putBatches(ctx)
	c.closeBatches()
	if err != nil {
		return err
	}
	return c.putBatches(ctx)
}

// putBatches writes closed batches in the order of their numbers. One that failed is repeated unchanged,
// since a store may have it all the same.
func (c *Counter) putBatches(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, putTime)
	defer cancel()
	for c.Durable() {
		name, rows := c.nextUnstored()
		if rows == nil {
			break
		}
		if err := c.objects.Put(ctx, name.String(), c.encodeBatch(rows), 1); err != nil {
			return err
		}
		c.mu.Lock()
		s := c.series[name.day]
		s.stored = max(s.stored, name.number)
		c.mu.Unlock()
	}
	return c.putHanded(ctx)
}

// Run writes and compacts counts until ctx ends. Call Flush after it.
func (c *Counter) Run(ctx context.Context) {
	var running sync.WaitGroup
	defer running.Wait()
	defer c.stopped.Store(true)
	if c.Durable() {
		running.Go(func() {
			c.repeat(ctx, compactEvery/2+mathrand.N(compactEvery), compactEvery, "counts not compacted; none is lost", (&compactor{Counter: c}).compact)
		})
	}
	c.repeat(ctx, flushEvery, flushEvery, "counts not stored; they wait in memory", c.Flush)
}

// repeat calls work after first, and then after each pause. It logs the warning once for each outage.
func (c *Counter) repeat(ctx context.Context, first, pause time.Duration, warning string, work func(context.Context) error) {
	for failing, wait := false, first; ; wait = pause {
		if !pace.Sleep(ctx, wait) {
			return
		}
		err := work(ctx)
		if err != nil && !failing && ctx.Err() == nil {
			c.config.Log.Warn(warning, "error", err)
		}
		failing = err != nil
	}
}
