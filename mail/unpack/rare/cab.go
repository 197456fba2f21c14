package rare

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"io"
)

// Layout of a cabinet ([MS-CAB] section 2).
const (
	CABMark   = "MSCF\x00\x00\x00\x00"
	cabHead   = 36 // size of the fixed header
	cabFile   = 16 // size of a file's entry before its name
	cabLinked = 3  // flags: there is a cabinet before, or after
)

// CAB emits the names of the files in a cabinet, but does not read their content.
func CAB(out Out, r *bufio.Reader) {
	out.Fault(Unreadable, "")
	if !seek(r, CABMark) { // in a self-extracting file, it follows a program
		out.Fault(Damaged, "header")
		return
	}
	var head [cabHead]byte
	_, err := io.ReadFull(r, head[:])
	if head[30]&cabLinked != 0 {
		out.Fault(Split, "")
	}
	first := int(binary.LittleEndian.Uint32(head[16:]))
	if err == nil && first >= cabHead {
		_, err = r.Discard(first - cabHead)
	}
	if err != nil || first < cabHead {
		out.Fault(Damaged, "header")
		return
	}
	for range binary.LittleEndian.Uint16(head[28:]) {
		var file [cabFile]byte
		_, err := io.ReadFull(r, file[:])
		name, end := r.ReadSlice(0)
		if err != nil || end != nil {
			out.Fault(Damaged, "names")
			return
		}
		if !out.Listed(name[:len(name)-1], int64(binary.LittleEndian.Uint32(file[:]))) {
			return
		}
	}
}

// IsCAB reports whether b begins with a plausible header (section 2.1).
func IsCAB(b []byte) bool {
	le := binary.LittleEndian
	return len(b) >= cabHead && le.Uint32(b[12:]) == 0 && le.Uint32(b[20:]) == 0 && b[24] == 3 && b[25] == 1 && le.Uint32(b[8:]) >= cabHead
}

// seek skips to a mark, which is read next. It returns false if there is none.
func seek(r *bufio.Reader, mark string) bool {
	for {
		if ahead, _ := r.Peek(len(mark)); len(ahead) < len(mark) {
			return false
		}
		b, _ := r.Peek(r.Buffered())
		if i := bytes.Index(b, []byte(mark)); i >= 0 {
			_, _ = r.Discard(i)
			return true
		}
		_, _ = r.Discard(len(b) - len(mark) + 1)
	}
}
