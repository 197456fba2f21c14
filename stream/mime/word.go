package mime

import "bytes"

// A word is an encoded-word of RFC 2047 section 2.
type word struct {
	charset []byte // without its language (RFC 2231 section 5)
	base64  bool
	text    []byte // still encoded
	open    bool   // "?=" is missing
}

// AppendWords appends a field's value to dst as UTF-8, unfolded and with its encoded words (RFC
// 2047) decoded, as tolerantly as mail programs do it.
func AppendWords(dst, value []byte) []byte {
	dst, _ = decodeWords(dst, value)
	return dst
}

// decodeWords appends a field's value to dst as UTF-8: unfolded, and with the encoded words of RFC
// 2047 decoded as mail programs do it. Encoded words are also recognised in quotes, inside other
// text, with blanks in them, and without their "?=". Neighbours in one charset are joined before
// they are decoded, as characters and groups of base64 may be split between them. Other text is
// decoded as UTF-8 if it is valid, else as windows-1252. The defects found are returned, too.
func decodeWords(dst, value []byte) ([]byte, []Defect) {
	value = unfold(value)
	if !bytes.Contains(value, []byte("=?")) {
		return charset{}.toUTF8(dst, value), nil
	}
	d := wordDecoder{out: dst}
	for ends := true; ; {
		at, n, w := findWord(value, ends)
		if n == 0 {
			break
		}
		if w.open {
			ends = false
			d.note(Middle, "no end")
		}
		gap := value[:at]
		// Blanks between two encoded words are ignored (RFC 2047 section 6.2).
		neighbours := len(d.run) > 0 && len(bytes.TrimLeft(gap, " \t")) == 0
		if !neighbours || !d.run[0].joins(w) {
			d.endRun()
		}
		if !neighbours {
			d.out = charset{}.toUTF8(d.out, gap)
		}
		d.run = append(d.run, w)
		value = value[at+n:]
	}
	d.endRun()
	return charset{}.toUTF8(d.out, value), d.defects
}

// unfold returns value without line ends. It copies only if there are any.
func unfold(value []byte) []byte {
	value = bytes.TrimSuffix(value, []byte("\r\n"))
	if bytes.IndexByte(value, '\n') < 0 {
		return value
	}
	joined := make([]byte, 0, len(value))
	for line := range bytes.Lines(value) {
		if rest, ended := bytes.CutSuffix(line, []byte("\n")); ended {
			line = bytes.TrimSuffix(rest, []byte("\r"))
		}
		joined = append(joined, line...)
	}
	return joined
}

// findWord returns the offset and the length of the first encoded word in b, and the word itself.
// The length is 0 if there is none. ends: b contains a "?=". If not, "?=" is not searched for, as
// each search would read all the rest.
func findWord(b []byte, ends bool) (at, n int, w word) {
	for {
		i := bytes.Index(b[at:], []byte("=?"))
		if i < 0 {
			return 0, 0, word{}
		}
		at += i
		n, w = parseWord(b[at:], ends)
		if n > 0 {
			return at, n, w
		}
		at += 2
	}
}

// parseWord returns the length of the encoded word at the start of b, or 0 if there is none,
// and the word itself. b begins with "=?"; ends is as in findWord.
func parseWord(b []byte, ends bool) (n int, w word) {
	label, _, ok := bytes.Cut(b[2:], []byte("?"))
	if !ok {
		return 0, w
	}
	rest := bytes.TrimLeft(b[2+len(label)+1:], " \t")
	w.charset, _, _ = bytes.Cut(bytes.Trim(label, " \t"), []byte("*"))
	if len(rest) == 0 || len(bytes.Trim(label, " \t")) == 0 {
		return 0, w
	}
	w.base64 = rest[0]|0x20 == 'b'
	if !w.base64 && rest[0]|0x20 != 'q' {
		return 0, w
	}
	rest, ok = bytes.CutPrefix(bytes.TrimLeft(rest[1:], " \t"), []byte("?"))
	if !ok {
		return 0, w
	}
	if ends {
		if end := bytes.Index(rest, []byte("?=")); end >= 0 {
			w.text = rest[:end]
			return len(b) - len(rest) + end + 2, w
		}
	}
	// A word without "?=" ends at the next blank or quote.
	w.open = true
	end := bytes.IndexAny(rest, " \t\"")
	if end < 0 {
		end = len(rest)
	}
	w.text = bytes.TrimSuffix(rest[:end], []byte("?"))
	return len(b) - len(rest) + end, w
}

