package wire

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// maxMarks is the largest number of accents in a row that OneLine keeps: 4. No language needs more,
// while hundreds on one letter would cover the lines around it.
const maxMarks = 4

// OneLine returns text as a single line that is safe to display: valid UTF-8 of at most size
// characters, with single blanks as white space. It removes characters that are invisible or change
// how the text around them is displayed, such as those that change the direction of writing.
func OneLine(text string, size int) string {
	out := make([]rune, 0, 128) // on the stack
	marks := 0
	for _, r := range text {
		switch {
		case r > ' ' && r <= '~':
			marks = 0
		case r == utf8.RuneError:
			continue
		case unicode.IsSpace(r), unicode.IsControl(r):
			if len(out) == 0 || out[len(out)-1] == ' ' {
				continue
			}
			r = ' '
		case r == '\u200c', r == '\u200d': // Persian and emoji need them between characters
		case unicode.In(r, unicode.Cf, unicode.Co):
			continue
		case unicode.In(r, unicode.Mn, unicode.Me):
			marks++
			if marks > maxMarks {
				continue
			}
		default:
			marks = 0
		}
		out = append(out, r)
		if len(out) > size && r != ' ' {
			return strings.TrimSpace(string(out[:size-1])) + "…"
		}
	}
	return strings.TrimSpace(string(out))
}
