package unpack

import (
	"bufio"
	"bytes"
	"errors"
	"html"
	"io"
	"slices"
	"strings"
)

// Each XML part of an Office document (ECMA-376) is read on its own, so that the
// reader of the zip need not know what the zip contains. Only relationships, fields,
// links, objects, and files in base64 matter. Other XML can have these, too.

const (
	// xmlTag is the size up to which a tag is read: 64 KiB. Office writes at
	// most 32 KiB, which is its longest address with everything escaped.
	xmlTag = 64 << 10
	// xmlField is the size up to which a field's instruction is kept: 16 KiB.
	xmlField = 16 << 10
)

// An xmlPart is a part being read.
type xmlPart struct {
	out     *emitter
	r       *bufio.Reader
	tag     []byte
	field   []byte // instruction of the current field
	inField bool   // the text being read is part of field
	name    string // name of the current part in a flat document
	plist   bool   // it is a property list of Apple, which may be a web archive
	xdp     bool   // it is a form of Adobe (XML Data Package), which has its PDF in base64
}

// readPart reads a part of an Office document.
func readPart(out *emitter, r *bufio.Reader) {
	p := &xmlPart{out: out, r: asUTF8(r)}
	for p.text() && p.markup() {
	}
	p.endField()
}

// text reads text up to the next tag. It returns false if no tag follows.
func (p *xmlPart) text() bool {
	for {
		b, err := p.r.ReadSlice('<')
		p.fieldText(b, "<")
		if err != bufio.ErrBufferFull {
			return err == nil
		}
	}
}

// fieldText adds b, without its suffix end, to the field's instruction if b is in a field.
func (p *xmlPart) fieldText(b []byte, end string) {
	if p.inField && len(p.field) < xmlField {
		p.field = append(p.field, bytes.TrimSuffix(b, []byte(end))...)
	}
}

// markup reads the tag, comment or CDATA after a '<', and inspects it if it is
// a tag. It returns false if the part has ended or nothing more may be emitted.
func (p *xmlPart) markup() bool {
	head, _ := p.r.Peek(8)
	switch {
	case bytes.HasPrefix(head, []byte("!--")):
		return p.past("-->")
	case bytes.HasPrefix(head, []byte("![CDATA[")):
		_, _ = p.r.Discard(len("![CDATA["))
		return p.past("]]>")
	}
	p.tag = append(p.tag[:0], '<')
	quote := byte(0)
	for {
		b, err := p.r.ReadSlice('>')
		for _, c := range b {
			switch {
			case quote == 0 && (c == '"' || c == '\''):
				quote = c
			case c == quote:
				quote = 0
			}
		}
		if len(p.tag) < xmlTag {
			p.tag = append(p.tag, b...)
		}
		if err == nil && quote == 0 {
			break
		}
		if err != nil && err != bufio.ErrBufferFull {
			return false
		}
	}
	if len(p.tag) >= xmlTag { // its end is missing
		if string(elementName(p.tag)) == "Relationship" {
			p.out.unread("tag")
		} else {
			p.out.broken("tag")
		}
	}
	return p.element(bytes.TrimSuffix(p.tag, []byte(">")))
}

// past reads up to and including a mark, and adds CDATA to a field's
// instruction. It returns false if there is no mark.
func (p *xmlPart) past(mark string) bool {
	for last := ""; ; {
		b, err := p.r.ReadSlice('>')
		if mark == "]]>" {
			p.fieldText(b, mark)
		}
		last += string(b[max(0, len(b)-len(mark)):])
		last = last[max(0, len(last)-len(mark)):]
		if err == nil && last == mark {
			return true
		}
		if err != nil && err != bufio.ErrBufferFull {
			return false
		}
	}
}

// element inspects a tag by its name without prefix. Its result is that of markup.
func (p *xmlPart) element(tag []byte) bool {
	if len(tag) > 1 && tag[1] == '/' {
		p.inField = false
		return true
	}
	open := tag[len(tag)-1] != '/' // content follows
	switch string(elementName(tag)) {
	case "Relationship":
		p.relationship(tag)
	case "instrText":
		p.inField = open
	case "fldChar":
		if len(xmlAttr(tag, "fldCharType")) > 0 {
			p.endField()
		}
	case "fldSimple":
		p.endField()
		p.field = append(p.field, xmlAttr(tag, "instr")...)
		p.endField()
	case "ddeLink":
		p.out.note(RuleDDE, Middle, "")
	case "OLEObject", "oleObject", "oleObj", "embeddedObject":
		class := strings.ToLower(string(xmlAttr(tag, "ProgID")) + string(xmlAttr(tag, "progId")))
		switch {
		case strings.HasPrefix(class, "package"):
			p.out.note(RuleObject, Middle, "package")
		case strings.HasPrefix(class, "equation.2"), strings.HasPrefix(class, "equation.3"):
			p.out.note(RuleObject, Middle, "equation")
		}
	case "encryption-data": // in the list of parts of OpenDocument
		p.out.note(RuleEncryptedDoc, Middle, "odf")
	case "Override", "Default": // in the list of all parts
		if bytes.Contains(bytes.ToLower(xmlAttr(tag, "ContentType")), []byte("macrosheet")) {
			p.out.note(RuleMacro, Middle, "excel4")
		}
	case "ocx": // each has such a part; the element "control" also stands for the buttons of forms
		p.out.note(RuleObject, Middle, "activex")
	case "macrosheet":
		p.out.note(RuleMacro, Middle, "excel4")
	case "definedName":
		if runsAlone(xmlAttr(tag, "name")) {
			p.out.note(RuleAutoRun, Middle, "excel4")
		}
	case "part":
		p.name = strings.TrimPrefix(string(xmlAttr(tag, "name")), "/")
	case "plist":
		p.plist = true
	case "data":
		return !p.plist || !open || p.binary(tag)
	case "xdp":
		p.xdp = true
	case "chunk":
		return !p.xdp || !open || p.binary(tag)
	case "library-embedded": // of flat OpenDocument
		p.out.note(RuleMacro, Middle, "basic")
	case "binaryData", "binData", "binary-data": // the last is of flat OpenDocument, too
		return !open || p.binary(tag)
	}
	return true
}

