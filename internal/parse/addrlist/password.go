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
	for _, secret := range secrets {
		text = secret.ReplaceAllString(text, "${1}…${2}")
	}
	return text
}

// readAccount takes the mailbox in a line of a passwd-file.
func (r *reader) readAccount(line string) bool {
	m := accountLine.FindStringSubmatch(line)
	if m != nil {
		r.begun = true
		name := m[1] + m[2]
		r.keep(name, examine(name, r.List))
	}
	return m != nil
}
