package stream

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"regexp"
	"strings"
	"unicode/utf8"

	"sluice/mail/wire"
	"sluice/stream/mime"
)

// charsetReach is how far below the header the charset of the first part is sought: 4 KiB.
const charsetReach = 4 << 10

var charsetParameter = regexp.MustCompile(`(?im)^content-type:(?:.|\n[ \t])*?\bcharset\s*=\s*["']?([\w.:-]+)`)

// readShown returns a field as people are shown it. block is the headerBlock.
//
// QUIRK: old programs write it unencoded, in the charset of the text.
func (m *message) readShown(block []byte, name string) string {
	values := mime.RawValues(block, name)
	if len(values) == 0 {
		return ""
	}
	value := values[0]
	if !utf8.Valid(value) {
		value = decodeLikeText(value, m.window.prefix(len(block)+charsetReach))
	}
	return wire.OneLine(strings.TrimSpace(string(mime.AppendWords(nil, value))), maxLabel)
}

// decodeLikeText decodes value by the first charset that a message names, unless that is one of Unicode.
func decodeLikeText(value, message []byte) []byte {
	m := charsetParameter.FindSubmatch(message)
	if m == nil || m[1][0]|0x20 == 'u' { // utf-8, ucs-2, unicode; nor does us-ascii help
		return value
	}
	return mime.AppendWords(nil, fmt.Appendf(nil, "=?%s?B?%s?=", m[1], base64.StdEncoding.EncodeToString(value)))
}

// subjectIn returns the text of the first Subject in a header block, without leading blanks, and
// its offset, which is -1 if there is none.
func subjectIn(block []byte) (at int, value []byte) {
	for at, field := range mime.Fields(block) {
		name, value := mime.SplitField(field)
		if bytes.EqualFold(name, []byte("Subject")) {
			text := bytes.TrimLeft(value, " \t")
			return at + len(field) - len(text), text
		}
		if mime.IsEmptyLine(field) {
			break
		}
	}
	return -1, nil
}
