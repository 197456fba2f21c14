package mime

import (
	"bytes"
	"strings"
)

// A simpleParam is a parameter that all programs read alike.
type simpleParam struct{ name, value []byte }

// splitSimple splits a field's value as parseParams does, but without allocations. ok is false if
// programs may read the value differently.
func splitSimple(b []byte) (head []byte, list [4]simpleParam, ok bool) {
	const blanks = " \t\r\n"
	head, b, more := bytes.Cut(b, []byte(";"))
	head = bytes.Trim(head, blanks)
	if !isOf(head, &tokenOctets, "/") {
		return nil, list, false
	}
	for n := 0; more; n++ {
		b = bytes.TrimLeft(b, blanks)
		if len(b) == 0 {
			return head, list, n > 0
		}
		name, rest, found := bytes.Cut(b, []byte("="))
		if !found || n == len(list) || len(name) == 0 || !isOf(name, &tokenOctets, "") || bytes.IndexByte(name, '*') >= 0 {
			return nil, list, false
		}
		var value []byte
		if value, b, more, ok = simpleValue(rest); !ok {
			return nil, list, false
		}
		for i := range n {
			if bytes.EqualFold(list[i].name, name) {
				return nil, list, false
			}
		}
		list[n] = simpleParam{name, value}
	}
	return head, list, true
}

// simpleValue reads a value and the semicolon after it, if any (more). ok is as in splitSimple.
func simpleValue(b []byte) (value, rest []byte, more, ok bool) {
	if len(b) > 0 && b[0] == '"' {
		value, b, ok = bytes.Cut(b[1:], []byte(`"`))
		if !ok || len(value) == 0 || value[0] == ' ' || value[len(value)-1] == ' ' || !isOf(value, &simpleOctets, " ") {
			return nil, nil, false, false
		}
		b, rest, more = bytes.Cut(b, []byte(";"))
		return value, rest, more, len(bytes.Trim(b, " \t\r\n")) == 0 && !bytes.Contains(value, []byte("=?"))
	}
	value, rest, more = bytes.Cut(b, []byte(";"))
	ok = len(bytes.TrimLeft(b, " \t\r\n")) == len(b)
	value = bytes.Trim(value, " \t\r\n")
	return value, rest, more, ok && len(value) > 0 && isOf(value, &tokenOctets, "") && bytes.IndexByte(value, '*') < 0
}

// isOf reports whether all octets of b are in set or in more.
func isOf(b []byte, set *[256]bool, more string) bool {
	for _, c := range b {
		if !set[c] && strings.IndexByte(more, c) < 0 {
			return false
		}
	}
	return true
}

// tokenOctets are the characters of a token (RFC 2045 section 5.1), except those with a special
// meaning for some programs. simpleOctets are the same for text in quotes.
var tokenOctets, simpleOctets = func() (token, simple [256]bool) {
	for c := '!'; c <= '~'; c++ {
		token[c] = !strings.ContainsRune(specials+"%'", c)
		simple[c] = !strings.ContainsRune("\\\"%'();", c)
	}
	return token, simple
}()

// isName reports whether b equals name without regard to case. name is in lower case.
func isName(b []byte, name string) bool {
	return len(b) == len(name) && bytes.EqualFold(b, []byte(name))
}

// isToken reports whether s is a token of RFC 2045 section 5.1.
func isToken(s string) bool { return s != "" && isOf([]byte(s), &tokenOctets, "%'") }
