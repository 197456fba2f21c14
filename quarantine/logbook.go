package quarantine

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"
)

// A logbook records what digests have listed. It is a set of keys: one for each message that was
// listed (Held.key), and one for each digest that was sent (digest.key). Nothing is inferred from
// times, so a message that a search has missed stays new, and the next digest lists it.
//
// The keys stand in pages. Only the pod that began a page appends to it, so of two copies the longer
// one is right. Every pod has all pages, and so have the stores.
type logbook struct {
	mu    sync.Mutex // guards the rest
	pages map[uint64]*page
	own   *page     // to which this pod appends; nil: none yet
	size  int       // number of keys in all pages
	since time.Time // from when on all digests are recorded, by any pod
	// forgotten is the time up to which keys were dropped to make room. Older mail would be listed again.
	forgotten time.Time
}

// A page is a part of the logbook, as pods exchange it and as stores keep it:
//
//	format u8, id u64, begun u32, since u32 (both in seconds since 1970), number of keys u32, keys u64
type page struct {
	id     uint64 // random
	begun  time.Time
	since  time.Time // logbook.since of its author
	keys   []uint64
	stored string // name of its latest copy in the stores; "": none is known
}

const (
	pageFormat = 1
	pageHead   = 1 + 8 + 4 + 4 + 4
	// pageKeys is the largest number of keys in a page: 1,024, or 8 KiB. A page is passed on whole
	// each time it grows.
	pageKeys = 1024
	// pageOpen is how long a pod appends to a page: 1 hour. All keys of a page expire together.
	pageOpen = time.Hour
	// maxKeys is the size that the logbook keeps to, as far as keptAtLeast allows: 4 million keys in 32 MiB.
	maxKeys = 4 << 20
	// keptAtLeast is the age below which no page is dropped to make room. It exceeds the reach of
	// all searches for digests.
	keptAtLeast = lateReach + 24*time.Hour
)

var errPage = errors.New("not a page of the digests' logbook, or one of a newer version")

func (p *page) append(b []byte) []byte {
	b = binary.BigEndian.AppendUint64(append(b, pageFormat), p.id)
	b = binary.BigEndian.AppendUint32(b, uint32(p.begun.Unix()))
	b = binary.BigEndian.AppendUint32(b, uint32(p.since.Unix()))
	b = binary.BigEndian.AppendUint32(b, uint32(len(p.keys)))
	for _, k := range p.keys {
		b = binary.BigEndian.AppendUint64(b, k)
	}
	return b
}

func readPage(b []byte) (p page, err error) {
	if len(b) < pageHead || b[0] != pageFormat {
		return page{}, errPage
	}
	n := binary.BigEndian.Uint32(b[17:])
	if n > pageKeys || len(b) != pageHead+8*int(n) {
		return page{}, errPage
	}
	p = page{
		id:    binary.BigEndian.Uint64(b[1:]),
		begun: time.Unix(int64(binary.BigEndian.Uint32(b[9:])), 0),
		since: time.Unix(int64(binary.BigEndian.Uint32(b[13:])), 0),
		keys:  make([]uint64, n),
	}
	for i := range p.keys {
		p.keys[i] = binary.BigEndian.Uint64(b[pageHead+8*i:])
	}
	return p, nil
}

// key identifies a digest by its mailbox and its time.
func (g *digest) key() uint64 {
	sum := sha256.Sum256(binary.BigEndian.AppendUint64([]byte("digest\x00"+g.mailbox), uint64(g.due.UnixNano())))
	return binary.BigEndian.Uint64(sum[:])
}

// extend records that the logbook reaches back to since, and returns how far it reaches now.
func (l *logbook) extend(since time.Time) time.Time {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.since.IsZero() || !since.IsZero() && since.Before(l.since) {
		l.since = since
	}
	return l.since
}

// add appends keys, and returns copies of the pages that have them. Without keys it returns the
// page that the next ones will go to.
func (l *logbook) add(now time.Time, keys []uint64) (changed []page) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for len(keys) > 0 || len(changed) == 0 {
		if l.own == nil || len(l.own.keys) == pageKeys || now.Sub(l.own.begun) >= pageOpen {
			l.own = &page{id: rand.Uint64(), begun: now, since: l.since}
			l.insert(l.own)
		}
		n := min(len(keys), pageKeys-len(l.own.keys))
		l.own.keys, keys = append(l.own.keys, keys[:n]...), keys[n:]
		l.size += n
		changed = append(changed, *l.own)
	}
	return changed
}

// insert adds a page with a new id. Call it with mu held.
func (l *logbook) insert(p *page) {
	if l.pages == nil {
		l.pages = map[uint64]*page{}
	}
	l.pages[p.id] = p
	l.size += len(p.keys)
}

// merge adds a page of another pod or of a store.
func (l *logbook) merge(p page) {
	l.extend(p.since)
	l.mu.Lock()
	defer l.mu.Unlock()
	switch old := l.pages[p.id]; {
	case old == nil:
		l.insert(&p)
	case len(p.keys) > len(old.keys):
		l.size += len(p.keys) - len(old.keys)
		old.keys = p.keys
	}
}

// setStored records the name of a page's latest copy in the stores.
func (l *logbook) setStored(id uint64, name string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if p := l.pages[id]; p != nil {
		p.stored = name
	}
}

// all returns copies of all pages, the oldest first. Their keys must not be changed.
func (l *logbook) all() []page {
	l.mu.Lock()
	defer l.mu.Unlock()
	var all []page
	for _, p := range slices.SortedFunc(maps.Values(l.pages), comparePages) {
		all = append(all, *p)
	}
	return all
}

func comparePages(a, b *page) int {
	return cmp.Or(cmp.Compare(a.begun.Unix(), b.begun.Unix()), cmp.Compare(a.id, b.id))
}

// lengths returns the number of keys in each page, by its id.
func (l *logbook) lengths() map[uint64]int {
	l.mu.Lock()
	defer l.mu.Unlock()
	lengths := make(map[uint64]int, len(l.pages))
	for id, p := range l.pages {
		lengths[id] = len(p.keys)
	}
	return lengths
}

// mark sets those keys of asked to true that the logbook has.
func (l *logbook) mark(asked map[uint64]bool) {
	for _, p := range l.all() {
		for _, k := range p.keys {
			if _, ok := asked[k]; ok {
				asked[k] = true
			}
		}
	}
}

func (l *logbook) forgottenUntil() time.Time {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.forgotten
}

// expire drops pages older than keep, and reports whether there is room for more keys. The newest page stays,
// however old it is: it says since when digests are recorded.
func (l *logbook) expire(now time.Time, keep time.Duration) (room bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	pages := slices.SortedFunc(maps.Values(l.pages), comparePages)
	for _, p := range pages[:max(len(pages)-1, 0)] {
		if age := now.Sub(p.begun); age > keep || age > keptAtLeast && l.size >= maxKeys*3/4 {
			if age <= keep {
				l.forgotten = later(l.forgotten, p.begun.Add(pageOpen))
			}
			delete(l.pages, p.id)
			l.size -= len(p.keys)
		}
	}
	return l.size < maxKeys
}
