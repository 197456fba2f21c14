// Package fieldtext reads From and Message-ID for lists and searches. It takes any text, and proves nothing.
package fieldtext

import (
	"fmt"
	"regexp"
	"strings"
	"unicode"
)

// SplitFrom splits a decoded From field into a name and an address. Either may be empty.
func SplitFrom(from string) (name, address string) {
	name = strings.TrimSpace(from)
	if open := strings.LastIndexByte(name, '<'); open >= 0 && strings.HasSuffix(name, ">") && strings.Contains(name[open:], "@") {
		name, address = name[:open], name[open+1:len(name)-1]
	} else if bare, comment, _ := strings.Cut(name, " ("); strings.Contains(bare, "@") && !strings.ContainsFunc(bare, unicode.IsSpace) {
		name, address = strings.TrimSuffix(comment, ")"), bare
	}
	return strings.Trim(strings.TrimSpace(name), `"`), address
}

// A MessageID is the value of that field, and so content of a message. fmt, slog and encoders print nothing of it (I6).
type MessageID string

// Format implements fmt.Formatter.
func (MessageID) Format(fmt.State, rune) {}

// MarshalText implements encoding.TextMarshaler.
func (MessageID) MarshalText() ([]byte, error) { return nil, nil }

// MaxMessageID is how much of a Message-ID field is read: 998 bytes, a line (RFC 5322 section 2.1.1).
const MaxMessageID = 998

// TrimMessageID returns the id in a field's value without brackets, comments around them, and white space.
//
// QUIRK: devices leave out the brackets, and Outlook folds inside an id.
func TrimMessageID(value string) string {
	value, _, _ = strings.Cut(value, ">")
	value = value[strings.LastIndexByte(value, '<')+1:]
	if strings.ContainsAny(value, " \t\r\n") {
		return strings.Join(strings.Fields(value), "")
	}
	return value
}

// pastedID matches a Message-ID with its label in a header, in Postfix's log or in Gmail's search, or else one word.
var pastedID = regexp.MustCompile(`(?i)^(?:(?:message[-_ ]?id|rfc822msgid) ?[:=]\s*(<[^>]+>.*|\S+)|[!-~]+|<\S+>)$`)

// ReadMessageID returns the Message-ID that a search text may be, or "". Without a label it may as well be an address or a word.
func ReadMessageID(text string) (id string, isLabelled bool) {
	m := pastedID.FindStringSubmatch(strings.Trim(strings.TrimSpace(text), `"`))
	switch {
	case m == nil || len(m[0]) > MaxMessageID:
		return "", false
	case m[1] != "":
		return TrimMessageID(m[1]), true
	}
	return TrimMessageID(m[0]), false
}
