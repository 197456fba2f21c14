package maillog

import (
	"strings"
	"unicode/utf8"

	"sluice/mail/wire"
	"sluice/stream"
)

// foreignOctets is the length to which texts from peers are cut: 200 bytes, enough for any reply.
const foreignOctets = 200

// appendForeign appends a text from a peer without the addresses in it. Local parts of this message's
// envelope are removed even if they stand alone, since servers like to quote them.
func appendForeign(b []byte, text string, rec *stream.Record) []byte {
	// Twice as much is searched, so that an address at the cut is seen whole.
	text = text[:min(len(text), 2*foreignOctets)]
	text = wire.WithoutAddresses(text)
	if rec != nil {
		text = withoutWord(text, rec.From.Local())
		for i := range rec.Recipients {
			text = withoutWord(text, rec.Recipients[i].To.Local())
		}
	}
	return appendClean(b, cut(text))
}

// cut shortens a text to foreignOctets, or less if that would split a character.
func cut(s string) string {
	if len(s) <= foreignOctets {
		return s
	}
	n := foreignOctets
	for n > 0 && !utf8.RuneStart(s[n]) {
		n--
	}
	return s[:n]
}

// shortestLocal is the shortest local part that is searched for by itself: shorter ones occur in
// ordinary text.
const shortestLocal = 3

// withoutWord replaces a local part where it is a whole word, in upper or lower case. It allocates
// only if it finds one.
func withoutWord(text, local string) string {
	if len(local) < shortestLocal {
		return text
	}
	for from := 0; ; {
		i := indexWord(text[from:], local)
		if i < 0 {
			return text
		}
		i += from
		text = text[:i] + wire.AddressMark + text[i+len(local):]
		from = i + len(wire.AddressMark)
	}
}

func indexWord(text, word string) int {
	first := word[0] | 0x20
	for i := 0; i+len(word) <= len(text); i++ {
		if text[i]|0x20 != first || i > 0 && isWordOctet(text[i-1]) {
			continue
		}
		end := i + len(word)
		if strings.EqualFold(text[i:end], word) && (end == len(text) || !isWordOctet(text[end])) {
			return i
		}
	}
	return -1
}

func isWordOctet(c byte) bool {
	return c|0x20 >= 'a' && c|0x20 <= 'z' || c >= '0' && c <= '9' || c >= utf8.RuneSelf
}

// appendClean appends text, and escapes what could look like another field or line: controls and
// invalid bytes as \n, \r, \t or \xNN, and characters such as U+2028.
func appendClean[T string | []byte](b []byte, text T) []byte {
	const digits = "0123456789abcdef"
	for i := 0; i < len(text); {
		c, n, clean := text[i], 1, true
		if c >= utf8.RuneSelf {
			var r rune
			r, n = utf8.DecodeRuneInString(string(text[i:min(len(text), i+utf8.UTFMax)]))
			clean = printable(r, n)
		}
		switch {
		case !clean, c < ' ' && c != '\n' && c != '\r' && c != '\t', c == 0x7f:
			for _, c := range []byte(text[i : i+n]) {
				b = append(b, '\\', 'x', digits[c>>4], digits[c&15])
			}
		case c == '\n':
			b = append(b, `\n`...)
		case c == '\r':
			b = append(b, `\r`...)
		case c == '\t':
			b = append(b, `\t`...)
		default:
			b = append(b, text[i:i+n]...)
		}
		i += n
	}
	return b
}

// printable reports false for invalid bytes, C1 controls, and characters that break lines or change
// the direction of writing.
func printable(r rune, n int) bool {
	switch {
	case r == utf8.RuneError && n == 1, r < 0xa0:
		return false
	case r >= 0x200b && r <= 0x200f, r >= 0x2028 && r <= 0x202e, r >= 0x2066 && r <= 0x2069, r == 0xfeff:
		return false
	}
	return true
}

// queueIDOctets is the length to which queue ids are cut: 64 bytes, more than any server uses.
const queueIDOctets = 64

// queueID returns the id in a server's reply, "queued as X" or, from Exim, "id=X", or else "".
func queueID(reply string) string {
	for _, mark := range []string{"queued as ", "id="} {
		if _, after, ok := strings.Cut(reply, mark); ok {
			rest := strings.TrimLeft(after, "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ-._")
			return after[:min(len(after)-len(rest), queueIDOctets)]
		}
	}
	return ""
}
