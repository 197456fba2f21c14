package attachment

import (
	"bytes"

	"sluice/filter"
	"sluice/mail/unpack"
)

// attachedFile identifies the property by which a page of OneNote has an attached file, EmbeddedFileContainer in [MS-ONE].
// A click starts such a file, and not all forms of a section can be unpacked. Text and pictures are harmless.
const attachedFile = "\x9B\x1D\x00\x20"

// plainNotes has the open sections that have shown no attached file yet, with their last octets.
type plainNotes map[*filter.Part][]byte

func (n plainNotes) has(p *filter.Part) bool { return n[p] != nil }

// openNote begins to watch p if it is a section. It reports whether p is a picture in one, whose names are only guesses.
func (s *scanner) openNote(p *filter.Part) (picture bool) {
	if s.notes.has(p.Parent) {
		if isPicture(p) {
			return true
		}
		s.refuseNote(p.Parent)
	}
	if len(p.Head) >= leastHead && len(p.Types) > 0 && p.Types[0] == unpack.TypeOneNote {
		if s.notes == nil {
			s.notes = plainNotes{}
		}
		s.notes[p] = []byte{}
	}
	return false
}

// readNote reads the next octets of a section.
func (s *scanner) readNote(p *filter.Part, b []byte) {
	b = append(s.notes[p], b...)
	if bytes.Contains(b, []byte(attachedFile)) {
		s.refuseNote(p)
		return
	}
	s.notes[p] = b[:copy(b, b[max(0, len(b)-len(attachedFile)):])]
}

// refuseNote checks a section again, without its excuse.
func (s *scanner) refuseNote(p *filter.Part) {
	delete(s.notes, p)
	for _, name := range p.Names {
		s.judgeName(p, name)
	}
	s.judgeTypes(p)
}
