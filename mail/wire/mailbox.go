package wire

import (
	"bytes"
	"net/netip"
	"unicode"
	"unicode/utf8"
)

// parsePath parses the text after "FROM:" or "TO:" and returns the path and
// the parameters after it. A reverse-path may be null and may lack a domain.
func parsePath(b []byte, reverse bool) (p Path, params []byte, err error) {
	b = skipBlank(b) // QUIRK: "FROM: <a@b.example>", from devices and scripts
	if len(b) == 0 {
		return Path{}, nil, ErrSyntax
	}
	text, params, ok := cutAddress(b)
	switch {
	case !ok, len(text) == 0 && !reverse:
		return Path{}, nil, ErrPath
	case len(text) == 0:
		return Path{}, params, nil
	}
	if text, err = skipRoute(text); err != nil {
		return Path{}, nil, err
	}
	p, rest, err := parseMailbox(text)
	switch {
	case err == nil && len(rest) == 0:
		return p, params, nil
	case err == ErrPath && reverse && isDotString(string(text)) && goodText(text):
		// QUIRK: cron jobs and scanners send "FROM:<root>", without a domain.
		return Path{local: string(text)}, params, nil
	case err == nil:
		err = ErrPath
	}
	return Path{}, nil, err
}

// skipRoute returns b without its source route, "@a,@b:", if it has one (RFC
// 5321 section 4.1.2, A-d-l; appendix C asks to ignore it).
func skipRoute(b []byte) ([]byte, error) {
	if len(b) == 0 || b[0] != '@' {
		return b, nil
	}
	for len(b) > 0 && b[0] == '@' {
		_, rest, err := parseDomain(b[1:])
		if err != nil {
			return nil, err
		}
		if len(rest) > 0 && rest[0] == ':' {
			return rest[1:], nil
		}
		if len(rest) == 0 || rest[0] != ',' {
			return nil, ErrPath
		}
		b = rest[1:]
	}
	return nil, ErrPath
}

// postmaster is the one recipient that needs no domain (RFC 5321 section 4.1.1.3).
const postmaster = "postmaster"

// parseMailbox parses "local@domain", or "postmaster", and returns what
// follows it.
func parseMailbox(b []byte) (p Path, rest []byte, err error) {
	p.local, rest, err = parseLocal(b)
	if err != nil {
		return Path{}, nil, err
	}
	if len(rest) == 0 || rest[0] != '@' {
		if !foldEqual(p.local, postmaster) || b[0] == '"' {
			return Path{}, nil, ErrPath
		}
		p.local = postmaster // RFC 5321 section 2.3.11: case does not matter
		return p, rest, nil
	}
	p.domain, rest, err = parseDomain(rest[1:])
	if err != nil {
		return Path{}, nil, err
	}
	if p.bareLen()+len("<>") > maxPath {
		return Path{}, nil, ErrPathLong
	}
	return p, rest, nil
}

// parseLocal returns the local part at the start of b, without quotes and escapes, and the rest.
//
// QUIRK: dots are accepted where RFC 5321 section 4.1.2 does not allow them ("a..b@", "a.@"):
// Japanese mobile carriers gave such addresses to their customers, and HP's iLO sends them. At
// signs and colons are accepted, too ("a@b@c", "mailto:a@b"): some programs build addresses from
// other addresses. We send such local parts on in quotes.
func parseLocal(b []byte) (local string, rest []byte, err error) {
	if len(b) > 0 && b[0] == '"' {
		return parseQuoted(b[1:])
	}
	end := 0
	for end < len(b) && (isAtext(b[end]) || b[end] == '.' || b[end] == '@' || b[end] == ':') {
		end++
	}
	if at := bytes.LastIndexByte(b[:end], '@'); at >= 0 {
		end = at
	}
	switch {
	case end == 0:
		return "", nil, ErrPath
	case end > maxLocal:
		return "", nil, ErrPathLong
	case !goodText(b[:end]):
		return "", nil, ErrPath
	}
	return string(b[:end]), b[end:], nil
}

