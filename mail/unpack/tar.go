package unpack

import (
	"archive/tar"
	"bufio"
	"bytes"
	"io"
	"slices"
	"strconv"
	"strings"
)

// The standard library stops at the first header that it does not accept, such
// as one with an invalid number, or with an invalid record in an extended
// header. Other programs print a warning and go on. So headers are read here,
// in the same way: a block with the right checksum is a header, and is used as
// far as it can be read (POSIX.1-2017, pax; GNU tar manual, section "Basic Tar
// Format"). The library only unpacks sparse files.

const (
	// tarBlock is the unit of tar: 512 bytes.
	tarBlock = 512
	// tarAhead bounds the headers of one entry, including extended ones and
	// long names: 1 MiB, as in the standard library.
	tarAhead = 1 << 20
	// tarNames is the largest number of names kept of one entry: the last 16.
	// Each extended header replaces the names in those before it.
	tarNames = 16
	// tarSize is the memory of the reader: the headers, and the map of a sparse
	// file.
	tarSize = 2*tarAhead + blockSize
)

// A tarReader reads an archive. Some programs read on after the end mark. So another archive that
// begins there is read too, and anything else is emitted as a member.
type tarReader struct {
	out *emitter
	r   *bufio.Reader
	tarEntry
}

// A tarEntry has what the headers say about an entry.
type tarEntry struct {
	raw    []byte   // the headers
	names  []string // from extended headers
	size   int64    // from extended headers; -1: use that of the last header
	sparse bool     // it is emitted with its holes, which count in the budget
	odd    bool     // programs differ in what they read: each name counts, not only the last
}

func readTar(out *emitter, r *bufio.Reader) {
	if !out.reserve(tarSize) {
		return
	}
	defer out.b.free(tarSize)
	t := &tarReader{out, r, tarEntry{size: -1}}
	for t.next() {
	}
	out.close()
}

// next reads one header with what belongs to it. A block that belongs to no entry
// is emitted. It returns false at the end, or if nothing more may be emitted.
func (t *tarReader) next() bool {
	b, _ := t.r.Peek(tarBlock)
	switch {
	case len(b) == 0 || !t.out.alive():
		return false
	case tarChecked(b):
		t.out.close()
		return t.header(t.ahead(tarBlock))
	case isTar(b): // if it were emitted, it would be an archive again
		t.out.close()
		t.out.broken("header")
		_, _ = t.r.Discard(len(b))
		return true
	case t.out.m == nil && len(bytes.Trim(b, "\x00")) == 0:
		_, _ = t.r.Discard(len(b))
		return true
	case t.out.m == nil:
		t.out.broken("trailing")
		t.out.note(RuleOverlay, Low, "tar")
		if !t.out.open(Member{Size: -1}) {
			return false
		}
	}
	ok := t.out.data(b)
	_, _ = t.r.Discard(len(b))
	return ok
}

// ahead reads size bytes of headers and their padding, and returns them without the padding.
func (t *tarReader) ahead(size int64) []byte {
	padded := size + -size&(tarBlock-1)
	if int64(len(t.raw))+padded > tarAhead {
		t.raw = t.raw[:0]
	}
	from := len(t.raw)
	t.raw = append(t.raw, make([]byte, min(padded, tarAhead))...)
	n, _ := io.ReadFull(t.r, t.raw[from:])
	if more, _ := io.CopyN(io.Discard, t.r, padded-int64(n)); more > 0 {
		t.out.unread("header") // it may have the next file's name
	}
	t.raw = t.raw[:from+n]
	return t.raw[from : from+int(min(int64(n), size))]
}

// header reads what follows a header: the records of an extended header, a long
// name, or the content of an entry. It returns false if nothing more may be emitted.
func (t *tarReader) header(h []byte) bool {
	for _, field := range [][]byte{h[100:108], h[108:116], h[116:124], h[124:136], h[136:148]} {
		if _, ok := tarNumber(field); !ok && field[0]&0x80 == 0 && len(bytes.Trim(field, " \x00")) > 0 {
			t.invalid()
		}
	}
	size, _ := tarNumber(h[124:136])
	kind := h[156]
	switch kind {
	case 'x', 'g', 'X': // the last is from Solaris
		t.odd = t.odd || kind != 'x'
		t.extended(t.ahead(size))
		return true
	case 'L', 'N': // long names of GNU tar, in the new and the old form
		t.odd = t.odd || kind == 'N'
		t.name(untilZero(t.ahead(size)))
		return true
	case 'K': // the target of a link
		t.ahead(size)
		return true
	}
	defer func() { t.tarEntry = tarEntry{raw: t.raw[:0], size: -1} }()
	if t.odd || len(t.names) == 0 {
		name := untilZero(h[:100])
		if prefix := untilZero(h[345:500]); len(prefix) > 0 && string(h[257:263]) == "ustar\x00" {
			name = slices.Concat(prefix, []byte("/"), name)
		}
		t.names = addName(t.names, name)
	} else {
		t.names = t.names[len(t.names)-1:]
	}
	if t.size >= 0 {
		size = t.size
	}
	return t.content(kind, size)
}

