package wire

import (
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"
)

// AppendXtext appends s as xtext (RFC 3461 section 4), with "+" and two hexadecimal
// digits for "+", "=" and octets that are not printable.
func AppendXtext(b []byte, s string) []byte {
	for i := 0; i < len(s); i++ {
		if c := s[i]; xchar(c) {
			b = append(b, c)
		} else {
			b = fmt.Appendf(b, "+%02X", c)
		}
	}
	return b
}

// xchar reports whether c stands for itself in xtext.
func xchar(c byte) bool { return ' ' < c && c <= '~' && c != '+' && c != '=' }

// goodXtext reports whether s is xtext without encoded control characters. A server may
// decode s and write it to a header or a command, where they could do harm.
// QUIRK: hexadecimal digits in lower case are accepted.
func goodXtext(s string) bool {
	for i := 0; i < len(s); i++ {
		if s[i] == '+' {
			if !goodHexchar(s[i:]) {
				return false
			}
			i += 2
		} else if !xchar(s[i]) {
			return false
		}
	}
	return true
}

// goodHexchar reports whether s begins with "+" and two hexadecimal digits that do not encode a
// control character.
func goodHexchar(s string) bool {
	if len(s) < 3 {
		return false
	}
	c, err := strconv.ParseUint(s[1:3], 16, 8)
	return err == nil && c >= ' ' && c != 0x7f
}

// goodUTF8Xtext reports whether s is an address of the type utf-8 (RFC 6533 section 3):
// printable ASCII, UTF-8, and "\x{H}" for other characters, and for "+" and "=". Escapes
// with "+", as in xtext, are accepted, too.
func goodUTF8Xtext(s string) bool {
	if !goodText([]byte(s)) {
		return false
	}
	for i := 0; i < len(s); i++ {
		switch c := s[i]; {
		case c == '+':
			if !goodHexchar(s[i:]) {
				return false
			}
			i += 2
		case c == '\\':
			n := embeddedChar(s[i:])
			if n == 0 {
				return false
			}
			i += n - 1
		case c < 0x80 && !xchar(c):
			return false
		}
	}
	return true
}

// embeddedChar returns the length of the "\x{H}" that s begins with, or 0 if
// it is malformed or a control character.
func embeddedChar(s string) int {
	digits, ok := strings.CutPrefix(s, `\x{`)
	end := strings.IndexByte(digits, '}')
	if !ok || end < 1 || end > 6 {
		return 0
	}
	r, err := strconv.ParseUint(digits[:end], 16, 32)
	if err != nil || !goodText(utf8.AppendRune(nil, rune(r))) || !utf8.ValidRune(rune(r)) {
		return 0
	}
	return len(`\x{`) + end + len("}")
}
