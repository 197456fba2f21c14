package mime

import (
	"math"

	"sluice/mail/cms"
)

// A der finds the content of a PKCS #7 or CMS object (RFC 5652) and emits it: the mail inside an
// opaque signature (RFC 8551 section 3.5.2). It is a decoder for BER and DER. It never holds more
// than the header of an element, whatever lengths are claimed.
//
//	ContentInfo      SEQUENCE { OID, [0] {             derInfo
//	  SignedData       SEQUENCE { …,                   derData
//	    content          SEQUENCE { OID, [0] {         derContent, derExplicit
//	      octets           OCTET STRING, or pieces     derString
//
// Mail programs write strings in pieces, and elements of indefinite length (X.690 sections 8.1.3.6
// and 8.7).
type der struct {
	stack  [derDepth]derFrame
	depth  int // frames in use
	pos    int64
	header []byte  // of the element that begins
	body   int64   // octets of an element that are still to come
	use    derStep // what they are: derOID, derOctets, or derSkip
	oid    []byte
	around func([]byte) // receives all octets that are not content; may be nil

	kind    derKind // known after some twenty octets
	content bool    // some content was emitted
	over    bool    // nothing more is read: the object has ended or is malformed
	broken  bool
}

// A derKind is the type of an object.
type derKind uint8

const (
	derUnknown    derKind = iota
	derSigned             // the content is a MIME entity or a file
	derCompressed         // the content is a MIME entity, compressed with zlib (RFC 3274)
	derEncrypted          // the content cannot be read
)

// derDepth is how deep elements may nest: 32. The content of a signature is at
// level 7. If it is split into pieces, each split adds a level.
const derDepth = 32

// derHeader is the longest header of an element, in octets: 9 for the length,
// and 7 for the tag.
const derHeader = 16

// A derFrame is an element that holds others.
type derFrame struct {
	end   int64 // where it ends; -1: indefinite length
	step  derStep
	index int  // of the next element in it
	oid   bool // it began with an OBJECT IDENTIFIER
}

// A derStep is the role of an element on the way to the content.
type derStep uint8

const (
	derSkip derStep = iota // not on the way
	derRoot
	derInfo
	derOID
	derExplicitData
	derData
	derContent
	derExplicit
	derString
	derOctets // the content, or a piece of it
)

// Tags, X.690 section 8.1.2.
const (
	tagEnd          = 0x00
	tagOctets       = 0x04
	tagOID          = 0x06
	tagOctetsPieces = 0x24
	tagSequence     = 0x30
	tagExplicit0    = 0xA0
	tagConstructed  = 0x20
)

// derKinds has the types of RFC 5652, 3274, 5083 and 5084 by their identifiers.
var derKinds = map[string]derKind{
	cms.SignedData: derSigned,
	"\x2A\x86\x48\x86\xF7\x0D\x01\x09\x10\x01\x02": derSigned, // authenticated: same structure
	"\x2A\x86\x48\x86\xF7\x0D\x01\x09\x10\x01\x09": derCompressed,
	"\x2A\x86\x48\x86\xF7\x0D\x01\x07\x03":         derEncrypted,
	"\x2A\x86\x48\x86\xF7\x0D\x01\x07\x04":         derEncrypted, // signed and enveloped
	"\x2A\x86\x48\x86\xF7\x0D\x01\x07\x06":         derEncrypted,
	"\x2A\x86\x48\x86\xF7\x0D\x01\x09\x10\x01\x17": derEncrypted,
}

func (d *der) reset() { *d = der{header: d.header[:0], oid: d.oid[:0]} }

func (d *der) write(b []byte, emit func([]byte)) {
	if d.depth == 0 && !d.over {
		d.depth = 1
		d.stack[0] = derFrame{end: -1, step: derRoot}
	}
	for len(b) > 0 && !d.over {
		if d.body == 0 {
			d.header = append(d.header, b[0])
			d.skip(b[:1])
			d.pos++
			b = b[1:]
			d.element()
			continue
		}
		n := int(min(d.body, int64(len(b))))
		switch d.use {
		case derOctets:
			d.content = true
			emit(b[:n])
		case derOID:
			d.oid = append(d.oid, b[:n]...)
			fallthrough
		default:
			d.skip(b[:n])
		}
		b = b[n:]
		d.pos += int64(n)
		d.body -= int64(n)
		if d.body == 0 {
			d.ended()
		}
	}
	d.skip(b)
}

