package dnsname

import (
	"errors"
	"strings"
	"unicode/utf8"

	"golang.org/x/net/idna"
)

// profile is that of UTS 46 for look-up, without the transitional mapping: "straße" and "strasse" are
// two domains. It accepts underscores and other ASCII characters that are allowed in the DNS, but not
// in host names.
var profile = idna.New(idna.MapForLookup(), idna.BidiRule(), idna.StrictDomainName(false))

// maxEncoded is the most characters of a label that is encoded: 63. No label in the DNS has more
// (RFC 1035 section 2.3.4), and the time for Punycode grows with the square of their number.
const maxEncoded = 63

var errNoUTF8 = errors.New("not UTF-8")

// ErrTooLong is the error for a name with a label that is too long to be converted.
var ErrTooLong = errors.New("too long for a name")

// ToASCII returns a name in lower case and with A-labels. It checks A-labels too, so callers that
// accept every name in ASCII convert only the others.
func ToASCII(name string) (string, error) {
	if !utf8.ValidString(name) {
		return "", errNoUTF8 // idna would accept some of these
	}
	if len(name) > maxEncoded && hasLongLabel(name) {
		return "", ErrTooLong
	}
	ascii, err := profile.ToASCII(name)
	return strings.ToLower(ascii), err
}

// hasLongLabel reports whether a label that is not ASCII is too long after the mapping, which drops and adds characters.
func hasLongLabel(name string) bool {
	mapped, _ := profile.ToUnicode(name)
	for label := range strings.SplitSeq(mapped, ".") {
		if n := utf8.RuneCountInString(label); n > maxEncoded && n < len(label) {
			return true
		}
	}
	return false
}

// Fold returns a name in the form in which names are compared: in lower case and with A-labels. An
// invalid name keeps its U-labels, and so equals no valid one.
func Fold(name string) string {
	for i := range len(name) {
		if name[i] < utf8.RuneSelf {
			continue
		}
		if ascii, err := ToASCII(name); err == nil {
			return ascii
		}
		break
	}
	return strings.ToLower(name)
}
