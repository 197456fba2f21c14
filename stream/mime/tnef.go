package mime

import (
	"bytes"
	"encoding/binary"
	"slices"
	"strconv"

	"sluice/mail/unpack/lzfu"
)

// A tnef parses a TNEF stream (MS-OXTNEF), the format in which Outlook and Exchange send messages
// to each other. It consists of attributes: some hold the attachments, others hold everything else
// as MAPI properties. The stream may be written in pieces of any size. Each file is reported when
// it is complete, because names come after the data.
//
// It is lenient: wrong checksums are only noted, and an attribute that is cut off is used as far as
// it goes. If an attachment has data in several places, each is reported as a file. An embedded
// message is reported as a file, which is TNEF again.
type tnef struct {
	begin func(f tnefFile)
	data  func(b []byte)
	end   func()
	// limit is how many octets are held at once; zero means tnefHeld. A larger attachment is
	// reported while it comes, with the names known by then. Properties beyond the limit are
	// ignored.
	limit int
	ask   func(n int) bool // see Parser.Hold

	state   tnefState
	head    []byte // of the attribute
	id      uint16
	left    int64 // octets of its value still to come
	sum     uint16
	value   []byte // the value, if it is needed as a whole
	cut     bool   // value is incomplete
	att     tnefAttachment
	label   string // charset of 8-bit strings
	defects []Defect
}

// A tnefFile describes a file in a TNEF stream.
type tnefFile struct {
	names   []string // each possible name in UTF-8, the long one first
	typ     string   // media type in lower case; empty: unknown
	charset string   // of text
	body    bool     // the text of the message itself, not an attachment
}

// tnefHeld is how much of a TNEF stream is held: 40 MiB, the largest attachment that fits into a
// message of the usual size limit.
const tnefHeld = 40 << 20

// A tnefAttachment collects an attachment. Its content may be in data and in props.
type tnefAttachment struct {
	title     []byte
	data      []byte
	props     []byte
	hasData   bool
	hasProps  bool
	streaming bool     // data is reported while it comes
	reported  []string // the names that were reported then
}

type tnefState uint8

const (
	tnefSignature tnefState = iota
	tnefHead
	tnefValue
	tnefSum
	tnefOver
)

// Ids of attributes (MS-OXTNEF section 2.1.3.2), without their upper half.
const (
	attBody       = 0x800C
	attData       = 0x800F
	attTitle      = 0x8010
	attRendering  = 0x9002
	attProps      = 0x9003
	attAttachment = 0x9005
	attCodePage   = 0x9007
)

// tnefMark begins a stream: the signature 0x223E9F78, little-endian.
const tnefMark = "\x78\x9F\x3E\x22"

// tnefTitle is the longest file name that is kept: 4 KiB.
const tnefTitle = 4 << 10

// reset makes t ready for another stream.
func (t *tnef) reset() {
	*t = tnef{
		begin: t.begin, data: t.data, end: t.end, limit: t.limit, ask: t.ask,
		head: t.head[:0],
	}
}

func (t *tnef) note(c Class, detail string) {
	t.defects = noted(t.defects, Defect{RuleTNEF, c, detail})
}

func (t *tnef) write(b []byte) {
	for len(b) > 0 && t.state != tnefOver {
		if t.state == tnefValue {
			n := int(min(t.left, int64(len(b))))
			t.take(b[:n])
			b = b[n:]
			t.left -= int64(n)
			if t.left == 0 {
				t.complete()
				t.state = tnefSum
			}
			continue
		}
		// The pieces of fixed size: signature and key; level, id and length; checksum.
		size := [...]int{tnefSignature: 6, tnefHead: 9, tnefSum: 2}[t.state]
		n := min(size-len(t.head), len(b))
		t.head = append(t.head, b[:n]...)
		b = b[n:]
		if len(t.head) == size {
			t.fixed()
			t.head = t.head[:0]
		}
	}
}

