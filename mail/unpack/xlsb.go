package unpack

import (
	"bufio"
	"bytes"
	"io"
)

// The workbook of an .xlsb is not XML, as in an .xlsx, but consists of records
// ([MS-XLSB] section 2.1.4): a type and a size, each with seven bits in a byte,
// and that many bytes.
const (
	xlsbMark = "\x83\x01\x00" // BrtBeginBook, which has no content
	xlsbName = 39             // BrtName: a defined name, such as one for cells
	// xlsbNameSize is the size up to which such a record is read: 1 KiB. Names
	// have at most 255 characters.
	xlsbNameSize = 1 << 10
)

// readXLSB notes macros that run by themselves. Macro sheets are noted
// elsewhere, when the list of all parts is read.
func readXLSB(out *emitter, r *bufio.Reader) {
	var body [xlsbNameSize]byte
	for out.alive() {
		kind, err := xlsbNumber(r, 2)
		if err != nil {
			return
		}
		size, err := xlsbNumber(r, 4)
		if err != nil {
			return
		}
		kept := 0
		if kind == xlsbName {
			kept, err = io.ReadFull(r, body[:min(size, len(body))])
			// Flags, a key and the sheet come before the name and its length.
			if kept > 13 && runsAlone(bytes.ReplaceAll(body[13:kept], []byte{0}, nil)) {
				out.note(RuleAutoRun, Middle, "excel4")
			}
		}
		if err == nil {
			_, err = r.Discard(size - kept)
		}
		if err != nil {
			out.broken("record")
			return
		}
	}
}

// xlsbNumber reads a number with seven bits in each byte, and no more bytes than most.
func xlsbNumber(r *bufio.Reader, most int) (n int, err error) {
	for i := range most {
		c, err := r.ReadByte()
		if err != nil {
			return n, err
		}
		n |= int(c&0x7F) << (7 * i)
		if c < 0x80 {
			break
		}
	}
	return n, nil
}
