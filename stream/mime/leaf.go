package mime

import (
	"slices"
	"strings"

	"sluice/mail/cms"
)

// A leaf is content that is being read: that of a Leaf, or of a container in a transfer encoding.
// Its octets go this way:
//
//	write --> decoder --> decoded --> inner       the container's lines
//	                              +-> Sink.Data
//	                              +-> uuencode, yEnc, BinHex --> child
//	                              +-> TNEF                   --> child
//	                              +-> opaque signature       --> signed, or file
type leaf struct {
	p      *Parser
	node   *node
	part   *Part
	dec    decoder     // nil: identity
	inner  *feed       // reads the lines of a container; nil: the octets go to the Sink
	twins  []*leaf     // decode the same base64 in other ways
	base64 bool        // dec decodes base64, and its input is held for other readings
	watch  base64Fault // base64: faults at which a twin is opened
	held   []byte      // base64: its first heldSize octets, for readings that begin later
	forks  bool        // it counts as a reader
	lump   []byte      // written, but not yet passed on
	lazy   bool        // see lazy in guess.go: the reading without base64 has not begun

	seen     int                 // octets in head
	head     [len(tnefMark)]byte // the first decoded octets
	text     *embedded           // nil: the content is not searched for files
	tnef     *tnef               // nil: the content is not TNEF
	der      *der                // nil: the content is not PKCS #7
	packed   []byte              // the content that der found, if it is compressed; or the octets around file
	cut      bool                // packed is not complete
	signed   *feed               // reads the content that der found; nil: none yet
	child    *leaf               // the file inside that is being read; nil: none, or there are too many parts
	children int

	fileNames []string // of the content that der finds; nil: that is a MIME entity
	file      *leaf    // reads that content in place of signed

	tools tools
}

// tools are decoders and parsers that stay with a leaf when it is reused.
type tools struct {
	emit       func([]byte)
	emitSigned func([]byte)
	base64     *base64
	qp         *qp
	text       *embedded
	tnef       *tnef
	der        *der
	armour     *armour
}

// newLeaf returns a leaf for the content of n, encoded as e. If inner is not nil, it reads the
// decoded content.
func (p *Parser) newLeaf(n *node, e transfer, inner *feed) *leaf {
	l := p.leaves.get()
	t := &l.tools
	if t.emit == nil {
		t.emit, t.emitSigned = l.decoded, l.signedContent
	}
	l.p, l.node, l.part, l.inner = p, n, n.part, inner
	switch e {
	case base64Transfer:
		l.dec = use(&t.base64, newBase64)
		l.base64, l.watch = true, base64URL|base64Stray
	case qpTransfer:
		l.dec = use(&t.qp, newQP)
	}
	if l.dec != nil {
		l.dec.reset()
	}
	if inner != nil {
		return l
	}
	n.refs++
	l.fileNames = cms.ContentNames(n.part.Names)
	if n.depth >= p.limits.Depth {
		if l.fileNames != nil {
			p.defect(l.part, Defect{RuleDepth, Exhausted, "S/MIME"})
		}
		l.seen = len(l.head)
		return l
	}
	if e == uuTransfer || textForm.fits(n.part) || uuForm.fits(n.part) || binHexForm.fits(n.part) {
		l.startText()
	}
	switch {
	case l.fileNames == nil && tnefForm.fits(n.part): // sniff finds TNEF behind a signed file's name
		l.startTNEF()
	case l.fileNames != nil, smimeForm.fits(n.part): // no other reader opens what package cms calls an envelope
		l.der = use(&t.der, func() *der { return new(der) })
		l.der.reset()
		if l.fileNames != nil {
			l.der.around = l.holdEnvelope
		}
		use(&t.armour, func() *armour {
			return &armour{emit: func(b []byte) { l.der.write(b, l.tools.emitSigned) }}
		}).reset()
	}
	return l
}

// use returns *t. If that is nil, use makes it first.
func use[T any](t **T, make func() *T) *T {
	if *t == nil {
		*t = make()
	}
	return *t
}

// A leafForm selects, by its declaration, content that is searched for more parts: its media
// type contains one of words, or its name ends in one of ends.
type leafForm struct{ words, ends []string }

