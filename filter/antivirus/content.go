package antivirus

import (
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"slices"
	"sync"

	"sluice/filter"
)

// Reasons why content is incomplete. Engines need not distinguish them.
var (
	errDropped  = errors.New("the scan was given up")
	errTooLarge = errors.New("the content is larger than the engine takes")
	errNoMemory = errors.New("no memory for the content")
)

// A source holds one content for all engines, from its first octet until the last scan has read it.
// One goroutine appends to it, and any number read it.
//
//	collecting --end--> complete: nothing is freed before the last reader closes
//	     |
//	   stream
//	     v
//	streaming --end--> complete: what every reader has passed is freed
type source struct {
	part   *filter.Part // nil: it is the whole message
	index  int          // among the contents of its message
	mail   *Mail        // of the whole message; nil: it is a part
	ledger *ledger
	sum    *[32]byte // SHA-256, if known before the first scan; else nil

	mu        sync.Mutex // guards the rest
	chunks    [][]byte   // those still held
	gone      int        // how many were freed before them
	size      int64
	streaming bool
	kept      bool // an engine may still need it
	complete  bool
	broken    error // why octets are missing; nil: none are
	keep      bool  // a cancelled scan may still read the chunks: never reuse them
	finished  bool  // finish was called
	users     int   // the appender and the readers; the last one frees all
	readers   []*Content
}

func newSource(l *ledger, part *filter.Part, index int) *source {
	return &source{part: part, index: index, ledger: l, users: 1}
}

// append adds a copy of p.
func (s *source) append(p []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.size += int64(len(p))
	for len(p) > 0 && s.broken == nil && (!s.streaming || len(s.readers) > 0) {
		n := len(s.chunks)
		if n == 0 || len(s.chunks[n-1]) == cap(s.chunks[n-1]) {
			if !s.grow(len(p)) {
				break
			}
			n = len(s.chunks)
		}
		last := s.chunks[n-1]
		k := copy(last[len(last):cap(last)], p) // no race: readers see less of the chunk
		s.chunks[n-1] = last[:len(last)+k]
		p = p[k:]
	}
	s.wake()
}

// grow adds an empty chunk for want more octets, or returns false if memory is short. mu is held.
func (s *source) grow(want int) bool {
	size := chunkSize
	if s.gone+len(s.chunks) == 0 && want <= firstChunk {
		size = firstChunk
	}
	if !s.ledger.memory.take(size) {
		s.broken = errNoMemory
		return false
	}
	s.count(size)
	s.chunks = append(s.chunks, newChunk(size))
	return true
}

// count adds n octets to the ledger; n may be negative. mu is held.
func (s *source) count(n int) {
	switch {
	case s.streaming:
		s.ledger.queued.Add(int64(n))
	case s.kept:
		s.ledger.kept.Add(int64(n))
	default:
		s.ledger.held.Add(int64(n))
	}
}

// retain sets s.kept: whether an engine that has not got the content yet may still need it.
func (s *source) retain(kept bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.recount(func() { s.kept = kept })
}

// recount calls change, which may move the content to another count of the ledger, and corrects the
// ledger. mu is held.
func (s *source) recount(change func()) {
	n := 0
	for _, b := range s.chunks {
		n += cap(b)
	}
	s.count(-n)
	change()
	s.count(n)
}

// wake wakes all readers. mu is held.
func (s *source) wake() {
	for _, r := range s.readers {
		notify(r.ready)
	}
}

// cut reports whether octets are missing.
func (s *source) cut() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.broken != nil
}

// digest sets sum to the SHA-256 of the chunks held.
func (s *source) digest(sum *[32]byte) {
	h := sha256.New()
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, b := range s.chunks {
		h.Write(b)
	}
	h.Sum(sum[:0])
}

// open adds a reader, which must be closed after use. Its Next fails if the content has more than
// limit octets (0: no limit). Call open before any chunk is freed.
func (s *source) open(limit int64) *Content {
	c := &Content{source: s, limit: limit, ready: make(chan struct{}, 1)}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.users++
	s.readers = append(s.readers, c)
	return c
}

// stream makes s free each chunk once all readers have read it, or at once if there is no reader.
// No reader may be added afterwards.
func (s *source) stream() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.streaming {
		return
	}
	s.recount(func() { s.streaming = true })
	s.trim()
}

// end ends the content. broken says why octets are missing, or is nil. Readers may still be added.
func (s *source) end(broken error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.complete {
		return
	}
	s.complete = true
	if s.broken == nil {
		s.broken = broken
	}
	s.wake()
}

// finish calls end, and ends the appender's use of the content. The appender must call it, as the
// chunks are freed only when nobody uses them any more.
func (s *source) finish(broken error) {
	s.end(broken)
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.finished {
		s.finished = true
		s.leave()
	}
}

// leave ends one use of the content. The last one frees the chunks. mu is held.
func (s *source) leave() {
	s.users--
	if s.users == 0 {
		s.free(len(s.chunks))
	} else {
		s.trim()
	}
}

// trim frees the chunks that every reader has read. mu is held.
func (s *source) trim() {
	if !s.streaming {
		return
	}
	first := s.gone + len(s.chunks)
	for _, r := range s.readers {
		first = min(first, r.chunk)
	}
	s.free(first - s.gone)
}

