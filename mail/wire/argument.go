package wire

import (
	"bytes"
	"slices"
)

// ParseHelo parses the argument of HELO, EHLO or LHLO and returns the name in it. The
// name need not be a domain. It has at most 255 octets, no control characters, and
// single spaces between words. Error: ErrSyntax.
//
// QUIRK: RFC 5321 section 4.1.1.1 asks for a domain or an address literal.
// Desktops and devices send the name their owner gave them, with underscores, in
// several words, in a local charset, or too long. A name that is too long is cut.
func ParseHelo(arg []byte) (name string, err error) {
	for _, c := range arg {
		if c < ' ' && c != '\t' || c == 0x7f {
			return "", ErrSyntax
		}
	}
	b := arg
	if slices.ContainsFunc(arg, func(c byte) bool { return c <= ' ' || c > '~' }) { // else it has no white space
		b = bytes.Join(bytes.Fields(arg), []byte(" "))
	}
	if len(b) == 0 {
		return "", ErrSyntax
	}
	return string(b[:min(len(b), maxHelo)]), nil
}

// ParseBdat parses the argument of BDAT, "size" or "size LAST" (RFC 3030 section 2).
// size is in octets; last reports whether LAST was given. After ErrParamValue the
// end of the chunk is unknown, so the session must close.
func ParseBdat(arg []byte) (size int64, last bool, err error) {
	digits, word := cutBlank(arg)
	size, huge, ok := number(digits)
	if !ok || huge {
		return 0, false, ErrParamValue
	}
	switch {
	case len(word) == 0:
		return size, false, nil
	case foldEqual(word, "LAST"):
		return size, true, nil
	}
	return 0, false, ErrParamValue
}
