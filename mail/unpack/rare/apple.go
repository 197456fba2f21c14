package rare

import (
	"bytes"
	"encoding/binary"
	"slices"
)

// A Macintosh file has two forks, data and resources. It is sent to other
// systems in an envelope: AppleSingle, which has everything, AppleDouble, which
// has all but the data (RFC 1740 appendix A and B), or MacBinary (MacBinary I to
// III). Mail programs on a Macintosh show the file inside. Its data is emitted
// with the names in the envelope and that of the envelope, since programs differ
// in which they use. Resources get no name: no program saves them as a file.

const (
	// appleHeader is the size of the header: mark, version, 16 bytes without
	// meaning, and the number of entries.
	appleHeader = 26
	appleEntry  = 12 // number, offset and length
	// appleEntries is the largest number of entries that are read: 64. Sixteen
	// kinds are defined, and a file has each at most once.
	appleEntries = 64

	// Entries (RFC 1740 appendix A).
	appleData     = 1
	appleResource = 2
	appleName     = 3
)

// appleForks calls f for each entry that b declares, and reports whether b has
// all entries. B is the file or its head.
func appleForks(b []byte, f func(id uint32, from, size int64)) bool {
	if len(b) < appleHeader {
		return false
	}
	n := min(int(binary.BigEndian.Uint16(b[appleHeader-2:])), appleEntries)
	for e := b[appleHeader:]; n > 0 && len(e) >= appleEntry; n, e = n-1, e[appleEntry:] {
		f(binary.BigEndian.Uint32(e), int64(binary.BigEndian.Uint32(e[4:])), int64(binary.BigEndian.Uint32(e[8:])))
	}
	return n == 0
}

// Apple emits the data and the resources in an AppleSingle or AppleDouble file.
func Apple(out Out, b []byte) {
	type fork struct {
		data     []byte
		resource bool
	}
	var forks []fork
	var names [][]byte
	complete := appleForks(b, func(id uint32, from, size int64) {
		data := b[min(from, int64(len(b))):]
		if size > int64(len(data)) {
			out.Fault(Damaged, "entry")
			size = int64(len(data))
		}
		switch data = data[:size]; id {
		case appleName:
			names = append(names, data)
		case appleData, appleResource:
			forks = append(forks, fork{data, id == appleResource})
		}
	})
	if !complete {
		out.Fault(Damaged, "header")
	}
	for _, f := range forks {
		if !emitFork(out, f.data, f.resource, names...) {
			return
		}
	}
}

// emitFork emits a fork unless it is empty. It reports whether to go on.
func emitFork(out Out, fork []byte, resource bool, names ...[]byte) bool {
	switch {
	case len(fork) == 0:
		return true
	case resource:
		return out.File(fork)
	}
	return out.File(fork, append(names, out.Name())...)
}

// AppleData returns the offset of the data in an AppleSingle file, or -1 if head lists no data.
func AppleData(head []byte) int {
	first := -1
	appleForks(head, func(id uint32, from, _ int64) {
		if id == appleData && first < 0 {
			first = int(from)
		}
	})
	return first
}

// macHeader is the size of a MacBinary header. Forks are padded to multiples of
// it.
const macHeader = 128

// MacBinary emits the data and the resources in a MacBinary file.
func MacBinary(out Out, b []byte) {
	if len(b) < macHeader {
		out.Fault(Damaged, "header")
		return
	}
	name := b[2 : 2+min(b[1], 63)]
	rest := b[min(MacBinaryData(b), len(b)):]
	for i, at := range []int{83, 87} {
		size := int(binary.BigEndian.Uint32(b[at:]))
		if size > len(rest) {
			out.Fault(Damaged, "fork")
			size = len(rest)
		}
		if !emitFork(out, rest[:size], i == 1, name) {
			return
		}
		rest = rest[min(macPadded(size), len(rest)):]
	}
}

// MacBinaryData returns the offset of the data in a file with the header h, which must be complete.
// H may announce a second header before the data, though no program has ever written that.
func MacBinaryData(h []byte) int {
	return macHeader + macPadded(int(binary.BigEndian.Uint16(h[120:])))
}

func macPadded(n int) int { return (n + macHeader - 1) &^ (macHeader - 1) }

// IsMacBinary reports whether h begins with a MacBinary header. It checks the
// zeros, the name, and the mark or the checksum of later versions. The first
// version has zeros instead of those, and forks below 8 MiB.
func IsMacBinary(h []byte) bool {
	if len(h) < macHeader || h[0] != 0 || h[74] != 0 || h[82] != 0 || h[1] < 1 || h[1] > 63 || bytes.IndexByte(h[2:2+h[1]], 0) >= 0 {
		return false
	}
	h = h[:macHeader]
	if string(h[102:106]) == "mBIN" || binary.BigEndian.Uint16(h[124:]) == crcXModem(h[:124]) {
		return true
	}
	const most = 1<<23 - 1
	data, resources := binary.BigEndian.Uint32(h[83:]), binary.BigEndian.Uint32(h[87:])
	return len(bytes.Trim(h[99:], "\x00")) == 0 && data <= most && resources <= most && data+resources > 0 &&
		!slices.ContainsFunc(h[65:73], func(c byte) bool { return c < ' ' }) // type and creator
}

// crcXModem returns the CRC-16/XMODEM of b.
func crcXModem(b []byte) (crc uint16) {
	for _, c := range b {
		crc ^= uint16(c) << 8
		for range 8 {
			crc = crc<<1 ^ crc>>15*0x1021
		}
	}
	return crc
}
