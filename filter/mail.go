package filter

import (
	"bytes"
	"cmp"
	"slices"
	"strconv"
	"strings"

	"sluice/mail/unpack"
	"sluice/stream/mime"
)

const (
	// maxMails is the largest number of messages inside files that are taken apart: 1,000, a year
	// of a busy mailbox.
	maxMails = 1000
	// maxMailParts is the largest number of parts that all messages inside files may have
	// together: 10,000, as many as containers may have members.
	maxMailParts = 10_000
)

// A mailWay is a way to read a file as mail.
type mailWay uint8

const (
	noMail    mailWay = iota
	wholeMail         // a message, or a page in MIME (RFC 2557)
	guessed           // looks like a message, which is enough for programs that open documents
	laterMail         // may have a message further on, which word processors look for
	mboxMail          // several messages
	tnefMail          // this and the next four: mailHeaders has the type of the part
	smimeMail
	uuMail
	binHexMail
	base64Mail // a file of base64 alone, which archivers open
	emlxMail   // Apple Mail's: a line with the message's size comes first
)

// readsHeader reports whether the file's first lines are read as a header.
func (w mailWay) readsHeader() bool {
	return w == wholeMail || w == guessed || w == mboxMail || w == emlxMail
}

// mailHeaders are put before a file that is not a message itself, so that the parser reads it.
var mailHeaders = map[mailWay]string{
	tnefMail:   "Content-Type: application/ms-tnef\n\n",
	smimeMail:  "Content-Type: application/pkcs7-mime\n\n",
	uuMail:     "Content-Type: application/x-uuencode\n\n",
	binHexMail: "Content-Type: application/mac-binhex40\n\n",
	base64Mail: "Content-Type: application/octet-stream\nContent-Transfer-Encoding: base64\n\n",
}

// mailNames are the extensions of mail, and of encodings that mail uses.
var mailNames = map[string]mailWay{
	"eml": wholeMail, "mht": wholeMail, "mhtml": wholeMail, "nws": wholeMail, "mim": wholeMail, "mime": wholeMail,
	"mbox": mboxMail, "mbx": mboxMail, "tnef": tnefMail, "p7m": smimeMail, "p7s": smimeMail, "p7z": smimeMail,
	"uu": uuMail, "uue": uuMail, "yenc": uuMail, "ync": uuMail, "ntx": uuMail,
	"hqx": binHexMail, "bhx": binHexMail, "hcx": binHexMail,
	"b64": base64Mail, "emlx": emlxMail,
}

// mailWay returns how to read a piece that begins with head as mail. It returns noMail if the piece
// is not mail, or if the message's own parser has read it as mail already.
func (pc *piece) mailWay(head []byte) mailWay {
	part := pc.part
	way, office := noMail, false
	for _, name := range part.Names {
		way = cmp.Or(way, mailNames[strings.ToLower(name[strings.LastIndexByte(name, '.')+1:])])
		office = office || typeByName(name).Family() == unpack.TypeDoc.Family()
		if strings.EqualFold(name, "winmail.dat") {
			way = tnefMail
		}
	}
	if slices.Contains(part.Declared, "application/mbox") {
		way = mboxMail
	}
	if slices.Contains(part.Types, unpack.TypeTNEF) {
		way = tnefMail
	}
	if part.envelope {
		way = smimeMail
	}
	inFile := way == wholeMail && pc.parent != nil && pc.parent.part.Kind == mime.Leaf // the parser opens no mail there
	if pc.mime != nil && !inFile && way != noMail && way != mboxMail && way != base64Mail && way != emlxMail {
		if way == wholeMail {
			return noMail
		}
		way = noMail // the parser reads into these, but not into mail of other kinds
	}
	switch {
	case way == mboxMail || way == noMail && pc.file() && isSeparator(head):
		return mboxMail
	case (way == noMail || way == tnefMail) && pc.file() && looksLikeMail(head):
		return guessed
	case way == noMail && office && !pc.binary():
		return laterMail
	}
	return way
}

// file reports whether people save the piece and open it. Text and reports without a name are shown
// instead.
func (pc *piece) file() bool {
	return pc.mime == nil || len(pc.part.Names) > 0 || !slices.ContainsFunc(pc.part.Declared, func(t string) bool {
		return strings.HasPrefix(t, "text/") || strings.HasPrefix(t, "message/")
	})
}

// binary reports whether the piece is a binary document. Programs check for these before mail.
func (pc *piece) binary() bool {
	for _, t := range pc.part.Types {
		if t.Family() == unpack.TypeDoc.Family() && t != unpack.TypeRTF && t != unpack.TypeWord || t == unpack.TypeZip {
			return true
		}
	}
	return false
}

// looksLikeMail reports whether a file with this head begins with header fields, of which one is of
// MIME or may still follow after the head. Word opens such a file as a message, whatever its name.
func looksLikeMail(head []byte) bool {
	b := bytes.TrimLeft(bytes.TrimPrefix(head, []byte("\uFEFF")), " \t\r\n")
	if bytes.HasPrefix(b, []byte("From ")) {
		_, b, _ = bytes.Cut(b, []byte("\n"))
	}
	fields := 0
	for len(b) > 0 {
		line, rest, ended := bytes.Cut(b, []byte("\n"))
		switch name := fieldName(line); {
		case len(name) > 0:
			if isMIMEField(name) {
				return true
			}
			fields++
		case fields > 0 && len(line) > 0 && (line[0] == ' ' || line[0] == '\t'):
		case !ended: // the head is cut here
		default:
			return false
		}
		b = rest
	}
	return fields > 0 && len(head) >= unpack.HeadSize
}

