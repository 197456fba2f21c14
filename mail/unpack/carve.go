package unpack

import (
	"bytes"
	"hash/crc32"
	"slices"

	"sluice/mail/unpack/rare"
)

const (
	// carveBack is the largest number of bytes, from the mark on, that a check needs: 64.
	carveBack = 64
	// carveEnd is the size of the tail in which a zip's end record is searched for: the
	// record's 22 bytes and 64 KiB (APPNOTE 4.3.16: the comment has a 16-bit size).
	carveEnd = 64<<10 + endSize
	// carveMost is the largest number of containers of one kind that are
	// emitted: 4, since opening each takes time. It does not apply to zips.
	carveMost = 4
)

// A carving is a kind of container that is searched for inside other content.
type carving struct {
	kind  string
	mark  string
	seems func(b []byte) bool // checks up to carveBack bytes from the mark on
	valid func(b []byte) bool // checks everything from the mark on; nil: never emitted by itself
}

var carvings = []carving{
	{"zip", sigLocal, validZip, validZip},
	{"zip", sigCentral, validCentral, nil},
	{"rar", rarMagic, seemsRAR, validRAR},
	{"7z", sevenMagic, validSeven, validSeven},
	{"cab", rare.CABMark, rare.IsCAB, rare.IsCAB},
	{"ole2", ole2Magic, validOLE2, validOLE2},
	{"pdf", pdfMagic, validPDF, validPDF},
}

// Carve returns a Reader that finds containers inside a leaf or after its end,
// as in self-extracting archives, or in documents that are archives too. Types
// is what Detect returned for the leaf. Each container is emitted as a member,
// which may reach to the leaf's end. If the leaf is a container itself, only
// zips are searched for, since programs read them from their end. Carve returns
// nil if the leaf is a zip, or of a type whose content is not read.
//
// The Reader runs beside the leaf's other Readers, so its bytes are not counted
// as input again. Do not call Enter and Leave for it.
func Carve(types []Type, b *Budget, s Sink) Reader {
	c := &carver{out: emitter{b: b, s: s}}
	for _, t := range types {
		switch t {
		case TypePDF:
			c.pdf = true
		case TypePE, TypeDOS, TypeELF, TypeMachO, TypeScript, TypeLNK:
			c.program = true
		case TypeICS, TypeVCF, TypeSYLK, TypePGP, TypeRTF, TypeURL, TypeRels, TypePart, TypeWord: // text
		case TypeTar, TypeApple, TypeMacBinary, TypePlist, TypeOLE2, TypeDoc, TypeXls, TypePpt, TypeMsg, TypeMSI:
			c.stores = true
			c.zips = true
		default:
			if t.isZip() || t.Unsupported() {
				return nil
			}
			c.zips = c.zips || t.Container()
		}
	}
	return c
}

// A carver skips a leaf up to the first mark, and holds the rest.
//
// The result must not depend on how the leaf is divided into writes. So a mark is
// checked when carveBack bytes from its beginning are there, or the leaf has ended.
type carver struct {
	out     emitter
	pdf     bool // the leaf is a PDF
	program bool // the leaf is a program, perhaps a self-extracting archive
	zips    bool // the leaf is a container: only zips are searched for
	stores  bool // the leaf's format stores its members uncompressed
	inside  bool // the containers that are emitted belong to the leaf

	passed int64               // bytes searched
	edge   [carveBack]byte     // the last bytes, not searched yet
	edged  int                 // bytes in edge
	joint  [2 * carveBack]byte // edge and what follows it
	marked bool                // everything from the first mark on is held
	held   held
	done   map[int]bool // offsets that were emitted
}

// Write searches b for a mark, or holds b if there already was one.
func (c *carver) Write(b []byte) {
	if c.out.over {
		return
	}
	if !c.marked && c.edged > 0 {
		n := copy(c.joint[:], c.edge[:c.edged])
		n += copy(c.joint[n:], b[:min(len(b), carveBack)])
		if c.search(c.joint[:n], min(c.edged, n-carveBack)) {
			b = b[n-c.edged:]
		} else if n-c.edged < carveBack { // all of b is in the joint
			c.edged = copy(c.edge[:], c.joint[max(0, n-carveBack):n])
			return
		}
	}
	switch {
	case c.marked:
		c.held.hold(&c.out, b)
	case !c.search(b, len(b)-carveBack):
		c.edged = copy(c.edge[:], b[max(0, len(b)-carveBack):])
	}
}

// search looks for a valid mark that begins in the first n bytes of b, and
// holds b from there. It reports whether it found one.
func (c *carver) search(b []byte, n int) bool {
	if n <= 0 {
		return false
	}
	end := n
	for i := range carvings {
		k := &carvings[i]
		if c.pdf && k.kind == "pdf" || c.zips && k.kind != "zip" {
			continue
		}
		for at := range places(b[:min(end+len(k.mark)-1, len(b))], k.mark) {
			// A mark at the leaf's beginning is the leaf's own.
			if k.seems(b[at:min(at+carveBack, len(b))]) && c.passed+int64(at) > 0 {
				end = at
				break
			}
		}
	}
	c.passed += int64(end)
	c.marked = end < n
	if c.marked {
		c.held.hold(&c.out, b[end:])
	}
	return c.marked
}

// Close emits the containers found in the held bytes.
func (c *carver) Close(complete bool) {
	if complete && !c.out.over {
		if !c.marked {
			c.search(c.edge[:c.edged], c.edged)
		}
		if c.marked && c.out.alive() {
			c.out.guard(c.emitAll)
		}
	}
	c.out.over = true
	c.held.free(c.out.b)
}