// content emits an entry. It returns false if nothing more may be emitted.
func (t *tarReader) content(kind byte, size int64) bool {
	// Links, devices and folders have no content, whatever size they declare.
	empty := kind >= '1' && kind <= '6' || (kind == 0 || kind == '0') && len(t.names) > 0 && strings.HasSuffix(t.names[0], "/")
	if empty && size == 0 {
		return t.out.b.entry() || t.out.alive()
	}
	for i, name := range t.names {
		t.names[i] = toUTF8([]byte(name), latin1)
	}
	data := io.LimitReader(t.r, size)
	in := data
	if t.sparse || kind == 'S' {
		if kind == 'S' { // the rest of the map of its holes comes first
			data = t.r
		}
		tr := tar.NewReader(io.MultiReader(bytes.NewReader(t.raw), data))
		if h, err := tr.Next(); err == nil {
			in, size = tr, h.Size
		} else {
			t.out.unread("sparse") // without its holes it is another file
		}
	}
	if !t.out.open(Member{Names: t.names, Size: size}) {
		return false
	}
	if !empty {
		if n, err := t.out.copy(in); err != nil || n < size {
			t.out.broken("data")
		}
		if kind != 'S' {
			_, _ = io.Copy(io.Discard, data) // the rest, which the sparse file does not use
		}
		_, _ = t.r.Discard(int(int64(t.r.Buffered())-t.out.read) & (tarBlock - 1))
	}
	t.out.close()
	return t.out.alive()
}

// invalid notes that the headers of an entry are damaged.
func (t *tarReader) invalid() {
	t.odd = true
	t.out.broken("header")
}

// name keeps a name for the next entry.
func (t *tarReader) name(b []byte) {
	t.names = addName(t.names, b)
	if len(t.names) > tarNames {
		t.names = slices.Delete(t.names, 0, 1)
	}
}

// extended reads the records of an extended header: length, blank, key, "=",
// value, line end. If the length is wrong, the record ends with the line.
func (t *tarReader) extended(b []byte) {
	for len(b) > 0 {
		length, _, _ := bytes.Cut(b[:min(len(b), 16)], []byte(" "))
		n, err := strconv.Atoi(string(length))
		if err != nil || n <= len(length) || n > len(b) || b[n-1] != '\n' {
			t.invalid()
			n = bytes.IndexByte(b, '\n') + 1
			if n == 0 {
				n = len(b)
			}
		}
		key, value, _ := bytes.Cut(bytes.TrimSuffix(b[:n], []byte("\n")), []byte("="))
		key = key[bytes.LastIndexByte(key, ' ')+1:]
		b = b[n:]
		t.sparse = t.sparse || bytes.HasPrefix(key, []byte("GNU.sparse."))
		switch string(key) {
		case "path", "GNU.sparse.name":
			t.name(value)
		case "size":
			if v, err := strconv.ParseUint(string(value), 10, 48); err == nil {
				t.size = int64(v)
			}
		}
	}
}

// tarChecked reports whether a block has the checksum of a header, computed
// with signed or with unsigned bytes.
func tarChecked(h []byte) bool {
	if len(h) < tarBlock {
		return false
	}
	want, ok := tarNumber(h[148:156])
	if !ok {
		return false
	}
	var plain, signed int64
	for i, c := range h[:tarBlock] {
		if i >= 148 && i < 156 { // the checksum itself counts as blanks
			c = ' '
		}
		plain += int64(c)
		signed += int64(int8(c))
	}
	return (want == plain || want == signed) && plain > 8*' '
}

// tarNumber parses a number, octal or in base 256. If it is empty or invalid, ok is false.
func tarNumber(b []byte) (n int64, ok bool) {
	if b[0]&0x80 != 0 {
		for i, c := range b {
			if i == 0 {
				c &= 0x7F
			}
			if n >= 1<<48 {
				return 0, false
			}
			n = n<<8 | int64(c)
		}
		return n, true
	}
	b = bytes.Trim(b, " \x00")
	if i := bytes.IndexAny(b, " \x00"); i >= 0 {
		b = b[:i]
	}
	for _, c := range b {
		if c < '0' || c > '7' {
			return 0, false
		}
		n = n<<3 | int64(c-'0')
	}
	return n, len(b) > 0
}
