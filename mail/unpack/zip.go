package unpack

import (
	"bufio"
	"bytes"
	"hash/crc32"
	"hash/maphash"
	"io"
	"math"
	"strings"
)

// Signatures of zip (APPNOTE.TXT 6.3.10 sections 4.3.6 to 4.3.16).
const (
	sigLocal      = "PK\x03\x04"
	sigCentral    = "PK\x01\x02"
	sigEnd        = "PK\x05\x06"
	sigEnd64      = "PK\x06\x06"
	sigLocator64  = "PK\x06\x07"
	sigDescriptor = "PK\x07\x08"
	sigExtra      = "PK\x06\x08" // archive extra data
	sigSigned     = "PK\x05\x05" // digital signature
)

const (
	// zipSize is the memory of the reader: names and extra fields of two headers,
	// 64 KiB each, and a buffer for what is read again.
	zipSize = 5*64<<10 + blockSize
	// rowSize is the memory of a zipRow besides its names.
	rowSize = 256
	// zipPadding is the largest number of blanks or NULs that may follow a zip:
	// 64. Programs that send files as lines of text add some.
	zipPadding = 64
	// maxDirectories is the largest number of further directories that are read, those to
	// which only an end record points: 4. Even a single one is noted as zip.mismatch.
	maxDirectories = 4
)

// A zipReader reads a zip in two ways. It unpacks entries by their local headers as they
// arrive, like programs that cannot seek. Other programs use the directory at the end,
// so it compares that with the local headers. Where they differ, it notes zip.mismatch,
// and unpacks entries that only the directory has from the bytes that it kept.
type zipReader struct {
	out  *emitter
	r    *bufio.Reader
	seed maphash.Seed

	rows     []zipRow         // of local headers, in order
	byOffset map[int64]int    // index in rows
	named    map[uint64]int64 // offset of the first local header with a name, by the name's hash
	memory   int64            // reserved for rows and dir

	dir      []zipRow // of the directory, since the last end record
	dirStart int64    // offset at which dir began
	dirEnd   int64
	end64    *zipEnd // from the zip64 end record, which comes before the end record
	at64     int64   // offset of end64
	ends     []int64 // offsets of the end records
	further  int     // directories read that only an end record points to
	again    map[zipPlace]struct{}
	buf      []byte // of a header
	spanned  bool   // it begins like the first of several volumes
	inPDF    bool   // the zip is in a PDF
}

// A zipRow has what one header says about an entry.
type zipRow struct {
	zipHeader
	offset  int64 // of the local header
	end     int64 // after the data and its descriptor
	name    uint64
	further uint64 // hash of the Unicode path if it is a different name, else 0
	unread  bool   // the data was skipped
	unsized bool   // the sizes are only in the descriptor after the data
	claimed bool   // the directory has the entry, too
}

// A zipPlace says where an entry's data is, and how to unpack it.
type zipPlace struct {
	offset, packed int64
	method         uint16
}

func readZip(out *emitter, r *bufio.Reader) {
	if !out.reserve(zipSize) {
		return
	}
	z := &zipReader{
		out: out, r: r, seed: maphash.MakeSeed(), byOffset: make(map[int64]int), named: make(map[uint64]int64),
		again: make(map[zipPlace]struct{}),
	}
	defer func() { out.b.free(zipSize + z.memory) }()
	z.records()
	if out.alive() {
		z.tail()
	}
}

// mismatch notes a difference between local headers and directory, or something
// else that programs read differently.
func (z *zipReader) mismatch(detail string) { z.out.note(RuleMismatch, Ambiguous, detail) }

// around notes bytes before or after the zip. If the zip is in a PDF, they belong to the PDF.
// QUIRK: ONLYOFFICE puts the original document into the PDF that it creates from it.
func (z *zipReader) around(detail string) {
	if z.inPDF {
		z.out.note(RuleMismatch, Low, detail)
	} else {
		z.mismatch(detail)
	}
}