// fixed handles a piece of fixed size, which is in head.
func (t *tnef) fixed() {
	switch t.state {
	case tnefSignature:
		t.state = tnefHead
		if !bytes.HasPrefix(t.head, []byte(tnefMark)) {
			t.note(Middle, "no signature")
			t.state = tnefOver
		}
	case tnefHead:
		if t.head[0] != 1 && t.head[0] != 2 {
			t.note(Low, "garbage")
			t.state = tnefOver
			return
		}
		t.id = binary.LittleEndian.Uint16(t.head[1:])
		t.left = int64(binary.LittleEndian.Uint32(t.head[5:]))
		t.sum, t.cut = 0, false
		t.opens()
		t.state = tnefValue
		if t.left == 0 {
			t.complete()
			t.state = tnefSum
		}
	case tnefSum:
		if binary.LittleEndian.Uint16(t.head) != t.sum {
			t.note(Middle, "checksum")
		}
		t.state = tnefHead
	}
}

// opens begins an attribute. If the current attachment already has this attribute, the next
// attachment begins.
func (t *tnef) opens() {
	switch a := &t.att; t.id {
	case attRendering, attProps:
		t.flush()
	case attData:
		if a.hasData {
			t.flush()
		}
		a.hasData = true
	case attAttachment:
		if a.hasProps {
			t.flush()
		}
		a.hasProps = true
	}
}

// take handles the next octets of an attribute's value.
func (t *tnef) take(b []byte) {
	sum := t.sum
	for _, c := range b {
		sum += uint16(c)
	}
	t.sum = sum
	switch a := &t.att; t.id {
	case attData:
		if !a.streaming {
			a.data, b = t.hold(a.data, b)
			if len(b) == 0 {
				return
			}
			f := t.file(nil)
			t.begin(f)
			t.data(a.data)
			unhold(a.data, t.ask)
			a.data, a.streaming, a.reported = nil, true, f.names
		}
		t.data(b)
	case attTitle:
		a.title = append(a.title, b[:min(len(b), tnefTitle-len(a.title))]...)
	case attAttachment:
		a.props = t.holdStart(a.props, b)
	case attProps, attBody, attCodePage:
		t.value = t.holdStart(t.value, b)
	}
}

// hold appends b to held, up to the limit for everything that t holds together, and returns the
// octets that did not fit.
func (t *tnef) hold(held, b []byte) (grown, rest []byte) {
	limit := t.limit
	if limit == 0 {
		limit = tnefHeld
	}
	others := len(t.att.data) + len(t.att.props) + len(t.value) - len(held)
	held, rest = appendHeld(held, b, limit-others, t.ask)
	if len(rest) > 0 {
		t.note(Ambiguous, "too large")
	}
	return held, rest
}

// holdStart appends b to held, unless earlier octets of the value are missing.
func (t *tnef) holdStart(held, b []byte) []byte {
	if !t.cut {
		held, b = t.hold(held, b)
		t.cut = len(b) > 0
	}
	return held
}

// complete handles an attribute after the last octet of its value has come.
func (t *tnef) complete() {
	switch t.id {
	case attCodePage:
		if len(t.value) >= 4 {
			t.label = codePage(binary.LittleEndian.Uint32(t.value))
		}
	case attBody:
		t.report(tnefFile{typ: "text/plain", charset: t.label, body: true}, bytes.TrimRight(t.value, "\x00"))
	case attProps:
		t.body(t.value)
	}
	unhold(t.value, t.ask)
	if cap(t.value) > heldFree {
		t.value = nil
	}
	t.value = t.value[:0]
}

// report reports a file with all its content.
func (t *tnef) report(f tnefFile, b []byte) {
	if len(b) > 0 {
		t.begin(f)
		t.data(b)
		t.end()
	}
}

