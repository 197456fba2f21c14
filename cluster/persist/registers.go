package persist

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"sluice/cluster/journal"
	"sluice/cluster/seal"
	"sluice/cluster/store"
	"sluice/cluster/store/sealed"
	"sluice/internal/pace"
	"sluice/policy/problem"
)

// A Memory has the registers that pods share. *cluster.Peer implements it.
type Memory interface {
	Put(kind byte, key [16]byte, value []byte, life time.Duration)
	Get(kind byte, key [16]byte) (value []byte, ok bool)
	Left(kind byte, key [16]byte) time.Duration
	Save(ctx context.Context, kind byte, key [16]byte, value []byte, life time.Duration) error
	Lookup(ctx context.Context, kind byte, key [16]byte) (value []byte, ok bool, err error)
	ReadAll(ctx context.Context, kind byte, f func(key [16]byte, value []byte, left time.Duration)) error
	Notify(kind byte)
}

// A Write is a new value for a register, of at most 512 bytes. An empty value removes the old one.
type Write = struct {
	Key   [16]byte
	Value []byte
	Life  time.Duration
}

// A Config is what Registers need. All fields but View, Now and the last three are required.
type Config struct {
	Stores store.Set // at least one
	Keys   seal.Keys
	Memory Memory
	View   *View  // of Memory, which gets the stores' records; nil without Redis
	Kinds  []byte // of the registers to keep
	Log    *slog.Logger
	Now    func() time.Time // by which records are dropped; nil: time.Now

	// Seed has the keys with which values are hashed. It is stored beside them, and never in a
	// register, so that they are still of use when the secret has changed.
	Seed []byte
	// KeepsSeed stores it even if no value is written, as other stored data is hashed with it too.
	KeepsSeed bool
	// Seeds is called with the seeds that stored values may have, the latest first, whenever they change.
	Seeds func(seeds [][]byte)
}

// seedKind is the kind of the records that have a Config.Seed. No register has it.
const seedKind = 0

const (
	// followEvery is how often the stores are read and compared with the registers: 30 s.
	followEvery = 30 * time.Second
	// flushEvery is how long a write of SaveLater waits for others: 5 s.
	flushEvery = 5 * time.Second
	// stampLife is how long pods tell each other the latest stamp: 10 minutes. By then they have read it.
	stampLife = 10 * time.Minute
)

// ErrNotSaved means that no store has confirmed a change. Then nothing has changed.
var ErrNotSaved = errors.New("not saved")

// Registers keeps the registers of some kinds in stores.
type Registers struct {
	config   Config
	follows  []*follower
	tried    chan struct{} // closed after the first round
	restored atomic.Bool   // see Restored

	// Only rounds use these.
	rounding sync.Mutex
	marks    marks
	strays   map[id]stray
	seeds    [][]byte // as last passed to Config.Seeds

	// applying is held while a record gets into entries by Save, or from there into its register. So
	// an older record cannot overwrite the write that follows a Save. Messages never wait for it.
	applying sync.Mutex

	mu      sync.Mutex // guards the rest
	entries map[id]*entry
	changes journal.Keys[id] // of entries
	listed  time.Time        // when the last round began in which a store has answered
	last    int64            // the latest stamp that was made here
	queued  map[id]struct{}  // by SaveLater
	unsaved map[string]bool  // objects that were reported as not saved, but may be in a store
}

// An entry is the record in force for a register.
type entry struct {
	record
	learned time.Time // when this pod got it

	// Only rounds use these.
	agreed  bool      // the register was seen with this value
	applied bool      // this pod has written it to the register
	noRoom  time.Time // when that last failed for lack of room
}

// NewRegisters returns Registers that know nothing until Run has read the stores.
func NewRegisters(c Config) *Registers {
	if c.Now == nil {
		c.Now = time.Now
	}
	r := &Registers{
		config: c, tried: make(chan struct{}), marks: newMarks(c.Memory),
		entries: map[id]*entry{}, queued: map[id]struct{}{}, unsaved: map[string]bool{},
	}
	for _, s := range c.Stores.Stores() {
		r.follows = append(r.follows, &follower{registers: r, store: s, stored: objectsIn(r.config.Keys, s), objects: map[string]*object{}})
	}
	if c.View != nil {
		c.View.stored = r
	}
	return r
}

