// Package mailaddr brings addresses that are text into the one form in which they are compared: that
// of policy.Mailbox, in lower case and with A-labels.
//
// Normal is for what people enter and what is stored, Fold for a search or a comparison, which cannot
// fail, and Key for the addresses of an envelope. Account is for an address that another system vouches
// for, and Lower takes the place of strings.ToLower for all names that have rights.
package mailaddr

import (
	"errors"
	"strings"
	"unicode"
	"unicode/utf8"

	"sluice/internal/lowercase"
	"sluice/mail/dnsname"
	"sluice/policy"
)

// Normal returns an address in the form of policy.Mailbox.AppendAddress, which Normal accepts again.
// Blanks around it are ignored. Errors do not quote the text.
func Normal(text string) (string, error) {
	m, err := policy.ParseMailbox(strings.TrimSpace(text))
	if err != nil {
		return "", err
	}
	var space [policy.AddressSpace]byte
	normal := m.AppendAddress(space[:0])
	if string(normal) == text {
		return text, nil
	}
	// For the sake of released files, ParseMailbox accepts characters that UTS 46 maps to punctuation.
	if _, err := policy.NormalDomain(m.Domain); err != nil {
		return "", err
	}
	return string(normal), nil
}

var errDisguised = errors.New("it has a character beyond ASCII that would be read as ASCII, or be dropped")

// Account is Normal for the address of an account at an issuer or in a directory. There "ann@ſchool.test"
// is another account than "ann@school.test", so it refuses what Normal would make equal in that way.
func Account(text string) (string, error) {
	address, err := Normal(text)
	if err != nil || address == text {
		return address, err
	}
	at := strings.LastIndexByte(text, '@')
	for i, r := range text {
		if r >= utf8.RuneSelf && (unicode.IsSpace(r) || i > at && mapsToASCII(r)) {
			return "", errDisguised
		}
	}
	return address, nil
}

// mapsToASCII reports whether a character of a domain becomes ASCII, or nothing, without being encoded.
func mapsToASCII(r rune) bool {
	label, err := dnsname.ToASCII(string(r))
	return err == nil && !strings.HasPrefix(label, "xn--")
}

// Lower returns text in lower case as policy.Mailbox has a local part: no letter beyond ASCII becomes ASCII.
func Lower(text string) string { return lowercase.String(text) }

// Fold returns an address or a domain in the form of Normal. Other text is returned in lower case.
func Fold(text string) string {
	if !strings.Contains(text, "@") {
		return dnsname.Fold(text)
	}
	if address, err := Normal(text); err == nil {
		return address
	}
	return Lower(text)
}

// NewSearch returns a function that reports whether a text in lower case has what somebody has typed.
func NewSearch(typed string) func(text string) bool {
	typed = strings.ToLower(typed)
	folded := Fold(typed) // for a domain in U-labels
	return func(text string) bool {
		return strings.Contains(text, typed) || folded != typed && strings.Contains(text, folded)
	}
}

// Key returns an address whose local part has no quotes in the form of policy.Mailbox.AppendTo. Text
// without an at sign is returned in lower case.
func Key(address string) string {
	at := strings.LastIndexByte(address, '@')
	if at <= 0 {
		return Lower(address)
	}
	var space [policy.AddressSpace]byte
	if key := (policy.Mailbox{Local: address[:at], Domain: address[at+1:]}).AppendTo(space[:0]); string(key) != address {
		return string(key)
	}
	return address
}
