package links

import (
	"unicode/utf8"

	"sluice/internal/byteset"
)

// unseen replaces invisible characters in a finder's buffer.
const unseen = 1

// invisible reports whether r has no width. It returns false for control characters.
func invisible(r rune) bool {
	switch {
	case r == 0xAD, r == 0x34F, r == 0x61C, r == 0x115F, r == 0x1160, r == 0x17B4, r == 0x17B5,
		r >= 0x180B && r <= 0x180E, r >= 0x200B && r <= 0x200F, r >= 0x202A && r <= 0x202E,
		r >= 0x2060 && r <= 0x206F, r == 0x3164, r >= 0xFE00 && r <= 0xFE0F, r == 0xFEFF,
		r == 0xFFA0, r >= 0xE0000 && r <= 0xE0FFF:
		return true
	}
	return false
}

// fold copies src to dst[w:] as a finder searches it: in ASCII where characters look alike, with
// blanks for word separators and unseen for invisible characters. It returns the new end in dst,
// and the number of octets of src that it read: not all if dst is full.
func fold(dst []byte, w int, src []byte) (_, n int) {
	for n < len(src) && len(dst)-w >= utf8.UTFMax {
		if c, size := padding(src[n:]); size > 0 {
			dst[w] = c
			w, n = w+1, n+size
			continue
		}
		if src[n] < 0x80 {
			ascii := beyondASCII.Find(src[n:min(len(src), n+len(dst)-w)])
			copy(dst[w:], src[n:n+ascii])
			w, n = w+ascii, n+ascii
			continue
		}
		switch src[n] {
		case 0xC2, 0xCD, 0xD8, 0xE1, 0xE2, 0xE3, 0xEF, 0xF3:
			r, size := utf8.DecodeRune(src[n:])
			if c := folded(r, w > 0 && hostByte[dst[w-1]] && dst[w-1] < 0x80); c != 0 {
				dst[w] = c
				w++
			} else {
				w += copy(dst[w:], src[n:n+size])
			}
			n += size
		default: // other characters are copied
			dst[w] = src[n]
			w, n = w+1, n+1
			for n < len(src) && src[n]&0xC0 == 0x80 && w < len(dst) {
				dst[w] = src[n]
				w, n = w+1, n+1
			}
		}
	}
	return w, n
}

// asciiLen returns the number of ASCII octets at the start of b.
func asciiLen(b []byte) int { return beyondASCII.Find(b) }

var beyondASCII = byteset.Where(func(c byte) bool { return c >= 0x80 })

// folded returns the octet that replaces r, or 0 to keep r. Host reports whether a host name may
// precede r: then the full stop of Chinese and Japanese is a dot, otherwise a blank.
func folded(r rune, host bool) byte {
	switch {
	case r >= 0xFF01 && r <= 0xFF5E:
		return byte(r - 0xFF01 + '!')
	case r == 0x3002 || r == 0xFF61:
		if host {
			return '.'
		}
		return ' '
	case r == 0x2024 || r == 0xFE52:
		return '.'
	case r == 0x2044 || r == 0x2215:
		return '/'
	case r == 0x2236 || r == 0xFE55:
		return ':'
	case invisible(r):
		return unseen
	case r == 0xA0, r == 0xAB, r == 0xBB, r >= 0x2000 && r <= 0x206F, r == 0x1680,
		r >= 0x3000 && r <= 0x3004, r >= 0x3008 && r <= 0x3020, r >= 0xFF5F && r <= 0xFF65, r == 0xFFFD:
		return ' '
	}
	return 0
}