// Save returns when a store has all writes, or else an error that wraps ErrNotSaved. The caller
// then writes them to the registers. If it fails to, a later round does.
//
// Save does not stop when ctx ends, as the outcome would be unknown.
func (r *Registers) Save(ctx context.Context, kind byte, writes ...Write) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), askTime)
	defer cancel()
	now, memory := time.Now(), r.config.Memory
	after := readStamp(memory, stampKey)             // another pod's clock may be ahead, and its change not yet read here
	complete := r.Complete() && r.config.View == nil // Redis may hide a value now, and have it again later
	var records []record
	for _, w := range writes {
		replaced := longestLife
		if complete {
			replaced = memory.Left(kind, w.Key)
		}
		one := r.newRecord(kind, w, now, after)
		one.horizon = max(one.horizon, now.Add(replaced).UnixMicro())
		records, after = append(records, one), one.stamp
	}
	records = r.appendSeed(records, now)
	name := sealed.NewName(registersPrefix, now, "")
	if err := r.writeObject(ctx, name, records); err != nil {
		r.mu.Lock()
		r.unsaved[name] = true
		r.mu.Unlock()
		return fmt.Errorf("%w: %w", ErrNotSaved, err)
	}
	writeStamp(memory, stampKey, after)
	r.applying.Lock()
	defer r.applying.Unlock()
	r.merge(records)
	return nil
}

// stampKey is the key of the register with the latest stamp of all pods.
var stampKey [16]byte

// SaveLater is for writes that the caller makes at once, and for which nobody must wait. A store gets
// them within some seconds, or when it works again.
func (r *Registers) SaveLater(kind byte, writes ...Write) {
	var records []record
	for _, w := range writes {
		records = append(records, r.newRecord(kind, w, time.Now(), 0))
	}
	r.queue(records)
}

// queue puts records in force, and leaves them to the next flush.
func (r *Registers) queue(records []record) {
	r.merge(records)
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, one := range records {
		r.queued[one.id] = struct{}{}
	}
}

// Has reports whether the stores have a value for a register, as far as they were read.
func (r *Registers) Has(kind byte, key [16]byte) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	e := r.entries[id{kind, key}]
	return e != nil && len(e.valueAt(time.Now())) > 0
}

// newRecord returns the record of a write, with a stamp that is later than after.
func (r *Registers) newRecord(kind byte, w Write, now time.Time, after int64) record {
	one := record{id: id{kind, w.Key}, until: now.Add(min(w.Life, longestLife)).UnixMicro(), value: w.Value}
	r.mu.Lock()
	defer r.mu.Unlock()
	one.stamp, one.horizon = max(now.UnixMicro(), after+1, r.last+1), one.until
	r.last = one.stamp
	if old := r.entries[one.id]; old != nil {
		one.stamp, one.horizon = max(one.stamp, old.stamp+1), max(one.horizon, old.horizon)
	}
	return one
}

// appendSeed appends a record of Config.Seed, unless the stores have one that outlasts new values.
func (r *Registers) appendSeed(records []record, now time.Time) []record {
	sum := sha256.Sum256(r.config.Seed)
	seed := Write{Key: [16]byte(sum[:]), Value: r.config.Seed, Life: longestLife}
	r.mu.Lock()
	old := r.entries[id{seedKind, seed.Key}]
	fresh := old != nil && old.until > now.Add(longestLife-day).UnixMicro()
	r.mu.Unlock()
	if fresh || len(seed.Value) == 0 {
		return records
	}
	return append(records, r.newRecord(seedKind, seed, now, 0))
}

func (r *Registers) writeObject(ctx context.Context, name string, records []record) error {
	var plain []byte
	for i := range records {
		plain = records[i].append(plain)
	}
	return objectsIn(r.config.Keys, r.config.Stores.Stores()...).Put(ctx, name, plain, 1)
}

// merge puts those records in force that replace what this pod has.
func (r *Registers) merge(records []record) {
	now := r.config.Now()
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, one := range records {
		if old := r.entries[one.id]; !obsolete(one.stamp, now) && (old == nil || one.replaces(&old.record)) {
			r.entries[one.id] = &entry{record: one, learned: now}
			r.changes.Note(one.id)
		}
	}
}

// current returns the entries in force, and forgets the obsolete ones. Their records never change.
func (r *Registers) current(now time.Time) map[id]*entry {
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.entries, func(_ id, e *entry) bool { return obsolete(e.stamp, now) })
	maps.DeleteFunc(r.unsaved, func(name string, _ bool) bool {
		made, _ := sealed.TimeOf(registersPrefix, name)
		return now.Sub(made) > day
	})
	return maps.Clone(r.entries)
}

// Flush saves now what SaveLater has queued. What no store takes stays queued.
func (r *Registers) Flush(ctx context.Context) error { return r.flush(ctx) }

