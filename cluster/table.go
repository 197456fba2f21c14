package cluster

import (
	"hash/maphash"
	"reflect"
	"sync"
	"sync/atomic"
)

// A table is a map of bounded size for entries of fixed size. Each key belongs to one bucket of
// 16 slots. If all are taken, the entry with the lowest priority is evicted, or the new one is
// refused. The memory has no pointers, so the garbage collector does not scan it.
//
// A table starts empty and grows shard by shard. Nothing removes expired entries: their slots
// are reused.
type table[K comparable, V entry] struct {
	seed   maphash.Seed // random, so that nobody can choose keys that fill one bucket
	shards []shard[K, V]
	most   int // largest number of buckets in a shard, a power of two

	// refuse, if set, reports whether to refuse a new key although the bucket has room.
	refuse func(key K, b *bucket[K, V], now moment) bool

	refusedAt atomic.Uint32 // the moment at which update last had no room
}

// An entry is a value of a table.
type entry interface {
	// priority returns 0 for an expired entry. Entries of the lowest priority are evicted first.
	priority(now moment) uint32
}

// neverEvicted is the priority of entries that are not evicted.
const neverEvicted = 1<<32 - 1

// A shard is a part of a table. It is locked, enlarged, and written to a snapshot as a whole.
type shard[K comparable, V entry] struct {
	mu      sync.Mutex // guards buckets
	buckets []bucket[K, V]
}

type bucket[K comparable, V entry] [16]slot[K, V]

type slot[K comparable, V entry] struct {
	key   K
	value V
}

const (
	// shardSize is the largest size of a shard: 512 KiB, which is scanned or moved in about a
	// millisecond.
	shardSize = 512 << 10
	// minShards keeps the shards of small tables small: at most 1/64 of the table each.
	minShards = 64
)

// newTable returns an empty table that grows to size bytes.
func newTable[K comparable, V entry](size int) *table[K, V] {
	each := int(reflect.TypeFor[bucket[K, V]]().Size())
	most := 1
	for 2*most*each <= min(shardSize, size/minShards) {
		most *= 2
	}
	taken := most * each
	if taken > 32<<10 { // Go allocates whole pages then
		taken = (taken + 8<<10 - 1) &^ (8<<10 - 1)
	}
	return &table[K, V]{
		seed:   maphash.MakeSeed(),
		shards: make([]shard[K, V], max(1, size/taken)),
		most:   most,
	}
}

func (t *table[K, V]) get(now moment, key K) (v V, ok bool) {
	s, hash := t.shard(key)
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.buckets) == 0 {
		return v, false
	}
	if at := s.bucket(hash).find(key); at != nil && at.value.priority(now) > 0 {
		return at.value, true
	}
	return v, false
}

// update changes the value of key in place. change gets the zero V if there is none or it has
// expired, and must not call the table. update reports false, without calling change, if there is
// no room for a new key.
func (t *table[K, V]) update(now moment, key K, change func(v *V)) bool {
	s, hash := t.shard(key)
	s.mu.Lock()
	defer s.mu.Unlock()
	for {
		if len(s.buckets) > 0 {
			b := s.bucket(hash)
			at := b.find(key)
			if at == nil && (t.refuse == nil || !t.refuse(key, b, now)) {
				at = b.slotFor(now, len(s.buckets) == t.most)
			}
			if at != nil {
				if at.key != key || at.value.priority(now) == 0 {
					*at = slot[K, V]{key: key}
				}
				change(&at.value)
				return true
			}
		}
		if !t.grow(s, now) {
			t.refusedAt.Store(uint32(now))
			return false
		}
	}
}

func (t *table[K, V]) len() int { return len(t.shards) }

// each calls f for all entries of shard i, with the shard locked.
func (t *table[K, V]) each(i int, now moment, f func(key K, v *V)) {
	s := &t.shards[i]
	s.mu.Lock()
	defer s.mu.Unlock()
	live(s.buckets, now, func(e *slot[K, V]) { f(e.key, &e.value) })
}

// fill returns the part of the table that is in use, from 0 to 1. It counts only one shard,
// because keys are spread evenly.
func (t *table[K, V]) fill(now moment) float64 {
	n := 0
	t.each(0, now, func(K, *V) { n++ })
	return float64(n) / float64(t.most*len(bucket[K, V]{}))
}

func (t *table[K, V]) count(now moment) (n int) {
	for i := range t.shards {
		t.each(i, now, func(K, *V) { n++ })
	}
	return n
}

// shard returns the shard of key, and a hash that chooses the bucket.
func (t *table[K, V]) shard(key K) (*shard[K, V], uint32) {
	h := maphash.Comparable(t.seed, key)
	return &t.shards[(h>>32)*uint64(len(t.shards))>>32], uint32(h)
}

// bucket returns the bucket for a hash. When the number of buckets doubles, each one splits into
// two neighbours.
func (s *shard[K, V]) bucket(hash uint32) *bucket[K, V] {
	return &s.buckets[uint64(hash)*uint64(len(s.buckets))>>32]
}

// find returns the slot of key, or nil.
func (b *bucket[K, V]) find(key K) *slot[K, V] {
	for i := range b {
		if b[i].key == key {
			return &b[i]
		}
	}
	return nil
}

// slotFor returns a slot for a new key: a free one or, with evict, that of the lowest priority.
// It returns nil if there is none.
func (b *bucket[K, V]) slotFor(now moment, evict bool) *slot[K, V] {
	var least *slot[K, V]
	worth := uint32(neverEvicted)
	for i := range b {
		switch w := b[i].value.priority(now); {
		case w == 0:
			return &b[i]
		case w < worth:
			least, worth = &b[i], w
		}
	}
	if !evict {
		return nil
	}
	return least
}

// grow doubles a shard. It reports false if the shard has its full size.
func (t *table[K, V]) grow(s *shard[K, V], now moment) bool {
	if len(s.buckets) == t.most {
		return false
	}
	old := s.buckets
	s.buckets = make([]bucket[K, V], max(1, 2*len(old)))
	live(old, now, func(e *slot[K, V]) {
		_, hash := t.shard(e.key)
		*s.bucket(hash).slotFor(now, false) = *e // at most the entries of one old bucket: there is room
	})
	return true
}

// live calls f for all entries that have not expired.
func live[K comparable, V entry](buckets []bucket[K, V], now moment, f func(e *slot[K, V])) {
	for i := range buckets {
		for j := range buckets[i] {
			if e := &buckets[i][j]; e.value.priority(now) > 0 {
				f(e)
			}
		}
	}
}