// isMIMEField reports whether a field with this name describes the content.
func isMIMEField(name []byte) bool {
	return slices.ContainsFunc([]string{"MIME-Version", "Content-Type", "Content-Transfer-Encoding"}, func(s string) bool {
		return len(name) == len(s) && bytes.EqualFold(name, []byte(s))
	})
}

// fieldName returns the name of the header field at the start of line, or an empty one.
func fieldName(line []byte) []byte {
	const most = 76
	n := bytes.IndexByte(line[:min(len(line), most)], ':')
	for i := range max(n, 0) {
		if c := line[i]; c <= ' ' || c >= 0x7f {
			return nil
		}
	}
	return line[:max(n, 0)]
}

// openMail returns a Reader for the piece as mail; n is the message's number in a file of several,
// or 0. It returns nil if files contain too many messages or parts.
func (pc *piece) openMail(way mailWay, n int) unpack.Reader {
	b := pc.body
	switch way {
	case mboxMail:
		return &mbox{open: func(n int) unpack.Reader { return pc.openMail(wholeMail, n) }}
	case laterMail:
		return pc.openLater("MIME-Version:")
	}
	b.mails++
	if b.mails > maxMails || b.mailParts >= maxMailParts {
		b.exceeded(unpack.RuleEntries, "mail", pc.part.Path)
		return nil
	}
	m := &mail{body: b}
	m.parser.Limits, m.parser.Hold = b.parser.Limits, b.parser.Hold
	m.parser.Limits.Parts = min(cmp.Or(m.parser.Limits.Parts, mime.DefaultParts), maxMailParts-b.mailParts)
	m.parser.Limits.Work = max(cmp.Or(m.parser.Limits.Work, mime.DefaultWork)-b.mailWork, 1)
	header, bare := mailHeaders[way]
	if way == emlxMail {
		header = "X-Size: " // turns the line with the size into a field
	}
	m.parser.Reset(&mailEntities{entities: (*entities)(b), member: pc, n: n, bare: bare, file: way == base64Mail, guessed: way == guessed})
	m.parser.Write([]byte(header))
	return m
}

// A mail is a file that is read as a message.
type mail struct {
	parser mime.Parser
	body   *body
}

func (m *mail) Write(p []byte) { m.parser.Write(p) }

// Close ends the message. If its end is missing, the open parts are dropped.
func (m *mail) Close(complete bool) {
	if complete {
		m.body.mailWork += m.parser.Work()
		m.parser.Close()
	}
	m.parser.Reset(nil)
}

// mailEntities receives the entities of a message in a file, and puts them below the file.
type mailEntities struct {
	*entities
	member  *piece
	n       int  // number of the message in the file
	bare    bool // the message and its part come from mailHeaders: only the parts below are real
	file    bool // the part itself is real as well: nobody has seen it yet
	entered bool // that part has begun
	guessed bool // the file may not be a message
}

func (e *mailEntities) Open(p *mime.Part) {
	e.body().mailParts++
	switch {
	case p.Parent == nil:
		p.Path = e.member.part.Path + "/" + strconv.Itoa(e.n) // parts below derive theirs from it
		if !e.bare {
			e.open(p, e.member)
		}
	case e.bare && !e.entered:
		e.entered = true
		if e.file {
			e.open(p, e.member)
		} else {
			p.Names = e.member.part.Names // a signed file is named after them
		}
	default:
		e.open(p, cmp.Or(e.body().entity(p.Parent), e.member))
	}
}

func (e *mailEntities) body() *body { return (*body)(e.entities) }

// Defect passes on a defect, unless the file was only guessed to be mail and the defect suggests
// that it is not. RuleFrom is never reported: web pages saved as MIME have no author. Nor is RuleLine,
// as no server changes the lines in a file. A log can have hundreds of lines that look like fields.
func (e *mailEntities) Defect(p *mime.Part, d mime.Defect) {
	if d.Rule != mime.RuleFrom && d.Rule != mime.RuleLine && (!e.guessed || d.Class == mime.Exhausted && d.Rule != mime.RuleLost) {
		e.entities.Defect(p, d)
	}
}

// A laterReader looks for a message in a file of another kind.
// QUIRK: Word opens a file as a message from the field MIME-Version on, whatever comes before it,
// such as a PDF.
type laterReader struct {
	piece *piece
	mark  []byte // the message begins with it, in upper or lower case; it has a hyphen
	found bool
	mail  unpack.Reader // the message that was found; nil: none, or too many
	tail  []byte        // the last octets, as mark may begin there
}

func (pc *piece) openLater(mark string) unpack.Reader {
	return &laterReader{piece: pc, mark: []byte(mark), tail: []byte("\n")}
}

func (l *laterReader) Write(p []byte) {
	if !l.found {
		l.tail = append(l.tail, p...)
		at := findLater(l.tail, l.mark)
		if at < 0 {
			l.tail = l.tail[:copy(l.tail, l.tail[max(0, len(l.tail)-len(l.mark)+1):])]
			return
		}
		p, l.tail, l.found = bytes.TrimPrefix(l.tail[at:], []byte("\n")), nil, true
		if l.piece.enter() {
			l.mail = l.piece.openMail(guessed, 0)
		}
	}
	if l.mail != nil {
		l.mail.Write(p)
	}
}

func (l *laterReader) Close(complete bool) {
	if l.mail != nil {
		l.mail.Close(complete)
	}
}

// findLater returns the index of the first mark in b, or -1.
func findLater(b, mark []byte) int {
	hyphen := bytes.IndexByte(mark, '-')
	for from := 0; ; {
		i := bytes.IndexByte(b[from:], '-')
		if i < 0 {
			return -1
		}
		from += i + 1
		at := from - 1 - hyphen
		if at >= 0 && at+len(mark) <= len(b) && bytes.EqualFold(b[at:at+len(mark)], mark) {
			return at
		}
	}
}
