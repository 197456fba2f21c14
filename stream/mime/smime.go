package mime

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"hash/adler32"
	"io"

	"sluice/mail/cms"
	"sluice/mail/unpack/inflate"
)

// signedContent handles the content of a PKCS #7 object: a file if the part is named after one, or else
// a MIME entity with a header of its own.
func (l *leaf) signedContent(b []byte) {
	switch {
	case l.der.kind == derCompressed:
		l.pack(b)
	case l.fileNames != nil:
		if l.file == nil {
			l.file = l.newChild(Part{Names: l.fileNames, Attached: true, Encoding: cms.Encoding})
		}
		if l.file != nil {
			l.file.write(b)
		}
	default:
		l.openSigned()
		l.signed.write(b)
	}
}

// holdEnvelope holds the octets around a signed file. They become a part of their own, so that they can be
// searched without finding the file again, cut into pieces.
func (l *leaf) holdEnvelope(b []byte) {
	switch {
	case l.der.kind > derSigned && !l.der.content:
		l.packed = l.packed[:0] // it is no signed file after all
	case l.der.kind <= derSigned && l.tools.armour.state == armourNone:
		l.pack(b)
	}
}

func (l *leaf) pack(b []byte) {
	if !l.cut {
		l.packed, b = appendHeld(l.packed, b, inflated, l.p.Hold)
		l.cut = len(b) > 0
	}
}

// closeSigned ends a PKCS #7 object.
func (l *leaf) closeSigned() {
	l.tools.armour.close()
	l.der.close(nil)
	l.defects(l.der.defects())
	if l.file != nil {
		l.file.close()
	}
	switch {
	case len(l.packed) == 0:
	case l.der.kind == derCompressed:
		l.inflate()
	default:
		l.openChild(Part{Encoding: cms.Encoding})
		l.childData(l.packed)
		l.closeChild(nil)
	}
	if l.cut {
		l.p.defect(l.part, Defect{RuleOutput, Exhausted, "S/MIME"})
	}
	unhold(l.packed, l.p.Hold)
	if l.signed != nil {
		l.signed.close()
	}
}

// openSigned opens a feed for the entity in a PKCS #7 object.
func (l *leaf) openSigned() {
	if l.signed == nil {
		n := l.p.nodes.get()
		n.part, n.depth, n.borrowed = l.part, l.node.depth, true
		l.signed = l.p.newFeed(n)
		l.signed.doubtful = true
	}
}

// inflated bounds the decompressed size of all S/MIME parts and BinHex files of a message together:
// 64 MiB, more than the largest message that is accepted. As text shrinks to about a tenth, this
// also bounds the compressed data that is held.
const inflated = 64 << 20

var errInflated = errors.New("more than may be inflated")

// inflate parses the entity in compressed data (RFC 3274), as far as it is complete.
func (l *leaf) inflate() {
	if err := l.inflateZlib(); err == errInflated {
		l.cut = true
	} else if err != nil {
		l.p.defect(l.part, Defect{RuleSMIME, Middle, "broken"})
	}
}

// inflateZlib decompresses a zlib stream (RFC 1950), or the beginning of one.
func (l *leaf) inflateZlib() error {
	p, b := l.p, l.packed
	if len(b) < 2 || b[0]&15 != 8 || b[0]>>4 > 7 || b[1]&0x20 != 0 || binary.BigEndian.Uint16(b)%31 != 0 {
		return errZlib
	}
	r := bufio.NewReader(bytes.NewReader(b[2:]))
	sum := adler32.New()
	err := inflate.Decode(r, func(b []byte) error {
		p.inflated += len(b)
		if p.inflated > inflated {
			return errInflated
		}
		l.openSigned()
		sum.Write(b)
		l.signed.write(b)
		return nil
	})
	if err != nil {
		return err
	}
	var tail [4]byte
	if _, err := io.ReadFull(r, tail[:]); err != nil || binary.BigEndian.Uint32(tail[:]) != sum.Sum32() {
		return errZlib
	}
	return nil
}

var errZlib = errors.New("broken zlib stream")
