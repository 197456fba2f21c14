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
//
// P is a pointer. Each package that can reach a table compiles its methods again for each shape of type argument, and
// all pointers have one shape, as long as the constraint is any.
type table[P any] struct{ shards []shard[P] }

type shard[P any] struct {
	entries map[string]P
	shared  bool // with the table from which this one was forked
}

// fork returns a table with the same entries, whose changes leave t alone. t must not change any more.
func (t table[P]) fork() table[P] {
	shards := make([]shard[P], len(t.shards))
	for i, s := range t.shards {
		shards[i] = shard[P]{s.entries, true}
	}
	return table[P]{shards}
}

// reserve makes room for n entries in an empty table, which saves growing a large one.
func (t *table[P]) reserve(n int) {
	if n <= smallTable {
		return
	}
	t.shards = make([]shard[P], tableShards)
	for i := range t.shards {
		t.shards[i].entries = make(map[string]P, n/tableShards)
	}
}

// get returns the value of a key, or nil.
func (t table[P]) get(key string) (none P) {
	if len(t.shards) == 0 {
		return none
	}
	return t.shardOf(key).entries[key]
}

// getBytes is get for a key in a buffer. It does not allocate.
func (t table[P]) getBytes(key []byte) (value P, ok bool) {
	switch len(t.shards) {
	case 0:
	case 1:
		value, ok = t.shards[0].entries[string(key)]
	default:
		value, ok = t.shards[maphash.Bytes(tableSeed, key)%tableShards].entries[string(key)]
	}
	return value, ok
}

func (t table[P]) shardOf(key string) *shard[P] {
	if len(t.shards) == 1 {
		return &t.shards[0]
	}
	return &t.shards[maphash.String(tableSeed, key)%tableShards]
}

// set sets the value of a key. A nil value removes the key.
func (t *table[P]) set(key string, value P) {
	var none P
	removes := any(value) == any(none)
	if removes && any(t.get(key)) == any(none) {
		return
	}
	if len(t.shards) == 0 {
		t.shards = make([]shard[P], 1)
	}
	if first := t.shards[0].entries; len(t.shards) == 1 && len(first) >= smallTable {
		t.shards = make([]shard[P], tableShards)
		for k, v := range first {
			t.set(k, v)
		}
	}
	s := t.shardOf(key)
	if s.entries == nil {
		*s = shard[P]{entries: map[string]P{}}
	} else if s.shared {
		*s = shard[P]{entries: maps.Clone(s.entries)}
	}
	if removes {
		delete(s.entries, key)
	} else {
		s.entries[key] = value
	}
}

// all yields the entries in any order.
func (t table[P]) all() iter.Seq2[string, P] {
	return func(yield func(string, P) bool) {
		for _, s := range t.shards {
			for key, value := range s.entries {
				if !yield(key, value) {
					return
				}
			}
		}
	}
}
