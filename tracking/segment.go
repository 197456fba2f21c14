package tracking

import (
	"encoding/binary"
	"errors"
	"iter"
	"slices"
	"strings"
	"unsafe"
)

// segmentSize is 1 MiB, room for some 5,000 outcomes: a small part of the memory to drop at
// once, but large enough that stores have few objects.
const segmentSize = 1 << 20

// startSize is 4 KiB, the first size of a segment that may get only a few outcomes, such as the answer to a search.
const startSize = 4 << 10

// A segment has encoded outcomes in one slice, without pointers for the garbage collector to
// follow. Entries fill it from the front. Words that many of them share, such as names of rules,
// are stored once. They fill it from the back, each followed by its length.
//
//	header, entries …, free, … words
//
// Written bytes never change, so a copy of this struct can be read while outcomes are added. Erasing
// replaces the whole slice (erase.go).
type segment struct {
	octets []byte
	count  int   // number of entries
	used   int   // where the entries end
	words  int   // where the words begin
	serial int64 // random; identifies the segment
	// Times in entries are relative to base. first and last are the earliest and the latest time.
	// All are in milliseconds since 1970.
	base, first, last int64
}

// The header is written when a segment is sealed.
const (
	headerMark = "sluice1\n"
	headerSize = len(headerMark) + 3*4 + 4*8
)

var errSegment = errors.New("not a segment of outcomes")

// seal writes the header, so that the segment can be read from its bytes alone.
func (s *segment) seal() {
	b := append(s.octets[:0], headerMark...)
	for _, n := range [...]int{s.count, s.used, s.words} {
		b = binary.LittleEndian.AppendUint32(b, uint32(n))
	}
	for _, n := range [...]int64{s.serial, s.base, s.first, s.last} {
		b = binary.LittleEndian.AppendUint64(b, uint64(n))
	}
}

// compact returns a sealed copy without free space.
func (s segment) compact() segment {
	words := s.octets[s.words:]
	b := make([]byte, s.used, s.used+len(words))
	copy(b[headerSize:], s.octets[headerSize:s.used])
	s.octets, s.words = append(b, words...), s.used
	s.seal()
	return s
}

// filter returns a sealed segment with this serial and the entries that keep accepts, of those that
// begin at the offset from or later.
func (s segment) filter(from int, serial int64, keep func(entry []byte) bool) segment {
	f := segment{octets: make([]byte, headerSize), serial: serial, base: s.base}
	for e := range s.entriesFrom(from) {
		if !keep(e) {
			continue
		}
		delta, _ := binary.Varint(e)
		at := s.base + delta
		f.count++
		if f.count == 1 {
			f.first, f.last = at, at
		}
		f.first, f.last = min(f.first, at), max(f.last, at)
		f.octets = append(binary.AppendUvarint(f.octets, uint64(len(e))), e...)
	}
	f.used, f.words = len(f.octets), len(f.octets)
	if f.count > 0 {
		f.octets = slices.Concat(f.octets, s.octets[s.words:])
	}
	f.seal()
	return f
}

// tail returns a sealed segment with this serial and the entries from an offset on.
func (s segment) tail(from int, serial int64) segment {
	return s.filter(from, serial, func([]byte) bool { return true })
}

// isSmall reports whether a sealed segment is worth merging with others.
func (s *segment) isSmall() bool { return len(s.octets) < segmentSize/2 }

// openSegment parses and checks a sealed segment, which may come from anywhere. The segment keeps
// using b.
func openSegment(b []byte) (segment, error) {
	s, err := openHeader(b)
	if err == nil && !s.isSound() {
		return segment{}, errSegment
	}
	return s, err
}

// openHeader is openSegment without the check of each entry, which takes longer than a search.
func openHeader(b []byte) (segment, error) {
	if len(b) < headerSize || len(b) > segmentSize || string(b[:len(headerMark)]) != headerMark {
		return segment{}, errSegment
	}
	s := segment{octets: b}
	b = b[len(headerMark):]
	for _, n := range [...]*int{&s.count, &s.used, &s.words} {
		*n, b = int(binary.LittleEndian.Uint32(b)), b[4:]
	}
	for _, n := range [...]*int64{&s.serial, &s.base, &s.first, &s.last} {
		*n, b = int64(binary.LittleEndian.Uint64(b)), b[8:]
	}
	if s.used < headerSize || s.words < s.used || s.words > len(s.octets) || s.first > s.last {
		return segment{}, errSegment
	}
	return s, nil
}

