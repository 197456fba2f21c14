package unpack

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"

	"github.com/nwaples/rardecode/v2"
)

// RAR archives are held in memory. Their blocks are read here, so that all
// names are known, even those of files that cannot be unpacked. Stored files
// are emitted directly. Packed files are unpacked by the library, which gets a
// new header and then the archive from the file's block on.

const (
	rarMagic   = "Rar!\x1A\x07"
	rar4Magic  = rarMagic + "\x00"
	rar5Magic  = rarMagic + "\x01\x00"
	rarWindow  = 32 << 20  // the largest dictionary that is allowed
	rarLeast   = 256 << 10 // the smallest dictionary that the library makes
	rarDecoder = 2 << 20   // memory of a decoder besides its dictionary
	// maxRARs is the largest number of decoders made for one message: 2,000,
	// which take a quarter of a second. An archive takes one, and one more
	// after each file that could not be unpacked.
	maxRARs = 2000
)

var errRAR = errors.New("not unpacked")

// A rarEntry is a file in the archive.
type rarEntry struct {
	names     []string
	size      int64 // -1: unknown
	head      int   // where its block begins
	from, to  int   // its data
	dir       bool
	encrypted bool
	solid     bool // it uses the dictionary of the files before it
	before    bool // it begins in the previous volume
	after     bool // it continues in the next volume
	stored    bool
	version   byte // of the method, in RAR before 5
	window    int64
	short     bool // some of its data is missing
	service   bool // a stream of the file before it, which the library skips
}

// A rar is an archive being read.
type rar struct {
	out     *emitter
	b       []byte // from the signature on
	five    bool   // RAR 5, not an older version
	solid   bool
	volume  bool
	hidden  bool // even the blocks are encrypted
	broken  bool
	entries []rarEntry

	lib    *rardecode.Reader
	next   int   // the entry that the library returns next
	lost   bool  // the dictionary of solid files is lost
	memory int64 // reserved for the library
	walk   rarWalk
}

// readRAR emits the files of the first archive in data.
func readRAR(out *emitter, data []byte) {
	for at := range places(data, rarMagic) {
		if r := (&rar{out: out, b: data[at:]}); r.blocks() {
			r.emit()
			return
		}
		if !out.b.entry() { // the checksum of a false first block may cover 2 MiB
			break
		}
	}
	out.noArchive(data, rarMagic)
}

// emit emits all entries.
func (r *rar) emit() {
	switch {
	case r.hidden:
		r.out.note(RuleHiddenNames, Middle, "")
		return
	case r.volume:
		r.out.note(RuleSplit, Middle, "")
	}
	for i := range r.entries {
		if !r.out.b.inTime() || !r.entry(i) {
			break
		}
	}
	if r.broken {
		r.out.broken("block")
	}
	r.out.b.free(r.memory)
}

// entry emits one file. It reports whether anything more may be emitted.
func (r *rar) entry(i int) bool {
	e := &r.entries[i]
	// The library would unpack a folder's packed data outside the budget, so such a folder counts as a file.
	if e.dir && (e.stored || e.from == e.to) {
		return true
	}
	if e.before || e.after {
		r.out.note(RuleSplit, Middle, "")
	}
	m := Member{Names: e.names, Size: e.size}
	if !e.encrypted && e.stored {
		r.out.add(m, r.b[e.from:e.to])
		if e.short {
			r.out.broken("data")
		}
		return r.out.alive()
	}
	if rule, class := r.refusal(e); rule != "" {
		r.out.note(rule, class, "")
		r.lib, r.lost = nil, true
		m.Encrypted = true
		return r.out.add(m)
	}
	if !r.out.open(m) {
		return r.out.alive()
	}
	err := r.unpack(i)
	r.out.close()
	if err != nil && !errors.Is(err, errStop) {
		r.out.unread("content")
		r.lib, r.lost = nil, true
	}
	return r.out.alive()
}

// refusal returns the rule and class to note if a packed file cannot be unpacked, or "" if it can.
func (r *rar) refusal(e *rarEntry) (rule string, class Class) {
	window := e.window
	if !e.solid {
		r.lost = false
		if e.size >= 0 {
			window = min(window, e.size)
		}
	}
	window = max(window, rarLeast)
	switch {
	case e.encrypted:
		return RuleEncrypted, Middle
	case window > rarWindow:
		return RuleDictionary, Unsupported
	case e.before || r.lost || !r.five && e.version != 20 && e.version != 26 && e.version != 29,
		!r.five && e.version != 29 && e.size < 0, // the library would read it as empty
		e.version == 29 && r.walk.isRefused(r.out, r.b[e.from:e.to], !e.solid):
		return RuleUnsupported, Unsupported
	}
	if more := window + rarDecoder - r.memory; more > 0 {
		if !r.out.reserve(more) {
			return RuleUnsupported, Unsupported
		}
		r.memory += more
	}
	return "", 0
}

// unpack emits the content of an entry, which the library unpacks.
func (r *rar) unpack(i int) (err error) {
	defer func() {
		if !r.out.calling && recover() != nil {
			err = errRAR
		}
	}()
	e, lib := &r.entries[i], r.lib
	switch {
	case e.service:
		if lib, err = r.open(r.serviceBlock(e), r.b[e.from:e.to]); err == nil {
			_, err = lib.Next()
		}
	case lib == nil || r.next > i:
		lib, err = r.open(r.b[e.head:])
		r.lib, r.next = lib, i
	}
	for ; !e.service && r.next <= i && err == nil; r.next++ {
		if !r.entries[r.next].service {
			_, err = lib.Next()
		}
	}
	if err == nil {
		_, err = r.out.copy(lib)
	}
	return err
}

// open makes a decoder for an archive that consists of these blocks.
func (r *rar) open(blocks ...[]byte) (*rardecode.Reader, error) {
	r.out.b.rars++
	if r.out.b.rars > maxRARs {
		r.out.b.exhaust(RuleEntries, Exhausted, "rar")
		return nil, errStop
	}
	in := []io.Reader{bytes.NewReader(r.head())}
	for _, b := range blocks {
		in = append(in, bytes.NewReader(b))
	}
	// In a solid archive, the library also unpacks what a file has beyond its declared size.
	return rardecode.NewReader(timed{r.out.b, io.MultiReader(in...)}, rardecode.MaxDictionarySize(rarWindow))
}

// serviceBlock returns the block of a service, changed into that of a file,
// since the library skips services.
func (r *rar) serviceBlock(e *rarEntry) []byte {
	b := bytes.Clone(r.b[e.head:e.from])
	if r.five {
		_, n := binary.Uvarint(b[4:])
		b[4+n] = 2
		binary.LittleEndian.PutUint32(b, crc32.ChecksumIEEE(b[4:]))
	} else {
		b[2] = 0x74
		binary.LittleEndian.PutUint16(b, uint16(crc32.ChecksumIEEE(b[2:])))
	}
	return b
}

// head returns the signature and the main block of an archive with a single volume.
func (r *rar) head() []byte {
	flags := byte(0)
	if r.five {
		if r.solid {
			flags = 4
		}
		block := []byte{3, 1, 0, flags} // size, type, block flags, archive flags
		h := binary.LittleEndian.AppendUint32([]byte(rar5Magic), crc32.ChecksumIEEE(block))
		return append(h, block...)
	}
	if r.solid {
		flags = 8
	}
	block := append([]byte{0x73, flags, 0, 13, 0}, make([]byte, 6)...)
	h := binary.LittleEndian.AppendUint16([]byte(rar4Magic), uint16(crc32.ChecksumIEEE(block)))
	return append(h, block...)
}
