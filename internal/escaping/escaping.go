// Package escaping decodes percent escapes and base64 as leniently as browsers do. No input is an error.
package escaping

import (
	"encoding/base64"
	"strings"
)

// HexDigit has the value of each hexadecimal digit plus 1, and 0 for all other octets.
var HexDigit = func() (t [256]uint8) {
	for i := range 10 {
		t['0'+i] = uint8(i + 1)
	}
	for i := range 6 {
		t['a'+i], t['A'+i] = uint8(i+11), uint8(i+11)
	}
	return t
}()

// Unhex decodes the percent escape at the start of p. It returns false if there is none.
func Unhex[T string | []byte](p T) (byte, bool) {
	if len(p) < 3 || p[0] != '%' {
		return 0, false
	}
	hi, lo := HexDigit[p[1]], HexDigit[p[2]]
	return (hi-1)<<4 | (lo - 1), hi > 0 && lo > 0
}

// Unescape removes one layer of percent escapes.
func Unescape(s string) string {
	if strings.IndexByte(s, '%') < 0 {
		return s
	}
	b := make([]byte, 0, len(s))
	for i := 0; i < len(s); i++ {
		if v, ok := Unhex(s[i:]); ok {
			b = append(b, v)
			i += 2
		} else {
			b = append(b, s[i])
		}
	}
	return string(b)
}

// UnescapeAll removes all layers of percent escapes.
func UnescapeAll(s string) string {
	b := make([]byte, 0, len(s))
	for i := range len(s) {
		b = append(b, s[i])
		for n := len(b); n >= 3; n = len(b) {
			v, ok := Unhex(b[n-3:])
			if !ok {
				break
			}
			b = append(b[:n-3], v)
		}
	}
	return string(b)
}

// Sextet has the value of each base64 digit, of either alphabet, plus 1, and 0 for all other
// octets.
var Sextet = func() (t [256]uint8) {
	const digits = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/"
	for i := range len(digits) {
		t[digits[i]] = uint8(i + 1)
	}
	t['-'], t['_'] = t['+'], t['/']
	return t
}()

// CodeLen returns the length of the base64, of either alphabet, at the start of s.
func CodeLen(s string) int {
	n := 0
	for n < len(s) && Sextet[s[n]] > 0 {
		n++
	}
	return n
}

// FromBase64 decodes base64 of either alphabet up to its padding, and ignores other characters.
func FromBase64(code string) []byte {
	code, _, _ = strings.Cut(code, "=")
	if data, err := base64.RawStdEncoding.DecodeString(code); err == nil { // as in most pictures
		return data
	}
	data, _ := base64.RawStdEncoding.DecodeString(strings.Map(func(r rune) rune {
		switch {
		case r == '-':
			return '+'
		case r == '_':
			return '/'
		case r >= 0x80 || Sextet[r] == 0:
			return -1
		}
		return r
	}, code)) // an error means that one digit is left over
	return data
}
