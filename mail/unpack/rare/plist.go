package rare

import (
	"bytes"
	"encoding/binary"
)

// A binary property list of Apple (CFBinaryPList.c in CoreFoundation) consists of
// objects, a table of their offsets, and a trailer with the offset of the table. A
// web archive of Safari is a property list that has a data object for each file.
//
//	trailer  6 bytes, size of an offset, size of a reference,
//	         count of objects, the top one, where the table begins: 8 each
//	object   kind in the high bits, a length in the low ones; if that is 15, a
//	         number follows that is the length

const (
	plistHead    = 8 // size of mark and version
	plistTrailer = 32
	// plistLeast is the size from which data is emitted as a file: 16 bytes.
	// Lists of settings have thousands of smaller objects.
	plistLeast = 16
	// plistLink is the longest text that may be an address: 16 KiB.
	plistLink = 16 << 10
)

// Kinds of objects.
const (
	plistNumber = 0x1
	plistData   = 0x4
	plistASCII  = 0x5
	plistUTF16  = 0x6
)

// Plist emits the data objects and the addresses in a property list.
func Plist(out Out, b []byte) {
	at := len(b) - plistTrailer
	if at < plistHead-1 {
		out.Fault(Damaged, "trailer")
		return
	}
	trailer := b[at:]
	size, count, table := int(trailer[6]), binary.BigEndian.Uint64(trailer[8:]), binary.BigEndian.Uint64(trailer[24:])
	if size < 1 || size > 8 || table > uint64(at) || count > (uint64(at)-table)/uint64(size) {
		out.Fault(Damaged, "table")
		return
	}
	for offsets := b[table:at]; count > 0 && out.Alive(); count-- {
		plistObject(out, b[:at], bigEndian(offsets[:size]))
		offsets = offsets[size:]
	}
}

// bigEndian decodes b, which has up to eight bytes, as a number.
func bigEndian(b []byte) (v uint64) {
	for _, c := range b {
		v = v<<8 | uint64(c)
	}
	return v
}

// plistObject emits one object.
func plistObject(out Out, b []byte, at uint64) {
	if at >= uint64(len(b)) {
		out.Fault(Damaged, "object")
		return
	}
	kind, n := b[at]>>4, uint64(b[at]&0xF)
	b = b[at+1:]
	if kind < plistData || kind > plistUTF16 {
		return
	}
	if n == 0xF {
		if len(b) == 0 || b[0]>>4 != plistNumber || b[0]&0xF > 3 || len(b) < 1+1<<(b[0]&0xF) {
			out.Fault(Damaged, "object")
			return
		}
		size := 1 << (b[0] & 0xF)
		n, b = bigEndian(b[1:1+size]), b[1+size:]
	}
	if kind == plistUTF16 {
		n = min(n, 1<<62) * 2
	}
	if n > uint64(len(b)) {
		out.Fault(Damaged, "object")
		n = uint64(len(b))
	}
	b = b[:n]
	if kind == plistData {
		if n >= plistLeast {
			out.File(b)
		}
		return
	}
	out.Charge(len(b))
	if kind == plistUTF16 && n <= plistLink {
		b = fromUTF16(b)
	}
	if at := bytes.Index(b, []byte("://")); at > 0 && at < 16 {
		out.Link(b)
	}
}
