package unpack

import "io"

// A holder is a Reader for a format that can only be read as a whole: it keeps
// the container in memory and reads it at the end.
type holder struct {
	out  emitter
	read func(out *emitter, b []byte)
	held held
}

// whole returns an openFunc for containers that are held in memory. A container
// larger than Limits.Held is not read, but noted as unpack.unsupported.
func whole(read func(out *emitter, b []byte)) openFunc {
	return func(b *Budget, s Sink, name string) Reader {
		return &holder{out: emitter{b: b, s: s, name: name}, read: read}
	}
}

func (h *holder) Write(b []byte) {
	h.out.b.input(len(b))
	h.held.hold(&h.out, b)
}

func (h *holder) Close(complete bool) {
	if complete && h.out.alive() {
		h.out.guard(func() { h.read(&h.out, h.held.b) })
		h.out.close()
	}
	h.out.over = true
	h.held.free(h.out.b)
}

// held is a container in memory, which grows as its bytes arrive.
type held struct{ b []byte }

// heldStep is the smallest step in which the buffer of a held container grows: 64 KiB.
const heldStep = 64 << 10

// hold appends p if Limits.Held and the budget allow it. If they do not, it
// frees everything, and out is over.
func (h *held) hold(out *emitter, p []byte) {
	switch {
	case !out.alive():
	case int64(len(h.b)+len(p)) > out.b.Limits.Held:
		out.end(Note{Rule: RuleUnsupported, Class: Unsupported, Detail: "size"})
	case h.add(out.b, p):
		return
	default:
		out.alive()
	}
	h.free(out.b)
}

// add appends p. It returns false, and changes nothing, if there is no memory.
func (h *held) add(b *Budget, p []byte) bool {
	if need := len(h.b) + len(p); need > cap(h.b) {
		size := max(need, cap(h.b)+max(cap(h.b)/2, heldStep))
		if cap(h.b) == 0 { // many are small, and come in one piece
			size = need
		}
		if !b.reserve(int64(size)) { // the old and the new buffer exist during the copy
			return false
		}
		grown := make([]byte, len(h.b), size)
		copy(grown, h.b)
		b.free(int64(cap(h.b)))
		h.b = grown
	}
	h.b = append(h.b, p...)
	return true
}

func (h *held) free(b *Budget) {
	b.free(int64(cap(h.b)))
	h.b = nil
}

// readHeld reads from in until it has limit bytes or slightly more, until the end
// or an error, or until the budget is exhausted. The caller must free the result.
func readHeld(out *emitter, in io.Reader, limit int) (h held) {
	buf := copyBuffers.Get().(*[copySize]byte)
	defer copyBuffers.Put(buf)
	for len(h.b) < limit {
		n, err := in.Read(buf[:])
		if n > 0 && (!out.b.output(n, int64(len(h.b))) || !h.add(out.b, buf[:n])) {
			out.alive()
			return h
		}
		if err != nil {
			return h
		}
	}
	return h
}
