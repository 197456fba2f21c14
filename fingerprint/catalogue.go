package fingerprint

import (
	"cmp"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

// A Config is the configuration of a Catalogue.
type Config struct {
	// Memory is the size of the catalogue in octets, all outside Go's heap.
	Memory int64
	// Seed is the secret of all pods that share campaigns.
	Seed Seed
	// Now is the clock. Nil means time.Now.
	Now func() time.Time
}

// The memory of a row, in octets: 400.
const (
	rowSize   = 8 * rowWords
	rowSlots  = 20 // of 8 octets, for the rowAnchors smallest hashes of its text and its ID
	rowKeys   = 2  // of 8 octets, for one file or link
	rowMemory = rowSize + 8*rowSlots + 8*rowKeys

	rowAnchors = 16
)

// LeastMemory is the smallest size of a catalogue, in octets: 1 MiB, for some 1,900 campaigns.
const LeastMemory = 1 << 20

// A Catalogue stores campaigns. Any number of goroutines may use it; look-ups never wait for
// changes.
type Catalogue struct {
	// Good records what good mail has in common.
	Good *Good

	config  Config
	now     func() time.Time
	memory  []byte
	rows    []uint64 // rowWords each
	slots   slots
	keys    keys
	anchors anchorFilter
	counts  [4]atomic.Int64 // campaigns by State
	sources atomic.Pointer[sources]
	late    delivered
	own     atomic.Bool // there are campaigns that are not from a feed

	publisher *Publisher // nil: there is no feed of this catalogue

	writing sync.Mutex // guards what follows, and all writes to rows, slots and keys
	used    uint32     // rows that were ever in use; the others are free
	free    []uint32   // rows that are free again
	hand    uint32     // where the search for a row to drop continues
	// hidden are the campaigns from feeds that this installation overrides.
	hidden map[ID]bool
	// missed reports that an override was dropped, so that the feeds must be read again.
	missed atomic.Bool

	seeding   sync.Mutex // guards what follows, and writes to sources
	feedSeeds []*Seed
	earlier   []*Seed // see AcceptSeeds
}

// sources are the seeds for sketches: the catalogue's own and one of each feed. Builders are reused
// as long as the seeds stay the same.
type sources struct {
	seeds    []*Seed
	builders sync.Pool
}

func newSources(seeds []*Seed) *sources {
	s := &sources{seeds: seeds}
	s.builders.New = func() any { return newBuilder(s.seeds, func(b *Builder) { s.builders.Put(b) }) }
	return s
}

// New returns an empty catalogue. It fails if there is not enough memory.
func New(config Config) (*Catalogue, error) {
	if config.Memory < LeastMemory {
		return nil, errors.New("fingerprints need at least 1 MiB")
	}
	memory, err := allocate(config.Memory)
	if err != nil {
		return nil, err
	}
	c := &Catalogue{config: config, now: config.Now, memory: memory, hidden: map[ID]bool{}}
	if c.now == nil {
		c.now = time.Now
	}
	forGood := min(config.Memory/goodShare, mostGood) &^ 63
	preferHugePages(memory[:forGood])
	c.Good = newGood(memory[:forGood], c.now)
	memory = memory[forGood:]
	forLate := len(memory) / deliveredShare / entrySize * entrySize
	c.late.entries = as[entry](memory[:forLate])
	all := as[uint64](memory[forLate:])
	n := 8 * len(all) / rowMemory
	c.rows, all = all[:n*rowWords], all[n*rowWords:]
	c.slots, all = all[:n*rowSlots&^(windowStep-1)], all[n*rowSlots:]
	c.keys = all[:n*rowKeys&^(keyWindow-1)]
	c.sources.Store(newSources([]*Seed{&c.config.Seed}))
	return c, nil
}

// Close releases the memory. The caller must not use the catalogue afterwards. At the end of a
// program, Close is not needed.
func (c *Catalogue) Close() error { return unix.Munmap(c.memory) }

// Builder returns a Builder for one message.
func (c *Catalogue) Builder() *Builder { return c.sources.Load().builders.Get().(*Builder) }

// Room returns the number of campaigns that fit into the memory.
func (c *Catalogue) Room() int { return len(c.rows) / rowWords }

// Count returns how many campaigns are in a state.
func (c *Catalogue) Count(s State) int64 { return c.counts[s].Load() }

func (c *Catalogue) row(i uint32) row {
	at := int(i) * rowWords
	return c.rows[at : at+rowWords : at+rowWords]
}

// Distinct returns the part of a sketch that a campaign stores, without hashes that are common in
// good mail. Share only this part with others.
func (c *Catalogue) Distinct(s *Sketch) *Sketch {
	return &Sketch{Marks: *c.Good.without(&s.Marks), own: s.own}
}

// Set adds or updates a campaign. s is the sketch of its first message. If there is no room, Set
// drops a campaign that was not seen for long. The new state overrides that of feeds; None ends
// such an override.
func (c *Catalogue) Set(id ID, s *Sketch, state State, f Facts) {
	now := c.now()
	f.First, f.Last = cmp.Or(f.First, now), cmp.Or(f.Last, now)
	c.writing.Lock()
	defer c.writing.Unlock()
	if at, is := c.findInFeed(id); is && state == None {
		c.dropOwn(at)
		return
	}
	c.set(id, &s.Marks, state, f, origin{})
	if c.publisher != nil {
		c.publisher.set(Row{ID: id, Sketch: c.Distinct(s), State: state, Facts: f})
	}
}

// InFeed reports whether a campaign came from a feed, even if Set has overridden it since.
func (c *Catalogue) InFeed(id ID) bool {
	c.writing.Lock()
	defer c.writing.Unlock()
	_, is := c.findInFeed(id)
	return is
}

// findInFeed is find for campaigns that came from a feed. Call it with writing held.
func (c *Catalogue) findInFeed(id ID) (at uint32, is bool) {
	at, known := c.find(id)
	return at, known && (c.hidden[id] || life(c.row(at).load(rowLife)).feed() != 0)
}

// An origin is the source of a campaign: a feed and the reading that had it, or zero for this
// installation.
type origin struct{ feed, reading uint8 }

func (c *Catalogue) set(id ID, m *Marks, state State, f Facts, from origin) {
	if id == 0 {
		return // the sketch is empty
	}
	at, known := c.find(id)
	if known {
		if old := life(c.row(at).load(rowLife)); from.feed != 0 && old.feed() != from.feed {
			return // decisions of this installation override those of feeds
		} else if from.feed == 0 && old.feed() != 0 {
			c.hidden[id] = true
		}
		c.clear(at)
	} else {
		at = c.room()
	}
	whole := m
	m = c.Good.without(m)
	if len(m.Text) < leastDistinct {
		m.Text = whole.pick(nil) // so little is recognised only together with the common text
	}
	n := copied{id: id, exact: half(m.Exact, 0), life: newLife(state, f, from.feed, from.reading), owner: f.Owner, n: len(m.Text)}
	copy(n.text[:], m.Text)
	c.row(at).write(&n)
	c.counts[state].Add(1)
	if from.feed == 0 {
		c.own.Store(true)
	}
	if state == Refuse {
		c.late.news.Store(true)
	}
	c.slots.add(idHash(id), at)
	for _, h := range m.Text[:min(n.n, rowAnchors)] {
		c.slots.add(h, at)
		if isExcerpt(m.Text) {
			c.anchors.add(h)
		}
	}
	for _, f := range m.Files {
		c.keys.add(fileKey(f), at, id, c.worth)
	}
	for _, l := range m.Links {
		c.keys.add(l, at, id, c.worth)
		if from.feed == 0 && state != None {
			c.Good.forgetLink(l)
		}
	}
}

// idHash returns the hash by which slots find a row with an ID.
func idHash(id ID) uint32 { return uint32(id>>32) ^ uint32(id) }

// worth returns how valuable a row is compared with others, or 0 if it no longer has this id.
func (c *Catalogue) worth(at, id uint32) uint64 {
	r := c.row(at)
	l := life(r.load(rowLife))
	if !l.used() || uint32(r.load(rowID)) != id {
		return 0
	}
	return uint64(l.state())<<32 | uint64(l.last()) | 1<<31
}

// find returns the index of a campaign's row. ok is false if the campaign is not known.
func (c *Catalogue) find(id ID) (at uint32, ok bool) {
	var space [windowSize]uint32
	for _, at := range c.slots.appendRows(space[:0], idHash(id)) {
		if r := c.row(at); ID(r.load(rowID)) == id && life(r.load(rowLife)).used() {
			return at, true
		}
	}
	return 0, false
}

// State returns the state of a campaign, or None if the campaign is not known.
func (c *Catalogue) State(id ID) State {
	if at, ok := c.find(id); ok {
		return life(c.row(at).load(rowLife)).state()
	}
	return None
}

// Drop removes a campaign, unless it came from a feed.
func (c *Catalogue) Drop(id ID) {
	c.writing.Lock()
	defer c.writing.Unlock()
	if at, ok := c.find(id); ok {
		c.dropOwn(at)
	}
}

func (c *Catalogue) dropOwn(at uint32) {
	if life(c.row(at).load(rowLife)).feed() == 0 {
		c.drop(at)
	}
}

func (c *Catalogue) drop(at uint32) {
	if id := ID(c.row(at).load(rowID)); c.hidden[id] {
		delete(c.hidden, id)
		c.missed.Store(true)
	}
	c.unpublish(at)
	c.clear(at)
	c.free = append(c.free, at)
}

// unpublish removes a campaign from our feed.
func (c *Catalogue) unpublish(at uint32) {
	if r := c.row(at); c.publisher != nil && life(r.load(rowLife)).feed() == 0 {
		c.publisher.set(Row{ID: ID(r.load(rowID)), State: None})
	}
}

// clear empties a row and its slots. Its keys become invalid, as the next ID does not match them.
func (c *Catalogue) clear(at uint32) {
	var old copied
	if !c.row(at).read(&old) {
		return
	}
	c.slots.remove(idHash(old.id), at)
	for _, h := range old.text[:min(old.n, rowAnchors)] {
		c.slots.remove(h, at)
	}
	c.counts[old.life.state()].Add(-1)
	c.row(at).write(new(copied))
}

// room returns the index of a free row. If there is none, it drops a campaign.
func (c *Catalogue) room() uint32 {
	if n := len(c.free); n > 0 {
		at := c.free[n-1]
		c.free = c.free[:n-1]
		return at
	}
	if int(c.used) < c.Room() {
		c.used++
		return c.used - 1
	}
	at := c.oldest()
	c.unpublish(at)
	c.clear(at)
	return at
}

// forgetAmong is how many rows are compared to find one to drop: 64. Finding the oldest of all
// would need a sorted list, which each hit would change.
const forgetAmong = 64

// oldest compares the next forgetAmong rows, and returns the index of the one that was not seen
// for longest. Rows that an operator decided about come last.
func (c *Catalogue) oldest() (at uint32) {
	least := ^uint64(0)
	for range min(forgetAmong, int(c.used)) {
		c.hand = (c.hand + 1) % c.used
		l := life(c.row(c.hand).load(rowLife))
		if age := uint64(l.last() | l&lifeOperator); age < least {
			at, least = c.hand, age
		}
	}
	return at
}

// sweepStep is how many rows are visited before others may write: 4,096, which takes well below a
// millisecond.
const sweepStep = 4096

// Sweep drops expired campaigns: those that were not seen for a month, and any after half a year,
// unless they came from a feed or an operator decided about them. Call it about once an hour.
func (c *Catalogue) Sweep() {
	now := hours(c.now())
	c.eachRow(func(at uint32, l life) {
		if l.over(now) {
			c.drop(at)
		}
	})
}

// eachRow calls f for each row in use, while nobody else writes.
func (c *Catalogue) eachRow(f func(at uint32, l life)) {
	for from := 0; ; from += sweepStep {
		c.writing.Lock()
		to := min(from+sweepStep, int(c.used))
		for at := from; at < to; at++ {
			if l := life(c.row(uint32(at)).load(rowLife)); l.used() {
				f(uint32(at), l)
			}
		}
		done := to == int(c.used)
		c.writing.Unlock()
		if done {
			return
		}
	}
}

// setSeeds sets the seeds of the feeds that are followed. New Builders hash messages under
// these seeds as well.
func (c *Catalogue) setSeeds(feeds []*Seed) {
	c.seeding.Lock()
	defer c.seeding.Unlock()
	c.feedSeeds = feeds
	c.renewSources()
}

// AcceptSeeds sets the seeds that the installation had before, or is about to have. Campaigns whose
// sketches were made with them are recognised, too. Every message is hashed once more for each.
func (c *Catalogue) AcceptSeeds(seeds ...Seed) {
	c.seeding.Lock()
	defer c.seeding.Unlock()
	c.earlier = nil
	for _, s := range seeds {
		c.earlier = append(c.earlier, &s)
	}
	c.renewSources()
}

// renewSources makes new Builders use all seeds. Call it with seeding held.
func (c *Catalogue) renewSources() {
	seeds := slices.Concat([]*Seed{&c.config.Seed}, c.feedSeeds, c.earlier)
	if !slices.EqualFunc(seeds, c.sources.Load().seeds, func(x, y *Seed) bool { return *x == *y }) {
		c.sources.Store(newSources(seeds))
	}
}

// apply applies an edition of a feed. A whole edition replaces all campaigns of the feed.
func (c *Catalogue) apply(e *Edition, from origin) error {
	for b := e.rows; len(b) > 0; {
		r, rest, err := nextRow(b)
		if err != nil {
			return err // cannot happen: ParseFeed has checked the edition
		}
		b = rest
		c.writing.Lock()
		if r.State != None {
			c.set(r.ID, &r.Sketch.Marks, r.State, r.Facts, from)
		} else if at, ok := c.find(r.ID); ok && life(c.row(at).load(rowLife)).feed() == from.feed {
			c.drop(at)
		}
		c.writing.Unlock()
	}
	if e.Whole {
		c.forgetFeed(from.feed, func(reading uint8) bool { return reading != from.reading })
	}
	return nil
}

// forgetFeed drops the campaigns of a feed for which in(reading) is true (see origin).
func (c *Catalogue) forgetFeed(feed uint8, in func(reading uint8) bool) {
	c.eachRow(func(at uint32, l life) {
		if l.feed() == feed && in(l.reading()) {
			c.drop(at)
		}
	})
}
