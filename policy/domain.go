package policy

import (
	"errors"
	"strings"
	"unicode/utf8"

	"sluice/mail/dnsname"
)

// anyDomain is the pattern that every domain matches.
const anyDomain = "*"

// maxDomain is the longest domain that can have a route, in octets: 255 (RFC 5321 section
// 4.5.3.1.2).
const maxDomain = 255

// findPattern returns the value for the domains that match a pattern, or nil. Values of more exact
// patterns are ignored.
func (t table[P]) findPattern(pattern string) P {
	if pattern[0] == '.' {
		pattern = "*" + pattern // any label will do
	}
	return t.findKey([]byte(pattern), anyDomain)
}

// find returns the value for a domain, or nil: that of the exact pattern, else of the longest
// subdomain pattern, else of "*". It allocates only for a domain with characters beyond ASCII.
func (t table[P]) find(domain string) P { return t.findOr(domain, anyDomain) }

// findNamed is find without "*".
func (t table[P]) findNamed(domain string) P { return t.findOr(domain, "") }

// findOr is find with another key in the place of "*".
func (t table[P]) findOr(domain, last string) (none P) {
	domain = strings.TrimSuffix(domain, ".") // without the final dot, which stands for the root
	if domain == "" || len(domain) > maxDomain || len(t.shards) == 0 || last == "" && domain == anyDomain {
		return none
	}
	var space [maxDomain]byte
	if isASCII(domain) {
		return t.findKey(appendLower(space[:0], domain), last)
	}
	name, err := canonical(domain)
	if err != nil || !isASCII(name) {
		return t.get(last) // the DNS has no such domain, so no other pattern matches
	}
	return t.findKey(append(space[:0], name...), last)
}

// findKey is findOr for a canonical domain.
func (t table[P]) findKey(domain []byte, last string) P {
	for i, c := range domain {
		if (c == '.') == (i > 0) { // the domain, and then those above it, with their dots
			if v, ok := t.getBytes(domain[i:]); ok {
				return v
			}
		}
	}
	return t.get(last)
}

func isASCII(s string) bool {
	for i := range len(s) {
		if s[i] >= utf8.RuneSelf {
			return false
		}
	}
	return true
}

func appendLower(b []byte, s string) []byte {
	for i := range len(s) {
		c := s[i]
		if 'A' <= c && c <= 'Z' {
			c += 'a' - 'A'
		}
		b = append(b, c)
	}
	return b
}

// IsPattern reports whether an element of Route.Domains stands for any number of names, as
// "*" and ".y.test" do.
func IsPattern(domain string) bool { return domain == anyDomain || strings.HasPrefix(domain, ".") }

// parsePattern returns an element of Route.Domains in canonical form. problem says why the element
// cannot be used, or is empty. "[1.2.3.4]" and "[IPv6:…]" stand for themselves (RFC 5321 section
// 4.1.3).
func parsePattern(text string) (pattern, problem string) {
	text = strings.TrimSuffix(text, ".")
	switch {
	case text == "":
		return "", "empty domain"
	case text == anyDomain:
		return anyDomain, ""
	case strings.HasPrefix(text, "*."):
		return "", `write subdomains with a leading dot, ".y.test"`
	case strings.HasPrefix(text, "file:"):
		return "", "not a domain; only a route for incoming mail, in the configuration file, can name a file of domains"
	case strings.HasPrefix(text, "["):
		if !strings.HasSuffix(text, "]") || strings.ContainsAny(text, " \t") {
			return "", "not an address literal"
		}
		return strings.ToLower(text), ""
	case strings.Contains(text, "@"):
		return "", "an address; write only its domain, which stands behind the at sign"
	case strings.ContainsAny(text, " ,;"):
		return "", "not a domain; several are a list, each in quotes of its own"
	}
	text, below := strings.CutPrefix(text, ".")
	if strings.ContainsFunc(text, func(c rune) bool { return c < utf8.RuneSelf && !inDomain(byte(c)) }) {
		return "", "not a domain"
	}
	key, err := canonical(text)
	switch {
	case err != nil:
		return "", "not a valid international domain"
	case key == "" || key[0] == '.' || key[len(key)-1] == '.' || strings.Contains(key, ".."):
		return "", "empty label"
	case len(key) > maxDomain:
		return "", "longer than 255 bytes"
	}
	if below {
		key = "." + key
	}
	return key, ""
}

// NormalDomain returns a domain in lower case with A-labels. The error says what is wrong with it.
func NormalDomain(domain string) (string, error) {
	name, err := parseDomain(domain)
	if err == nil && !isASCII(domain) {
		return parseDomain(name) // see parseDomain
	}
	return name, err
}

// parseDomain is NormalDomain for the file's settings. It may return a name that it would itself refuse,
// because UTS 46 maps characters such as the full-width comma to ASCII that no domain has. Files with
// such names must go on loading.
func parseDomain(domain string) (string, error) {
	name, problem := parsePattern(domain)
	if problem == "" && IsPattern(name) {
		problem = "not a single domain"
	}
	if problem != "" {
		return "", errors.New(problem)
	}
	return name, nil
}

// inDomain reports whether a sender's or recipient's domain may have c, an ASCII character. Some
// Windows networks have host names with underscores.
func inDomain(c byte) bool {
	return 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9' || c == '-' || c == '.' || c == '_'
}

// canonical returns domain in lower-case A-labels, without a final dot.
func canonical(domain string) (string, error) {
	if isASCII(domain) {
		return strings.ToLower(domain), nil
	}
	key, err := dnsname.ToASCII(domain)
	return strings.TrimSuffix(key, "."), err
}
