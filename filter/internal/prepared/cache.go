// Package prepared keeps what modules build from tenants' settings, such as the matcher of a list, within a budget of
// memory. What is pushed out is built again for its next message.
package prepared

import (
	"math"
	"sync"

	"github.com/hashicorp/golang-lru/v2/simplelru"
)

// oneShare divides a full Cache: a tenant who has more than an eighth pushes out only its own values.
const oneShare = 8

// A Cache has values by a key. It serves all sessions at once.
type Cache[K comparable, V any] struct {
	room int

	mu      sync.Mutex // guards the rest, and the octets of all items
	all     *holding[K, V]
	tenants map[string]*holding[K, V]
}

// A holding has items in the order of their use.
type holding[K comparable, V any] struct {
	*simplelru.LRU[K, *item[V]]
	octets int
}

type item[V any] struct {
	tenant string // who has asked for it first
	built  sync.Once
	value  V
	octets int
}

func newHolding[K comparable, V any]() *holding[K, V] {
	items, _ := simplelru.NewLRU[K, *item[V]](math.MaxInt, nil) // the size is positive
	return &holding[K, V]{LRU: items}
}

// NewCache returns a Cache for values of so many octets.
func NewCache[K comparable, V any](room int) *Cache[K, V] {
	return &Cache[K, V]{room: room, all: newHolding[K, V](), tenants: map[string]*holding[K, V]{}}
}

// Get returns the value of a key. If there is none, build returns it with its size in octets. Only calls for the same
// key wait for that.
func (c *Cache[K, V]) Get(tenant string, key K, build func() (V, int)) V {
	it := c.reserve(tenant, key)
	it.built.Do(func() {
		var octets int
		it.value, octets = build()
		c.charge(key, it, octets)
	})
	return it.value
}

// reserve returns the item of a key, which may not be built yet.
func (c *Cache[K, V]) reserve(tenant string, key K) *item[V] {
	c.mu.Lock()
	defer c.mu.Unlock()
	if it, is := c.all.Get(key); is {
		c.tenants[it.tenant].Get(key)
		return it
	}
	it := &item[V]{tenant: tenant}
	if c.tenants[tenant] == nil {
		c.tenants[tenant] = newHolding[K, V]()
	}
	c.all.Add(key, it)
	c.tenants[tenant].Add(key, it)
	return it
}

// itemOverhead is what an item takes in the lists and maps, also if it is its tenant's only one: 1 KiB.
const itemOverhead = 1 << 10

// charge counts an item that has been built, and makes room for it.
func (c *Cache[K, V]) charge(key K, it *item[V], octets int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if kept, _ := c.all.Peek(key); kept != it {
		return
	}
	own := c.tenants[it.tenant]
	it.octets = octets + itemOverhead
	own.octets += it.octets
	c.all.octets += it.octets
	for c.all.octets > c.room {
		from := c.all
		if own.octets > c.room/oneShare && own.Len() > 1 {
			from = own
		}
		key, old, _ := from.GetOldest()
		c.remove(key, old)
	}
}

func (c *Cache[K, V]) remove(key K, it *item[V]) {
	own := c.tenants[it.tenant]
	own.Remove(key)
	c.all.Remove(key)
	own.octets -= it.octets
	c.all.octets -= it.octets
	if own.Len() == 0 {
		delete(c.tenants, it.tenant)
	}
}
