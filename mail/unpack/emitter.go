package unpack

import (
	"bytes"
	"errors"
	"io"
	"sync"
)

var (
	// errStop stops a reader that may not emit anything more: its budget is
	// exhausted, or it was closed.
	errStop = errors.New("stopped")
	// errNoted is returned for content that cannot be unpacked, after a Note
	// has given the reason.
	errNoted = errors.New("noted")
)

// An emitter reports what one Reader finds to its Sink, within the budget. Once
// over is set, its methods do nothing and return false.
type emitter struct {
	b    *Budget
	s    Sink
	name string // of the container, or empty

	over    bool // nothing more may be emitted
	calling bool // a method of the Sink runs: a panic is not the reader's
	index   int
	m       *Member // the open one
	size    int64   // bytes of m emitted so far
	noted   map[Note]struct{}
	links   int // addresses emitted

	read int64 // bytes of the container read from a puller
	kept *kept // the container so far, for formats whose reader goes back; else nil
}

// call runs a method of the Sink. If the method panics, calling stays set, so
// that guard knows that the Sink panicked.
func (out *emitter) call(f func()) {
	out.calling = true
	out.b.calling++
	f()
	out.b.calling--
	out.calling = false
}

// alive reports whether anything may still be emitted. If the budget is
// exhausted, it emits a Note about that, but only once.
func (out *emitter) alive() bool {
	if !out.over && !out.b.inTime() {
		out.end(out.b.end)
	}
	return !out.over
}

// end emits a last note, after which nothing more is emitted.
func (out *emitter) end(n Note) {
	out.call(func() { out.s.Note(n) })
	out.close()
	out.over = true
}

// open closes the open member, if any, and begins the next. It sets the Index,
// and cuts names to NameSize. It returns false if nothing more may be emitted.
func (out *emitter) open(m Member) bool {
	out.close()
	if !out.alive() || !out.b.entry() {
		return out.alive()
	}
	m.Index = out.index
	out.index++
	for i, name := range m.Names {
		if len(name) > NameSize {
			m.Names[i] = cutName(name)
			out.note(RuleName, Middle, "")
		}
	}
	out.m, out.size = &m, 0
	out.call(func() { out.s.Open(out.m) })
	return true
}

// data emits content of the open member. It returns false if no member is open or out is over.
func (out *emitter) data(p []byte) bool {
	if out.m == nil || !out.alive() {
		return false
	}
	if len(p) == 0 {
		return true
	}
	if !out.b.output(len(p), out.size) {
		return out.alive()
	}
	out.size += int64(len(p))
	// This does the same as call, but without allocating a closure for each piece.
	out.calling = true
	out.b.calling++
	out.s.Data(out.m, p)
	out.b.calling--
	out.calling = false
	return true
}

// close ends the open member, if there is one.
func (out *emitter) close() {
	if m := out.m; m != nil && !out.over {
		out.m = nil
		out.call(func() { out.s.Close(m) })
	}
}

// add emits a member whose content is in memory, in one piece or several. It
// reports whether anything more may be emitted.
func (out *emitter) add(m Member, pieces ...[]byte) bool {
	if !out.open(m) {
		return out.alive()
	}
	for _, p := range pieces {
		for len(p) > 0 {
			n := min(len(p), copySize)
			if !out.data(p[:n]) {
				return out.alive()
			}
			p = p[n:]
		}
	}
	out.close()
	return out.alive()
}

// note emits a fact, but only once for each container.
func (out *emitter) note(rule string, c Class, detail string) {
	n := Note{Rule: rule, Class: c, Detail: detail}
	if _, known := out.noted[n]; known || !out.alive() {
		return
	}
	if out.noted == nil {
		out.noted = make(map[Note]struct{})
	}
	out.noted[n] = struct{}{}
	out.call(func() { out.s.Note(n) })
}

// broken notes that the container is damaged; detail names the damaged part.
// The rest was not read.
func (out *emitter) broken(detail string) { out.note(RuleBroken, Middle, detail) }

// unread notes that some content was not read, though other programs may read it.
func (out *emitter) unread(detail string) { out.note(RuleUnread, Unsupported, detail) }

// noArchive notes that data has the mark of an archive but no valid header. If
// the mark is at the beginning, other programs may still read it. If it is farther
// on, in text or a program, they need a valid header too.
func (out *emitter) noArchive(data []byte, mark string) {
	if bytes.HasPrefix(data, []byte(mark)) {
		out.unread("header")
	} else {
		out.broken("header")
	}
}

// fault notes what a decoder's error means, unless it was noted already.
func (out *emitter) fault(err error, detail string) {
	switch err {
	case nil, errNoted:
	case errRandomised:
		out.unread("bzip2")
	case errLZMA:
		out.unread("lzma")
	default:
		out.broken(detail)
	}
}

// reserve takes n bytes of memory from the budget; Budget.free releases them.
// If it returns false, the emitter is over.
func (out *emitter) reserve(n int64) bool { return out.b.reserve(n) || out.alive() }

// copySize is the longest piece of content emitted at once: 32 KiB.
const copySize = 32 << 10

var copyBuffers = sync.Pool{New: func() any { return new([copySize]byte) }}

// copy emits all of r as content of the open member. It returns the number of
// bytes read, and nil at the end of r, otherwise the error of r or errStop.
func (out *emitter) copy(r io.Reader) (n int64, err error) {
	buf := copyBuffers.Get().(*[copySize]byte)
	defer copyBuffers.Put(buf)
	for {
		k, err := r.Read(buf[:])
		n += int64(k)
		if k > 0 && !out.data(buf[:k]) {
			return n, errStop
		}
		if k == 0 && err == nil && !out.alive() {
			return n, errStop
		}
		if err == io.EOF {
			return n, nil
		}
		if err != nil {
			return n, err
		}
	}
}

// discard reads r to its end. It returns false if r fails or nothing more may be emitted.
func (out *emitter) discard(r io.Reader) bool {
	buf := copyBuffers.Get().(*[copySize]byte)
	defer copyBuffers.Put(buf)
	for out.b.inTime() {
		if _, err := r.Read(buf[:]); err != nil {
			return err == io.EOF && out.alive()
		}
	}
	return out.alive()
}

// guard runs code of a reader. A panic in it becomes a Note of class Failed; a
// panic of the Sink is passed on.
func (out *emitter) guard(f func()) {
	defer func() {
		if out.calling {
			return
		}
		if recover() != nil {
			out.note(RuleBroken, Failed, "panic")
			out.close()
			out.over = true
		}
	}()
	f()
}

// A timed reader returns errStop when the time is up, since a decoder can read for long
// without producing anything. It is for bytes in memory; a puller checks the time itself.
type timed struct {
	b *Budget
	r io.Reader
}

func (r timed) Read(p []byte) (int, error) {
	if !r.b.inTime() {
		return 0, errStop
	}
	return r.r.Read(p)
}
