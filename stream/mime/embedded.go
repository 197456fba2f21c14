package mime

import (
	"bytes"

	"sluice/internal/byteset"
)

// An embedded finds files that are encoded inside text, as old mail programs sent them and lenient
// ones still show them: uuencode, begin-base64, yEnc and BinHex. It also notes text encrypted with
// PGP. The decoded text may be written in pieces of any size. In text without files, it only
// searches for lines that may begin one.
//
//	mode            a line              leads to
//	embeddedText    begin, =ybegin      its data
//	                (This file must be  text, in which a line may now begin with a colon
//	                :                   after such a line: its data
//	embeddedUU      end                 text
//	                impossible          text; the line may begin another file
//	embedded64      ====, impossible    the same
//	embeddedYEnc    =yend, =ybegin      the same
//	embeddedBinHex  :, impossible       the same
//	embeddedPGP     -----END            text; if the data is encrypted, after its first line
//
// A file without data is not reported. Files do not nest.
type embedded struct {
	begin func(name []byte)
	data  func(b []byte) // octets of the file begun last
	end   func(defects []Defect)
	// room, if set, reports whether n more octets of BinHex may be decoded. A few octets of it can
	// stand for very many.
	room func(n int) bool

	mode    embeddedMode
	within  bool   // in text: skip the rest of this line; in data: a long line continues
	held    []byte // the line so far, if it may matter
	name    []byte // of the file that may begin
	begun   bool
	pgp     bool // there was encrypted text
	armed   bool // a colon may begin a BinHex file
	out     output
	base64  base64
	yenc    yenc
	binHex  binHex
	armour  pgpArmour
	defects []Defect // of the file
}

type embeddedMode uint8

const (
	embeddedText embeddedMode = iota
	embeddedUU
	embedded64
	embeddedYEnc
	embeddedBinHex
	embeddedPGP
)

// embeddedForms has, for each mode, the value for Part.Encoding and the rule for defects. PGP has
// neither, as it is not decoded.
var embeddedForms = [...]struct{ encoding, rule string }{
	embeddedText:   {},
	embeddedUU:     {"uuencode", RuleUU},
	embedded64:     {"base64", RuleUU},
	embeddedYEnc:   {"x-yenc", RuleYEnc},
	embeddedBinHex: {"binhex", RuleBinHex},
	embeddedPGP:    {},
}

// embeddedLine is the longest line that is parsed as a whole: 4 KiB, enough for the longest name.
// Lines of uuencode have 61 octets, of yEnc about a hundred. Longer lines of yEnc and base64 are
// decoded piece by piece.
const embeddedLine = 4 << 10

const (
	uuMark   = "begin"
	yEncMark = "=ybegin "
	pgpMark  = "-----BEGIN PGP MESSAGE-----" // RFC 9580 section 6.2
)

// reset makes e ready for another text.
func (e *embedded) reset() {
	*e = embedded{
		begin: e.begin, data: e.data, end: e.end, room: e.room,
		held: e.held[:0], name: e.name[:0], out: output{e.out.buf[:0]}, base64: e.base64, binHex: e.binHex,
	}
}

func (e *embedded) write(b []byte) {
	if bytes.IndexByte(b, 0) >= 0 { // QUIRK: Thunderbird removes NULs, and no encoding has any.
		b = bytes.ReplaceAll(b, []byte{0}, nil)
	}
	for len(b) > 0 {
		if e.mode == embeddedText && e.within {
			b = b[e.search(b):]
		} else {
			b = e.line(b)
		}
	}
}

// search returns the offset of the next line in b that may begin a file, or len(b).
func (e *embedded) search(b []byte) int {
	for at := 0; ; {
		at += firstLine.Find(b[at:]) + 1
		if at > len(b) {
			e.within = b[len(b)-1] != '\n'
			return len(b)
		}
		if mayBegin(b[at:]) || e.armed && b[at] == ':' {
			e.within = false
			return at
		}
	}
}

