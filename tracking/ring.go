package tracking

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"slices"
	"sync"
	"time"

	"sluice/cluster/store/sealed"
)

// A Config is the configuration of a Ring. The zero value has sensible defaults.
type Config struct {
	// Memory bounds the outcomes, in bytes: at least 2 MiB. It is allocated as needed. Zero
	// means 64 MiB, room for some 330,000 outcomes. A Log with an Archive uses up to as much
	// again for held mail that it has read from the stores.
	Memory int
	// Keep is how long outcomes are remembered. Zero means 30 days.
	Keep time.Duration
	// Hashed stores keyed hashes instead of local parts, except for held mail. A search for an
	// address still finds its mail.
	Hashed bool
	// Key is the key of these hashes, the same on all pods. Nil means a random one.
	Key []byte
	// MoreKeys are further keys that searches try. Addresses are hashed with the first of them as well
	// as with Key, so either is enough to find them.
	MoreKeys [][]byte
	// Pod is this pod's name.
	Pod string
	// Now is the clock. Nil means time.Now.
	Now func() time.Time

	// TenureOf returns the Tenure to which a Log limits an owner, or nil. Without it, no owner is limited.
	TenureOf func(owner string) *Tenure
	// While CountTenants returns more than one, a Log keeps stored mail by tenant. Nil means one.
	CountTenants func() int
	// TenantsOf returns the tenants whose stored mail is read for an address or a domain that has no Tenure.
	// If it returns none, or is nil, all mail is read.
	TenantsOf func(owner string) []string
}

const (
	defaultMemory = 64 << 20
	defaultKeep   = 30 * 24 * time.Hour
)

// oldest returns the time before which outcomes are forgotten, in milliseconds.
func (c *Config) oldest() int64 { return c.Now().Add(-c.Keep).UnixMilli() }

// hashers returns a hasher for each key, without repeating Key.
func (c *Config) hashers() []*hasher {
	return newHashers(slices.CompactFunc(append([][]byte{c.Key}, c.MoreKeys...), bytes.Equal)...)
}

// lastingKey returns the key for hashes that are stored only once. Key may change at a restart.
func (c *Config) lastingKey() []byte {
	if len(c.MoreKeys) > 0 {
		return c.MoreKeys[0]
	}
	return c.Key
}

// writers returns the hashers with which addresses are stored: none unless Hashed.
func (c *Config) writers() []*hasher {
	switch {
	case !c.Hashed:
		return nil
	case len(c.MoreKeys) > 0 && !bytes.Equal(c.MoreKeys[0], c.Key):
		return newHashers(c.Key, c.MoreKeys[0])
	}
	return newHashers(c.Key)
}

// A Ring has this pod's outcomes. Its methods may be called at any time, by any goroutine.
type Ring struct {
	config Config
	sealed chan struct{} // receives when a segment was sealed
	series series
	held   *Ring        // has held mail once more (held.go); nil in that Ring itself
	edits  sealed.Edits // see Log.edits

	contentKey [sha256.Size]byte // of HashContent

	mu     sync.Mutex // guards the rest
	active encoder
	older  []sealedSegment // by segment.last, the oldest first
	size   int             // of older, in bytes
	since  int64           // when the memory begins, in milliseconds

	dropped  int               // outcomes in segments that were dropped before a store had them whole
	attempts attempts          // only in the Ring of held mail
	repeats  map[uint64]repeat // likewise; by attempt.id
}

// A sealedSegment is a segment that is full, or whose day is over.
type sealedSegment struct {
	segment
	stored bool // a store has it
}

// New returns an empty Ring.
func New(c Config) *Ring {
	c.Memory = max(cmp.Or(c.Memory, defaultMemory), 2*segmentSize)
	c.Keep = cmp.Or(c.Keep, defaultKeep)
	if c.Now == nil {
		c.Now = time.Now
	}
	if c.Key == nil {
		c.Key = make([]byte, 32)
		rand.Read(c.Key) // never fails (crypto/rand)
	}
	r := &Ring{config: c, sealed: make(chan struct{}, 1), since: c.Now().UnixMilli()}
	r.active.hashes = c.writers()
	r.contentKey = sha256.Sum256(append([]byte("content "), c.lastingKey()...))
	c.Memory = max(c.Memory/heldShare, 2*segmentSize)
	r.held = &Ring{config: c, sealed: make(chan struct{}, 1), series: heldMail, since: r.since, attempts: attempts{}, repeats: map[uint64]repeat{}}
	return r
}

// of returns the Ring that has a series.
func (r *Ring) of(s series) *Ring {
	if s == heldMail {
		return r.held
	}
	return r
}

