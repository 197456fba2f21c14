package unpack

import (
	"bufio"
	"io"
)

// A pdfPredictor decodes PNG and TIFF prediction (ISO 32000-2 section 7.4.4.4).
type pdfPredictor struct {
	r      io.Reader
	png    bool
	before []byte // the row before
	row    []byte // the current row, after a byte that says how PNG predicts it
	pixel  int    // size in bytes
}

// next decodes a row. The last one may be short.
func (p *pdfPredictor) next() ([]byte, error) {
	p.row[0] = 1 // TIFF predicts whole bytes from the left, like type 1 of PNG
	from := 1
	if p.png {
		from = 0
	}
	n, err := io.ReadFull(p.r, p.row[from:])
	row := p.row[1:max(1, from+n)]
	for i := range row {
		var left, up, corner byte
		if i >= p.pixel {
			left, corner = row[i-p.pixel], p.before[i-p.pixel]
		}
		if p.png {
			up = p.before[i]
		}
		switch p.row[0] {
		case 1:
			row[i] += left
		case 2:
			row[i] += up
		case 3:
			row[i] += byte((int(left) + int(up)) / 2)
		case 4:
			row[i] += paeth(left, up, corner)
		}
	}
	copy(p.before, row)
	return row, err
}

// paeth is the predictor of PNG (RFC 2083 section 6.6).
func paeth(a, b, c byte) byte {
	abs := func(n int) int { return max(n, -n) }
	pa, pb, pc := abs(int(b)-int(c)), abs(int(a)-int(c)), abs(int(a)+int(b)-2*int(c))
	switch {
	case pa <= pb && pa <= pc:
		return a
	case pb <= pc:
		return b
	}
	return c
}

// A pdfLZW decodes LZW, with codes that begin at the high bit (ISO 32000-2
// section 7.4.4.2).
type pdfLZW struct {
	r     *bufio.Reader
	early int // 1: codes get longer one code earlier than necessary

	// From 258 on, a code stands for the string of the code in prefix and then the byte in suffix.
	prefix [4096]uint16
	suffix [4096]byte
	free   int // the next code
	width  int // bits of a code
	last   int // the code before, -1: none
	bits   uint32
	have   int
	buf    [4096]byte
}

func (l *pdfLZW) clear() { l.free, l.width, l.last = 258, 9, -1 }

// next decodes one code and returns the string that it stands for.
func (l *pdfLZW) next() ([]byte, error) {
	for l.have < l.width {
		c, err := l.r.ReadByte()
		if err != nil {
			return nil, err
		}
		l.bits = l.bits<<8 | uint32(c)
		l.have += 8
	}
	l.have -= l.width
	code := int(l.bits >> l.have & (1<<l.width - 1))
	switch {
	case code == 256:
		l.clear()
		return nil, nil
	case code == 257:
		return nil, io.EOF
	case code > 257 && (code > l.free || l.last < 0 || code == l.free && l.free > 4095):
		return nil, io.ErrUnexpectedEOF
	}
	at := len(l.buf)
	put := func(c byte) { at--; l.buf[at] = c }
	from := code
	if code == l.free { // the previous string, and its first byte again
		from = l.last
		for from > 257 {
			from = int(l.prefix[from])
		}
		put(byte(from))
		from = l.last
	}
	for ; from > 257; from = int(l.prefix[from]) {
		put(l.suffix[from])
	}
	put(byte(from))
	if l.last >= 0 && l.free < len(l.prefix) {
		l.prefix[l.free], l.suffix[l.free] = uint16(l.last), l.buf[at]
		l.free++
	}
	l.last = code
	if l.free+l.early >= 1<<l.width && l.width < 12 {
		l.width++
	}
	return l.buf[at:], nil
}

// fromHex decodes hexadecimal digits up to '>'.
func fromHex(r *bufio.Reader) io.Reader {
	var h looseHex
	var buf []byte
	return &pieces{next: func() ([]byte, error) {
		b, err := r.ReadSlice('>')
		buf = h.append(buf[:0], b)
		if err == bufio.ErrBufferFull {
			return buf, nil
		}
		if h.half {
			buf = append(buf, h.high)
		}
		return buf, io.EOF
	}}
}

// fromASCII85 decodes groups of five characters up to '~'.
func fromASCII85(r *bufio.Reader) io.Reader {
	var four [4]byte
	return &pieces{next: func() (group []byte, err error) {
		var v uint32
		n := 0
		for n < 5 {
			c, e := r.ReadByte()
			if e != nil || c == '~' {
				err = io.EOF
				break
			}
			if c == 'z' && n == 0 {
				four = [4]byte{}
				return four[:], nil
			}
			if c >= '!' && c <= 'u' {
				v = v*85 + uint32(c-'!')
				n++
			}
		}
		for range 5 - n {
			v = v*85 + 84
		}
		four = [4]byte{byte(v >> 24), byte(v >> 16), byte(v >> 8), byte(v)}
		return four[:max(0, n-1)], err
	}}
}

// fromRuns decodes run-length data: a length, then up to 128 bytes, or one byte to repeat.
func fromRuns(r *bufio.Reader) io.Reader {
	var buf [128]byte
	return &pieces{next: func() ([]byte, error) {
		n, err := r.ReadByte()
		switch {
		case err != nil || n == 128:
			return nil, io.EOF
		case n < 128:
			k, _ := io.ReadFull(r, buf[:int(n)+1])
			return buf[:k], nil
		}
		c, err := r.ReadByte()
		if err != nil {
			return nil, io.EOF
		}
		run := buf[:257-int(n)]
		for i := range run {
			run[i] = c
		}
		return run, nil
	}}
}
