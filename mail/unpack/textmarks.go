package unpack

import (
	"bytes"
	"strings"

	"golang.org/x/text/encoding/unicode"
)

// text finds formats that are text. Their marks may follow blanks, and a byte
// order mark of UTF-8 or UTF-16.
func (f *found) text(head []byte) {
	if at(head, 0, "\xFF\xFE") || at(head, 0, "\xFE\xFF") {
		head, _ = unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewDecoder().Bytes(head[:min(len(head), 2*markRange)])
	}
	b := bytes.TrimPrefix(head, []byte("\xEF\xBB\xBF"))
	for len(b) > 0 && b[0] <= ' ' {
		b = b[1:]
	}
	if len(b) < 4 {
		return
	}
	switch b[0] {
	case '<':
		f.markup(b)
	case '{':
		if at(b, 0, `{\rt`) { // Word does not check more
			f.add(TypeRTF)
		}
	case '-':
		if at(b, 0, pgpMark) {
			f.add(TypePGP)
		}
	case '[', '#', ';':
		section := b[:min(len(b), markRange)]
		if bytes.Contains(section, []byte("[InternetShortcut")) || bytes.Contains(section, []byte("[Desktop Entry]")) {
			f.add(TypeURL)
		}
	case 'R', 'W':
		if at(b, 0, "REGEDIT4") || at(b, 0, "Windows Registry Editor") {
			f.add(TypeReg)
		}
	case 'B', 'b':
		switch {
		case hasFold(b, "begin:vcard"):
			f.add(TypeVCF)
		case hasFold(b, "begin:vcalendar"):
			f.add(TypeICS)
		}
	}
}

// htmlTags are the elements by which HTML without a declaration is recognised
// (WHATWG MIME Sniffing section 7.1, and those with which mail programs begin).
var htmlTags = strings.Fields(`html head script iframe h1 div font table a style title b body br p meta base span img
	center form link object embed`)

// markup finds HTML and kinds of XML.
func (f *found) markup(b []byte) {
	b = b[:min(len(b), HeadSize)]
	xml := false
	for {
		switch {
		case at(b, 0, "<!--"):
			b = after(b[4:], "-->")
		case hasFold(b, "<?xml"):
			xml = true
			b = after(b, "?>")
		case xml && at(b, 0, "<?"):
			if at(b, 0, "<?mso-application") && bytes.Contains(b[:min(len(b), 128)], []byte("Word")) {
				f.add(TypeWord)
			}
			b = after(b, "?>")
		case xml && hasFold(b, "<!doctype") && !hasFold(b, "<!doctype html"):
			b = after(b, ">")
		default:
			f.element(b, xml)
			return
		}
	}
}

// after returns what follows the first s in b, without leading blanks, or nil.
func after(b []byte, s string) []byte {
	_, b, _ = bytes.Cut(b, []byte(s))
	return bytes.TrimLeft(b, " \t\r\n\f\x00")
}

// element finds the type by the first element.
func (f *found) element(b []byte, xml bool) {
	has := func(s string) bool { return bytes.Contains(b, []byte(s)) }
	switch tag := string(elementName(b)); {
	case hasFold(b, "<svg"), hasFold(b, "<!doctype svg"):
		f.add(TypeSVG)
	case at(b, 0, "<pkg:package"), at(b, 0, "<w:wordDocument"),
		tag == "document" && has("opendocument"): // as one file (OpenDocument 1.2 part 1 section 3.1.2)
		f.add(TypeWord)
	case tag == "Relationships" && (has("package/2006/relationships") || has("purl.oclc.org/ooxml/package/relationships")):
		f.add(TypeRels)
	case at(b, 0, "<?php"):
		f.add(TypeScript)
	case tag == "plist", tag == "xdp":
		f.add(TypePart)
	case isHTML(b):
		f.add(TypeHTML)
	case isPart(b), xml && bytes.IndexByte(b, '>') < 0: // the first element is cut off: it may be a part
		f.add(TypePart)
	case xml && f.n == 0:
		f.add(TypeXML)
	}
}

// elementName returns the name of the element that b begins with, without a
// prefix.
func elementName(b []byte) []byte {
	i := 1
	for i < len(b) && b[i] > ' ' && b[i] != '>' && b[i] != '/' && i < 64 {
		i++
	}
	name := b[min(1, len(b)):min(i, len(b))]
	return name[bytes.IndexByte(name, ':')+1:]
}

// isHTML reports whether b begins with an element of HTML.
func isHTML(b []byte) bool {
	if len(b) < 2 || b[0] != '<' {
		return false
	}
	for _, tag := range htmlTags {
		if hasFold(b[1:], tag) {
			rest := b[1+len(tag):]
			if len(rest) == 0 || rest[0] <= ' ' || rest[0] == '>' || rest[0] == '/' {
				return true
			}
		}
	}
	return hasFold(b, "<!doctype html")
}

// hasFold reports whether b begins with s, which is ASCII in lower case.
func hasFold(b []byte, s string) bool {
	return len(b) >= len(s) && strings.EqualFold(string(b[:len(s)]), s)
}
