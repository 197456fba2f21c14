package mime

import "bytes"

// checkFrom returns why a message's author is not certain, or "" if it is. RFC 5322 section 3.6.2
// asks for one From field; DMARC (RFC 7489 section 6.6.1) evaluates one address.
func (h *header) checkFrom() (detail string) {
	fields := 0
	for i := range h.fields {
		if h.fields[i].what != fromField {
			continue
		}
		fields++
		if fields > 1 {
			return "several fields"
		}
		switch n := addresses(h.value(&h.fields[i])); {
		case n == 0:
			detail = "no address"
		case n > 1:
			detail = "several addresses"
		}
	}
	return detail
}

// addresses counts the addresses in a list: pieces between commas that have an "@"
// outside quotes and comments.
func addresses(b []byte) (n int) {
	at, depth := 0, 0
	for {
		i := bytes.IndexAny(b, "\"(),;@\\")
		if i < 0 {
			return n + at
		}
		c := b[i]
		b = b[i+1:]
		switch {
		case c == '\\':
			b = b[min(1, len(b)):]
		case c == '(':
			depth++
		case c == ')':
			depth = max(depth-1, 0)
		case depth > 0:
		case c == '"':
			if end := quoteEnd(b); end >= 0 {
				b = b[end+1:]
			}
		case c == '@':
			at = 1
		default:
			n, at = n+at, 0
		}
	}
}
