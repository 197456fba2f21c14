package tracking

import (
	"context"
	"sync"
	"time"

	"sluice/cluster/store/sealed"
)

// cachedSize is what an entry of the cache takes besides its segment, in bytes.
const cachedSize = 256

// A heldCache has stored segments of held mail for the next search, by the names of their objects, which
// change only when subjects are erased.
type heldCache struct {
	mu       sync.Mutex // guards the rest
	segments map[string]cachedSegment
	size     int
}

type cachedSegment struct {
	segment
	used time.Time
}

func (c *heldCache) get(name string) (segment, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	s, ok := c.segments[name]
	if ok {
		c.segments[name] = cachedSegment{s.segment, time.Now()}
	}
	return s.segment, ok
}

// put adds a segment, and drops those with the oldest mail until it has at most this many bytes. Every search
// reads them all, so to drop the least recently used one would drop each just before it is needed again.
func (c *heldCache) put(name string, s segment, most int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.segments == nil {
		c.segments = map[string]cachedSegment{}
	}
	if _, known := c.segments[name]; known {
		return
	}
	c.segments[name], c.size = cachedSegment{s, time.Now()}, c.size+cachedSize+len(s.octets)
	for c.size > most {
		oldest := ""
		for other, s := range c.segments {
			if oldest == "" || s.last < c.segments[oldest].last {
				oldest = other
			}
		}
		c.drop(oldest)
	}
}

// cacheLife is how long a segment stays in the cache without being used: 10 minutes. Then it was
// probably merged or deleted.
const cacheLife = 10 * time.Minute

func (c *heldCache) dropUnused() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for name, s := range c.segments {
		if time.Since(s.used) >= cacheLife {
			c.drop(name)
		}
	}
}

func (c *heldCache) dropAll() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.segments, c.size = nil, 0
}

// drop removes a segment. Call it with mu held.
func (c *heldCache) drop(name string) {
	c.size -= cachedSize + len(c.segments[name].octets)
	delete(c.segments, name)
}

// getHeld returns the held mail in an object. memory bounds the cache, in bytes.
func (a *Archive) getHeld(ctx context.Context, from sealed.Objects, o *object, memory int) (segment, error) {
	if s, ok := a.held.get(o.name); ok {
		return s, nil
	}
	s, err := getSegment(ctx, from, o.name)
	if err != nil {
		return s, err
	}
	if o.folder.series != heldMail {
		s = extractHeld(&s, o.serial)
	}
	defer beginKeeping(&a.Edits, &s)()
	a.held.put(o.name, s, memory)
	return s, nil
}
