package unpack

import (
	"bufio"
	"bytes"
	"cmp"
	"hash/crc32"
	"io"
	"slices"
)

// A zipEnd has what an end record says about the directory.
type zipEnd struct {
	disks        bool // the archive has several disks
	count        int64
	size, offset int64
	comment      int
}

// parseEnd parses an end record (section 4.3.16) of at least endSize bytes.
func parseEnd(b []byte) zipEnd {
	disk, start := le16(b, 4), le16(b, 6)
	return zipEnd{
		disks:   disk != 0 && disk != 1<<16-1 || start != disk || le16(b, 8) != le16(b, 10),
		count:   int64(le16(b, 10)),
		size:    int64(le32(b, 12)),
		offset:  int64(le32(b, 16)),
		comment: le16(b, 20),
	}
}

// central reads an entry of the directory.
func (z *zipReader) central() bool {
	if len(z.dir) == 0 {
		z.dirStart = z.offset()
	}
	ok := z.centralRow(z.r, &z.dir)
	z.dirEnd = z.offset()
	return ok
}

// centralRow reads an entry of a directory and appends it to dir. It returns false if
// reading must stop. A directory may have no more entries than a message may have members.
func (z *zipReader) centralRow(r *bufio.Reader, dir *[]zipRow) bool {
	b, _ := r.Peek(centralSize)
	comment := le16(b, 32)
	h, name, ok := z.header(r, centralSize)
	if !ok {
		return false
	}
	row := zipRow{zipHeader: h, offset: h.local, name: z.hash(name), further: z.furtherName(&h)}
	if len(*dir) >= z.out.b.Limits.Entries {
		z.out.b.exhaust(RuleEntries, Exhausted, "")
	}
	if !z.out.b.inTime() || !z.add(dir, row) {
		return z.out.alive()
	}
	_, err := r.Discard(comment)
	return err == nil
}

// endRecord64 reads a zip64 end record (section 4.3.14).
func (z *zipReader) endRecord64() bool {
	z.at64 = z.offset()
	b, err := z.r.Peek(56)
	if err != nil {
		return false
	}
	size := le64(b, 4)
	z.end64 = &zipEnd{
		disks: le32(b, 16) != 0 || le32(b, 20) != 0,
		count: int64(le64(b, 32)), size: int64(le64(b, 40)), offset: int64(le64(b, 48)),
	}
	if size < 44 || size > 1<<20 { // the rest has special purposes that nobody uses
		z.mismatch("zip64")
		size = 44
	}
	_, err = z.r.Discard(12 + int(size))
	return err == nil
}

// locator reads the locator of the zip64 end record (section 4.3.15).
func (z *zipReader) locator() bool {
	b, err := z.r.Peek(20)
	if err != nil {
		return false
	}
	prefixed := len(z.rows) > 0 && z.rows[0].offset > 0
	switch {
	case z.end64 == nil, int64(le64(b, 8)) != z.at64 && !prefixed:
		z.mismatch("zip64")
	case le32(b, 16) > 1:
		z.mismatch("disks")
	}
	_, _ = z.r.Discard(20)
	return true
}

// endRecord reads the end record, and compares the directory before it with the
// local headers.
func (z *zipReader) endRecord() bool {
	off := z.offset()
	b, err := z.r.Peek(endSize)
	if err != nil {
		return false
	}
	end := parseEnd(b)
	_, _ = z.r.Discard(endSize)
	if len(z.ends) > 0 {
		z.mismatch("end record")
	}
	z.ends = append(z.ends, off)
	if len(z.ends) > z.out.b.Limits.Entries {
		z.out.b.exhaust(RuleEntries, Exhausted, "")
		return z.out.alive()
	}
	if end.disks || z.end64 != nil && z.end64.disks {
		z.mismatch("disks")
		z.out.note(RuleSplit, Unsupported, "")
	}
	if e := z.end64; e != nil {
		z.merge64(&end.count, 1<<16-1, e.count)
		z.merge64(&end.size, 1<<32-1, e.size)
		z.merge64(&end.offset, 1<<32-1, e.offset)
	}
	z.checkEnd(off, end)
	z.dir, z.end64 = nil, nil
	return z.comment(end.comment)
}

// merge64 replaces a value by that of the zip64 end record. The small value
// must be the same, or be tooSmall, which means that only the large one counts.
func (z *zipReader) merge64(small *int64, tooSmall, large int64) {
	if *small != tooSmall && *small != large {
		z.mismatch("zip64")
	}
	*small = large
}