// emitAll emits the containers of every kind.
func (c *carver) emitAll() {
	c.done = make(map[int]bool)
	b := c.held.b
	for _, k := range carvings {
		switch {
		case k.valid == nil:
		case k.kind == "zip":
			c.emitZips(b)
		case c.zips, k.kind == "pdf" && (c.pdf || !bytes.Contains(b, []byte(" obj"))):
		default:
			c.emitMarks(b, k)
		}
	}
}

// emitMarks emits a container from each valid mark to the end of b, but at most carveMost.
func (c *carver) emitMarks(b []byte, k carving) {
	n := 0
	for at := range places(b, k.mark) {
		if k.valid(b[at:]) {
			c.emit(b[at:], at, k.kind, false)
			n++
		}
		if n == carveMost {
			return
		}
	}
}

// emitZips emits all zips if the end record of the last one is near the leaf's
// end: some programs open the last zip, others the first.
func (c *carver) emitZips(b []byte) {
	tail := max(0, len(b)-carveEnd)
	end := bytes.LastIndex(b[tail:], []byte(sigEnd))
	if end < 0 {
		return
	}
	end += tail
	last := end+endSize+le16(b, end+20) == len(b)
	if c.stores && !last {
		return // a member, or data after the leaf's end: its reader emits both
	}
	// A PDF may have an attached document near its end, stored uncompressed.
	c.inside = (c.pdf || c.zips) && !last
	defer func() { c.inside = false }()
	start := zipStart(b, end)
	if size := int64(le32(b, end+12)); start < 0 && size <= int64(end) && validCentral(b[int64(end)-size:]) {
		// Some programs ignore the local headers.
		c.out.note(RuleMismatch, Ambiguous, "header")
	}
	type part struct {
		from, to int
		cut      bool
	}
	var zips []part // from the last to the first
	for to := len(b); start >= 0; start = zipStart(b, end) {
		zips = append(zips, part{start, to, isCut(b, end)})
		end = bytes.LastIndex(b[:start], []byte(sigEnd))
		if end < 0 || c.stores {
			break
		}
		to = min(start, end+endSize+le16(b, end+20))
	}
	for _, z := range slices.Backward(zips) {
		c.emit(b[z.from:z.to], z.from, "zip", z.cut)
	}
}

// zipStart returns the offset in b of the zip whose end record is at offset
// end. The end record gives that offset. If it is wrong, the zip begins at the
// first valid local header. Without one, the result is -1.
func zipStart(b []byte, end int) int {
	size, offset := uint64(le32(b, end+12)), uint64(le32(b, end+16))
	if start := uint64(end) - size - offset; size+offset <= uint64(end) && validZip(b[start:]) {
		return int(start)
	}
	for at := range places(b[:end], sigLocal) {
		if validZip(b[at:]) {
			return at
		}
	}
	return -1
}

// isCut reports whether the end record at offset end of b leads to no first entry, as other bytes lie between the zip's own.
// QUIRK: AutoCAD stores zips in records of 127 bytes, and databases store them in pages.
func isCut(b []byte, end int) bool {
	if end >= 20 && at(b, end-20, sigLocator64) {
		return false
	}
	dir := int64(end) - int64(le32(b, end+12))
	if dir < 0 || !validCentral(b[dir:]) {
		return true
	}
	first := dir - int64(le32(b, end+16)) + int64(le32(b, int(dir)+42))
	return first < 0 || first > dir || !validZip(b[first:])
}

// emit emits the container at an offset of the held bytes, but only once. One that is cut is a piece of the leaf,
// and so is a compound file, which Office opens only at a file's beginning.
func (c *carver) emit(content []byte, at int, kind string, cut bool) {
	if c.done[at] {
		return
	}
	c.done[at] = true
	if c.program || c.inside || cut {
		c.out.note(RuleOverlay, Low, kind)
	} else {
		c.out.note(RulePolyglot, Middle, kind)
	}
	c.out.add(Member{Size: int64(len(content)), Piece: cut || kind == "ole2"}, content)
}

// validZip reports whether b begins with a local header as archivers write it: a
// version up to 6.3, a known method, a name.
func validZip(b []byte) bool {
	return len(b) > localSize && string(b[:4]) == sigLocal && b[4] <= 63 && validEntry(le16(b, 8), le16(b, 26))
}

// validCentral is like validZip, for a header in the central directory.
func validCentral(b []byte) bool {
	return len(b) > centralSize && string(b[:4]) == sigCentral && validEntry(le16(b, 10), le16(b, 28))
}

func validEntry(method, name int) bool {
	return (method <= 20 || method >= 93 && method <= 99) && name > 0 && name <= NameSize
}

// seemsRAR reports whether b begins with a complete signature of RAR.
func seemsRAR(b []byte) bool {
	return bytes.HasPrefix(b, []byte(rar4Magic)) || bytes.HasPrefix(b, []byte(rar5Magic))
}

// validRAR reports whether the first block has the right checksum.
func validRAR(b []byte) bool {
	r := rar{b: b[:min(len(b), 4<<10)], out: &emitter{b: &Budget{}}}
	return r.blocks()
}

// validSeven reports whether the start header has the right checksum.
func validSeven(b []byte) bool {
	return len(b) >= sevenStart && crc32.ChecksumIEEE(b[12:sevenStart]) == le32(b, 8)
}

// validOLE2 reports whether b has the byte order mark of a compound file ([MS-CFB] section 2.2).
func validOLE2(b []byte) bool { return le16(b, 0x1C) == 0xFFFE }

// validPDF reports whether a version follows the mark.
func validPDF(b []byte) bool {
	return len(b) > 8 && (b[5] == '1' || b[5] == '2') && b[6] == '.'
}
