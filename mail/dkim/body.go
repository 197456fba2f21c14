package dkim

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"hash"
	"slices"

	"sluice/internal/byteset"
)

// A canonical is a canonical form, which hides small changes on the way (RFC 6376 section 3.4).
type canonical uint8

const (
	simple canonical = iota
	relaxed
	canonicals // their number
)

// A digest is a SHA-256.
type digest = [sha256.Size]byte

// A body hashes a body in one canonical form while it arrives. It holds back line ends, and in the
// relaxed form blanks, as these do not count at the end of the body or of a line.
type body struct {
	wanted bool // a signature needs the hash
	form   canonical
	hash   hash.Hash
	size   int64  // octets hashed
	sum    digest // of the whole body, when it has ended
	cuts   []cut  // for signatures that cover only the beginning, the shortest first
	next   int    // index of the next cut to reach

	lines int  // CRLFs held back
	blank bool // blanks held back
	cr    bool // a CR held back, which may begin a CRLF

	out     []byte // scratch of line
	pending []byte // counted in size, but not written to hash yet
}

// A cut is the place in the body where a signature with a length (l=) ends.
type cut struct {
	at  int64
	sum digest
}

func (b *body) reset() {
	if b.wanted {
		b.hash.Reset()
		*b = body{hash: b.hash, cuts: b.cuts[:0], out: b.out, pending: b.pending[:0]}
	}
}

// want requests the hash of the whole body, and that of its first length octets if length is not
// negative. Call it before the first write.
func (b *body) want(form canonical, length int64) {
	b.wanted, b.form = true, form
	if b.hash == nil {
		b.hash = sha256.New()
	}
	if at, found := b.find(length); length >= 0 && !found {
		b.cuts = slices.Insert(b.cuts, at, cut{at: length})
	}
}

func (b *body) find(length int64) (int, bool) {
	return slices.BinarySearchFunc(b.cuts, length, func(c cut, n int64) int { return cmp.Compare(c.at, n) })
}

// sumOf returns the hash of the first length octets, or of all if length is negative. It returns
// false if the body is shorter. want must have requested that length.
func (b *body) sumOf(length int64) (digest, bool) {
	if length < 0 {
		return b.sum, true
	}
	i, _ := b.find(length)
	return b.cuts[i].sum, i < b.next
}

// write takes the next octets of the body.
func (b *body) write(p []byte) {
	switch {
	case !b.wanted || len(p) == 0:
	case b.form == simple:
		b.writeSimple(p)
	default:
		b.writeRelaxed(p)
	}
}

// writeSimple hashes the simple form, which omits empty lines at the end (RFC 6376 section 3.4.3).
func (b *body) writeSimple(p []byte) {
	if b.cr {
		b.cr = false
		if p[0] == '\n' {
			b.lines++
			p = p[1:]
		} else {
			b.add([]byte("\r"))
		}
	}
	rest := p
	rest, b.cr = bytes.CutSuffix(p, []byte("\r"))
	if b.cr {
		p = rest
	}
	ended := 0
	for bytes.HasSuffix(p, crlf) {
		p = p[:len(p)-len(crlf)]
		ended++
	}
	b.add(p)
	b.lines += ended
}

// writeRelaxed hashes the relaxed form, which also merges blanks and omits them at the end of a
// line (RFC 6376 section 3.4.4).
func (b *body) writeRelaxed(p []byte) {
	tab := -1 // the next one
	for at := 0; at < len(p); {
		switch c := p[at]; {
		case b.cr || b.blank && c == '\r':
			b.line(p[at : at+1])
			at++
		case c == ' ' || c == '\t':
			b.blank = true
			at += notBlank.Find(p[at:])
		default: // up to the next blank that may change, both forms are the same
			if tab < at {
				before, _, _ := bytes.Cut(p[at:], []byte("\t"))
				tab = at + len(before)
			}
			end := at + looseSpace.Find(p[at:tab])
			if p[end-1] == ' ' {
				end--
			}
			if b.blank {
				b.blank = false
				b.add(space)
			}
			b.writeSimple(p[at:end])
			at = end
		}
	}
}

var (
	notBlank   = byteset.Where(func(c byte) bool { return c != ' ' && c != '\t' })
	looseSpace = byteset.Pair{First: byteset.Of(" "), Second: byteset.Of(" \r")}
)

// line hashes a line or a piece of one, octet by octet.
func (b *body) line(p []byte) {
	b.out = b.out[:0]
	for _, c := range p {
		if b.cr {
			b.cr = false
			if c == '\n' {
				b.add(b.out)
				b.out = b.out[:0]
				b.blank = false
				b.lines++
				continue
			}
			b.put('\r')
		}
		switch c {
		case ' ', '\t':
			b.blank = true
		case '\r':
			b.cr = true
		default:
			b.put(c)
		}
	}
	b.add(b.out)
}

// lineSize is the largest piece of a line that is hashed at once: 2 KiB, more than a line may have.
const lineSize = 2 << 10

// put appends an octet to the line, after a blank that was held back.
func (b *body) put(c byte) {
	if len(b.out) >= lineSize {
		b.add(b.out)
		b.out = b.out[:0]
	}
	if b.blank {
		b.blank = false
		b.out = append(b.out, ' ')
	}
	b.out = append(b.out, c)
}

// close ends the body. Both forms end with one CRLF, except for a relaxed body without text.
func (b *body) close() {
	if !b.wanted {
		return
	}
	if b.cr {
		b.out = b.out[:0]
		b.put('\r')
		b.add(b.out)
	}
	if b.form == simple || b.size > 0 {
		b.hashed(crlf)
	}
	b.hashed(nil) // a cut may be at the very end
	b.flush()
	b.hash.Sum(b.sum[:0])
}

var (
	space = []byte(" ")
	crlf  = []byte("\r\n")
	crlfs = bytes.Repeat(crlf, 512)
)

// add hashes octets, after the line ends that were held back.
func (b *body) add(p []byte) {
	if len(p) == 0 {
		return
	}
	for b.lines > 0 {
		n := min(b.lines, len(crlfs)/len(crlf))
		b.hashed(crlfs[:n*len(crlf)])
		b.lines -= n
	}
	b.hashed(p)
}

// hashed hashes octets of the canonical form, and stores the hash at each cut.
func (b *body) hashed(p []byte) {
	for b.next < len(b.cuts) && b.cuts[b.next].at <= b.size+int64(len(p)) {
		c := &b.cuts[b.next]
		n := c.at - b.size
		b.flush()
		b.hash.Write(p[:n])
		b.size, p = c.at, p[n:]
		b.hash.Sum(c.sum[:0])
		b.next++
	}
	b.size += int64(len(p))
	if len(b.pending)+len(p) > pendingSize {
		b.flush()
	}
	if len(p) > pendingSize/2 {
		b.flush()
		b.hash.Write(p)
	} else {
		b.pending = append(b.pending, p...)
	}
}

// pendingSize is how much of short lines is gathered for the hash: 2 KiB. SHA-256 with AVX2 is
// quickest with many blocks at once.
const pendingSize = 2 << 10

func (b *body) flush() {
	b.hash.Write(b.pending)
	b.pending = b.pending[:0]
}