// relations has the types of relationships that good documents also use for
// targets outside the file, by the last part of the type.
var relations = map[string]struct {
	detail string
	class  Class
}{
	"image": {"image", Low}, "audio": {"media", Low}, "video": {"media", Low}, "media": {"media", Low},
	"externallinkpath": {"workbook", Low}, "externallink": {"workbook", Low}, "xlexternallinkpath/xlpathmissing": {"workbook", Low},
	"attachedtemplate": {"template", Middle}, "oleobject": {"object", Middle}, "frame": {"frame", Middle},
	"subdocument": {"document", Middle},
}

// relationship notes a relationship to something outside the document. For a
// hyperlink, which the reader has to click, it only emits the address.
func (p *xmlPart) relationship(tag []byte) {
	if !strings.EqualFold(strings.TrimSpace(string(xmlAttr(tag, "TargetMode"))), "External") {
		return
	}
	target := bytes.TrimSpace(xmlAttr(tag, "Target"))
	kind := strings.ToLower(string(xmlAttr(tag, "Type")))
	kind = kind[strings.LastIndexByte(kind, '/')+1:]
	if kind == "hyperlink" {
		p.out.address(target)
		return
	}
	r, ok := relations[kind]
	if !ok {
		r.detail, r.class = "other", Middle
	}
	p.out.refers(target, r.class, r.detail)
}

// endField inspects the instruction of the current field and clears it.
func (p *xmlPart) endField() {
	judgeField(p.out, xmlUnescape(p.field))
	p.field = p.field[:0]
}

// binary emits a file in base64 that is the content of an element. Its result is that of markup.
func (p *xmlPart) binary(tag []byte) bool {
	m := Member{Size: -1}
	if name := xmlAttr(tag, "name"); len(name) > 0 {
		m.Names = []string{string(name)}
	} else if p.name != "" {
		m.Names = []string{p.name}
	}
	if !p.out.open(m) {
		return p.out.alive()
	}
	body := &untilTag{r: p.r}
	_, err := p.out.copy(fromBase64(body))
	p.out.close()
	return !errors.Is(err, errStop) && body.found
}

// An untilTag reads text up to the next tag. It leaves out comments,
// instructions and the delimiters of CDATA.
type untilTag struct {
	r     *bufio.Reader
	found bool
}

func (u *untilTag) Read(p []byte) (int, error) {
	for {
		if _, err := u.r.Peek(1); err != nil {
			return 0, err
		}
		b, _ := u.r.Peek(min(u.r.Buffered(), len(p)))
		n := bytes.IndexByte(b, '<')
		if n < 0 {
			n = len(b)
		}
		if n > 0 {
			return u.r.Read(p[:n])
		}
		u.found = !u.skip()
		if u.found {
			return 0, io.EOF
		}
	}
}

// skip skips a comment, an instruction or the beginning of CDATA. It returns false at a tag.
func (u *untilTag) skip() bool {
	const cdata = "<![CDATA["
	head, _ := u.r.Peek(len(cdata))
	switch {
	case string(head) == cdata:
		_, _ = u.r.Discard(len(cdata))
	case bytes.HasPrefix(head, []byte("<!--")):
		(&xmlPart{r: u.r}).past("-->")
	case bytes.HasPrefix(head, []byte("<?")):
		(&xmlPart{r: u.r}).past("?>")
	default:
		return false
	}
	return true
}

// xmlAttr returns the value of an attribute, whatever its prefix, unescaped; nil if there is none.
func xmlAttr(tag []byte, name string) []byte {
	for b := tag; ; {
		i := bytes.IndexByte(b, '=')
		if i < 0 {
			return nil
		}
		key := bytes.TrimRight(b[:i], " \t\r\n")
		key = key[bytes.LastIndexAny(key, " \t\r\n:\"'")+1:]
		b = bytes.TrimLeft(b[i+1:], " \t\r\n")
		if len(b) == 0 || b[0] != '"' && b[0] != '\'' {
			continue
		}
		end := bytes.IndexByte(b[1:], b[0])
		if end < 0 {
			return nil
		}
		if string(key) == name {
			return xmlUnescape(b[1 : 1+end])
		}
		b = b[end+2:]
	}
}

// xmlUnescape resolves XML references, such as &amp;, and also those of HTML, which does no harm.
func xmlUnescape(b []byte) []byte {
	if bytes.IndexByte(b, '&') < 0 {
		return b
	}
	return []byte(html.UnescapeString(string(b)))
}

// isPart reports whether b begins with an element of an Office document: its tag
// has a namespace of Office, or that of the list of parts in an OpenDocument.
func isPart(b []byte) bool {
	b, _, _ = bytes.Cut(b, []byte(">"))
	return slices.ContainsFunc([]string{
		"schemas.openxmlformats.org/", "purl.oclc.org/ooxml/", "schemas.microsoft.com/office/", "opendocument:xmlns:manifest",
	}, func(name string) bool { return bytes.Contains(b, []byte(name)) })
}
