package settings

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/zeebo/xxh3"
)

// shardCount is the number of shards: 1,024. Pods compare a digest of each, and send only shards
// that differ: about 100 kB each if 100,000 mailboxes have lists.
const shardCount = 1024

// A memory has the records of all owners.
type memory [shardCount]shard

// A shard has the records of some owners.
type shard struct {
	sizes  sizeIndex
	digest atomic.Uint64 // sum of the hashes of all owners' records

	mu     sync.RWMutex // guards the rest
	owners map[string]packed
	starts map[string]*[256]uint32 // for owners with many records: where those of each kind begin
	latest int64                   // no record's time is later
	newest string                  // the owner who got a record of that time
	second int64                   // no record of another owner is later
}

func shardOf[T ~string | ~[]byte](owner T) int {
	return int(xxh3.Hash([]byte(owner)) % shardCount)
}

// recordsOf returns the records of an owner. The slice never changes.
func recordsOf[T ~string | ~[]byte](m *memory, owner T) packed {
	s := &m[shardOf(owner)]
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.owners[string(owner)]
}

// recordsFrom is recordsOf without most records of earlier kinds. A tenant may have 100,000 aliases before its one
// record of another kind.
func recordsFrom(m *memory, owner string, kind byte) packed {
	s := &m[shardOf(owner)]
	s.mu.RLock()
	defer s.mu.RUnlock()
	if starts := s.starts[owner]; starts != nil {
		return s.owners[owner][starts[kind]:]
	}
	return s.owners[owner]
}

// manyRecords is the size from which an owner's records get a table of their kinds, of 1 KiB: 16 KiB.
const manyRecords = 16 << 10

// noteStarts keeps s.starts in step with an owner's records. s.mu is held.
func (s *shard) noteStarts(owner string, p packed) {
	if len(p) < manyRecords {
		delete(s.starts, owner)
		return
	}
	starts, at := new([256]uint32), 0
	r, rest := p.next()
	for kind := range starts {
		for ; r.raw != nil && int(r.kind) < kind; r, rest = rest.next() {
			at += len(r.raw)
		}
		starts[kind] = uint32(at)
	}
	if s.starts == nil {
		s.starts = map[string]*[256]uint32{}
	}
	s.starts[owner] = starts
}

// merge adds checked records of one owner, and reports whether that has changed anything.
func (m *memory) merge(owner string, p packed, horizon int64) (news bool) {
	s := &m[shardOf(owner)]
	s.mu.Lock()
	defer s.mu.Unlock()
	old := s.owners[owner]
	merged := merge(old, p, horizon)
	if bytes.Equal(old, merged) {
		return false
	}
	for r, rest := p.next(); r.raw != nil; r, rest = rest.next() {
		switch at := r.version.time; {
		case owner == s.newest:
			s.latest = max(s.latest, at)
		case at > s.latest:
			s.latest, s.newest, s.second = at, owner, s.latest
		default:
			s.second = max(s.second, at)
		}
	}
	s.digest.Add(hash(owner, merged) - hash(owner, old))
	s.noteStarts(owner, merged)
	m.addSize(holderOf(owner), len(merged)-len(old))
	if len(merged) == 0 {
		delete(s.owners, owner)
		return true
	}
	if s.owners == nil {
		s.owners = map[string]packed{}
	}
	s.owners[owner] = bytes.Clone(merged) // without spare capacity
	return true
}

// hash returns the hash of an owner's records, or 0 if there are none.
func hash(owner string, p packed) uint64 {
	if len(p) == 0 {
		return 0
	}
	return xxh3.HashSeed(p, xxh3.HashString(owner))
}

// forget drops records that ended before horizon.
func (m *memory) forget(horizon int64) {
	for i := range m {
		for owner := range m.shard(i) {
			m.merge(owner, nil, horizon)
		}
	}
}

// digests returns the digest of each shard.
func (m *memory) digests() (all [shardCount]uint64) {
	for i := range m {
		all[i] = m[i].digest.Load()
	}
	return all
}

func (m *memory) countOwners() (n int) {
	for i := range m {
		m[i].mu.RLock()
		n += len(m[i].owners)
		m[i].mu.RUnlock()
	}
	return n
}

// A group is the owner in a shard who has changed last, or all others in it. So the latest changes are found
// without reading the many old records beside them.
type group struct {
	latest int64 // no record in it is later
	shard  int
	newest string
	others bool
}

// byLatest returns the groups of all shards, the one with the latest record first.
func (m *memory) byLatest() []group {
	all := make([]group, 0, 2*len(m))
	for i := range m {
		s := &m[i]
		s.mu.RLock()
		if len(s.owners) > 0 {
			all = append(all, group{s.latest, i, s.newest, false}, group{s.second, i, s.newest, true})
		}
		s.mu.RUnlock()
	}
	slices.SortFunc(all, func(a, b group) int { return cmp.Compare(b.latest, a.latest) })
	return all
}

// recordsIn returns the records of a group by owner.
func (m *memory) recordsIn(g group) map[string]packed {
	if !g.others {
		return map[string]packed{g.newest: recordsOf(m, g.newest)}
	}
	all := m.shard(g.shard)
	delete(all, g.newest)
	return all
}

// shard returns a shard's records in a copy of its map.
func (m *memory) shard(i int) map[string]packed {
	m[i].mu.RLock()
	defer m[i].mu.RUnlock()
	return maps.Clone(m[i].owners)
}

// encode returns a shard in the format that pods send and stores keep.
func (m *memory) encode(i int) (b batch) {
	for owner, p := range m.shard(i) {
		b = b.add(owner, p)
	}
	return b
}