// offset returns the offset in the zip of the next byte to be read.
func (z *zipReader) offset() int64 { return z.out.read - int64(z.r.Buffered()) }

// records reads all records, but stops when the method for one of them returns false.
func (z *zipReader) records() {
	for z.out.alive() {
		sig, _ := z.r.Peek(4)
		if len(sig) == 0 {
			return
		}
		ok := true
		switch string(sig) {
		case sigLocal:
			ok = z.local()
		case sigCentral:
			ok = z.central()
		case sigEnd64:
			ok = z.endRecord64()
		case sigLocator64:
			ok = z.locator()
		case sigEnd:
			ok = z.endRecord()
		case sigExtra:
			z.out.note(RuleHiddenNames, Middle, "")
			ok = z.sized(4)
		case sigSigned:
			ok = z.sized(2)
		default:
			ok = z.gap(string(sig))
		}
		if !ok {
			z.out.broken("record")
			return
		}
	}
}

// sized skips a record whose length field has n bytes. It returns false if the record is cut short.
func (z *zipReader) sized(n int) bool {
	b, err := z.r.Peek(4 + n)
	if err != nil {
		return false
	}
	_, err = z.r.Discard(4 + n + int(littleEndian(b[4:])))
	return err == nil
}

// gap skips bytes that belong to no record. It returns false if this is not a zip.
func (z *zipReader) gap(sig string) bool {
	switch {
	case z.offset() == 0 && (sig == sigDescriptor || sig == "PK00"):
		// Split archives begin with one of these, and so do some archives with a single volume.
		z.spanned = sig == sigDescriptor
		_, _ = z.r.Discard(4)
		return true
	case len(z.rows) == 0 && len(z.ends) == 0:
		z.inPDF = strings.HasPrefix(pdfMagic, sig)
		if !z.toRecord() {
			return false
		}
		z.around("prefix")
		return true
	case len(z.ends) > 0:
		if b, err := z.r.Peek(zipPadding + 1); err != nil && len(bytes.Trim(b, " \r\n\x00")) == 0 {
			_, _ = z.r.Discard(len(b))
			return true
		}
		z.around("suffix")
	default:
		z.mismatch("gap")
	}
	z.toRecord()
	return true
}

// toRecord skips to the next place where a record may begin. It returns false if there is none.
func (z *zipReader) toRecord() bool {
	for {
		b, _ := z.r.Peek(z.r.Buffered())
		if i := nextRecord(b); i >= 0 {
			_, _ = z.r.Discard(i)
			return true
		}
		_, _ = z.r.Discard(max(0, len(b)-3))
		if more, _ := z.r.Peek(4); len(more) < 4 {
			_, _ = z.r.Discard(len(more))
			return false
		}
	}
}

// nextRecord returns where a record may begin in b, or -1.
func nextRecord(b []byte) int {
	for off := range places(b, "PK") {
		switch string(b[off:min(off+4, len(b))]) {
		case sigLocal, sigCentral, sigEnd, sigEnd64, sigLocator64:
			return off
		}
	}
	return -1
}

// local reads a local header and the data after it. It returns false if records must stop.
func (z *zipReader) local() bool {
	offset := z.offset()
	h, name, ok := z.header(z.r, localSize)
	if !ok {
		return false
	}
	row := zipRow{zipHeader: h, offset: offset, name: z.hash(name), further: z.furtherName(&h)}
	if _, ok := z.named[row.name]; ok {
		z.mismatch("duplicate")
	} else {
		z.named[row.name] = row.offset
	}
	z.contradictions(&h)
	row.unsized = h.flags&flagDescriptor != 0 && h.packed == 0
	m := Member{Names: h.names, Size: h.size, Encrypted: !h.readable(), Piece: h.piece()}
	// Few programs can unpack anything else from a zip.
	m.Rare = h.method != methodDeflate && (h.method != methodStored || row.unsized)
	if row.unsized {
		m.Size = -1
	}
	if h.folder(name) {
		if !z.out.b.entry() {
			return z.out.alive()
		}
	} else if !z.out.open(m) {
		return false
	}
	z.content(&row)
	z.out.close()
	row.end = z.offset()
	row.names = nil
	if !z.add(&z.rows, row) {
		return false
	}
	z.byOffset[row.offset] = len(z.rows) - 1
	return true
}

