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

// maxMapped is the longest name that is converted: 2,048 bytes, far more than any name in the DNS has as UTF-8. The time
// for Punycode grows with the square of a label's length.
const maxMapped = 2048

var (
	errNoUTF8  = errors.New("not UTF-8")
	errTooLong = errors.New("too long for a name")
)

// ToASCII returns a name in lower case and with A-labels. It checks A-labels too, so callers that
// accept every name in ASCII convert only the others.
func ToASCII(name string) (string, error) {
	if !utf8.ValidString(name) {
		return "", errNoUTF8 // idna would accept some of these
	}
	if len(name) > maxMapped {
		if mapped, _ := profile.ToUnicode(name); len(mapped) > maxMapped { // the mapping drops some characters
			return "", errTooLong
		}
	}
	ascii, err := profile.ToASCII(name)
	return strings.ToLower(ascii), err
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
