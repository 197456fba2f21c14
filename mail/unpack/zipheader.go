package unpack

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"io"
	"path"
	"strings"
)

// Sizes of headers without their names.
const (
	localSize   = 30
	centralSize = 46
	endSize     = 22
)

// General purpose flags (section 4.4.4).
const (
	flagEncrypted  = 1 << 0
	flagLZMAEnd    = 1 << 1 // LZMA data has an end mark
	flagDescriptor = 1 << 3
	flagStrong     = 1 << 6  // how data is encrypted; flagEncrypted says that it is
	flagMasked     = 1 << 13 // values in local headers are hidden
)

// Methods (section 4.4.5).
const (
	methodStored  = 0
	methodDeflate = 8
	methodLZMA    = 14
	methodZstdOld = 20
	methodZstd    = 93
	methodXZ      = 95
	methodAES     = 99
)

// zipMethods has the methods that can be read besides stored data and LZMA.
var zipMethods = map[uint16]decompressor{
	methodDeflate: unDeflate, 12: unBzip2, methodZstdOld: unZstdFrame, methodZstd: unZstdFrame, methodXZ: unXZ,
}

// Extra fields (section 4.5).
const (
	extraZip64 = 0x0001
	extraName  = 0x7075
)

// A zipHeader has what local headers and entries of the directory have in common.
type zipHeader struct {
	flags, method uint16
	crc           uint32
	packed, size  int64
	local         int64 // in the directory: the offset of the local header
	names         []string
	otherName     bool // the Unicode path is a different name
	zeroInName    bool
	otherSizes    bool // sizes are given twice and differ
}

// encrypted reports whether programs ask for a password. Data that has only
// other encryption flags is unpacked as if they were not set.
func (h *zipHeader) encrypted() bool {
	return h.flags&flagEncrypted != 0 || h.method == methodAES
}

func (h *zipHeader) isZstd() bool { return h.method == methodZstd || h.method == methodZstdOld }

// readable reports whether the data can be unpacked.
func (h *zipHeader) readable() bool {
	return !h.encrypted() && (h.method == methodStored || h.method == methodLZMA || zipMethods[h.method] != nil)
}

// noteUnreadable reports whether an entry's data can be unpacked. If not, it notes the reason.
func (out *emitter) noteUnreadable(h *zipHeader) (readable bool) {
	if h.flags&flagMasked != 0 {
		out.note(RuleHiddenNames, Middle, "")
	}
	switch {
	case h.readable():
		return true
	case h.encrypted():
		out.note(RuleEncrypted, Middle, "")
	case h.method == 9:
		out.note(RuleMethod, Unsupported, "deflate64")
	case h.method == 98:
		out.note(RuleMethod, Unsupported, "ppmd")
	case h.method <= 6:
		out.note(RuleMethod, Unsupported, "old")
	default:
		out.note(RuleMethod, Unsupported, "unknown")
	}
	return false
}

// folder reports whether the entry is a folder and has no content.
func (h *zipHeader) folder(name []byte) bool {
	return bytes.HasSuffix(name, []byte("/")) && h.packed == 0 && h.size == 0 && h.method == methodStored &&
		h.flags&flagDescriptor == 0
}

// piece reports whether the entry is the settings of a printer driver in an
// Office document. They are bytes in any form, sometimes cabinets (ECMA-376
// part 1 section 15.2.15).
func (h *zipHeader) piece() bool {
	folder, file := path.Split(strings.ToLower(h.names[0]))
	return strings.HasSuffix(folder, "/printersettings/") && path.Ext(file) == ".bin" && len(h.names) == 1
}

// decode emits r as content of the open member, and returns the size of the content.
func (h *zipHeader) decode(out *emitter, r *bufio.Reader, sum io.Writer) (int64, error) {
	switch h.method {
	case methodStored:
		return out.copy(io.TeeReader(r, sum))
	case methodLZMA:
		// The data begins with a version, and the size of the properties (section
		// 5.8.8).
		var head [9]byte
		if _, err := io.ReadFull(r, head[:]); err != nil {
			return 0, err
		}
		if le16(head[:], 2) != 5 {
			return 0, io.ErrUnexpectedEOF
		}
		size := h.size
		if h.flags&flagLZMAEnd != 0 {
			size = -1
		}
		return unLZMA(out, r, head[4:], size, sum)
	}
	return zipMethods[h.method](out, r, sum)
}

// header reads a header of this size with its name and extra field. The name is
// valid until the next call. If the header is cut short, ok is false.
func (z *zipReader) header(r *bufio.Reader, size int) (h zipHeader, name []byte, ok bool) {
	var fixed [centralSize]byte
	if _, err := io.ReadFull(r, fixed[:size]); err != nil {
		return h, nil, false
	}
	f := fixed[6:] // flags and what follows
	if size == centralSize {
		f, h.local = fixed[8:], int64(le32(fixed[:], 42))
	}
	le := binary.LittleEndian
	h.flags, h.method, h.crc = le.Uint16(f), le.Uint16(f[2:]), le.Uint32(f[8:])
	h.packed, h.size = int64(le.Uint32(f[12:])), int64(le.Uint32(f[16:]))
	n, m := int(le.Uint16(f[20:])), int(le.Uint16(f[22:]))
	if cap(z.buf) < n+m {
		z.buf = make([]byte, max(n+m, 512)) // at most 128 KiB, which zipSize includes
	}
	z.buf = z.buf[:n+m]
	if _, err := io.ReadFull(r, z.buf); err != nil {
		return h, nil, false
	}
	name = z.buf[:n]
	h.names = []string{toUTF8(name, cp437)}
	h.zeroInName = len(name) > 1 && bytes.IndexByte(name, 0) >= 0 // some programs end it there
	h.extra(z.buf[n:], name)
	return h, name, true
}

// extra takes larger sizes and a further name from the extra field.
func (h *zipHeader) extra(b, name []byte) {
	for len(b) >= 4 {
		id, n := le16(b, 0), le16(b, 2)
		if n > len(b)-4 {
			return
		}
		field := b[4 : 4+n]
		b = b[4+n:]
		switch {
		case id == extraZip64:
			h.zip64(field)
		case id == extraName && n > 5 && field[0] == 1:
			h.unicode(field, name)
		}
	}
}

// zip64 takes 8-byte sizes and an 8-byte offset if the 4-byte fields refer to
// them, and otherwise compares the sizes (section 4.5.3).
func (h *zipHeader) zip64(b []byte) {
	for _, size := range []*int64{&h.size, &h.packed} {
		if len(b) < 8 {
			return
		}
		large := int64(le64(b, 0))
		switch {
		case *size == 1<<32-1:
			h.otherSizes = h.otherSizes || large < 0
			*size = max(large, 0)
		case large == *size, large == 0: // QUIRK: some exports leave the large size empty
		case len(b) >= 16 && *size != 0: // both sizes, though the small ones are valid
			h.otherSizes = true
		default:
			continue
		}
		b = b[8:]
	}
	if h.local == 1<<32-1 && len(b) >= 8 {
		h.local = int64(le64(b, 0) &^ (1 << 63))
	}
}

// unicode takes the name of the Unicode path field (section 4.6.9). It may
// spell the name in another way, but must not be a different name.
func (h *zipHeader) unicode(field, name []byte) {
	other := toUTF8(field[5:], latin1)
	if other == h.names[0] {
		return
	}
	h.names = append(h.names, other)
	stale := le32(field, 1) != crc32.ChecksumIEEE(name)
	if stale || isASCII(name) || !strings.EqualFold(path.Ext(other), path.Ext(h.names[0])) {
		h.otherName = true
	}
}
