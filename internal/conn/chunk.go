package conn

import "sync"

// ChunkSize is the size of all buffers: 64 KiB. That is large enough that the cost of system
// calls does not matter, and small enough that four chunks make a window.
const ChunkSize = 64 << 10

// chunks has the unused chunks. Each other one belongs to an Input, a window or writeRecords.
var chunks = sync.Pool{New: func() any { return new([ChunkSize]byte) }}

func GetChunk() *[ChunkSize]byte  { return chunks.Get().(*[ChunkSize]byte) }
func PutChunk(c *[ChunkSize]byte) { chunks.Put(c) }

// An Input holds the octets that were read from a peer and not used yet. It owns a chunk only while
// it holds octets or is being filled.
type Input struct {
	chunk *[ChunkSize]byte
	r, w  int // unused octets are chunk[r:w]
}

// Bytes returns the unused octets. They are valid until in is next filled, released or dropped.
func (in *Input) Bytes() []byte {
	if in.chunk == nil {
		return nil
	}
	return in.chunk[in.r:in.w]
}

func (in *Input) Len() int { return in.w - in.r }

// Held reports whether in owns a chunk.
func (in *Input) Held() bool { return in.chunk != nil }

// Use removes the first n octets.
func (in *Input) Use(n int) {
	in.r += n
	if in.r == in.w {
		in.r, in.w = 0, 0
	}
}

// Space returns the room for more octets, which is empty if the chunk is full of unused ones.
func (in *Input) Space() []byte {
	if in.chunk == nil {
		in.chunk = GetChunk()
		in.r, in.w = 0, 0
	}
	if in.w == ChunkSize && in.r > 0 {
		in.w = copy(in.chunk[:], in.chunk[in.r:in.w])
		in.r = 0
	}
	return in.chunk[in.w:]
}

// Read appends the n octets that the caller has read into the slice from Space.
func (in *Input) Read(n int) { in.w += n }

// Put appends as many octets of p as there is room for, and returns their number.
func (in *Input) Put(p []byte) int {
	n := copy(in.Space(), p)
	in.w += n
	return n
}

// Release returns the chunk to the pool if it has no unused octets.
func (in *Input) Release() {
	if in.chunk != nil && in.r == in.w {
		PutChunk(in.chunk)
		in.chunk, in.r, in.w = nil, 0, 0
	}
}

// Drop returns the chunk to the pool with all its octets.
func (in *Input) Drop() {
	in.r, in.w = 0, 0
	in.Release()
}