// joins reports whether w may continue a character that begins in v.
func (v word) joins(w word) bool {
	return v.base64 == w.base64 && bytes.EqualFold(v.charset, w.charset)
}

// A wordDecoder decodes a run: neighbouring words with the same charset and encoding.
type wordDecoder struct {
	out     []byte
	run     []word
	defects []Defect
}

func (d *wordDecoder) note(c Class, detail string) {
	d.defects = noted(d.defects, Defect{RuleWord, c, detail})
}

// endRun decodes the words of the run.
func (d *wordDecoder) endRun() {
	if len(d.run) == 0 {
		return
	}
	var raw []byte
	for _, w := range d.run {
		if bytes.IndexByte(w.text, ' ') >= 0 {
			d.note(Low, "blanks inside")
		}
		if !w.base64 {
			raw = d.appendQ(raw, w.text)
		}
	}
	if d.run[0].base64 {
		raw = d.base64()
	}
	c := findCharset(string(d.run[0].charset))
	if c.kind == charsetUnknown {
		d.note(Low, "unknown charset")
	}
	d.out = c.toUTF8(d.out, raw)
	d.run = d.run[:0]
}

// base64 decodes a run of base64. Words that make whole groups only together were cut inside a
// group, and are joined before they are decoded.
func (d *wordDecoder) base64() (raw []byte) {
	sextets, whole := 0, true
	for _, w := range d.run {
		n := 0
		for _, c := range w.text {
			if base64Table[3][c]&(kindBlank|kindForeign) == 0 {
				n++
			}
		}
		sextets, whole = sextets+n, whole && n%4 == 0
	}
	emit := func(b []byte) { raw = append(raw, b...) }
	b := newBase64()
	b.out.buf = make([]byte, 0, sextets+16) // small, as words are
	for i, w := range d.run {
		b.write(w.text, emit)
		if i < len(d.run)-1 && !whole && sextets%4 == 0 {
			continue
		}
		b.close(emit)
		if b.more || b.faults&^base64Short != 0 {
			d.note(Middle, "bad base64")
		}
		b.reset()
	}
	return raw
}

// appendQ decodes the "Q" encoding (RFC 2047 section 4.2).
func (d *wordDecoder) appendQ(dst, text []byte) []byte {
	at := len(dst)
	dst = append(dst, text...)
	for i, c := range dst[at:] {
		if c == '_' {
			dst[at+i] = ' '
		}
	}
	dst, bad := appendHex(dst[:at], dst[at:], '=') // in place, as the result is never longer
	if bad {
		d.note(Low, "bad escape")
	}
	return dst
}

// appendHex appends b to dst. A mark with two hex digits after it becomes the octet that they
// encode. Other marks stay, and bad reports whether there were any.
func appendHex(dst, b []byte, mark byte) (_ []byte, bad bool) {
	for {
		i := bytes.IndexByte(b, mark)
		if i < 0 {
			return append(dst, b...), bad
		}
		dst = append(dst, b[:i]...)
		b = b[i:]
		if len(b) >= 3 && hexValue[b[1]]|hexValue[b[2]] >= 0 {
			dst, b = append(dst, byte(hexValue[b[1]]<<4|hexValue[b[2]])), b[3:]
		} else {
			dst, b, bad = append(dst, mark), b[1:], true
		}
	}
}
