package wire

import (
	"bytes"
	"strconv"
	"strings"
)

// lower returns ASCII letters in lower case, and other octets unchanged. Do not compare keywords
// with bytes.EqualFold, because it also takes U+017F (a long s) for an S.

func lower(c byte) byte {
	if 'A' <= c && c <= 'Z' {
		return c + ('a' - 'A')
	}
	return c
}

// upper returns s with ASCII letters in upper case.
func upper[S ~string | ~[]byte](s S) string {
	b := []byte(s)
	for i, c := range b {
		if 'a' <= c && c <= 'z' {
			b[i] = c - ('a' - 'A')
		}
	}
	return string(b)
}

// foldEqual reports whether a and b are equal, ignoring the case of ASCII letters.
func foldEqual[A, B ~string | ~[]byte](a A, b B) bool {
	if len(a) != len(b) {
		return false
	}
	for i := 0; i < len(a); i++ {
		if lower(a[i]) != lower(b[i]) {
			return false
		}
	}
	return true
}

// foldPrefix reports whether b begins with prefix, ignoring the case of ASCII letters.
func foldPrefix(b []byte, prefix string) bool {
	return len(b) >= len(prefix) && foldEqual(b[:len(prefix)], prefix)
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

func isAlnum(c byte) bool {
	c = lower(c)
	return isDigit(c) || 'a' <= c && c <= 'z'
}

// isBlank reports whether c is white space inside a line. QUIRK: RFC 5321 section 4.1.1
// separates words by single spaces; scripts and devices send several, or tabs.
func isBlank(c byte) bool { return c == ' ' || c == '\t' }

// skipBlank returns b without leading white space.
func skipBlank(b []byte) []byte { return bytes.TrimLeft(b, " \t") }

// trimBlank returns b without trailing white space.
func trimBlank(b []byte) []byte { return bytes.TrimRight(b, " \t") }

// cutBlank returns the first word of b, and the text after the white space that follows it.
func cutBlank(b []byte) (word, rest []byte) {
	end := bytes.IndexAny(b, " \t")
	if end < 0 {
		end = len(b)
	}
	return b[:end], skipBlank(b[end:])
}

// number parses s. ok: s has only decimal digits. huge: they need more than 63 bits, so n is 0.
func number[S ~string | ~[]byte](s S) (n int64, huge, ok bool) {
	text := string(s)
	if text == "" || strings.Trim(text, "0123456789") != "" {
		return 0, false, false
	}
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return 0, true, true
	}
	return n, false, true
}