// parseQuoted returns the local part in a quoted string, and the rest. b begins after the
// opening quote. Control characters are refused, even escaped ones, which RFC 5321 section
// 4.1.2 allows. So are angle brackets, since for some servers the path ends at the first ">".
func parseQuoted(b []byte) (local string, rest []byte, err error) {
	var meaning [maxLocal]byte
	n := 0
	for i := 0; i < len(b); i++ {
		c := b[i]
		if c == '"' {
			if !goodText(meaning[:n]) {
				return "", nil, ErrPath
			}
			return string(meaning[:n]), b[i+1:], nil
		}
		if c == '\\' {
			i++
			if i == len(b) || b[i] >= 0x80 {
				return "", nil, ErrPath
			}
			c = b[i]
		}
		if c < ' ' || c == 0x7f || c == '<' || c == '>' {
			return "", nil, ErrPath
		}
		if n == len(meaning) {
			return "", nil, ErrPathLong
		}
		meaning[n] = c
		n++
	}
	return "", nil, ErrPath
}

// parseDomain returns the domain or address literal at the start of b, in lower case, and the rest.
//
// QUIRK: a dot at the end, as in DNS, is dropped: some programs copy the name
// from a DNS answer.
func parseDomain(b []byte) (domain string, rest []byte, err error) {
	if len(b) > 0 && b[0] == '[' {
		return parseLiteral(b)
	}
	end := 0
	for end < len(b) && isDomainOctet(b[end]) {
		end++
	}
	name, rest := bytes.TrimSuffix(b[:end], []byte(".")), b[end:]
	if len(name) > maxDomain {
		return "", nil, ErrPathLong
	}
	if !goodDomain(name) {
		return "", nil, ErrPath
	}
	var folded [maxDomain]byte
	for i, c := range name {
		folded[i] = lower(c)
	}
	return string(folded[:len(name)]), rest, nil
}

// isDomainOctet reports whether a domain may contain c.
// QUIRK: underscores are allowed, as many Windows hosts have them in their names.
func isDomainOctet(c byte) bool {
	return isAlnum(c) || c == '-' || c == '.' || c == '_' || c >= 0x80
}

// goodDomain reports whether all labels are valid (RFC 5321 section 4.1.2; RFC 5890 section 2.3.1).
func goodDomain(d []byte) bool {
	if !goodText(d) {
		return false
	}
	for more := true; more; {
		var label []byte
		label, d, more = bytes.Cut(d, []byte("."))
		if len(label) == 0 || label[0] == '-' || label[len(label)-1] == '-' {
			return false
		}
		// The limit is for the ASCII form. A label in UTF-8 is checked when DNS looks it up.
		if len(label) > maxLabel && ascii(string(label)) {
			return false
		}
	}
	return true
}

// parseLiteral parses "[192.0.2.1]" or "[IPv6:2001:db8::1]" (RFC 5321 section
// 4.1.3). No other kind of literal was ever registered.
func parseLiteral(b []byte) (domain string, rest []byte, err error) {
	end := bytes.IndexByte(b, ']')
	if end < 0 || end > maxDomain {
		return "", nil, ErrPath
	}
	text := b[1:end]
	v6 := foldPrefix(text, "IPv6:")
	if v6 {
		text = text[len("IPv6:"):]
	}
	addr, err := netip.ParseAddr(string(text))
	if err != nil || addr.Zone() != "" || addr.Is4() == v6 {
		return "", nil, ErrPath
	}
	if v6 {
		return "[ipv6:" + addr.String() + "]", b[end+1:], nil
	}
	return "[" + addr.String() + "]", b[end+1:], nil
}

// goodText reports whether b is valid UTF-8 without control characters (C0
// and C1) and without Unicode's line and paragraph separators.
func goodText(b []byte) bool {
	for i := 0; i < len(b); {
		if b[i] < 0x80 {
			if b[i] < ' ' || b[i] == 0x7f {
				return false
			}
			i++
			continue
		}
		r, size := utf8.DecodeRune(b[i:])
		if r == utf8.RuneError && size == 1 || unicode.In(r, unicode.Cc, unicode.Zl, unicode.Zp) {
			return false
		}
		i += size
	}
	return true
}