// free frees the first n chunks. mu is held.
func (s *source) free(n int) {
	if n <= 0 {
		return
	}
	for i, b := range s.chunks[:n] {
		s.ledger.memory.give(cap(b))
		s.count(-cap(b))
		if !s.keep {
			recycle(b)
		}
		s.chunks[i] = nil
	}
	s.gone += n
	s.chunks = slices.Delete(s.chunks, 0, n)
	notify(s.ledger.space)
}

// length returns the number of octets appended so far.
func (s *source) length() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.size
}

// backlog returns the number of octets that r has not read yet.
func (s *source) backlog(r *Content) int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	if r.dropped || r.closed {
		return 0
	}
	n := int64(-r.off)
	for _, b := range s.chunks[r.chunk-s.gone:] {
		n += int64(len(b))
	}
	return n
}

// Content is what one scan reads. Only the scan's goroutine may call its methods.
type Content struct {
	source *source
	limit  int64 // octets that the engine accepts; 0: any number
	ready  chan struct{}
	err    error         // the last error that next returned; nil: none
	above  []headerField // fields that other milters have added; this one sees them on top of the message

	// Guarded by source.mu.
	chunk   int // index of the chunk being read, counting those that were freed
	off     int // octets of it that have been read
	dropped bool
	closed  bool
}

// A Mail is what an SMTP session knows of a message besides its content.
type Mail struct {
	Session  *filter.Session
	Envelope *filter.Envelope
}

// Mail returns the session and envelope if the content is a whole message, else nil.
func (c *Content) Mail() *Mail { return c.source.mail }

// Size returns the number of octets, or -1 while they still arrive.
func (c *Content) Size() int64 {
	c.source.mu.Lock()
	defer c.source.mu.Unlock()
	if !c.source.complete {
		return -1
	}
	return c.source.size
}

// Whole reports whether the content is complete and can be read again from the beginning.
func (c *Content) Whole() bool {
	c.source.mu.Lock()
	defer c.source.mu.Unlock()
	return c.source.complete && !c.source.streaming && c.source.broken == nil
}

// Rewind makes Next start again at the first octet. It returns false if the content is not Whole.
func (c *Content) Rewind() bool {
	if !c.Whole() {
		return false
	}
	c.source.mu.Lock()
	defer c.source.mu.Unlock()
	c.chunk, c.off, c.err = 0, 0, nil
	return true
}

// Next waits for the next octets and returns them, at most 64 KiB. They are valid until the next
// call and must not be changed. After the last it returns io.EOF. After any other error the scan
// must end: octets are missing, so the vote cannot be clean.
func (c *Content) Next(ctx context.Context) ([]byte, error) {
	for {
		b, err := c.next()
		if err != nil {
			c.err = err
		}
		if b != nil || err != nil {
			return b, err
		}
		select {
		case <-c.ready:
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}

// next is Next without waiting: it returns nil, nil if no octets are there yet.
func (c *Content) next() ([]byte, error) {
	s := c.source
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case c.dropped || c.closed:
		return nil, errDropped
	case s.broken != nil:
		return nil, s.broken
	case c.limit > 0 && s.size > c.limit:
		return nil, errTooLarge
	}
	for i := c.chunk - s.gone; i < len(s.chunks); i++ {
		if b := s.chunks[i][c.off:]; len(b) > 0 {
			b = b[:min(len(b), chunkSize):len(b)]
			c.off += len(b)
			return b, nil
		}
		if i+1 == len(s.chunks) {
			break // more may be appended to this one
		}
		c.chunk, c.off = c.chunk+1, 0
		before := s.gone
		s.trim()
		i -= s.gone - before
	}
	if s.complete {
		return nil, io.EOF
	}
	return nil, nil
}

// drop ends the content for a cancelled scan. The scan may still be reading a chunk, so the chunks
// are never reused.
func (c *Content) drop() {
	s := c.source
	s.mu.Lock()
	defer s.mu.Unlock()
	if c.dropped || c.closed {
		return
	}
	c.dropped, s.keep = true, true
	c.remove()
	s.wake()
	notify(c.ready)
	s.trim()
}

// close releases the content after the scan.
func (c *Content) close() {
	s := c.source
	s.mu.Lock()
	defer s.mu.Unlock()
	if c.closed {
		return
	}
	c.closed = true
	c.remove()
	s.leave()
}

// remove removes c from the readers. source.mu is held.
func (c *Content) remove() {
	if i := slices.Index(c.source.readers, c); i >= 0 {
		c.source.readers = slices.Delete(c.source.readers, i, i+1)
	}
}

// notify wakes the goroutine that waits on c, a channel with room for one element.
func notify(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// A contentReader is an io.Reader for content. Each octet is read once.
type contentReader struct {
	ctx     context.Context
	content *Content
	rest    []byte // from content, not read yet
}

func (r *contentReader) Read(p []byte) (int, error) {
	b, err := r.next()
	n := copy(p, b)
	r.rest = b[n:]
	return n, err
}

// next returns the next octets without copying, as Content.Next does.
func (r *contentReader) next() ([]byte, error) {
	if b := r.rest; len(b) > 0 {
		r.rest = nil
		return b, nil
	}
	return r.content.Next(r.ctx)
}