// checkEnd compares an end record with the directory before it.
func (z *zipReader) checkEnd(off int64, end zipEnd) {
	if len(z.dir) == 0 {
		z.dirStart, z.dirEnd = off, off
		if z.end64 != nil {
			z.dirStart, z.dirEnd = z.at64, z.at64
		}
	}
	if n := int64(len(z.dir)); end.count != n && end.count != n&(1<<16-1) || end.size != z.dirEnd-z.dirStart {
		z.mismatch("end record")
	}
	base := z.dirStart - end.offset
	if base != 0 {
		z.around("offset")
	}
	if z.dirEnd != off && z.dirEnd != z.at64 {
		z.mismatch("gap")
	}
	bases := []int64{base, off - end.size - end.offset, 0}
	z.compare(z.dir, bases)
	z.directories(off, end, bases)
}

// directories reads any other directories to which an end record leads, by its
// offset or by its size.
func (z *zipReader) directories(off int64, end zipEnd, bases []int64) {
	for _, at := range []int64{end.offset, off - end.size} {
		if at != z.dirStart && z.out.alive() {
			z.directoryAt(at, bases)
		}
	}
}

// comment skips the comment of the archive. Programs that search backwards from
// the end would find an end record in it first.
func (z *zipReader) comment(n int) bool {
	b := make([]byte, n)
	k, err := io.ReadFull(z.r, b)
	if k < n || bytes.Contains(b, []byte(sigEnd)) {
		z.mismatch("comment")
	}
	return err != errStop
}

// compare compares the entries of a directory with the local headers, and
// unpacks those that differ. Their offsets may be relative to any of the bases.
func (z *zipReader) compare(dir []zipRow, bases []int64) {
	var again []zipRow
	names := make(map[uint64]struct{}, min(len(dir), 1024))
	for i := range dir {
		e := &dir[i]
		declared, found := e.offset, false
		for j, base := range bases {
			switch {
			case slices.Contains(bases[:j], base) || !z.isLocal(declared+base):
			case !found:
				e.offset, found = declared+base, true
			default: // programs differ in which one they use
				other := *e
				other.offset = declared + base
				again = append(again, other)
			}
		}
		if _, ok := names[e.name]; ok {
			z.mismatch("duplicate")
		}
		names[e.name] = struct{}{}
		z.clearFlag(e)
		if z.differs(e) {
			again = append(again, *e)
		}
	}
	for i := range z.rows {
		if !z.rows[i].claimed {
			z.mismatch("entry")
		}
		z.rows[i].claimed = false // for the next directory
	}
	z.overlaps(dir)
	for i := range again {
		if !z.out.alive() {
			return
		}
		z.unpackAgain(&again[i])
	}
}

// hasSignature reports whether the kept bytes have a signature at an offset.
func (z *zipReader) hasSignature(off int64, signature string) bool {
	var b [4]byte
	_, err := z.out.kept.ReadAt(b[:], off)
	return err == nil && string(b[:]) == signature
}

// isLocal reports whether a local header is at an offset.
func (z *zipReader) isLocal(off int64) bool {
	_, ok := z.byOffset[off]
	return ok || z.hasSignature(off, sigLocal)
}

// clearFlag clears the flag of an entry that is not encrypted although both
// headers say so: a program that only looks at the data needs no password. Then
// differs notes that the local header has the flag.
func (z *zipReader) clearFlag(e *zipRow) {
	i, ok := z.byOffset[e.offset]
	if e.flags&flagEncrypted == 0 || ok && !z.rows[i].encrypted() || z.out.kept.lost {
		return
	}
	h := e.zipHeader
	if data, _ := z.dataOf(e.offset, &h); data >= 0 && z.plain(h, data) {
		e.flags &^= flagEncrypted
	}
}

// plain reports whether the data has the size and checksum in the header without
// being decrypted. The budget counts it as unpacked. Encrypted data hardly ever
// passes: a stored entry is longer, and deflate soon finds an invalid code.
func (z *zipReader) plain(h zipHeader, data int64) bool {
	h.flags &^= flagEncrypted
	if !h.readable() || h.method == methodStored && h.packed != h.size {
		return false
	}
	quiet := &emitter{b: z.out.b, s: nowhere{}, m: &Member{}}
	sum := crc32.NewIEEE()
	var n int64
	var err error
	z.section(data, h.packed, func(r *bufio.Reader) { n, err = h.decode(quiet, r, sum) })
	return err == nil && n == h.size && n > 0 && sum.Sum32() == h.crc
}

// nowhere is a Sink for content that is only checked.
type nowhere struct{}

func (nowhere) Open(*Member)         {}
func (nowhere) Data(*Member, []byte) {}
func (nowhere) Close(*Member)        {}
func (nowhere) Note(Note)            {}
func (nowhere) Link([]byte)          {}