// Add stores an outcome, and sets o.Pod. It copies what it needs, so the caller may reuse o and the
// memory of its texts. It allocates memory only for a new segment, once in some thousand calls.
func (r *Ring) Add(o *Outcome) {
	o.Pod, o.idHash = r.config.Pod, messageIDHash{}
	if o.MessageID != "" {
		o.idHash = hashMessageID(r.config.lastingKey(), o.MessageID)
	}
	if o.Hold != "" {
		r.held.addHeld(o)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.add(o)
}

// add appends an outcome to the active segment. Call it with mu held.
func (r *Ring) add(o *Outcome) {
	nextDay := r.active.count > 0 && dayOf(o.Time.UnixMilli()) > dayOf(r.active.last)
	if r.active.octets == nil || nextDay || !r.active.add(o) {
		r.rotate()
		r.active.add(o) // every outcome fits into an empty segment
	}
}

// dayOf returns the day of a time in milliseconds, as days since 1970 in UTC. No segment spans
// two days, so that stores can be searched, and old outcomes dropped, by day.
func dayOf(at int64) int64 { return at / (24 * time.Hour).Milliseconds() }

// rotate seals the active segment and starts a new one. Call it with mu held.
func (r *Ring) rotate() {
	if s := r.active.segment; s.count > 0 {
		if s.words-s.used > segmentSize/8 {
			s = s.compact()
		} else {
			s.seal()
		}
		r.keep(sealedSegment{segment: s})
	}
	r.active.begin(segmentSize, newSerial())
}

// keep adds a sealed segment. Call it with mu held.
func (r *Ring) keep(s sealedSegment) {
	at, _ := slices.BinarySearchFunc(r.older, s.last, func(k sealedSegment, last int64) int { return cmp.Compare(k.last, last) })
	r.older = slices.Insert(r.older, at, s)
	r.size += len(s.octets)
	r.forget()
	select {
	case r.sealed <- struct{}{}:
	default:
	}
}

// forget drops segments that are too old, and the oldest ones if there are too many. Call it with
// mu held.
func (r *Ring) forget() {
	end, most := r.config.oldest(), r.capacity()
	dropped := false
	for len(r.older) > 0 && (r.older[0].last < end || r.size > most) {
		if k := &r.older[0]; !k.stored && k.last >= end {
			r.dropped += k.count
		}
		r.size -= len(r.older[0].octets)
		r.older[0] = sealedSegment{}
		r.older = r.older[1:]
		dropped = true
	}
	if r.active.count > 0 && r.active.last < end {
		r.active.segment = segment{}
		dropped = true
	}
	if dropped {
		r.since = r.config.Now().UnixMilli()
		if r.active.count > 0 {
			r.since = r.active.first
		}
		for i := range r.older {
			r.since = min(r.since, r.older[i].first)
		}
		r.forgetAttempts()
	}
}

// capacity returns the greatest size of all sealed segments: what the active one and held mail leave
// of the memory, but one segment at least.
func (r *Ring) capacity() int {
	most := r.config.Memory - segmentSize
	if r.held != nil {
		r.held.mu.Lock()
		defer r.held.mu.Unlock()
		most -= r.held.size
	}
	return max(most, segmentSize)
}

// activeSegment returns the segment that is being filled, as it is now.
func (r *Ring) activeSegment() segment {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.active.segment
}

// takeDropped returns the number of outcomes that were dropped unstored since the last call.
func (r *Ring) takeDropped() (n int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	n, r.dropped = r.dropped, 0
	return n
}

// folderOf returns where one of the Ring's segments is stored.
func (r *Ring) folderOf(s *segment) folder { return folder{r.series, dayOf(s.last)} }

// segments returns all segments, the newest first, and when the memory begins.
func (r *Ring) segments() (all []segment, since int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.forget()
	if r.active.count > 0 {
		all = append(all, r.active.segment)
	}
	for _, k := range slices.Backward(r.older) {
		all = append(all, k.segment)
	}
	return all, max(r.since, r.config.oldest())
}

func (r *Ring) search(ctx context.Context, q *Query) (*answer, error) {
	m, err := newSearch(q, &r.config)
	if err != nil {
		return nil, err
	}
	all, since := r.of(m.series).segments()
	m.since = max(m.since, r.config.oldest())
	f := newFinder(m)
	f.isRemembered = true
	for i := range all {
		if err := f.find(ctx, &all[i]); err != nil {
			return nil, err
		}
	}
	a := f.answer()
	a.Since = since
	if m.series == heldMail {
		a.Repeated = r.held.findRepeats(f.mail)
	}
	return a, nil
}
