package dns

import (
	"math"
	"sync"

	"github.com/hashicorp/golang-lru/v2/simplelru"
	"github.com/miekg/dns"
)

const (
	// cacheMemory is how much memory the answers may take, in octets: 16 MiB, for some
	// 50,000 answers. Beyond that, the least recently used answers are dropped.
	cacheMemory = 16 << 20
	// answerOctets is the memory that an answer takes besides its name and records, and
	// recordOctets the memory that a record takes besides its data. Both were measured.
	answerOctets = 300
	recordOctets = 100
)

// A cache holds the latest answers.
type cache struct {
	mu     sync.Mutex // guards the rest
	known  *simplelru.LRU[question, *answer]
	octets int
}

func (c *cache) init() {
	c.known, _ = simplelru.NewLRU(math.MaxInt, func(q question, a *answer) { c.octets -= a.octets(q) })
}

// get returns the last answer to a question, or nil.
func (c *cache) get(q question) *answer {
	c.mu.Lock()
	defer c.mu.Unlock()
	a, _ := c.known.Get(q)
	return a
}

func (c *cache) put(q question, a *answer) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.known.Remove(q) // so that its octets are subtracted
	c.known.Add(q, a)
	c.octets += a.octets(q)
	for c.octets > cacheMemory {
		c.known.RemoveOldest()
	}
}

// clear removes all answers.
func (c *cache) clear() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.known.Purge()
}

// octets returns about how much memory the answer to q takes.
func (a *answer) octets(q question) int {
	n := answerOctets + len(q.name)
	for _, rr := range a.records {
		n += recordOctets + dns.Len(rr)
	}
	if a.before != nil {
		n += a.before.octets(q)
	}
	return n
}
