package unpack

import (
	"bytes"
	"encoding/binary"
)

// A compound file ([MS-CFB]) is a small file system, in which Office 97, Outlook
// and the Windows Installer keep streams. It consists of sectors, and a table
// (FAT) has the number of the sector that follows each. A chain of sectors is
// read for at most as many steps as the file has sectors, so that a circle ends.

// ole2Magic begins a compound file ([MS-CFB] section 2.2).
const ole2Magic = "\xD0\xCF\x11\xE0\xA1\xB1\x1A\xE1"

const (
	cfbHeader   = 512        // size of the header
	cfbEntry    = 128        // size of a directory entry
	cfbMaxSect  = 0xFFFFFFFA // numbers from here on are marks, not sectors
	cfbFree     = 0xFFFFFFFF // in the FAT: unused
	cfbNoStream = 0xFFFFFFFF // in the directory: no entry
	cfbMini     = 64         // size of a mini sector
	cfbMiniBits = 6          // the same as a power of two, as in the header
	cfbCutoff   = 4096       // smaller streams are in the mini stream
	cfbToEnd    = 1 << 62    // as a size: to the end of the chain

	cfbStorage = 1
	cfbStream  = 2
	cfbRoot    = 5

	// cfbDepth bounds the nesting of storages: 64. Outlook uses two levels for
	// each message in a message.
	cfbDepth = 64
	// cfbShare bounds the bytes read from all streams: 4 times the size of the
	// file. No stream is read more than three times.
	cfbShare = 4
)

// A cfb is a compound file in memory.
type cfb struct {
	cfbSpace
	mini    cfbSpace  // the mini stream
	entries []cfbNode // the directory, the root first
	memory  int64     // reserved
	claimed int       // bytes of all streams that were read
	broken  bool      // a chain was cut short, had a circle, or led outside
	odd     bool      // the header has wrong numbers for the mini stream
}

// A cfbSpace is data in sectors, the last of which may be incomplete. For each
// sector, next has the number of the one that follows it.
type cfbSpace struct {
	data   []byte
	first  int // offset of the first sector
	sector int // its size in bytes: 512 or 4096, in the mini stream 64
	next   []uint32
}

// sectors returns the number of sectors.
func (s *cfbSpace) sectors() int { return max(0, (len(s.data)-s.first+s.sector-1)/s.sector) }

// at returns sector n, or nil if there is none.
func (s *cfbSpace) at(n uint32) []byte {
	from := s.first + int(n)*s.sector
	if from >= len(s.data) {
		return nil
	}
	return s.data[from:min(from+s.sector, len(s.data))]
}

// A cfbNode is an entry of the directory.
type cfbNode struct {
	name              string
	kind              byte
	left, right, down uint32
	clsid             [16]byte
	start             uint32
	size              uint64
	parent            int // index of the storage, -1: not in the tree
	seen              bool
}

// openCFB reads header, tables and directory. It returns nil if data is not a
// readable compound file. If there is too little memory, the result has no
// entries. The caller must free the result's memory, which was taken by reserve.
func openCFB(data []byte, reserve func(int64) bool) *cfb {
	if len(data) < cfbHeader || string(data[:8]) != ole2Magic {
		return nil
	}
	// These two values are the same in all files ([MS-CFB] section 2.2). Some
	// programs use the values in the header, others ignore them.
	c := &cfb{odd: le16(data, 0x20) != cfbMiniBits || le32(data, 0x38) != cfbCutoff}
	shift := le16(data, 0x1E)
	if shift != 9 && shift != 12 {
		return nil
	}
	c.cfbSpace = cfbSpace{data: data, first: 1 << shift, sector: 1 << shift} // the header takes the place of one
	take := func(n int) bool {
		if !reserve(int64(n)) {
			c.entries = nil
			return false
		}
		c.memory += int64(n)
		return true
	}
	if !take(len(data) / 64) { // for the FAT, 4 bytes a sector, and for runs
		return c
	}
	c.readFAT()
	dir := c.chain(&c.cfbSpace, le32(data, 0x30), cfbToEnd)
	if !take(3 * total(dir)) { // a cfbNode is larger than the entry, and has a name
		return c
	}
	c.readDirectory(join(dir, len(data)))
	if len(c.entries) == 0 {
		return c
	}
	root := &c.entries[0]
	table, mini := c.chain(&c.cfbSpace, le32(data, 0x3C), cfbToEnd), c.chain(&c.cfbSpace, root.start, root.size)
	if !take(2*total(table) + total(mini)) {
		return c
	}
	c.mini = cfbSpace{data: join(mini, len(data)), sector: cfbMini, next: words(nil, join(table, len(data)), len(data)/cfbMini+1)}
	c.walk()
	return c
}

// total returns the size of all pieces together.
func total(pieces [][]byte) (n int) {
	for _, p := range pieces {
		n += len(p)
	}
	return n
}

// join returns pieces as one slice, at most limit bytes. One piece is not
// copied.
func join(pieces [][]byte, limit int) []byte {
	if len(pieces) == 1 {
		return pieces[0][:min(limit, len(pieces[0]))]
	}
	var b []byte
	for _, p := range pieces {
		b = append(b, p[:min(len(p), limit-len(b))]...)
	}
	return b
}

// words appends the 32-bit numbers of b to w, up to limit numbers in all.
func words(w []uint32, b []byte, limit int) []uint32 {
	for ; len(b) >= 4 && len(w) < limit; b = b[4:] {
		w = append(w, binary.LittleEndian.Uint32(b))
	}
	return w
}

