package policy

// Nearly all addresses and domains in lists and directories are plain ASCII. One pass recognises those
// for which no rule of parsePattern, ParseMailbox or parseEntry changes or refuses anything.

// isPlainDomain reports whether s is its own canonical form: two labels or more of lower-case letters,
// digits, hyphens and underscores, of which the last begins with a letter.
func isPlainDomain(s string) bool {
	label := 0 // where the current one begins
	for i := range len(s) {
		switch c := s[i]; {
		case 'a' <= c && c <= 'z', '0' <= c && c <= '9', c == '-', c == '_':
		case c == '.' && i > label:
			label = i + 1
		default:
			return false
		}
	}
	return 0 < label && label < len(s) && len(s) <= maxDomain && 'a' <= s[label]
}

// cutPlainAddress splits an address with a plain domain, whose local part has only ASCII letters, digits
// and "-_+=.", and no dot at its ends. lower means that it has no capitals.
func cutPlainAddress(s string) (m Mailbox, lower, ok bool) {
	lower = true
	for i := range len(s) {
		switch c := s[i]; {
		case 'a' <= c && c <= 'z', '0' <= c && c <= '9', c == '.' && i > 0, c == '-', c == '_', c == '+', c == '=':
		case 'A' <= c && c <= 'Z':
			lower = false
		case c == '@' && i > 0 && s[i-1] != '.' && isPlainDomain(s[i+1:]):
			return Mailbox{Local: s[:i], Domain: s[i+1:]}, lower, true
		default:
			return Mailbox{}, false, false
		}
	}
	return Mailbox{}, false, false
}

// isPlainEntry reports whether a list entry is a plain address or domain in normal form.
func isPlainEntry(s string) bool {
	_, lower, ok := cutPlainAddress(s)
	return len(s) <= maxEntry && (ok && lower || isPlainDomain(s))
}
