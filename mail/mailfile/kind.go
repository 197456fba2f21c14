package mailfile

import (
	"bytes"
	"slices"
)

// Files that may have mail, in a form that cannot be read.
const (
	aPST       NotMessage = "an Outlook data file (.pst or .ost)"
	aDBX       NotMessage = "a folder of Outlook Express (.dbx)"
	aDbox      NotMessage = "a file of Dovecot’s mdbox or sdbox"
	aMailCrypt NotMessage = "a file encrypted by Dovecot (mail_crypt)"
	anLZ4      NotMessage = "a file compressed with LZ4"
	anXZ       NotMessage = "a file compressed with xz"
	a7z        NotMessage = "a 7z archive"
	aRAR       NotMessage = "a RAR archive"
	anAge      NotMessage = "a file encrypted with age"
	anOpenPGP  NotMessage = "an OpenPGP file"
)

// magics has the beginnings of files that people take for messages, or that lie beside them.
var magics = []struct {
	prefix string
	what   NotMessage
}{
	{"%PDF-", "a PDF"},
	{"!BDN", aPST},
	{"2 M1e C", aDbox},
	{"CRYPTED\x03\x07", aMailCrypt},
	{"\xcf\xad\x12\xfe", aDBX},
	{"\x78\x9f\x3e\x22", "an attachment of Outlook (winmail.dat)"},
	{"// <!-- <mdb:mork", "an index of Thunderbird (.msf)"},
	{"SQLite format 3", "a database"},
	{"\x89PNG", "a picture"},
	{"\xff\xd8\xff", "a picture"},
	{"GIF87a", "a picture"},
	{"GIF89a", "a picture"},
	{"7z\xbc\xaf", a7z},
	{"Rar!\x1a", aRAR},
	{"\x04\x22\x4d\x18", anLZ4},
	{"Dovecot-LZ4", anLZ4},
	{"age-encryption.org/", anAge},
	{"-----BEGIN PGP", anOpenPGP},
	{`{\rtf`, "an RTF document"},
	{"<!doctype html", "a web page"},
	{"<html", "a web page"},
	{"<?xml", "an XML file"},
	{"BEGIN:VCALENDAR", "a calendar"},
	{"BEGIN:VCARD", "a contact"},
}

// nameByMagic returns what a file is that begins with head, or "".
func nameByMagic(head []byte) NotMessage {
	for _, m := range magics {
		if len(head) >= len(m.prefix) && equalASCII(head[:len(m.prefix)], m.prefix) {
			return m.what
		}
	}
	return ""
}

// equalASCII ignores the case of ASCII letters. bytes.EqualFold would take all invalid UTF-8 for the same.
func equalASCII(b []byte, s string) bool {
	if len(b) != len(s) {
		return false
	}
	for i, c := range b {
		if lower := c | 0x20; c != s[i] && (lower < 'a' || lower > 'z' || lower != s[i]|0x20) {
			return false
		}
	}
	return true
}

// checkText returns nil if head is the beginning of a message, else what it is. Broken headers pass, as
// spam has them: it takes one field of mail in a header, or two in the first lines if other text comes first.
func checkText(head []byte) error {
	if len(head) == 0 {
		return NotMessage("empty")
	}
	if what := nameByMagic(head); what != "" {
		return what
	}
	const strayLines = 30 // of a script's output or a title
	header := fieldName(head) != nil
	var first []byte
	n := 0
	for line := range bytes.Lines(head) {
		n++
		header = header && !isBlank(line)
		if !header && (n > strayLines || first == nil && bytes.IndexByte(line, 0) >= 0) {
			break
		}
		if name := fieldName(line); isMailField(name) {
			if header || first != nil && !bytes.EqualFold(first, name) {
				return nil
			}
			first = name
		}
	}
	switch {
	case header && len(head) >= readBuffer/2:
		return nil // a header that is padded to hide its fields
	case bytes.IndexByte(head, 0) >= 0:
		return NotMessage("binary data")
	}
	return NotMessage("text without a mail header")
}

func isBlank(line []byte) bool { return len(bytes.TrimLeft(line, "\r\n")) == 0 }

// fieldName returns the name of the field with which b begins, or nil. Blanks may precede the colon (RFC 5322 section 4.5).
func fieldName(b []byte) []byte {
	n := 0
	for n < len(b) && b[n] > ' ' && b[n] <= '~' && b[n] != ':' {
		n++
	}
	if rest := bytes.TrimLeft(b[n:], " \t"); n == 0 || len(rest) == 0 || rest[0] != ':' {
		return nil
	}
	return b[:n]
}

var (
	mailFields = []string{"from", "to", "cc", "bcc", "subject", "date", "received", "return-path", "delivered-to", "envelope-to", "message-id",
		"mime-version", "sender", "reply-to", "in-reply-to", "references", "dkim-signature", "authentication-results", "received-spf"}
	mailPrefixes = []string{"content-", "x-", "arc-", "resent-", "list-"}
)

// isMailField tells the fields of mail from other lines with a colon, such as those of YAML.
func isMailField(name []byte) bool {
	return slices.ContainsFunc(mailFields, func(f string) bool { return equalASCII(name, f) }) ||
		slices.ContainsFunc(mailPrefixes, func(p string) bool { return len(name) > len(p) && equalASCII(name[:len(p)], p) })
}