// isSound reports whether all entries can be decoded, and agree with the header.
func (s *segment) isSound() bool {
	count, r := 0, newDecoder(s)
	for e := range s.entries() {
		if !r.read(e) || r.at < s.first || r.at > s.last {
			return false
		}
		count++
	}
	return count == s.count
}

// entries yields the entries in the order in which they were added, up to a damaged one.
func (s *segment) entries() iter.Seq[[]byte] { return s.entriesFrom(headerSize) }

func (s *segment) entriesFrom(offset int) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for rest := s.octets[offset:s.used]; len(rest) > 0; {
			n, size := binary.Uvarint(rest)
			if size <= 0 || n > uint64(len(rest)-size) {
				return
			}
			if !yield(rest[size : size+int(n)]) {
				return
			}
			rest = rest[size+int(n):]
		}
	}
}

// dictionary returns the words by number. Number 0 is the empty word.
func (s *segment) dictionary() []string {
	all := []string{""}
	for end := len(s.octets); end > s.words; {
		size := int(s.octets[end-1])
		if end-1-size < s.words {
			break
		}
		all = append(all, textOf(s.octets[end-1-size:end-1]))
		end -= 1 + size
	}
	return all
}

// textOf returns bytes of a segment as a string, without copying them: they never change.
func textOf(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }

// An encoder fills a segment.
type encoder struct {
	segment
	numbers map[string]uint64 // of words
	full    bool              // a word did not fit
	entry   []byte            // the one being written
	hashes  []*hasher         // none: addresses are kept in clear

	clear, hashed []byte // the address being written
}

// begin starts an empty segment of this size. It grows as needed, up to segmentSize.
func (p *encoder) begin(size int, serial int64) {
	if p.numbers == nil {
		p.numbers = make(map[string]uint64)
	}
	clear(p.numbers)
	p.full = false
	p.segment = segment{octets: make([]byte, size), used: headerSize, words: size, serial: serial}
}

// maxWord is the greatest length of a word, as one byte stores the length. Longer ones are cut.
const maxWord = 255

// makeRoom reports whether n more bytes fit, after growing the segment if it must and can.
func (p *encoder) makeRoom(n int) bool {
	for p.used+n > p.words && len(p.octets) < segmentSize {
		larger, words := make([]byte, min(4*len(p.octets), segmentSize)), p.octets[p.words:]
		copy(larger, p.octets[:p.used])
		p.octets, p.words = larger, len(larger)-len(words)
		copy(larger[p.words:], words)
	}
	return p.used+n <= p.words
}

// word returns the number of a word, and adds the word if it is new. If there is no room for it,
// word sets full and returns 0.
func (p *encoder) word(text string) uint64 {
	if text == "" {
		return 0
	}
	text = text[:min(len(text), maxWord)]
	if n, known := p.numbers[text]; known {
		return n
	}
	if !p.makeRoom(len(text) + 1) {
		p.full = true
		return 0
	}
	begin := p.words - len(text) - 1
	copy(p.octets[begin:], text)
	p.octets[p.words-1] = byte(len(text))
	p.words = begin
	n := uint64(len(p.numbers) + 1)
	p.numbers[strings.Clone(text)] = n // the caller may reuse the memory of text
	return n
}

// add appends an outcome. It reports false if there is no room; the segment is still valid then.
func (p *encoder) add(o *Outcome) bool {
	at := o.Time.UnixMilli()
	if p.count == 0 {
		p.base, p.first, p.last = at, at, at
	}
	p.entry = binary.AppendVarint(p.entry[:0], at-p.base)
	p.write(o)
	var length [binary.MaxVarintLen64]byte
	n := binary.PutUvarint(length[:], uint64(len(p.entry)))
	if p.full || !p.makeRoom(n+len(p.entry)) {
		return false
	}
	p.used += copy(p.octets[p.used:], length[:n])
	p.used += copy(p.octets[p.used:], p.entry)
	p.count++
	p.first, p.last = min(p.first, at), max(p.last, at)
	return true
}
