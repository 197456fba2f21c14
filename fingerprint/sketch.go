package fingerprint

import (
	"encoding/binary"
	"errors"
	"slices"
)

// Sizes of sketches. A message has more hashes of its text than a campaign, so that a copy is found
// even if other text surrounds it.
const (
	queryText = 256 // hashes of a message's text: with 128, five times as much other text hides half of the copies
	rowText   = 48  // hashes of a campaign's text
	rowFiles  = 4   // files of a campaign: few messages have more that matter
	rowLinks  = 8   // links of a campaign, likewise

	// rowOpening of a campaign's hashes are the first of its text rather than the smallest. One line
	// above a long footer might otherwise have none.
	rowOpening = 6
	// leastDistinct is the least number of hashes by which a campaign is recognised well without
	// those that are common.
	leastDistinct = rowText / 2
)

// Marks are the hashes of one message under one Seed. Fields may be nil or zero.
type Marks struct {
	Text  []uint32   // the smallest hashes of groups of three words, ascending, each once
	Exact [16]byte   // all words
	Files [][16]byte // files, in their order
	Links []uint64   // domains and pages that it leads to

	order []uint32 // all hashes as the text has them, up to mostOrdered; nil if the sketch was parsed
}

// limit returns the hash above which those of the text are not in Text.
func (m *Marks) limit() uint32 {
	if len(m.Text) == queryText {
		return m.Text[queryText-1]
	}
	return ^uint32(0)
}

// pick returns the hashes that a campaign keeps of the text, ascending: the first and the smallest,
// without those that skip reports. skip may be nil.
func (m *Marks) pick(skip func(uint32) bool) (text []uint32) {
	var had [8]uint64 // a bit for each hash in text, which spares most searches
	take := func(from []uint32, most int) {
		for i := 0; i < len(from) && len(text) < most; i++ {
			h := from[i]
			word, bit := &had[h/64%8], uint64(1)<<(h%64)
			if (skip == nil || !skip(h)) && (*word&bit == 0 && h != excerptMark || !slices.Contains(text, h)) {
				text, *word = append(text, h), *word|bit
			}
		}
	}
	text = slices.Grow(text, min(len(m.order)+len(m.Text), rowText))
	take(m.order, rowOpening)
	if isExcerpt(m.Text) {
		text = append(text, excerptMark)
	}
	take(m.Text, rowText)
	slices.Sort(text)
	return text
}

// A Sketch has the hashes of one message. Its text cannot be restored from them.
type Sketch struct {
	Marks // under the seed of the Catalogue

	own   *Seed       // of the catalogue; nil if the sketch was parsed
	feeds []feedMarks // the same for each feed, under its seed
}

type feedMarks struct {
	seed *Seed
	Marks
}

// ID returns the ID of a campaign that begins with this message. Unchanged copies have the same ID.
// An empty sketch has ID zero.
func (s *Sketch) ID() ID {
	switch {
	case s.Exact != [16]byte{}:
		return ID(binary.BigEndian.Uint64(s.Exact[8:]))
	case len(s.Files) > 0:
		return ID(binary.BigEndian.Uint64(s.Files[0][8:]))
	case len(s.Links) > 0:
		return ID(s.Links[0])
	case len(s.Text) > 0:
		return ID(s.Text[0])
	}
	return 0
}

// WithoutLinks returns a copy without links.
func (s *Sketch) WithoutLinks() *Sketch {
	out := &Sketch{Marks: s.Marks, own: s.own, feeds: slices.Clone(s.feeds)}
	out.Links = nil
	for i := range out.feeds {
		out.feeds[i].Links = nil
	}
	return out
}

// The binary form has a version, the numbers of hashes of each kind, and the hashes, big-endian.
const (
	sketchVersion = 1
	sketchHead    = 5
	// MostSketch is the longest binary form: 341 octets.
	MostSketch = sketchHead + 4*rowText + 16 + 16*rowFiles + 8*rowLinks
)

var errSketch = errors.New("malformed sketch")

// AppendBinary appends the part of the sketch that a campaign keeps: the first and the smallest
// hashes of its text, its first files and links, at most MostSketch octets. It returns no error.
func (s *Sketch) AppendBinary(b []byte) ([]byte, error) {
	text, files, links := s.pick(nil), s.Files[:min(len(s.Files), rowFiles)], s.Links[:min(len(s.Links), rowLinks)]
	exact := s.Exact != [16]byte{}
	b = append(b, sketchVersion, byte(len(text)), byte(len(files)), byte(len(links)), 0)
	if exact {
		b[len(b)-1] = 1
		b = append(b, s.Exact[:]...)
	}
	for _, h := range text {
		b = binary.BigEndian.AppendUint32(b, h)
	}
	for _, f := range files {
		b = append(b, f[:]...)
	}
	for _, l := range links {
		b = binary.BigEndian.AppendUint64(b, l)
	}
	return b, nil
}

// ParseSketch reads a sketch that AppendBinary has written.
func ParseSketch(b []byte) (*Sketch, error) {
	if len(b) < sketchHead || b[0] != sketchVersion || b[1] > rowText || b[2] > rowFiles || b[3] > rowLinks || b[4] > 1 {
		return nil, errSketch
	}
	text, files, links, exact := int(b[1]), int(b[2]), int(b[3]), int(b[4])
	b = b[sketchHead:]
	if len(b) != 4*text+16*files+8*links+16*exact {
		return nil, errSketch
	}
	s := new(Sketch)
	if exact == 1 {
		b = b[copy(s.Exact[:], b):]
		if s.Exact == [16]byte{} {
			return nil, errSketch
		}
	}
	for i := range text {
		h := binary.BigEndian.Uint32(b)
		if i > 0 && h <= s.Text[i-1] {
			return nil, errSketch
		}
		s.Text, b = append(s.Text, h), b[4:]
	}
	for range files {
		s.Files, b = append(s.Files, [16]byte(b)), b[16:]
	}
	for range links {
		s.Links, b = append(s.Links, binary.BigEndian.Uint64(b)), b[8:]
	}
	return s, nil
}
