package antivirus

import (
	"sync"
	"sync/atomic"

	"sluice/internal/conn"
)

const (
	// chunkSize is the size of a chunk, and the largest frame that an engine gets.
	chunkSize = conn.ChunkSize
	// firstChunk is the size of a content's first chunk: 4 KiB, so that a message of a
	// thousand small parts does not take 64 MiB.
	firstChunk = 4 << 10
)

var smallChunks = sync.Pool{New: func() any { return new([firstChunk]byte) }}

// newChunk returns an empty chunk of one of the two sizes.
func newChunk(size int) []byte {
	if size == firstChunk {
		return smallChunks.Get().(*[firstChunk]byte)[:0]
	}
	return conn.GetChunk()[:0]
}

// recycle returns a chunk that nobody reads any more to its pool.
func recycle(b []byte) {
	b = b[:cap(b)]
	if len(b) == firstChunk {
		smallChunks.Put((*[firstChunk]byte)(b))
	} else {
		conn.PutChunk((*[chunkSize]byte)(b))
	}
}

// memory counts the octets in the chunks of all messages that a module is scanning.
type memory struct {
	limit int64
	used  atomic.Int64
}

// take counts n more octets. It reports false, and counts nothing, if they would exceed the limit.
func (m *memory) take(n int) bool {
	if m.used.Add(int64(n)) <= m.limit {
		inUse.Add(float64(n))
		return true
	}
	m.used.Add(-int64(n))
	return false
}

func (m *memory) give(n int) {
	m.used.Add(-int64(n))
	inUse.Add(-float64(n))
}

// short reports whether more than half of the limit is in use.
func (m *memory) short() bool { return m.used.Load() > m.limit/2 }

// A ledger counts the octets in chunks of one message.
type ledger struct {
	memory *memory
	held   atomic.Int64  // cannot be freed before the message ends
	kept   atomic.Int64  // kept because an engine may need them
	queued atomic.Int64  // freed as soon as the engines have read them
	space  chan struct{} // gets an element when octets are freed
}

func newLedger(m *memory) *ledger { return &ledger{memory: m, space: make(chan struct{}, 1)} }
