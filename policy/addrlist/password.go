package addrlist

import (
	"regexp"
	"strings"
)

var (
	// accountLine matches a line of Dovecot's passwd-file, up to the beginning of its password. The name may lack a domain.
	accountLine = regexp.MustCompile(`^(?:([^\s:@,;|"<]+@[^\s:@,;|"<]+):[^\s:]*:|([^\s:,;|"<]+):(?:\{[\w.-]+}|\$\w+\$|…))`)
	// secrets match passwords, and what stands before them: in a passwd-file, in LDIF, and a hash in any column.
	secrets = []*regexp.Regexp{
		regexp.MustCompile(`(?m)^([^\s:@,;|"<]+@[^\s:@,;|"<]+:)(?:\{[\w.-]+}[^:\r\n]*|[^\s:]+(:))`),
		regexp.MustCompile(`(?im)^(\w*(?:password|pwd)\w*:).*(?:\n .*)*()`),
		regexp.MustCompile(`(?m)((?:^|[\s:;,|"']))(?:\{[A-Z][A-Za-z0-9.-]+}|\$\w{1,12}\$)(?:,[a-z]=|[^\s:;,|"'])+()`),
	}
)

// HidePasswords returns an export of accounts without its passwords and their hashes.
func HidePasswords(text string) string {
	if !strings.ContainsAny(text, ":{$") {
		return text
	}
	var out strings.Builder
	out.Grow(len(text))
	for c := (cursor{rest: text}); c.rest != ""; {
		start := c.rest
		for c.next(); strings.HasPrefix(c.rest, " "); {
			c.next()
		}
		out.WriteString(hideInRecord(start[:len(start)-len(c.rest)]))
	}
	return out.String()
}

// hideInRecord is HidePasswords for a line and those that continue it. Patterns are slow, so each sees only what may match.
func hideInRecord(record string) string {
	key := strings.ToUpper(findKey(record))
	for i, mayMatch := range [...]bool{
		strings.Contains(key, "@"), strings.Contains(key, "PASSWORD") || strings.Contains(key, "PWD"), strings.ContainsAny(record, "{$"),
	} {
		if mayMatch {
			record = secrets[i].ReplaceAllString(record, "${1}…${2}")
		}
	}
	return record
}

// findKey returns the first word of a line if a colon ends it, or "".
func findKey(line string) string {
	if end := strings.IndexAny(line, ": \t\n,;|\"<"); end >= 0 && line[end] == ':' {
		return line[:end]
	}
	return ""
}

// readAccount takes the mailbox in a line of a passwd-file.
func (r *reader) readAccount(line string) bool {
	if findKey(line) == "" {
		return false
	}
	m := accountLine.FindStringSubmatch(line)
	if m != nil {
		r.begun = true
		name := m[1] + m[2]
		r.keep(name, examine(name, r.List))
	}
	return m != nil
}