// contradictions notes where a header contradicts itself.
func (z *zipReader) contradictions(h *zipHeader) {
	if h.otherName {
		z.mismatch("unicode")
	}
	if h.zeroInName {
		z.mismatch("name")
	}
	if h.otherSizes {
		z.mismatch("zip64")
	}
	if h.flags&flagStrong != 0 && !h.encrypted() {
		z.mismatch("flag") // section 4.4.4 requires both
	}
}

// add appends a row and reserves memory for it. It returns false if there is too little memory.
func (z *zipReader) add(rows *[]zipRow, row zipRow) bool {
	size := int64(rowSize)
	for _, name := range row.names {
		size += int64(len(name))
	}
	if !z.out.reserve(size) {
		return false
	}
	z.memory += size
	*rows = append(*rows, row)
	return true
}

// hash returns the hash of a name, so that rows need not keep it.
func (z *zipReader) hash(name []byte) uint64 { return maphash.Bytes(z.seed, name) }

// furtherName returns the hash of the Unicode path, or 0 if that is the same
// name as the header's own.
func (z *zipReader) furtherName(h *zipHeader) uint64 {
	if !h.otherName {
		return 0
	}
	return z.hash([]byte(strings.Join(h.names[1:], "\x00")))
}

// content emits or skips the data after a local header, and reads its descriptor.
func (z *zipReader) content(row *zipRow) {
	h := &row.zipHeader
	start := z.offset()
	sum := crc32.NewIEEE()
	var unpacked int64
	known := false // unpacked and sum cover the whole content
	switch {
	case !z.out.noteUnreadable(h) && !row.unsized:
		z.skip(h.packed)
		row.unread = true
	case !h.readable(), row.unsized && h.method != methodStored && h.method != methodDeflate && !h.isZstd():
		// Nothing in the data shows where it ends.
		z.untilDescriptor(nil)
		row.unread = true
	case row.unsized && h.method == methodStored:
		unpacked = z.untilDescriptor(sum)
		known = true
	default:
		var err error
		unpacked, err = z.unpack(h, row.unsized, sum)
		z.out.fault(err, "data")
		if err != nil && row.unsized {
			return // what follows is not this entry's descriptor
		}
		known = err == nil
		if left := h.packed - (z.offset() - start); !row.unsized && left > 0 {
			if known {
				z.mismatch("size")
			}
			z.skip(left)
		}
	}
	if !z.out.alive() {
		return
	}
	packed := z.offset() - start
	if !row.unsized {
		z.compareData(h, known, packed, unpacked, sum.Sum32())
	}
	if h.flags&flagDescriptor != 0 {
		z.descriptor(known, sum.Sum32(), packed, unpacked)
	}
	if row.unsized {
		h.packed, h.size, h.crc = packed, unpacked, sum.Sum32()
	}
}

// compareData compares a local header with the data after it.
func (z *zipReader) compareData(h *zipHeader, known bool, packed, unpacked int64, sum uint32) {
	if packed > h.packed {
		z.mismatch("size")
	}
	if !known {
		return
	}
	later := h.flags&flagDescriptor != 0 // they are in the descriptor; the header may have zeros
	if unpacked != h.size && !(later && h.size == 0) {
		z.mismatch("size")
	}
	if sum != h.crc && !(later && h.crc == 0) {
		z.out.broken("checksum")
	}
	if later && h.crc == 0 {
		h.crc, h.size = sum, unpacked
	}
}

// skip skips n bytes.
func (z *zipReader) skip(n int64) {
	if _, err := z.r.Discard(int(min(n, math.MaxInt))); err != nil {
		z.out.broken("end")
	}
}

