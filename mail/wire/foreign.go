package wire

import (
	"regexp"
	"strings"
)

// AddressMark replaces each address that WithoutAddresses removes.
const AddressMark = "[address]"

// atSign matches the ways in which replies, and links in them, write '@' in an address.
const atSign = `(?:@|[%=]40|&#64;|\x{ff20}|\x{fe6b})`

// address matches an at sign and the text on both sides of it, up to a blank, a bracket or the
// like. Only a quoted local part may contain blanks.
var address = regexp.MustCompile(`(?:` + inAddress + `"[^"]*"|` + inAddress + `)` + atSign + inAddress)

const inAddress = `[^\x00-\x20\x7f<>(),;"'\x60|]*`

// WithoutAddresses returns a peer's text with AddressMark in place of each address.
// Use it for logs: servers often quote addresses in their replies.
func WithoutAddresses(text string) string {
	if !strings.ContainsAny(text, "@%=&\uff20\ufe6b") {
		return text // the usual case, and much faster
	}
	return address.ReplaceAllLiteralString(text, AddressMark)
}
