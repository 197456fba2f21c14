package unpack

import (
	"bufio"
	"io"
	"iter"
	"sync"
)

const (
	// blockSize is the number of bytes that a puller passes on at once: 32 KiB.
	// Blocks begin at multiples of it, so that the results of a reader, and the
	// point where its budget ends, do not depend on the sizes of the writes.
	blockSize = 32 << 10
	// pullSize is the memory of a puller besides its decoders: two blocks and a
	// stack.
	pullSize = 2*blockSize + 16<<10
)

// A puller is a Reader for a format that can be read while it arrives. Its read
// function runs as a coroutine, which sleeps until the next block is written. It
// runs only during Write and Close, and Close ends it, so that no goroutine leaks.
type puller struct {
	out  emitter
	read func(out *emitter, r *bufio.Reader)

	feed *feed
	n    int    // bytes in feed.block
	in   []byte // what is left of the current block
	eof  bool   // the current block is the last

	next  func() (struct{}, bool)
	stop  func()
	yield func(struct{}) bool
}

// A feed has the buffers of a puller.
type feed struct {
	block [blockSize]byte
	r     *bufio.Reader
}

var feeds = sync.Pool{New: func() any { return &feed{r: bufio.NewReaderSize(nil, blockSize)} }}

// stream returns an openFunc for containers that are read while they arrive.
// When read returns, the rest of the container is ignored.
func stream(read func(out *emitter, r *bufio.Reader)) openFunc {
	return func(b *Budget, s Sink, name string) Reader {
		return &puller{out: emitter{b: b, s: s, name: name}, read: read}
	}
}

// seekable is like stream, but keeps the container in emitter.kept for readers that go back.
func seekable(read func(out *emitter, r *bufio.Reader)) openFunc {
	return func(b *Budget, s Sink, name string) Reader {
		return &puller{out: emitter{b: b, s: s, name: name, kept: &kept{}}, read: read}
	}
}

// Write passes whole blocks to the coroutine and keeps the rest for the next call.
func (p *puller) Write(b []byte) {
	for len(b) > 0 && !p.out.over {
		if p.feed == nil && !p.start() {
			return
		}
		if p.n == 0 && len(b) >= blockSize {
			p.resume(b[:blockSize])
			b = b[blockSize:]
			continue
		}
		k := copy(p.feed.block[p.n:], b)
		b = b[k:]
		p.n += k
		if p.n == blockSize {
			p.n = 0
			p.resume(p.feed.block[:])
		}
	}
}

func (p *puller) Close(complete bool) {
	if complete && !p.out.over && (p.feed != nil || p.start()) {
		p.eof = true
		p.resume(p.feed.block[:p.n])
		p.out.close()
	}
	p.end()
}

// start creates the coroutine, but does not run it. It returns false if the budget is exhausted.
func (p *puller) start() bool {
	if !p.out.alive() || !p.out.reserve(pullSize) {
		return false
	}
	p.feed = feeds.Get().(*feed)
	p.feed.r.Reset(p)
	p.next, p.stop = iter.Pull(func(yield func(struct{}) bool) {
		p.yield = yield
		p.out.guard(func() { p.read(&p.out, p.feed.r) })
	})
	if p.out.b.pulled == nil {
		p.out.b.pulled = make(map[*puller]struct{})
	}
	p.out.b.pulled[p] = struct{}{}
	return true
}

// resume lets the coroutine read a block.
func (p *puller) resume(block []byte) {
	p.out.b.input(len(block))
	if !p.out.alive() {
		p.end()
		return
	}
	if p.out.kept != nil {
		p.out.kept.add(p.out.b, block)
	}
	p.in = block
	if _, more := p.next(); !more {
		p.out.close()
		p.end()
	}
}

// end stops the coroutine and frees its memory.
func (p *puller) end() {
	p.out.over = true
	if p.feed == nil {
		return
	}
	p.in, p.eof = nil, true
	p.stop()
	p.feed.r.Reset(nil)
	feeds.Put(p.feed)
	p.feed, p.n = nil, 0
	p.out.b.free(pullSize)
	if p.out.kept != nil {
		p.out.kept.free(p.out.b)
	}
	delete(p.out.b.pulled, p)
}

// Read is called by the coroutine. It sleeps until there are bytes to read.
func (p *puller) Read(b []byte) (int, error) {
	for len(p.in) == 0 {
		if p.out.over {
			return 0, errStop
		}
		if p.eof {
			return 0, io.EOF
		}
		if !p.out.alive() {
			return 0, errStop
		}
		if !p.yield(struct{}{}) {
			p.out.over = true
			return 0, errStop
		}
	}
	n := copy(b, p.in)
	p.in = p.in[n:]
	p.out.read += int64(n)
	return n, nil
}

// kept has the bytes of a container that have arrived so far. If they exceed
// Limits.Held or the message's memory, they are dropped, and the reader cannot
// go back.
type kept struct {
	blocks []*[blockSize]byte // all full but the last
	size   int64
	lost   bool
}

var keptBlocks = sync.Pool{New: func() any { return new([blockSize]byte) }}

func (k *kept) add(b *Budget, block []byte) {
	if k.lost || len(block) == 0 {
		return
	}
	if k.size+int64(len(block)) > b.Limits.Held || !b.tryReserve(blockSize) {
		k.free(b)
		k.lost = true
		return
	}
	own := keptBlocks.Get().(*[blockSize]byte)
	copy(own[:], block)
	k.blocks = append(k.blocks, own)
	k.size += int64(len(block))
}

func (k *kept) free(b *Budget) {
	for _, own := range k.blocks {
		keptBlocks.Put(own)
	}
	b.free(int64(len(k.blocks)) * blockSize)
	k.blocks, k.size = nil, 0
}

// ReadAt implements io.ReaderAt.
func (k *kept) ReadAt(p []byte, off int64) (n int, err error) {
	for n < len(p) {
		if off < 0 || off >= k.size {
			return n, io.EOF
		}
		from := off % blockSize
		c := copy(p[n:], k.blocks[off/blockSize][from:min(blockSize, from+k.size-off)])
		n += c
		off += int64(c)
	}
	return n, nil
}
