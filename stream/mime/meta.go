package mime

import "bytes"

// findMeta returns the charset that a meta element or an XML declaration in the first octets of an
// HTML text names, in lower case, or "" if there is none (WHATWG HTML, section 13.2.3.2).
func findMeta(head []byte) string {
	if isTag(head, "<?xml") {
		tag, _, _ := bytes.Cut(head, []byte("?>"))
		if label := labelAfter(bytes.ToLower(tag), []byte("encoding")); label != "" {
			return label
		}
	}
	for {
		i := bytes.IndexByte(head, '<')
		if i < 0 {
			return ""
		}
		head = head[i:]
		if !isTag(head, "<meta") {
			head = head[1:]
			continue
		}
		head = head[len("<meta"):]
		tag, _, _ := bytes.Cut(head, []byte{'>'})
		if label := labelAfter(bytes.ToLower(tag), []byte("charset")); label != "" {
			return label
		}
	}
}

// isTag reports whether b begins with start, in upper or lower case.
func isTag(b []byte, start string) bool {
	return len(b) >= len(start) && bytes.EqualFold(b[:len(start)], []byte(start))
}

// labelAfter returns the label after key and "=" in a tag, or "" if there is none.
func labelAfter(tag, key []byte) string {
	const blanks = " \t\r\n\f"
	for {
		_, rest, ok := bytes.Cut(tag, key)
		if !ok {
			return ""
		}
		tag = rest
		rest = bytes.TrimLeft(rest, blanks)
		if len(rest) == 0 || rest[0] != '=' {
			continue
		}
		rest = bytes.TrimLeft(rest[1:], blanks+`"'`)
		if i := bytes.IndexAny(rest, blanks+`"';/>`); i >= 0 {
			rest = rest[:i]
		}
		return string(rest[:min(len(rest), labelSize)])
	}
}
