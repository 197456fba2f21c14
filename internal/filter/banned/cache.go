package banned

import (
	"crypto/sha256"
	"math"
	"sync"

	"github.com/hashicorp/golang-lru/v2/simplelru"

	"sluice/internal/filter/leak"
	"sluice/internal/parse/banlist"
)

// A matcher finds the entries of one list.
type matcher struct {
	built  sync.Once
	weight int
	words  *leak.WordList // nil: the list has links
	hosts  map[string]int // the index of each entry
}

const (
	// keptEntries is the weight of the matchers that stay ready for use: that of a million links, or some 60 MB. Others
	// are built again.
	keptEntries = 1_000_000
	// A phrase takes about as much memory as 8 links, and a list of phrases as 150 more.
	wordWeight, wordListWeight = 8, 150
)

// A cache has matchers by the sum of their list. So a change builds only the list that it is in.
type cache struct {
	mu       sync.Mutex // guards the rest
	room     int
	matchers *simplelru.LRU[[sha256.Size]byte, *matcher]
}

func newCache(room int) *cache {
	matchers, _ := simplelru.NewLRU[[sha256.Size]byte, *matcher](math.MaxInt, nil) // the size is positive
	return &cache{room: room, matchers: matchers}
}

func (c *cache) get(l *banlist.List) *matcher {
	m := c.reserve(l)
	m.built.Do(func() { // without the lock, so that other tenants' mail does not wait
		if l.Kind == banlist.Word {
			m.words = leak.NewWordList(l.Entries)
			return
		}
		m.hosts = make(map[string]int, len(l.Entries))
		for i, host := range l.Entries {
			m.hosts[host] = i
		}
	})
	return m
}

// reserve returns the matcher of a list, which may not be built yet.
func (c *cache) reserve(l *banlist.List) *matcher {
	c.mu.Lock()
	defer c.mu.Unlock()
	if m, is := c.matchers.Get(l.Sum); is {
		return m
	}
	m := &matcher{weight: wordWeight + len(l.Entries)}
	if l.Kind == banlist.Word {
		m.weight = wordListWeight + wordWeight*len(l.Entries)
	}
	for c.room -= m.weight; c.room < 0 && c.matchers.Len() > 0; {
		_, old, _ := c.matchers.RemoveOldest()
		c.room += old.weight
	}
	c.matchers.Add(l.Sum, m)
	return m
}