// file describes the attachment by its title and its properties.
func (t *tnef) file(m *mapiFile) tnefFile {
	var f tnefFile
	if m != nil {
		f.names, f.typ = m.names(), m.typ
	}
	for _, name := range textsOf(t.att.title, t.label) {
		f.names = appendName(f.names, name)
	}
	return f
}

// flush reports the current attachment and begins another one.
func (t *tnef) flush() {
	a := &t.att
	m := mapiFile{label: t.label}
	if len(a.props) > 0 && !eachProp(a.props, m.take) {
		t.note(Middle, "properties")
	}
	if m.over {
		t.note(Ambiguous, "too large")
	}
	if a.streaming {
		t.end()
	}
	f := t.file(&m)
	t.report(f, a.data)
	if len(a.data)+len(m.data) == 0 && !slices.Equal(f.names, a.reported) {
		t.begin(f) // an empty file, or names that came after the data was reported
		t.end()
	}
	for _, data := range m.data {
		if !bytes.Equal(data, a.data) {
			t.report(f, data)
		}
	}
	unhold(a.data, t.ask)
	unhold(a.props, t.ask)
	t.att = tnefAttachment{title: a.title[:0]}
}

// body reports the texts in the message's own properties.
func (t *tnef) body(props []byte) {
	ok := eachProp(props, func(id, typ uint16, v []byte) {
		switch id {
		case propRTF:
			t.rtf(v)
		case propHTML:
			t.report(tnefFile{typ: "text/html", charset: textCharset(typ, ""), body: true}, v)
		case propBody:
			t.report(tnefFile{typ: "text/plain", charset: textCharset(typ, t.label), body: true}, v)
		}
	})
	if !ok {
		t.note(Middle, "properties")
	}
}

func (t *tnef) rtf(v []byte) {
	if len(v) == 0 {
		return
	}
	t.begin(tnefFile{typ: "application/rtf", body: true})
	if _, intact := lzfu.Expand(v, t.data); !intact {
		t.note(Middle, "compressed text")
	}
	t.end()
}

// textsOf returns an 8-bit string as UTF-8, once for each charset that it may have, without NULs at
// its end.
func textsOf(b []byte, label string) []string {
	b = bytes.TrimRight(b, "\x00")
	if len(b) == 0 {
		return nil
	}
	list := []string{string(charset{}.toUTF8(nil, b))}
	if !isASCII(b) && label != "" {
		if s := string(findCharset(label).toUTF8(nil, b)); s != list[0] {
			list = append(list, s)
		}
	}
	return list
}

// close ends the stream. An incomplete attribute is used as far as it goes.
func (t *tnef) close() {
	switch {
	case t.state == tnefValue:
		t.note(Middle, "cut")
		t.complete()
	case t.state == tnefHead && len(t.head) > 0 && t.head[0] != 1 && t.head[0] != 2:
		t.note(Low, "garbage")
	case t.state == tnefSum, t.state == tnefSignature, t.state == tnefHead && len(t.head) > 0:
		t.note(Middle, "cut")
	}
	t.flush()
	t.state = tnefOver
}

// codePages has the Windows code pages whose label does not contain their number.
var codePages = map[uint32]string{65001: "utf-8", 65000: "utf-7", 20866: "koi8-r", 20932: "euc-jp", 51932: "euc-jp"}

// codePage returns the label of a Windows code page, or "".
func codePage(n uint32) string {
	if n >= 28591 && n <= 28605 {
		return "iso-8859-" + strconv.Itoa(int(n-28590))
	}
	for _, label := range []string{codePages[n], "windows-" + strconv.Itoa(int(n)), "cp" + strconv.Itoa(int(n))} {
		if findCharset(label).kind != charsetUnknown {
			return label
		}
	}
	return ""
}

// tnefNames is the largest number of names that are kept for one attachment: 32.
const tnefNames = 32

func appendName(list []string, name string) []string {
	if name == "" || len(list) >= tnefNames || slices.Contains(list, name) {
		return list
	}
	return append(list, name)
}
