package policy

import (
	"hash/maphash"
	"iter"
	"maps"
)

const (
	// smallTable is the largest number of entries that a table has in one map: 512.
	smallTable = 512
	// tableShards is the number of maps of a larger table: 256. With 100,000 entries, a change
	// then copies 400 of them.
	tableShards = 256
)

var tableSeed = maphash.MakeSeed()

// A table is a map whose forks share the parts that they have not changed. The zero table is empty.
// If its keys are domain patterns, domain.go has the methods that find a domain.
type table[T any] struct{ shards []shard[T] }

type shard[T any] struct {
	entries map[string]*T
	shared  bool // with the table from which this one was forked
}

// fork returns a table with the same entries, whose changes leave t alone. t must not change any more.
func (t table[T]) fork() table[T] {
	shards := make([]shard[T], len(t.shards))
	for i, s := range t.shards {
		shards[i] = shard[T]{s.entries, true}
	}
	return table[T]{shards}
}

// reserve makes room for n entries in an empty table, which saves growing a large one.
func (t *table[T]) reserve(n int) {
	if n <= smallTable {
		return
	}
	t.shards = make([]shard[T], tableShards)
	for i := range t.shards {
		t.shards[i].entries = make(map[string]*T, n/tableShards)
	}
}

// get returns the value of a key, or nil.
func (t table[T]) get(key string) *T {
	if len(t.shards) == 0 {
		return nil
	}
	return t.shardOf(key).entries[key]
}

// getBytes is get for a key in a buffer. It does not allocate.
func (t table[T]) getBytes(key []byte) *T {
	switch len(t.shards) {
	case 0:
		return nil
	case 1:
		return t.shards[0].entries[string(key)]
	}
	return t.shards[maphash.Bytes(tableSeed, key)%tableShards].entries[string(key)]
}

func (t table[T]) shardOf(key string) *shard[T] {
	if len(t.shards) == 1 {
		return &t.shards[0]
	}
	return &t.shards[maphash.String(tableSeed, key)%tableShards]
}

// set sets the value of a key. A nil value removes the key.
func (t *table[T]) set(key string, value *T) {
	if value == nil && t.get(key) == nil {
		return
	}
	if len(t.shards) == 0 {
		t.shards = make([]shard[T], 1)
	}
	if first := t.shards[0].entries; len(t.shards) == 1 && len(first) >= smallTable {
		t.shards = make([]shard[T], tableShards)
		for k, v := range first {
			t.set(k, v)
		}
	}
	s := t.shardOf(key)
	if s.entries == nil {
		*s = shard[T]{entries: map[string]*T{}}
	} else if s.shared {
		*s = shard[T]{entries: maps.Clone(s.entries)}
	}
	if value == nil {
		delete(s.entries, key)
	} else {
		s.entries[key] = value
	}
}

// all yields the entries in any order.
func (t table[T]) all() iter.Seq2[string, *T] {
	return func(yield func(string, *T) bool) {
		for _, s := range t.shards {
			for key, value := range s.entries {
				if !yield(key, value) {
					return
				}
			}
		}
	}
}
