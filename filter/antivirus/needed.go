package antivirus

import (
	"bytes"
	"strings"

	"sluice/filter"
	"sluice/mail/unpack"
	"sluice/stream/mime"
)

// Limits up to which clamd finds parts by itself in a whole message, as observed with clamd 1.4,
// with margins. Parts beyond them are needed: the engine also gets them separately.
const (
	// reachDepth is how deep in the message a part may be: inside 8 others, half of clamd's
	// MaxRecursion (17).
	reachDepth = 8
	// How much of a mail clamd certainly scans: 500 parts, of its 1,024; 5,000 parts and members of
	// containers, half of its MaxFiles; and 100 MiB of them, a quarter of its MaxScanSize (400 MB).
	reachParts  = 500
	reachFiles  = 5000
	reachOctets = 100 << 20
	// reachLine is the longest line of text, in octets: clamd cuts at 1,000.
	reachLine = 990
	// longWord is the longest first word of a text, in octets: 40. People do not write longer ones;
	// such content is probably encoded, or a script.
	longWord = 40
)

// reachTypes are the containers that clamd opens reliably unless something about them is unusual.
// Tar is missing: of two tar archives in a row clamd opens only one, although that is usual.
var reachTypes = map[unpack.Type]bool{
	unpack.TypeZip: true, unpack.TypeJar: true, unpack.TypeAPK: true, unpack.TypeEPUB: true,
	unpack.TypeDocx: true, unpack.TypeXlsx: true, unpack.TypePptx: true, unpack.TypeOOXML: true, unpack.TypeODF: true,
	unpack.TypeGzip: true,
}

// needed reports whether an engine needs the content of p on its own, because it may miss it in the
// message or in the container around p. The result can still change from false to true before the
// container or the message ends.
func needed(p *filter.Part) bool {
	switch {
	case p.Doubtful, p.Odd, p.Made, p.Rare, p.Kind != mime.Leaf, p.Parent == nil, p.Depth > reachDepth:
		return true
	case p.MIME == nil:
		c := p.Parent
		return c.Odd || len(c.Types) != 1 || !reachTypes[c.Types[0]]
	}
	for up := p.Parent; up != nil; up = up.Parent {
		if up.Odd || up.Doubtful || up.Kind == mime.Leaf {
			return true
		}
	}
	switch {
	case len(p.Declared) > 1, strings.HasPrefix(p.MIME.Type, "message/"):
		return true // reports, and parts whose type is ambiguous
	case p.MIME.Encoding == "base64":
		return false
	}
	// In any other encoding clamd changes line ends.
	return !shown(p)
}

// shown reports whether p is text that mail programs display, not a file. In such text it does not
// matter if the engine sees other line ends.
func shown(p *filter.Part) bool {
	if p.MIME == nil || p.MIME.Attached || len(p.Names) > 0 ||
		p.MIME.Encoding != "" && p.MIME.Encoding != "quoted-printable" {
		return false
	}
	for _, t := range p.Types {
		if t != unpack.TypeHTML && t != unpack.TypeText {
			return false
		}
	}
	return p.MIME.Type == "text/plain" || p.MIME.Type == "text/html"
}

// A textLook finds text that clamd mistakes for something else.
type textLook struct {
	odd   bool
	lines bool // the text is not encoded, so the length of its lines matters
	line  int  // octets since the last line end
}

// begin checks the first line: clamd may mistake it for a header field.
func (t *textLook) begin(head []byte) {
	head = bytes.TrimLeft(head, " \t\r\n")
	word := head
	if i := bytes.IndexAny(head, " \t\r\n"); i >= 0 {
		word = head[:i]
	}
	if len(word) > longWord && word[0] != '<' { // a page may begin with many tags
		t.odd = true
		return
	}
	line, _, _ := bytes.Cut(head, []byte("\n"))
	name, _, ok := bytes.Cut(line, []byte(":"))
	t.odd = ok && len(name) > 0 && !bytes.ContainsAny(name, " \t")
}

// write checks for lines longer than reachLine.
func (t *textLook) write(p []byte) {
	for t.lines && !t.odd && len(p) > 0 {
		n := min(len(p), reachLine+1-t.line)
		if i := bytes.LastIndexByte(p[:n], '\n'); i >= 0 {
			p, t.line = p[i+1:], 0
			continue
		}
		t.line += n
		t.odd = t.line > reachLine
		p = p[n:]
	}
}