// readFAT reads the FAT from the sectors that the header and the DIFAT list. It
// has at most one entry for each sector of the file.
func (c *cfb) readFAT() {
	add := func(list []byte) {
		for ; len(list) >= 4 && len(c.next) < c.sectors(); list = list[4:] {
			n := binary.LittleEndian.Uint32(list)
			if n >= cfbMaxSect {
				continue
			}
			s := c.at(n)
			c.broken = c.broken || s == nil
			c.next = words(c.next, s, c.sectors())
		}
	}
	add(c.data[0x4C:cfbHeader])
	next := le32(c.data, 0x44)
	for range c.sectors() {
		s := c.at(next)
		if next >= cfbMaxSect || len(s) < c.sector || len(c.next) >= c.sectors() {
			return
		}
		add(s[:c.sector-4])
		next = le32(s, c.sector-4)
	}
}

// chain returns the bytes of a chain of sectors, at most size, as runs: sectors
// that follow each other in the file are one run. A chain that leads back to
// itself is followed too, as programs do, but noted. Brent's algorithm finds such
// chains: mark is an earlier sector, which is replaced after 1, 2, 4, 8 … steps.
func (c *cfb) chain(s *cfbSpace, start uint32, size uint64) (runs [][]byte) {
	from, to := 0, 0 // of the current run
	n, left := start, size
	mark := uint32(cfbFree)
	for i := 0; n < cfbMaxSect && left > 0 && i <= s.sectors(); i++ {
		c.broken = c.broken || n == mark
		if i&(i-1) == 0 {
			mark = n
		}
		if at := s.first + int(n)*s.sector; at != to {
			if from < to {
				runs = append(runs, s.data[from:to])
			}
			from, to = at, at
		}
		k := min(uint64(len(s.at(n))), left)
		to += int(k)
		left -= k
		if k == 0 || int(n) >= len(s.next) {
			break
		}
		n = s.next[n]
	}
	if from < to {
		runs = append(runs, s.data[from:to])
	}
	c.broken = c.broken || size != cfbToEnd && left > 0 || size == cfbToEnd && n < cfbMaxSect
	return runs
}

// readDirectory parses the entries ([MS-CFB] section 2.6.1).
func (c *cfb) readDirectory(dir []byte) {
	for ; len(dir) >= cfbEntry; dir = dir[cfbEntry:] {
		e := dir[:cfbEntry]
		n := cfbNode{
			name: cfbName(e[:min(64, max(0, le16(e, 64)-2))]), clsid: [16]byte(e[80:]),
			kind: e[66], left: le32(e, 68), right: le32(e, 72), down: le32(e, 76),
			start: le32(e, 116), size: le64(e, 120), parent: -1,
		}
		if c.sector == 512 { // version 3 leaves rubbish in the high half
			n.size &= 0xFFFFFFFF
		}
		c.entries = append(c.entries, n)
	}
}

// walk follows the tree from the root, and sets the parent of each entry that
// it reaches.
func (c *cfb) walk() {
	type step struct {
		at     uint32
		parent int
	}
	c.entries[0].seen = true
	todo := []step{{c.entries[0].down, 0}}
	for len(todo) > 0 {
		s := todo[len(todo)-1]
		todo = todo[:len(todo)-1]
		if s.at == cfbNoStream {
			continue
		}
		if int64(s.at) >= int64(len(c.entries)) || c.entries[s.at].seen {
			c.broken = true
			continue
		}
		n := &c.entries[s.at]
		n.seen, n.parent = true, s.parent
		todo = append(todo, step{n.left, s.parent}, step{n.right, s.parent})
		if n.kind == cfbStorage {
			todo = append(todo, step{n.down, int(s.at)})
		}
	}
}

// runs returns the bytes of a stream, in pieces.
func (c *cfb) runs(n *cfbNode) (runs [][]byte) {
	s := &c.cfbSpace
	if n.size < cfbCutoff && n.kind == cfbStream {
		s = &c.mini
	}
	runs = c.chain(s, n.start, n.size)
	c.claimed += total(runs)
	return runs
}

// overlaps reports whether streams share more bytes than they could by accident.
func (c *cfb) overlaps() bool { return c.claimed > max(shareFrom, cfbShare*len(c.data)) }

// path returns the path of an entry: the names from below the root to its own, joined by slashes.
func (c *cfb) path(i int) string {
	path := c.entries[i].name
	for p, depth := c.entries[i].parent, 0; p > 0 && depth < cfbDepth; depth++ {
		path = c.entries[p].name + "/" + path
		p = c.entries[p].parent
	}
	return path
}

// end returns the offset at which the last sector ends that the FAT marks as
// used. Data after that was appended by another program.
func (c *cfb) end() int {
	for n := len(c.next) - 1; n >= 0; n-- {
		if c.next[n] != cfbFree {
			return min((n+2)*c.sector, len(c.data))
		}
	}
	return len(c.data)
}

// cfbName returns a name as UTF-8. The Windows Installer packs two characters
// of its names into one from U+3800 on.
func cfbName(b []byte) string {
	const alphabet = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz._"
	name := utf16le(b)
	if !bytes.ContainsFunc(name, func(r rune) bool { return r >= 0x3800 && r <= 0x4840 }) {
		return string(name)
	}
	var unpacked []rune
	for _, r := range string(name) {
		switch {
		case r >= 0x3800 && r < 0x4800:
			r -= 0x3800
			unpacked = append(unpacked, rune(alphabet[r&63]), rune(alphabet[r>>6]))
		case r >= 0x4800 && r < 0x4840:
			unpacked = append(unpacked, rune(alphabet[r-0x4800]))
		case r == 0x4840: // marks a table
		default:
			unpacked = append(unpacked, r)
		}
	}
	return string(unpacked)
}