// line handles the next line, or as much of it as may be held, and returns the rest of b.
func (e *embedded) line(b []byte) []byte {
	if e.mode == embeddedText && len(e.held) == 0 {
		switch {
		case e.armed && b[0] == ':':
			e.start(embeddedBinHex, nil)
		case !mayBegin(b):
			e.within = true
			return b
		}
	}
	line, rest := cutLine(&e.held, b, embeddedLine)
	switch {
	case e.mode == embeddedText && (line == nil && !mayBegin(e.held) || line != nil && line[len(line)-1] != '\n'):
		e.within, e.held = true, e.held[:0]
	case line != nil:
		e.take(line)
	}
	return rest
}

// firstLine matches a line end and an octet with which the first line of a file can begin.
var firstLine = byteset.AfterOctet('\n', byteset.Of("b=-(:"))

// mayBegin reports whether a line that begins with b may be the first line of a file.
func mayBegin(b []byte) bool {
	for _, mark := range [...]string{uuMark, yEncMark, pgpMark, binHexMark} {
		if b[0] == mark[0] {
			n := min(len(b), len(mark))
			return string(b[:n]) == mark[:n]
		}
	}
	return false
}

// take handles a whole line, or the next embeddedLine octets of a longer one.
func (e *embedded) take(raw []byte) {
	first := !e.within
	line, ended := bytes.CutSuffix(raw, []byte("\n"))
	if ended {
		line = line[:len(line)-crs(line)]
	}
	e.within = !ended
	taken := true
	switch e.mode {
	case embeddedText:
		e.first(line)
	case embeddedUU:
		taken = first && ended && e.uuLine(line)
	case embedded64:
		taken = e.base64Line(line, first)
	case embeddedYEnc:
		taken = e.yEncLine(line, first)
	case embeddedBinHex:
		taken = e.binHexLine(line)
	case embeddedPGP:
		e.pgpLine(raw, first)
	}
	if taken {
		return
	}
	// An impossible line ends the file, and may begin another.
	e.note(Middle, "no end")
	e.finish()
	if first && ended {
		e.first(line)
	}
}

// first begins a file if a line of text is the first line of one.
func (e *embedded) first(line []byte) {
	if rest, ok := bytes.CutPrefix(line, []byte(yEncMark)); ok {
		if e.yenc.start(rest) {
			e.start(embeddedYEnc, e.yenc.name)
		}
		return
	}
	if bytes.HasPrefix(line, []byte(pgpMark)) {
		e.pgp = true
		e.start(embeddedPGP, nil)
		return
	}
	e.armed = e.armed || isBinHexMark(line)
	if rest, ok := bytes.CutPrefix(line, []byte(uuMark)); ok {
		if mode, name, ok := uuFirst(rest); ok {
			e.start(mode, name)
		}
	}
}

func (e *embedded) start(mode embeddedMode, name []byte) {
	e.name = append(e.name[:0], name...)
	e.mode = mode
	e.base64.reset()
	e.binHex.reset()
	e.armour = 0
}

// note records a defect of the file, once.
func (e *embedded) note(c Class, detail string) {
	if rule := embeddedForms[e.mode].rule; rule != "" {
		e.defects = noted(e.defects, Defect{rule, c, detail})
	}
}

// ready reports the beginning of the file, unless that has been done.
func (e *embedded) ready() {
	if !e.begun {
		e.begun = true
		e.begin(e.name)
	}
}

// finish ends the file and returns to text.
func (e *embedded) finish() {
	if e.mode == embedded64 && e.begun {
		e.base64.close(e.data)
		e.defects = append(e.defects, e.base64.defects()...)
	}
	e.endFile()
	e.mode, e.defects = embeddedText, nil
	e.yenc = yenc{}
}

// endFile reports the end of the file, if its beginning was reported.
func (e *embedded) endFile() {
	if e.begun {
		e.out.flush(e.data)
		e.end(e.defects)
	}
	e.begun = false
}

// close ends the text, and the file that is open in it.
func (e *embedded) close() {
	if len(e.held) > 0 && e.mode != embeddedText {
		// The last line counts even without a line end.
		e.held = append(e.held, '\n')
		e.take(e.held)
	}
	e.note(Middle, "no end")
	e.finish()
	e.held, e.within = e.held[:0], false
}
