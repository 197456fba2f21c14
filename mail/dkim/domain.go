package dkim

import (
	"strings"

	"sluice/internal/byteset"
	"sluice/mail/dnsname"
)

// Lengths of a domain and of one of its labels, in octets (RFC 1035 section 2.3.4).
const (
	longestDomain = 253
	longestLabel  = 63
)

var notInLabel = byteset.Where(func(c byte) bool { return strings.IndexByte("abcdefghijklmnopqrstuvwxyz0123456789-_", c) < 0 })

// Domain returns a name in lower case and with A-labels, without a final dot, or "" if it is not a
// valid name of a host, a domain or a key.
func Domain(text string) string {
	text = dnsname.Fold(strings.TrimSuffix(text, ".")) // an invalid name keeps octets that no label may have
	if len(text) > longestDomain {
		return ""
	}
	for label := range strings.SplitSeq(text, ".") {
		if label == "" || len(label) > longestLabel || notInLabel.FindInString(label) < len(label) {
			return ""
		}
	}
	return text
}

// Within reports whether a domain equals another one or is below it.
func Within(domain, other string) bool {
	rest, ok := strings.CutSuffix(domain, other)
	return ok && domain != "" && (rest == "" || rest[len(rest)-1] == '.')
}
