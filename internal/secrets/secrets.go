// Package secrets recognises keys and other secrets in a text by their form, and removes them, so that an error can
// quote what somebody has typed.
//
// Keys and the credentials in URLs have a form that nothing else has. A token is known only by looking random, as
// some names do too. A password made of words looks like any other text: only a caller who knows where it came from
// can remove it.
package secrets

import (
	"regexp"
	"strings"
)

// Redacted stands in the place of a secret.
const Redacted = "[redacted]"

var (
	// armour matches a block of PEM or OpenPGP, also if it is quoted, folded into one line, or cut short.
	armour     = regexp.MustCompile(`(?is)-----BEGIN .*?-----END [^-]*-----|-----BEGIN [^"]*`)
	ageKey     = regexp.MustCompile(`(?i)AGE-(SECRET-KEY|PLUGIN)-[A-Z0-9-]{16,}`)
	privateKey = regexp.MustCompile(`-----BEGIN [A-Z0-9 ]*PRIVATE KEY|AGE-SECRET-KEY-`)

	// People do not escape the slashes and at signs in a password, so it ends at the last at sign.
	urlPassword  = regexp.MustCompile(`(://[^\s/:"]*:)\S*@`)
	urlToken     = regexp.MustCompile(`(://)[^\s/:"]+@`)
	urlParameter = regexp.MustCompile(`(?i)([?&][\w.-]*(?:pass|secret|token|key|sig|auth)[\w.-]*=)[^\s&"]+`)

	word       = regexp.MustCompile(`[A-Za-z0-9]{16,}`)
	base64Word = regexp.MustCompile(`[A-Za-z0-9+/_=-]{16,}`)
)

// HasPrivateKey reports whether text has a private key of PEM, OpenPGP or age.
func HasPrivateKey(text string) bool {
	return strings.Contains(text, "KEY") && privateKey.MatchString(text)
}

// RedactCredentials returns text without keys and without the credentials in URLs, which stay valid URLs.
func RedactCredentials(text string) string {
	if strings.Contains(text, "-") {
		text = ageKey.ReplaceAllLiteralString(armour.ReplaceAllLiteralString(text, Redacted), Redacted)
	}
	if strings.Contains(text, "://") {
		text = urlPassword.ReplaceAllString(text, "${1}xxxxx@") // as url.URL.Redacted
		text = urlToken.ReplaceAllString(text, "${1}xxxxx@")
		text = urlParameter.ReplaceAllString(text, "${1}xxxxx")
	}
	return text
}

// Redact is RedactCredentials that also removes words that look random.
func Redact(text string) string {
	text = base64Word.ReplaceAllStringFunc(RedactCredentials(text), redactRandom)
	return word.ReplaceAllStringFunc(text, redactRandom) // a part of a path or of a longer name
}

// redactRandom returns Redacted if w looks random, else w.
//
// It counts the changes between digits and letters, and from small letters to capitals. Random hex and base64 have
// one in about two characters, base32 in three; names and paths have fewer than one in five.
func redactRandom(w string) string {
	changes, isHex := 0, true
	for i := range len(w) {
		now := classOf(w[i])
		isHex = isHex && (now == digit || 'a' <= w[i]|0x20 && w[i]|0x20 <= 'f')
		if i == 0 {
			continue
		}
		if before := classOf(w[i-1]); now != before && now != other && before != other && (before != capital || now != small) {
			changes++
		}
	}
	if changes >= 4 && changes*5 >= len(w) || isHex && len(w) >= 24 {
		return Redacted
	}
	return w
}

type class uint8

const (
	other class = iota
	digit
	small
	capital
)

func classOf(c byte) class {
	switch {
	case '0' <= c && c <= '9':
		return digit
	case 'a' <= c && c <= 'z':
		return small
	case 'A' <= c && c <= 'Z':
		return capital
	}
	return other
}
