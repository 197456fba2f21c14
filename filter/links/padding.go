package links

import "encoding/binary"

// Newsletters pad their preview line with hundreds of blanks and invisible characters. This file knows the
// usual ones by their octets, so that they need no decoding and no tables of Unicode.

// appendPadding decodes the blanks and invisible characters that text begins with, and returns the rest.
func appendPadding(dst, text []byte) (_, rest []byte) {
	for len(text) >= len("&#8199;") {
		switch {
		case text[0] == ' ':
			dst, text = append(dst, ' '), text[1:]
		case string(text[:6]) == "&nbsp;":
			dst, text = append(dst, 0xC2, 0xA0), text[6:]
		case string(text[:6]) == "&zwnj;":
			dst, text = append(dst, 0xE2, 0x80, 0x8C), text[6:]
		case string(text[:6]) == "&#847;":
			dst, text = append(dst, 0xCD, 0x8F), text[6:]
		case string(text[:5]) == "&shy;":
			dst, text = append(dst, 0xC2, 0xAD), text[5:]
		case string(text[:7]) == "&#8199;":
			dst, text = append(dst, 0xE2, 0x80, 0x87), text[7:]
		default:
			return dst, text
		}
	}
	return dst, text
}

// padding returns the size of the usual blank or invisible character that b begins with, and what fold
// writes for it. The size is 0 for other characters, and near the end of b.
func padding(b []byte) (folded byte, size int) {
	if len(b) < 4 {
		return 0, 0
	}
	switch x := binary.BigEndian.Uint32(b); {
	case x>>23 == ' '<<1|1: // before a character beyond ASCII
		return ' ', 1
	case x>>16 == 0xC2A0:
		return ' ', 2
	case x>>16 == 0xCD8F, x>>16 == 0xC2AD:
		return unseen, 2
	case x>>8 == 0xE2808C:
		return unseen, 3
	case x>>8 == 0xE28087:
		return ' ', 3
	}
	return 0, 0
}

// skipPadding returns the length of the padding that b begins with, and how many of its octets are not blank.
func skipPadding(b []byte) (n, invisible int) {
	for {
		c, size := padding(b[n:])
		if size == 0 {
			return n, invisible
		}
		n += size
		if c == unseen {
			invisible += size
		}
	}
}