// differs reports whether an entry must be unpacked again: its local header was
// not read before, has another name, or leads to other content.
func (z *zipReader) differs(e *zipRow) bool {
	z.contradictions(&e.zipHeader)
	i, ok := z.byOffset[e.offset]
	if !ok {
		z.mismatch("entry")
		return true
	}
	row := &z.rows[i]
	e.end = row.end
	row.claimed = true
	other := false
	differ := func(does bool, detail string) {
		if does {
			z.mismatch(detail)
			other = true
		}
	}
	differ(e.name != row.name, "name")
	differ(e.further != 0 && e.further != row.further, "unicode")
	differ(e.method != row.method, "method")
	differ(e.encrypted() != row.encrypted(), "flag")
	if e.encrypted() && row.unsized {
		return other
	}
	differ(e.packed != row.packed, "size")
	if row.unread && row.unsized {
		return other || e.readable()
	}
	if e.size != row.size {
		z.mismatch("size")
	}
	if e.crc != row.crc {
		z.mismatch("crc")
	}
	return other
}

// overlaps notes entries that share bytes. If all entries together claim more
// than twice the size of the archive, it is a bomb.
func (z *zipReader) overlaps(dir []zipRow) {
	dir = slices.SortedFunc(slices.Values(dir), func(a, b zipRow) int { return cmp.Compare(a.offset, b.offset) })
	var claimed, last int64
	for i := range dir {
		e := &dir[i]
		if e.packed < 0 || e.packed > z.dirStart {
			z.mismatch("overlap") // with the directory itself
			continue
		}
		claimed += e.packed
		end := max(e.end, e.offset+localSize+e.packed)
		if e.offset < last || end > z.dirStart {
			z.mismatch("overlap")
		}
		last = max(last, end)
	}
	if claimed > 2*z.offset() {
		z.out.b.exhaust(RuleBomb, Exhausted, "overlap")
		z.out.alive()
	}
}

// directoryAt reads a directory from the kept bytes and compares it.
func (z *zipReader) directoryAt(off int64, bases []int64) {
	if !z.hasSignature(off, sigCentral) {
		return
	}
	z.mismatch("directory")
	z.further++
	if z.further > maxDirectories {
		return
	}
	defer func(before int64) { z.dirStart = before }(z.dirStart)
	z.dirStart = off
	var dir []zipRow
	z.section(off, z.out.kept.size-off, func(r *bufio.Reader) {
		for {
			if sig, _ := r.Peek(4); string(sig) != sigCentral || !z.centralRow(r, &dir) {
				return
			}
		}
	})
	if z.out.alive() {
		z.compare(dir, bases)
	}
}

// section calls read with a reader of n kept bytes from off on.
func (z *zipReader) section(off, n int64, read func(r *bufio.Reader)) {
	f := feeds.Get().(*feed)
	defer feeds.Put(f)
	f.r.Reset(z.out.counted(io.NewSectionReader(z.out.kept, off, n)))
	defer f.r.Reset(nil)
	read(f.r)
}

// unpackAgain unpacks an entry as the directory describes it.
func (z *zipReader) unpackAgain(e *zipRow) {
	h := e.zipHeader
	place := zipPlace{e.offset, e.packed, e.method}
	_, done := z.again[place]
	data := int64(-1)
	if z.out.kept.lost {
		z.out.note(RuleUnsupported, Unsupported, "size")
	} else {
		var locked bool
		data, locked = z.dataOf(e.offset, &h)
		if data >= 0 && !locked && h.method != methodAES && h.encrypted() {
			// Programs that use the local header read it without a password.
			z.mismatch("flag")
			h.flags &^= flagEncrypted
		}
	}
	done = z.out.noteUnreadable(&h) && done // if done, another name is emitted, with no data
	readable := h.readable() && data >= 0 && !done
	if !z.out.open(Member{Names: h.names, Size: h.size, Encrypted: !readable && !done, Rare: true}) {
		return
	}
	if readable {
		z.again[place] = struct{}{}
		z.section(data, min(e.packed, z.out.kept.size-data), func(r *bufio.Reader) {
			sum := crc32.NewIEEE()
			n, err := h.decode(z.out, r, sum)
			if err == nil && (n != h.size || sum.Sum32() != h.crc) {
				z.out.broken("checksum")
			}
			z.out.fault(err, "data")
		})
	}
	z.out.close()
}

// dataOf returns where the data after a local header begins in the kept bytes,
// or -1 if there is no header, and whether that header calls the data
// encrypted. It adds the names of that header to h.
func (z *zipReader) dataOf(off int64, h *zipHeader) (data int64, locked bool) {
	data = -1
	z.section(off, localSize+2<<16, func(r *bufio.Reader) {
		sig, _ := r.Peek(4)
		signed := string(sig) == sigLocal
		local, _, ok := z.header(r, localSize)
		if !signed {
			z.mismatch("header")
		}
		// Some programs do not require the signature: then the name shows that it is a header.
		if !ok || !signed && local.names[0] != h.names[0] {
			return
		}
		data, locked = off+localSize+int64(len(z.buf)), local.encrypted()
		h.names = slices.Clone(h.names)
		for _, name := range local.names {
			h.names = addName(h.names, []byte(name))
		}
	})
	return data, locked
}
