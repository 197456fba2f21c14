package unpack

import (
	"hash"
	"hash/crc32"
)

// descriptorTail is the number of bytes that must be readable after data whose size
// is not declared: a descriptor with sizes of eight bytes and the next signature.
const descriptorTail = 24 + 4

// untilDescriptor reads data whose size is not declared, and returns the size. The
// data ends before a descriptor that has the right size. If sum is not nil, the
// checksum must be right, too, and the data is emitted. The descriptor is not read.
func (z *zipReader) untilDescriptor(sum hash.Hash32) (n int64) {
	for z.out.alive() {
		ahead, _ := z.r.Peek(descriptorTail)
		last := len(ahead) < descriptorTail
		b, _ := z.r.Peek(z.r.Buffered())
		s := descriptorSearch{b: b, before: n}
		if sum != nil {
			s.summed, s.sum = true, sum.Sum32()
		}
		size, found := s.find()
		if !found {
			size = len(b)
			if !last {
				size -= descriptorTail - 1
			}
		}
		if sum != nil && size > 0 {
			_, _ = sum.Write(b[:size])
			if !z.out.data(b[:size]) {
				return n
			}
		}
		n += int64(size)
		_, _ = z.r.Discard(size)
		if found {
			return n
		}
		if last {
			z.out.broken("end")
			return n
		}
	}
	return n
}

// A descriptorSearch searches b for the end of data. Before is the number of
// bytes of the data that came before b.
type descriptorSearch struct {
	b      []byte
	before int64
	summed bool   // the checksum is compared too
	sum    uint32 // of everything up to done
	done   int
}

// find returns the offset in b at which the data ends, and false if it does not end in b.
func (s *descriptorSearch) find() (int, bool) {
	for off := range places(s.b, "PK") {
		switch string(s.b[off:min(off+4, len(s.b))]) {
		case sigDescriptor:
			if s.ends(off, off+4) {
				return off, true
			}
		case sigLocal, sigCentral: // the descriptor before it has no signature
			for _, n := range []int{12, 20} {
				if s.ends(off-n, off-n) {
					return off - n, true
				}
			}
		}
	}
	return 0, false
}

// ends reports whether the data ends at offset at. The values of its descriptor
// are at offset descriptor.
func (s *descriptorSearch) ends(at, descriptor int) bool {
	if at < 0 || len(s.b)-descriptor < 12 || le32(s.b, descriptor+4) != uint32(s.before+int64(at)) {
		return false
	}
	return !s.summed || s.sumTo(at) == le32(s.b, descriptor)
}

// sumTo returns the checksum up to an offset. It reads each byte once, except
// the last few, so that many false marks cost no more than a few.
func (s *descriptorSearch) sumTo(at int) uint32 {
	const back = 32 // a later call may ask for an end up to 32 bytes before this one
	if far := at - back; far > s.done {
		s.sum = crc32.Update(s.sum, crc32.IEEETable, s.b[s.done:far])
		s.done = far
	}
	return crc32.Update(s.sum, crc32.IEEETable, s.b[min(s.done, at):at])
}
