package policy

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode"
	"unicode/utf8"

	"sluice/internal/lowercase"
)

// A Mailbox is an address as policy compares it. The zero Mailbox is the null sender, "<>". fmt,
// slog and encoders print a placeholder instead of a Mailbox (I6).
//
// Upper and lower case are equal, also in the local part: RFC 5321 section 2.4 leaves that to the
// receiving host, and every operator expects "bob@y.test" to match "Bob@y.test". No letter beyond ASCII
// in a local part equals one in ASCII. Domains compare as in Snapshot.Route.
type Mailbox struct {
	Local  string // without quotes and escapes
	Domain string // in upper or lower case, with A-labels or U-labels
}

const hiddenMailbox = "[address]"

// IsNull reports whether m is the null sender of notifications (RFC 5321 section 4.5.5).
func (m Mailbox) IsNull() bool { return m == Mailbox{} }

// MarshalText returns a placeholder, for slog and encoders.
func (m Mailbox) MarshalText() ([]byte, error) { return []byte(hiddenMailbox), nil }

// Format writes a placeholder, whatever the verb.
func (m Mailbox) Format(f fmt.State, _ rune) { io.WriteString(f, hiddenMailbox) }

// nullKey is the key of the null sender, as an operator writes it.
const nullKey = "<>"

// keySpace is room for the key of an address, in octets, on a caller's stack: RFC 5321
// section 4.5.3.1 allows 64 + 1 + 255. A longer key goes to the heap.
const keySpace = 321

// AppendTo appends m as policy compares it: "local@domain" in lower case, without quotes and
// with A-labels; "<>" for the null sender. Do not log it.
func (m Mailbox) AppendTo(b []byte) []byte {
	b, _ = m.appendKey(b)
	return b
}

// appendKey is AppendTo, and also returns where in the result the domain begins. A domain
// without a canonical form stays as it is, and so matches no setting.
func (m Mailbox) appendKey(b []byte) (key []byte, domain int) {
	if m.IsNull() {
		return append(b, nullKey...), len(b) + len(nullKey)
	}
	b = append(appendFolded(b, m.Local), '@')
	at := len(b)
	d := strings.TrimSuffix(m.Domain, ".")
	if !isASCII(d) {
		if c, err := canonical(d); err == nil {
			d = c
		}
		return append(b, d...), at
	}
	return appendLower(b, d), at
}

// AppendAddress appends m as an operator writes it, in the form of NormalEntry. Do not log it.
func (m Mailbox) AppendAddress(b []byte) []byte {
	b, _ = m.appendAddress(b)
	return b
}

// appendAddress is AppendAddress, and also returns where in the result the domain begins.
func (m Mailbox) appendAddress(b []byte) (address []byte, domain int) {
	start := len(b)
	b, at := m.appendKey(b)
	if m.IsNull() || at == start+1 || isPlain(b[start:at-1]) {
		return b, at
	}
	key := string(b[start:])
	local, rest := key[:at-1-start], key[at-1-start:]
	b = append(b[:start], '"')
	for i := range len(local) {
		if local[i] == '"' || local[i] == '\\' {
			b = append(b, '\\')
		}
		b = append(b, local[i])
	}
	b = append(append(b, '"'), rest...)
	return b, len(b) - len(rest) + 1
}

// isPlain reports whether a local part needs no quotes.
func isPlain(local []byte) bool {
	for _, c := range local {
		if needsQuotes[c] {
			return false
		}
	}
	return local[0] != '.' && local[len(local)-1] != '.'
}

var needsQuotes = func() (set [256]bool) {
	for _, c := range []byte(quotedLocal) {
		set[c] = true
	}
	return set
}()

// appendFolded appends s in lower case.
func appendFolded(b []byte, s string) []byte {
	if isASCII(s) {
		return appendLower(b, s)
	}
	for _, r := range s {
		b = utf8.AppendRune(b, lowercase.Rune(r))
	}
	return b
}

var (
	errNoMailbox = errors.New("not an address, which has a local part, an at sign and a domain")
	errNoUTF8    = errors.New("not UTF-8")
)

// ParseMailbox reads "local@domain" as an operator writes it, the local part in quotes if it needs
// them. Errors do not quote the text.
func ParseMailbox(text string) (Mailbox, error) {
	if m, _, ok := cutPlainAddress(text); ok {
		return m, nil
	}
	return parseAnyMailbox(text)
}

func parseAnyMailbox(text string) (Mailbox, error) {
	if !utf8.ValidString(text) {
		return Mailbox{}, errNoUTF8
	}
	at := strings.LastIndexByte(text, '@')
	if at <= 0 {
		return Mailbox{}, errNoMailbox
	}
	local, ok := unquote(text[:at])
	domain, problem := parsePattern(text[at+1:])
	if !ok || problem != "" || IsPattern(domain) || strings.ContainsFunc(local, unicode.IsControl) {
		return Mailbox{}, errNoMailbox
	}
	return Mailbox{Local: local, Domain: domain}, nil
}

// quotedLocal has the characters that a local part can contain only in quotes.
const quotedLocal = "\"\\<>()[]:;, \t\r\n\x00"

// unquote returns s as in Mailbox.Local, and whether it is a valid one (RFC 5321 section 4.1.2).
func unquote(s string) (string, bool) {
	if s[0] != '"' {
		return s, !strings.ContainsAny(s, quotedLocal) && s[0] != '.' && s[len(s)-1] != '.'
	}
	var out strings.Builder
	for i := 1; i < len(s)-1; i++ {
		if s[i] == '"' {
			return "", false
		}
		if s[i] == '\\' {
			i++
			if i == len(s)-1 {
				return "", false
			}
		}
		out.WriteByte(s[i])
	}
	return out.String(), len(s) > 2 && s[len(s)-1] == '"'
}
