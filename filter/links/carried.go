package links

import (
	"bytes"
	"strconv"

	"sluice/filter"
	"sluice/internal/escaping"
	"sluice/mail/unpack"
)

// A page that people open as a file may contain a program or an archive outside the strings of its
// scripts: as base64 or hexadecimal in text, comments and attributes, or as a list of numbers. Only
// such pages are searched, as mail programs run no scripts.

// carries reports whether a part is a page that people open as a file.
func carries(p *filter.Part) bool {
	return p.HTML && (len(p.Names) > 0 || p.MIME == nil || p.MIME.Attached)
}

// carried submits the programs and archives in b, the markup of a page. Other data is left out,
// since any long word could be base64.
func (p *page) carried(b []byte) {
	submit := func(data []byte) {
		if restricted(unpack.Detect(data[:min(len(data), unpack.HeadSize)])) {
			p.s.hand(p.place(nil), "", data)
		}
	}
	notCode := func(r rune) bool {
		return r >= 0x80 || escaping.Sextet[r] == 0 && r != '\n' && r != '\r' && r != '\t'
	}
	for code := range bytes.FieldsFuncSeq(b, notCode) {
		code = bytes.TrimLeft(code, "-_\r\n\t") // a comment begins with dashes
		if len(code) >= literalSize {
			submit(decodeLiteral(bytes.Join(bytes.Fields(code), nil)))
		}
	}
	for list := range octetLists(b) {
		if len(list) >= literalSize {
			submit(bytes.Clone(list))
		}
	}
}

// octetLists yields the octets of each list of numbers in b, such as "77, 90, 144". A list is valid
// only until the next one is yielded.
func octetLists(b []byte) func(yield func([]byte) bool) {
	return func(yield func([]byte) bool) {
		var list []byte
		for word := range bytes.FieldsFuncSeq(b, func(r rune) bool { return r < 0x80 && stops[r] != goesOn }) {
			if n, ok := octet(word); ok {
				list = append(list, n)
			} else if len(list) > 0 {
				if !yield(list) {
					return
				}
				list = list[:0]
			}
		}
		yield(list)
	}
}

// octet returns the octet for a decimal or hexadecimal number from -255 to 255, or false.
func octet(word []byte) (byte, bool) {
	digits, base := word, 10
	if hasPrefixFold(word, "0x") {
		digits, base = word[2:], 16
	}
	if len(word) > len("-128") || len(digits) == 0 || escaping.HexDigit[digits[len(digits)-1]] == 0 {
		return 0, false // most words, quickly
	}
	n, err := strconv.ParseInt(string(digits), base, 16)
	return byte(n), err == nil && -256 < n && n < 256
}
