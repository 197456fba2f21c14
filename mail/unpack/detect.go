package unpack

import (
	"slices"

	"sluice/mail/unpack/rare"
)

// HeadSize is the number of bytes that Detect reads from the beginning of some content:
// 4 KiB. Types whose mark comes later are recognised only by the file's name.
const HeadSize = 4 << 10

// markRange bounds the offset at which Detect finds a mark after other content:
// 1 KiB. PDF readers search that far (ISO 32000-1 annex H.3.4.1), other
// programs farther. Carve finds containers beyond it.
const markRange = 1 << 10

// Detect returns every type whose mark is in head, the most certain one first,
// or nil if there is none. Head is the first HeadSize bytes of some content, or
// all of it if that is less. Do not change the result.
//
// Programs open some formats even after other content, for example
// self-extracting archives. These are found if they begin anywhere in the first
// 1 KiB, except where the first member of a zip or tar, or the data of a
// Macintosh file, begins: that mark is the member's.
func Detect(head []byte) []Type { return detect(head, true) }

// DetectItself is like Detect, but ignores formats after other content. It is for
// a Member that is a Piece: only one program reads that, from its beginning.
func DetectItself(head []byte) []Type { return detect(head, false) }

func detect(head []byte, embedded bool) []Type {
	if len(head) < 2 {
		return nil
	}
	var f found
	for _, m := range marks[head[0]] {
		if at(head, 0, m.bytes) && (m.check == nil || m.check(head)) {
			f.add(m.t.kind(head))
		}
	}
	for _, m := range unmarked {
		if m.check(head) {
			f.add(m.t)
		}
	}
	f.text(head)
	if embedded {
		f.embedded(head)
	}
	switch f.n {
	case 0:
		return nil
	case 1:
		return alone[f.types[0]]
	}
	return slices.Clone(f.types[:f.n])
}

// found collects types, each once.
type found struct {
	types [8]Type // more are not needed
	n     int
}

func (f *found) add(t Type) {
	if f.n < len(f.types) && !slices.Contains(f.types[:f.n], t) {
		f.types[f.n] = t
		f.n++
	}
}

// alone has, for each type, the result of Detect if there is no other type, so
// that this common case allocates nothing.
var alone = func() map[Type][]Type {
	m := make(map[Type][]Type, len(formats))
	for _, f := range formats {
		m[f.t] = []Type{f.t}
	}
	return m
}()

// A mark is a fixed sequence of bytes with which the content of a type begins.
type mark struct {
	t     Type
	bytes string
	check func(head []byte) bool // nil: there is no further condition
}

// marks has the marks of formats, indexed by their first byte; unmarked has the
// types that have only a check.
var marks, unmarked = func() (first [256][]mark, others []mark) {
	for _, f := range formats {
		for _, m := range f.marks {
			first[m[0]] = append(first[m[0]], mark{f.t, m, f.check})
		}
		if f.marks == nil && f.check != nil {
			others = append(others, mark{t: f.t, check: f.check})
		}
	}
	return first, others
}()

// at reports whether head has a mark at an offset.
func at(head []byte, off int, mark string) bool {
	return len(head) >= off+len(mark) && string(head[off:off+len(mark)]) == mark
}

// has returns a check for a mark at an offset.
func has(off int, mark string) func([]byte) bool {
	return func(head []byte) bool { return at(head, off, mark) }
}

// embeddedMarks are the marks of formats that programs also open after other
// content.
var embeddedMarks = []struct {
	t    Type
	mark string
}{
	{TypePDF, pdfMagic},
	{TypeRTF, `{\rtf`},
	{TypeZip, sigLocal},
	{TypeRAR, rarMagic},
	{TypeSevenZip, sevenMagic},
	{TypeCAB, rare.CABMark},
	{TypeOLE2, ole2Magic},
}

// embedded finds formats that begin after other content.
func (f *found) embedded(head []byte) {
	first := f.firstMember(head)
	for i := range embeddedMarks {
		m := &embeddedMarks[i]
		if m.t == TypeZip && at(head, 0, "PK") || // it belongs to the next member of this zip
			m.t != TypePDF && at(head, 0, ole2Magic) { // it is in a compound file's first stream
			continue
		}
		for at := range places(head[:min(len(head), markRange)], m.mark) {
			if at > 0 && at != first {
				f.add(m.t.kind(head[at:]))
				break
			}
		}
	}
}

// firstMember returns the offset in head of the first member's content in a zip
// or tar, or of the data in a Macintosh file, or -1 if there is neither.
func (f *found) firstMember(head []byte) int {
	for _, t := range f.types[:f.n] {
		switch {
		case t == TypeTar:
			return tarBlock
		case t == TypeApple:
			return rare.AppleData(head)
		case t == TypeMacBinary:
			return rare.MacBinaryData(head)
		case at(head, 0, sigLocal) && len(head) >= localSize:
			return localSize + le16(head, 26) + le16(head, 28)
		}
	}
	return -1
}