var (
	textForm   = leafForm{words: []string{"text/"}}
	uuForm     = leafForm{[]string{"x-uuencode"}, []string{".uue", ".uu"}}
	binHexForm = leafForm{[]string{"binhex"}, []string{".hqx", ".bhx", ".hcx"}} // no line needs to announce the file
	tnefForm   = leafForm{[]string{"ms-tnef"}, []string{"winmail.dat"}}
	// A detached signature (RFC 8551 section 3.2) is the same kind of object as an opaque one,
	// without the content. But a sender may include some.
	smimeForm = leafForm{[]string{"pkcs7-mime", "pkcs7-signature", "application/cms"}, []string{".p7m", ".p7s"}}
)

func (f *leafForm) fits(p *Part) bool {
	return slices.ContainsFunc(f.words, func(word string) bool {
		return strings.Contains(p.Type, word) ||
			slices.ContainsFunc(p.Types, func(t string) bool { return strings.Contains(t, word) })
	}) || slices.ContainsFunc(p.Names, func(n string) bool { return endsIn(n, f.ends) })
}

// endsIn reports whether name ends in one of ends, which are in lower case.
func endsIn(name string, ends []string) bool {
	return slices.ContainsFunc(ends, func(end string) bool {
		return len(name) >= len(end) && strings.EqualFold(name[len(name)-len(end):], end)
	})
}

// lumpSize is how many octets are gathered from small pieces before they are parsed: 2 KiB, like
// the blocks of a feed.
const lumpSize = lineKeep

// gather is like write, but joins small pieces first.
func (l *leaf) gather(b []byte) {
	if len(l.lump)+len(b) > lumpSize {
		l.flush()
	}
	if len(b) > lumpSize/2 {
		l.write(b)
		return
	}
	l.lump = append(l.lump, b...)
}

// flush writes the pieces that gather has joined.
func (l *leaf) flush() {
	if b := l.lump; len(b) > 0 {
		l.lump = b[:0]
		l.write(b)
	}
}

// write handles octets as they are in the message.
func (l *leaf) write(b []byte) {
	l.flush()
	switch {
	case len(b) == 0:
	case l.base64:
		l.decodeBase64(b)
	case l.dec != nil:
		l.dec.write(b, l.tools.emit)
	default:
		l.decoded(b)
	}
}

// decoded handles decoded octets.
func (l *leaf) decoded(b []byte) {
	if l.inner != nil {
		l.inner.write(b)
		return
	}
	l.p.Sink.Data(l.part, b)
	if l.text != nil {
		l.text.write(b)
	}
	if l.der != nil {
		l.tools.armour.write(b)
	}
	switch {
	case l.tnef != nil:
		l.tnef.write(b)
	case l.seen < len(l.head):
		l.sniff(b)
	}
}

// sniff checks whether the first octets are those of TNEF or uuencode, whatever was declared.
func (l *leaf) sniff(b []byte) {
	n := copy(l.head[l.seen:], b)
	l.seen += n
	switch {
	case l.seen < len(l.head):
	case string(l.head[:]) == tnefMark:
		l.startTNEF()
		l.tnef.write(l.head[:])
		l.tnef.write(b[n:])
	case l.text == nil && l.head[0] != '-' && mayBegin(l.head[:]):
		l.startText()
		l.text.write(l.head[:])
		l.text.write(b[n:])
	}
}

func (l *leaf) close() {
	p := l.p
	l.flush()
	if l.dec != nil {
		l.dec.close(l.tools.emit)
		if !l.node.bare {
			l.defects(l.dec.defects())
		}
	}
	for _, twin := range l.twins {
		twin.close()
	}
	l.openStopped()
	if l.forks {
		p.forks--
	}
	if l.inner != nil {
		l.inner.close()
		l.forget()
		return
	}
	if l.text != nil {
		l.text.close()
		if l.text.pgp {
			p.defect(l.part, Defect{RuleEncrypted, Low, "text"})
		}
	}
	if l.tnef != nil {
		l.tnef.close()
		p.tnefs--
		l.defects(l.tnef.defects)
	}
	if l.der != nil {
		l.closeSigned()
	}
	p.release(l.node)
	l.forget()
}

// defects reports the defects that a decoder has found. If one is above Low, programs may decode
// the content differently.
func (l *leaf) defects(list []Defect) {
	for _, d := range list {
		l.part.Doubtful = l.part.Doubtful || d.Class > Low
		l.p.defect(l.part, d)
	}
}

// forget returns l to its pool.
func (l *leaf) forget() {
	p := l.p
	*l = leaf{tools: l.tools, held: l.held[:0], lump: l.lump[:0], twins: l.twins[:0]}
	p.leaves.put(l)
}