// flush writes what SaveLater has queued. What no store takes stays queued.
func (r *Registers) flush(ctx context.Context) error {
	if r.config.KeepsSeed && isClosed(r.tried) { // a start must not wait for it
		r.queue(r.appendSeed(nil, time.Now()))
	}
	var records []record
	r.mu.Lock()
	for id := range r.queued {
		if e := r.entries[id]; e != nil {
			records = append(records, e.record)
		}
	}
	clear(r.queued)
	r.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, moveTime)
	defer cancel()
	for some := range slices.Chunk(records, pieceSize/(recordHead+maxValue)) {
		some = r.appendSeed(some, time.Now())
		if err := r.writeObject(ctx, sealed.NewName(registersPrefix, time.Now(), ""), some); err != nil {
			r.queue(records)
			return err
		}
		r.merge(some)
	}
	return nil
}

// Run keeps stores and registers alike until ctx ends. Call it once the pod has what other pods
// know, and call Stop afterwards.
func (r *Registers) Run(ctx context.Context) {
	var flushing sync.WaitGroup
	defer flushing.Wait()
	flushing.Go(func() {
		for pace.Sleep(ctx, pace.Jitter(flushEvery)) {
			_ = r.flush(ctx) // the next one tries again; stores report their own failures
		}
	})
	for ctx.Err() == nil {
		done := r.round(ctx, !isClosed(r.tried))
		if !isClosed(r.tried) {
			_ = r.flush(ctx) // what pods without a store have passed on, before a rollout stops them
			close(r.tried)
		}
		r.eachStore(func(f *follower) { f.compact(ctx) })
		// Redis that has lost everything gets it back at once.
		for next := time.Now().Add(pace.Jitter(followEvery)); pace.Sleep(ctx, pace.Jitter(retryEvery)) && done && time.Now().Before(next); {
			if r.marks.last != 0 && !r.marks.intact(ctx) {
				break
			}
		}
	}
}

// Stop saves what no store has yet.
func (r *Registers) Stop(ctx context.Context) error {
	err := r.flush(ctx)
	if err == nil && isClosed(r.tried) {
		r.round(ctx, true)
		err = r.flush(ctx)
	}
	return err
}

// eachStore calls do for all stores at once, and waits for all.
func (r *Registers) eachStore(do func(f *follower)) {
	var running sync.WaitGroup
	for _, f := range r.follows {
		running.Go(func() { do(f) })
	}
	running.Wait()
}

// Tried returns a channel that is closed once the registers have what the stores that work have.
func (r *Registers) Tried() <-chan struct{} { return r.tried }

// Restored reports whether the registers have got the values of a store since the start.
func (r *Registers) Restored() bool { return r.restored.Load() }

// Complete reports whether every store has been read since the start.
func (r *Registers) Complete() bool {
	return !slices.ContainsFunc(r.follows, func(f *follower) bool { return !f.read.Load() })
}

// Unread reports whether no store has been read since the start.
func (r *Registers) Unread() bool {
	return !slices.ContainsFunc(r.follows, func(f *follower) bool { return f.read.Load() })
}

// Problems returns what an operator has to know. That a store fails is not among it.
func (r *Registers) Problems() (all []problem.Problem) {
	if isClosed(r.tried) && r.Unread() {
		all = append(all, problem.Problem{
			Code: problem.StateUnread, Subject: "lists",
			What:   "Reports and lists made by command from before this pod started may be missing: no store has answered yet. Senders may get 451 in place of a rejection.",
			Remedy: "They come back by themselves when a store works again.",
		})
	}
	for _, f := range r.follows {
		if names := f.unopened.Load(); names != nil && len(*names) > 0 {
			all = append(all, problem.Problem{
				Code: problem.StoreDamaged, Subject: f.store.Name() + " lists",
				What:   fmt.Sprintf("%d objects with reports or lists in the store %s cannot be opened, the first is %s. All others are in use.", len(*names), f.store.Name(), (*names)[0]),
				Remedy: "If you have changed console.secret, list the old secret after the new one. Otherwise they are damaged: delete them, or wait 36 days.",
			})
		}
	}
	return all
}

// tellSeeds calls Config.Seeds if they have changed.
func (r *Registers) tellSeeds(entries map[id]*entry, now time.Time) {
	var found []*entry
	for id, e := range entries {
		if id.kind == seedKind && len(e.valueAt(now)) > 0 {
			found = append(found, e)
		}
	}
	slices.SortFunc(found, func(a, b *entry) int { return cmp.Compare(b.stamp, a.stamp) })
	var seeds [][]byte
	for _, e := range found {
		seeds = append(seeds, e.value)
	}
	if r.config.Seeds != nil && !slices.EqualFunc(seeds, r.seeds, slices.Equal) {
		r.seeds = seeds
		r.config.Seeds(seeds)
	}
}
