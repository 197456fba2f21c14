package filter

import (
	"bytes"
	"regexp"

	"sluice/internal/byteset"
	"sluice/mail/unpack"
	"sluice/stream/mime"
)

// Some programs do not read a header to its end if it has more than 500 fields (clamd stops at
// 1,024), or more than 64 KiB.
const (
	manyFields = 500
	longHeader = 64 << 10
)

// ofMeaning are the rules about what content means or does. All other rules are about how content
// is put together: their findings make a part odd.
var ofMeaning = map[string]bool{
	mime.RuleCharset: true, mime.RuleWord: true, mime.RuleFrom: true, mime.RuleEncrypted: true,

	unpack.RuleKind: true, unpack.RuleMacro: true, unpack.RuleAutoRun: true, unpack.RuleMacroCalls: true,
	unpack.RuleExternal: true, unpack.RuleDDE: true, unpack.RuleObject: true, unpack.RuleShortcut: true,
	unpack.RulePDFScript: true, unpack.RulePDFLaunch: true, unpack.RulePDFFile: true,
	unpack.RulePDFAction: true, unpack.RulePDFForm: true, "office.event": true, "pdf.link": true,
}

// odd marks the open part of an entity as odd, or the message if the entity has none. The message
// has no part yet while its header is read: then oddHead is set.
func (b *body) odd(p *mime.Part) {
	pc := b.entity(p)
	switch {
	case pc != nil:
		pc.part.Odd = true
	case len(b.pieces) > 0:
		b.pieces[0].part.Odd = true
	default:
		b.oddHead = true
	}
}

// commonMultipart matches a multipart's type in the usual form: each parameter is name="value", with
// one semicolon and some blanks before it.
var commonMultipart = regexp.MustCompile(`^(?i:multipart/)(?:[^;]*|(?:[^;]*[^; \t])?` +
	`(?:;[ \t\r\n]*[A-Za-z-]+=(?:"[^"\\\r\n]+"|[^; \t\r\n"\\()%]+)[ \t\r\n]*)*(?:;[ \t\r\n]*)?)$`)

// common reports whether all parsers read a field alike. Only a field that defines structure can
// fail: its value must begin on its first line, and that of a multipart match commonMultipart.
func common(f mime.Field) bool {
	if !bytes.EqualFold(f.Name, []byte("Content-Type")) && !bytes.EqualFold(f.Name, []byte("Content-Transfer-Encoding")) {
		return true
	}
	value := bytes.TrimLeft(f.Value, " \t")
	if len(value) == 0 || value[0] == '\r' || value[0] == '\n' {
		return false
	}
	const multipart = "multipart/"
	return len(value) < len(multipart) || !bytes.EqualFold(value[:len(multipart)], []byte(multipart)) ||
		hasOnlyBoundary(value[len(multipart):]) || commonMultipart.Match(value)
}

var (
	notLetter   = byteset.Where(func(c byte) bool { return c|0x20 < 'a' || c|0x20 > 'z' })
	quotedStops = byteset.Of("\"\\\r\n")
	tokenStops  = byteset.Of("; \t\r\n\"\\()%")
)

// hasOnlyBoundary reports whether b is a subtype and a boundary, which spares most multiparts the
// regular expression.
func hasOnlyBoundary(b []byte) bool {
	b, separated := bytes.CutPrefix(b[notLetter.Find(b):], []byte(";"))
	b, named := bytes.CutPrefix(bytes.TrimLeft(b, " \t\r\n"), []byte("boundary="))
	if !separated || !named || len(b) == 0 {
		return false
	}
	if len(b) > 2 && b[0] == '"' && b[len(b)-1] == '"' {
		return quotedStops.Find(b[1:]) == len(b)-2
	}
	return tokenStops.Find(b) == len(b)
}
