package wire

import "strings"

// A Path is a reverse-path or forward-path (RFC 5321 section 4.1.2), parsed.
// The zero value is the null path, "<>". Two paths that are equal by == name
// the same mailbox. fmt and slog print a placeholder for a Path.
type Path struct {
	hidden
	local  string // without quotes and escapes
	domain string // in lower case, except UTF-8; empty: null path, postmaster, or none given
}

// ParsePath parses "local@domain" without brackets, or "postmaster", as configuration
// and tests write it. Errors: ErrPath, ErrPathLong.
func ParsePath(text string) (Path, error) {
	p, rest, err := parseMailbox([]byte(text))
	if err == nil && len(rest) > 0 {
		err = ErrPath
	}
	if err != nil {
		return Path{}, err
	}
	return p, nil
}

// PathOf returns the path of a mailbox. The caller must have checked both
// parts. local is without quotes and escapes.
func PathOf(local, domain string) Path { return Path{local: local, domain: domain} }

// IsNull reports whether p is the null reverse-path of notifications (RFC 5321 section 4.5.5).
func (p Path) IsNull() bool { return p == Path{} }

// IsPostmaster reports whether p is "<Postmaster>" without a domain (RFC 5321 section 4.5.1).
func (p Path) IsPostmaster() bool { return p == Path{local: postmaster} }

// Local returns the local part without quotes and escapes. It must not be logged.
func (p Path) Local() string { return p.local }

// Domain returns the domain or address literal, with ASCII letters in lower case.
func (p Path) Domain() string { return p.domain }

// NeedsUTF8 reports whether only a session with SMTPUTF8 can carry p (RFC 6531).
func (p Path) NeedsUTF8() bool { return !ascii(p.local) || !ascii(p.domain) }

// Same reports whether p and q name the same mailbox. Case matters in local parts,
// except in a postmaster without a domain, but not in domains (RFC 5321 section 2.4).
func (p Path) Same(q Path) bool { return p == q }

// AppendTo appends p in angle brackets. The local part is quoted if necessary.
func (p Path) AppendTo(b []byte) []byte {
	b = append(b, '<')
	b = p.appendBare(b)
	return append(b, '>')
}

// Bytes returns p without brackets, for matching and pseudonyms, or nil for
// the null path. The local part is quoted if necessary.
func (p Path) Bytes() []byte {
	if p.IsNull() {
		return nil
	}
	return p.appendBare(make([]byte, 0, p.bareLen()))
}

func (p Path) appendBare(b []byte) []byte {
	if p.domain == "" {
		return append(b, p.local...)
	}
	if isDotString(p.local) {
		b = append(b, p.local...)
	} else {
		b = append(b, '"')
		for i := 0; i < len(p.local); i++ {
			if c := p.local[i]; c == '"' || c == '\\' {
				b = append(b, '\\')
			}
			b = append(b, p.local[i])
		}
		b = append(b, '"')
	}
	b = append(b, '@')
	if v6, ok := strings.CutPrefix(p.domain, "[ipv6:"); ok {
		b = append(b, "[IPv6:"...) // as RFC 5321 section 4.1.3 spells it
		return append(b, v6...)
	}
	return append(b, p.domain...)
}

// bareLen returns how many octets appendBare appends.
func (p Path) bareLen() int {
	n := len(p.local)
	if p.domain == "" {
		return n
	}
	if !isDotString(p.local) {
		n += 2 + strings.Count(p.local, `"`) + strings.Count(p.local, `\`)
	}
	return n + 1 + len(p.domain)
}

func ascii(s string) bool {
	for i := 0; i < len(s); i++ {
		if s[i] >= 0x80 {
			return false
		}
	}
	return true
}

// isDotString reports whether a local part needs no quotes (RFC 5321
// section 4.1.2; RFC 6531 section 3.3 adds UTF-8).
func isDotString(s string) bool {
	for i := 0; i < len(s); i++ {
		if s[i] == '.' {
			if i == 0 || i == len(s)-1 || s[i-1] == '.' {
				return false
			}
		} else if !isAtext(s[i]) {
			return false
		}
	}
	return s != ""
}

// isAtext reports whether an atom may contain c (RFC 5322 section 3.2.3; RFC
// 6531 section 3.3 adds UTF-8).
func isAtext(c byte) bool {
	return isAlnum(c) || c >= 0x80 || c > ' ' && strings.IndexByte("!#$%&'*+-/=?^_`{|}~", c) >= 0
}
