package rare

import (
	"bytes"
	"encoding/binary"
	"slices"
)

const (
	// oneNoteFile begins a FileDataStoreObject ([MS-ONESTORE] section 2.6.13),
	// {BDE316E7-2665-4511-A4C4-8D4D0B7A9EAC}. Its length, twelve unused bytes and
	// the file follow.
	oneNoteFile = "\xE7\x16\xE3\xBD\x65\x26\x11\x45\xA4\xC4\x8D\x4D\x0B\x7A\x9E\xAC"
	// oneNoteNested is the largest number of files that are also searched for
	// files inside them: 100.
	oneNoteNested = 100
	// oneNoteMost is the largest number of names that a file gets: 16.
	oneNoteMost = 16
)

// OneNote emits the files that are attached to a section, and its pictures.
func OneNote(out Out, b []byte) {
	names := oneNoteNames(b)
	for files := 1; ; files++ {
		_, rest, found := bytes.Cut(b, []byte(oneNoteFile))
		if !found {
			return
		}
		if len(rest) < 20 {
			out.Fault(Damaged, "file")
			return
		}
		n := binary.LittleEndian.Uint64(rest)
		b = rest[20:]
		if n > uint64(len(b)) {
			out.Fault(Damaged, "file")
			n = uint64(len(b))
		}
		if !out.File(b[:n], names...) {
			return
		}
		// The search goes on inside the file, since a length may be wrong.
		if files >= oneNoteNested {
			b = b[n:]
		}
	}
}

// oneNoteNames returns the file names in a section, which are UTF-16 and have
// an extension. Which file a name belongs to is only in the object tree, which
// is not read, so each file gets all names.
func oneNoteNames(b []byte) (names [][]byte) {
	for len(names) < oneNoteMost {
		i := bytes.Index(b, []byte(".\x00"))
		if i < 0 {
			break
		}
		from, to := i, i
		for from >= 2 && b[from-1] == 0 && b[from-2] >= ' ' && b[from-2] < 0x7F && i-from < 512 {
			from -= 2
		}
		for to+1 < len(b) && b[to+1] == 0 && b[to] > ' ' && b[to] < 0x7F && to-i < 12 {
			to += 2
		}
		if ext := to - i; from < i && ext >= 6 && ext <= 10 {
			name := bytes.ReplaceAll(b[from:to], []byte{0}, nil)
			if !slices.ContainsFunc(names, func(known []byte) bool { return bytes.Equal(known, name) }) {
				names = append(names, name)
			}
		}
		b = b[max(to, i+2):]
	}
	return names
}
