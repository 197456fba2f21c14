package links

import (
	"bytes"
	"regexp"

	"sluice/internal/escaping"
)

// A page that comes as a file and asks for a password has no address that a reader or a list could check.
// Services for encrypted mail send such pages too, but none of them hides its form from filters.

const (
	// formLayers is how many encodings in one another are undone to find a form: 3.
	formLayers = 3
	// formPasses bounds that work, as a multiple of the page's size: 6.
	formPasses = 6
	// leastForm is the shortest code that can hide a field: 20 octets, as in <input type=password.
	leastForm = 20
)

// asksPassword notes a password field in b, the markup of a page that is opened as a file.
func (p *page) asksPassword(b []byte) {
	if hasPasswordField(b) {
		p.s.note(passwordForm, p.place(nil), "")
	} else if left := formPasses * len(b); hidesPasswordField(b, formLayers, &left) {
		p.s.note(hiddenForm, p.place(nil), "")
	}
}

// typeIs matches the end of what stands before the word in a password field, also inside a script's string.
var typeIs = regexp.MustCompile(`(?i)[\s/"']type\s*=\s*\\?["']?$`)

// hasPasswordField reports whether markup has an attribute type with the value password.
func hasPasswordField(b []byte) bool {
	const word, before = "password", 32
	for i, c := range b {
		if c|0x20 != 'p' || !hasPrefixFold(b[i:], word) {
			continue
		}
		lead := bytes.TrimRight(b[max(0, i-before):i], "\\\"' \t\r\n")
		if !bytes.HasSuffix(lead, []byte("=")) || !typeIs.Match(b[max(0, i-before):i]) {
			continue
		}
		// A style sheet or a script's selector has the same words in brackets, after "[".
		if end := b[i+len(word):]; !bytes.HasPrefix(bytes.TrimLeft(end[:min(len(end), 3)], `\"'`), []byte("]")) {
			return true
		}
	}
	return false
}

// hidesPasswordField reports whether a script could make a password field of b by undoing up to layers
// encodings. It decodes at most *left octets.
func hidesPasswordField(b []byte, layers int, left *int) bool {
	if layers == 0 || *left <= 0 {
		return false
	}
	has := func(decoded []byte) bool {
		*left -= len(decoded)
		return hasPasswordField(decoded) || hidesPasswordField(decoded, layers-1, left)
	}
	if plain := appendText(nil, unescapeScript(joinStrings(b)), false); len(plain) < len(b) && has(plain) {
		return true
	}
	for code := range bytes.FieldsFuncSeq(b, func(r rune) bool { return r >= 0x80 || escaping.Sextet[r] == 0 }) {
		if len(code) >= leastForm && *left > 0 && has(decodeLiteral(code)) {
			return true
		}
	}
	for list := range octetLists(b) {
		if len(list) >= leastForm && *left > 0 && has(list) {
			return true
		}
	}
	return false
}

// joinStrings returns a script without the quotes and operators between strings that it joins.
func joinStrings(b []byte) []byte {
	out := make([]byte, 0, len(b))
	for i := 0; i < len(b); i++ {
		if isQuote(b[i]) {
			if rest := bytes.TrimLeft(b[i+1:], " \t\r\n"); len(rest) > 0 && rest[0] == '+' {
				rest = bytes.TrimLeft(rest[1:], " \t\r\n")
				if len(rest) > 0 && isQuote(rest[0]) {
					i = len(b) - len(rest)
					continue
				}
			}
		}
		out = append(out, b[i])
	}
	return out
}