// unpack emits data of a method that can be read, and returns the size of the
// content. Either the data itself or the header shows where it ends.
func (z *zipReader) unpack(h *zipHeader, unsized bool, sum io.Writer) (int64, error) {
	if h.method == methodStored {
		return z.stored(h.packed, sum)
	}
	if unsized || h.method == methodDeflate {
		// Deflate is read to its own end, whatever the header says: a program that
		// cannot seek does the same.
		return h.decode(z.out, z.r, sum)
	}
	f := feeds.Get().(*feed)
	defer feeds.Put(f)
	f.r.Reset(io.LimitReader(z.r, h.packed))
	defer f.r.Reset(nil)
	n, err := h.decode(z.out, f.r, sum)
	if err == nil && f.r.Buffered() > 0 {
		z.mismatch("size")
	}
	return n, err
}

// stored emits n bytes as they are, without a copy, and returns the number of bytes emitted.
func (z *zipReader) stored(n int64, sum io.Writer) (done int64, err error) {
	for done < n {
		if _, err := z.r.Peek(1); err != nil {
			return done, io.ErrUnexpectedEOF
		}
		b, _ := z.r.Peek(int(min(n-done, int64(z.r.Buffered()))))
		_, _ = sum.Write(b)
		if !z.out.data(b) {
			return done, errStop
		}
		done += int64(len(b))
		_, _ = z.r.Discard(len(b))
	}
	return done, nil
}

// descriptor reads the record that follows the data if a flag says so (section 4.3.9):
// with or without signature, with sizes of four bytes or eight. It takes the form whose
// values are right. If the content is not known, it compares only the packed size.
func (z *zipReader) descriptor(known bool, sum uint32, packed, unpacked int64) {
	b, _ := z.r.Peek(28)
	loose := 0
	for _, form := range []struct{ sig, word int }{{4, 4}, {0, 4}, {4, 8}, {0, 8}} {
		n := form.sig + 4 + 2*form.word
		if len(b) < n || form.sig > 0 && string(b[:4]) != sigDescriptor {
			continue
		}
		d := b[form.sig:]
		if int64(littleEndian(d[4:4+form.word])) != packed ||
			known && (le32(d, 0) != sum || int64(littleEndian(d[4+form.word:4+2*form.word])) != unpacked) {
			continue
		}
		if rest := b[n:]; len(rest) == 0 || rest[0] == 'P' {
			_, _ = z.r.Discard(n)
			return
		}
		if loose == 0 {
			loose = n
		}
	}
	if loose == 0 {
		z.mismatch("descriptor")
		if len(b) >= 16 && string(b[:4]) == sigDescriptor {
			loose = 16
		}
	}
	_, _ = z.r.Discard(loose)
}

// tail looks for another end record near the end, where some programs look first.
func (z *zipReader) tail() {
	k := z.out.kept
	if z.spanned && len(z.ends) == 0 {
		z.out.note(RuleSplit, Unsupported, "")
	}
	if len(z.dir) > 0 || len(z.ends) == 0 {
		if len(z.rows) == 0 && len(z.dir) == 0 {
			z.out.broken("header")
		} else {
			z.out.broken("end")
		}
	}
	if k.lost || k.size < endSize {
		return
	}
	n := min(k.size, endSize+1<<16)
	if len(z.ends) > 0 && k.size-z.ends[len(z.ends)-1] >= endSize { // only a later one matters
		n = min(n, k.size-z.ends[len(z.ends)-1])
	}
	b := make([]byte, n)
	_, _ = k.ReadAt(b, k.size-n)
	i := bytes.LastIndex(b[:len(b)-endSize+4], []byte(sigEnd))
	if i < 0 || len(b)-i < endSize {
		return
	}
	off := k.size - n + int64(i)
	if len(z.ends) > 0 && z.ends[len(z.ends)-1] == off {
		return
	}
	z.mismatch("end record")
	end := parseEnd(b[i:])
	z.dirStart = off
	z.directories(off, end, []int64{off - end.size - end.offset, 0})
}