func (d *der) skip(b []byte) {
	if d.around != nil && len(b) > 0 {
		d.around(b)
	}
}

// lost stops reading, because the object is malformed.
func (d *der) lost() { d.over, d.broken = true, true }

// element handles an element's header once it is complete.
func (d *der) element() {
	tag, length, ok := d.parseHeader()
	if !ok {
		if len(d.header) >= derHeader {
			d.lost()
		}
		return
	}
	d.header = d.header[:0]
	top := &d.stack[d.depth-1]
	if tag == tagEnd && length == 0 && top.end < 0 && d.depth > 1 {
		d.depth--
		d.ended()
		return
	}
	end := int64(-1)
	if length >= 0 {
		end = d.pos + length
		if end < d.pos || end > d.limit() {
			d.lost()
			return
		}
	}
	step := d.step(top, tag)
	if top.index == 0 {
		top.oid = tag == tagOID
	}
	top.index++
	switch {
	case length >= 0 && (step == derSkip || tag&tagConstructed == 0):
		if step == derOID && length > derHeader {
			step = derSkip
		}
		d.body, d.use = length, step
	case d.depth == derDepth || tag&tagConstructed == 0:
		d.lost()
		return
	default:
		d.stack[d.depth] = derFrame{end: end, step: step}
		d.depth++
	}
	if length == 0 {
		d.ended()
	}
}

// parseHeader parses a tag and a length. It returns the first octet of the tag, and -1 for an
// indefinite length. ok is false if the header is incomplete.
func (d *der) parseHeader() (tag byte, length int64, ok bool) {
	h := d.header
	tag, h = h[0], h[1:]
	if tag&0x1F == 0x1F { // a tag of several octets
		for len(h) > 0 && h[0]&0x80 != 0 {
			h = h[1:]
		}
		if len(h) > 0 {
			h = h[1:]
		}
	}
	if len(h) == 0 {
		return 0, 0, false
	}
	n := int(h[0] & 0x7F)
	switch {
	case h[0] < 0x80:
		return tag, int64(n), true
	case n == 0:
		return tag, -1, true
	case len(h)-1 < n:
		return 0, 0, false
	}
	for _, c := range h[1 : 1+n] {
		if length > math.MaxInt64>>8 {
			return tag, math.MaxInt64, true
		}
		length = length<<8 | int64(c)
	}
	return tag, length, true
}

// limit returns the offset at which the innermost open element of known length ends.
func (d *der) limit() int64 {
	for i := d.depth - 1; i >= 0; i-- {
		if d.stack[i].end >= 0 {
			return d.stack[i].end
		}
	}
	return math.MaxInt64
}

// step returns the role of an element with this tag inside top.
func (d *der) step(top *derFrame, tag byte) derStep {
	switch {
	case top.step == derRoot && tag == tagSequence:
		return derInfo
	case top.step == derInfo && tag == tagOID && top.index == 0:
		return derOID
	case top.step == derInfo && tag == tagExplicit0 && (d.kind == derSigned || d.kind == derCompressed):
		return derExplicitData
	case top.step == derExplicitData && tag == tagSequence:
		return derData
	case top.step == derData && tag == tagSequence:
		return derContent
	case top.step == derContent && tag == tagExplicit0 && top.index == 1 && top.oid:
		return derExplicit
	case (top.step == derExplicit || top.step == derString) && tag == tagOctets:
		return derOctets
	case (top.step == derExplicit || top.step == derString) && tag == tagOctetsPieces:
		return derString
	}
	return derSkip
}

// ended closes all elements whose last octet has been read.
func (d *der) ended() {
	if d.use == derOID {
		d.kind = derKinds[string(d.oid)]
		d.oid = d.oid[:0]
	}
	d.use = derSkip
	for d.depth > 1 && d.stack[d.depth-1].end == d.pos {
		d.depth--
	}
	// Anything may follow the object. It is ignored.
	d.over = d.depth == 1
}

func (d *der) close(func([]byte)) {
	d.broken = d.broken || !d.over && d.pos > 0
	d.over = true
}

func (d *der) defects() []Defect {
	switch {
	case d.kind == derEncrypted:
		return []Defect{{RuleEncrypted, Low, "enveloped"}}
	case d.broken:
		return []Defect{{RuleSMIME, Middle, "broken"}}
	}
	return nil
}
