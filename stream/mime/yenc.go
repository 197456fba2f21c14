package mime

import (
	"bytes"
	"hash/crc32"
	"strconv"
)

// A yenc holds what the first line of a yEnc file (www.yenc.org, draft 1.3) says about the file,
// and how much was decoded.
type yenc struct {
	name    []byte // the last field of the line, as it may have blanks
	size    int64  // declared size of the file, or of this part; -1: none
	part    bool   // the file has several parts, and this is one
	escaped bool   // the last octet was "="
	got     int64  // octets decoded
	crc     uint32
}

// start parses what follows "=ybegin ". It returns false if that has neither a name nor a size.
func (y *yenc) start(line []byte) bool {
	*y = yenc{size: -1}
	line, name, named := bytes.Cut(line, []byte("name="))
	y.name = bytes.Trim(name, " \t\"")
	size, sized := yEncNumber(line, "size=", 10)
	if sized {
		y.size = size
	}
	_, y.part = yEncNumber(line, "part=", 10)
	return named || sized
}

// yEncNumber returns the number that follows key in a line, and whether there is a valid one.
func yEncNumber(line []byte, key string, base int) (int64, bool) {
	at := bytes.Index(line, []byte(key))
	if at < 0 || at > 0 && line[at-1] != ' ' {
		return 0, false
	}
	word, _, _ := bytes.Cut(bytes.TrimRight(line[at+len(key):], " \t"), []byte(" "))
	n, err := strconv.ParseInt(string(word), base, 64)
	return n, err == nil && n >= 0
}

// yEncLine decodes a line, or a piece of one. It returns false for the first line of another file.
func (e *embedded) yEncLine(line []byte, first bool) bool {
	y := &e.yenc
	if first && !y.escaped && bytes.HasPrefix(line, []byte("=y")) {
		switch {
		case bytes.HasPrefix(line, []byte(yEncMark)):
			return false
		case bytes.HasPrefix(line, []byte("=ypart ")):
			from, ok1 := yEncNumber(line, "begin=", 10)
			to, ok2 := yEncNumber(line, "end=", 10)
			if ok1 && ok2 && from <= to {
				y.size = to - from + 1
			}
			return true
		case bytes.HasPrefix(line, []byte("=yend")):
			e.yEncCheck(line)
			e.finish()
			return true
		}
	}
	// A CR is never data. It may belong to a line end that is completed by the next piece.
	buf := e.out.spare(len(line), e.data)
	for len(line) > 0 {
		if y.escaped {
			buf = append(buf, line[0]-64-42)
			line, y.escaped = line[1:], false
			continue
		}
		n := bytes.IndexAny(line, "=\r\n")
		if n < 0 {
			n = len(line)
		}
		for _, c := range line[:n] {
			buf = append(buf, c-42)
		}
		line = line[n:]
		if len(line) > 0 {
			y.escaped = line[0] == '='
			line = line[1:]
		}
	}
	if added := buf[len(e.out.buf):]; len(added) > 0 {
		e.ready()
		y.got += int64(len(added))
		y.crc = crc32.Update(y.crc, crc32.IEEETable, added)
	}
	e.out.buf = buf
	return true
}

// yEncCheck compares the file with its last line, which has the size and perhaps a checksum.
func (e *embedded) yEncCheck(line []byte) {
	y := &e.yenc
	if size, ok := yEncNumber(line, "size=", 10); ok && size != y.got || y.size >= 0 && y.size != y.got {
		e.note(Middle, "size")
	}
	key := "crc32="
	if y.part {
		key = "pcrc32="
	}
	if crc, ok := yEncNumber(line, key, 16); ok && uint32(crc) != y.crc {
		e.note(Middle, "checksum")
	}
}
