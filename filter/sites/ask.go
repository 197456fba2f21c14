package sites

import (
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"
)

// Of returns all kinds of a host and of the domains above it. host must be in lower case.
func (l *List) Of(host string) (k Kind) {
	for {
		k |= l.kinds[host]
		dot := strings.IndexByte(host, '.')
		if dot < 0 {
			return k
		}
		host = host[dot+1:]
	}
}

// Claimed returns the brand that text names, or "" if there is none or if domain belongs to a
// brand.
func (l *List) Claimed(text, domain string) string {
	words := splitName(text)
	for i, word := range words {
		for _, brand := range l.brands[word] {
			if len(brand) <= len(words)-i && slices.Equal(brand, words[i:i+len(brand)]) && !l.isOwner(domain, joinName(brand)) {
				return joinName(brand)
			}
		}
	}
	return ""
}

// splitName is Words for scripts that are written without blanks too: each of their characters is a word.
// Wide Latin letters, which are common between those, count as plain ones.
func splitName(text string) []string {
	if !strings.ContainsFunc(text, func(r rune) bool { return r >= firstKana }) {
		return Words(text)
	}
	var spaced strings.Builder
	for _, r := range norm.NFKC.String(text) {
		if isUnspaced(r) {
			spaced.WriteString(" " + string(r) + " ")
		} else {
			spaced.WriteRune(r)
		}
	}
	return Words(spaced.String())
}

// joinName puts the words of splitName together again.
func joinName(words []string) string {
	if strings.ContainsFunc(words[len(words)-1], isUnspaced) {
		return strings.Join(words, "")
	}
	return strings.Join(words, " ")
}

func isUnspaced(r rune) bool { return r >= firstKana && r <= lastHan }

const firstKana, lastHan = 0x3040, 0x9FFF

// Words returns the words of a text in lower case: runs of letters, digits and "&".
func Words(text string) []string {
	return strings.FieldsFunc(strings.ToLower(text), func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) && r != '&' })
}
