// Package mailaddr brings addresses that are text into the one form in which they are compared: that
// of policy.Mailbox, in lower case and with A-labels.
//
// Normal is for what people enter and what is stored, Fold for a search or a comparison, which cannot
// fail, and Key for the addresses of an envelope.
package mailaddr

import (
	"strings"

	"sluice/internal/mail/dnsname"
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

// Fold returns an address or a domain in the form of Normal. Other text is returned in lower case.
func Fold(text string) string {
	if !strings.Contains(text, "@") {
		return dnsname.Fold(text)
	}
	if address, err := Normal(text); err == nil {
		return address
	}
	return strings.ToLower(text)
}

// Key returns an address whose local part has no quotes in the form of policy.Mailbox.AppendTo. Text
// without an at sign is returned in lower case.
func Key(address string) string {
	at := strings.LastIndexByte(address, '@')
	if at <= 0 {
		return strings.ToLower(address)
	}
	var space [policy.AddressSpace]byte
	if key := (policy.Mailbox{Local: address[:at], Domain: address[at+1:]}).AppendTo(space[:0]); string(key) != address {
		return string(key)
	}
	return address
}
