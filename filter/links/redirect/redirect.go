// Package redirect reads the addresses that gateways, redirectors and other links have inside them. It fetches nothing.
package redirect

import (
	"strings"
	"unicode/utf8"

	"sluice/filter/sites/gateway"
	"sluice/internal/byteset"
	"sluice/internal/escaping"
	"sluice/mail/dnsname"
)

// A Host is that of a link.
type Host struct {
	Name string       // in lower case
	Form gateway.Form // as gateway.FormAt returns it
}

// isAt reports whether h is a domain, or below it.
func (h Host) isAt(domain string) bool {
	above, ok := strings.CutSuffix(h.Name, domain)
	return ok && (above == "" || above[len(above)-1] == '.')
}

// innerMark matches the beginning of "http", also in base64.
var innerMark = byteset.Pair{First: byteset.Of("hHa"), Second: byteset.Of("tTH")}

// Inner calls f with each address inside rest, the path, query or fragment of another address,
// until f returns false. It decodes an address as far as needed to read it.
func Inner(rest string, f func(string) bool) {
	for i := 0; i < len(rest); {
		i += innerMark.FindInString(rest[i:])
		if i == len(rest) {
			return
		}
		if strings.HasPrefix(rest[i:], "aHR0c") { // "http" in base64
			n := escaping.CodeLen(rest[i:])
			if url := Decoded(rest[i : i+n]); url != "" && !f(url) {
				return
			}
			i += n
			continue
		}
		colon := SchemeLen(rest[i:])
		if colon == 0 {
			i++
			continue
		}
		value := rest[i:]
		if end := strings.IndexByte(value, '&'); end >= 0 && strings.LastIndexByte(rest[:i], '?') >= 0 {
			value = value[:end]
		}
		before := rest[:i]
		i += len(value)
		if strings.HasSuffix(before, "/v3/__") {
			value = proofpoint3(value)
		} else if strings.HasSuffix(before, "/___") { // Check Point's ___TARGET___.TOKEN
			if end := strings.LastIndex(value, "___."); end > colon {
				value = value[:end]
			}
		}
		// The first escape is that of the colon, or of the slash after it.
		if escape := strings.TrimPrefix(value[colon:], ":"); strings.HasPrefix(escape, "%") {
			if strings.HasPrefix(escape, "%25") {
				value = escaping.UnescapeAll(value) // escaped more than once
			} else {
				value = escaping.Unescape(value)
			}
			colon = SchemeLen(value)
		}
		if colon > 0 && !f(value) {
			return
		}
	}
}

// SchemeLen returns the length of "http" or "https" at the start of s, or 0 if no colon follows.
// The colon may be escaped several times.
func SchemeLen(s string) int {
	if len(s) < 7 || s[0]|0x20 != 'h' || s[3]|0x20 != 'p' || !strings.EqualFold(s[:4], "http") {
		return 0
	}
	n := 4
	if s[n]|0x20 == 's' {
		n++
	}
	rest := s[n:]
	if rest[0] == ':' {
		if len(rest) > 1 && (rest[1] == '/' || rest[1] == '\\' || rest[1] == '%') {
			return n
		}
		return 0
	}
	if rest[0] != '%' {
		return 0
	}
	rest = rest[1:]
	for strings.HasPrefix(rest, "25") {
		rest = rest[2:]
	}
	if len(rest) > 1 && strings.EqualFold(rest[:2], "3a") {
		return n
	}
	return 0
}

// Decoded returns the address that s encodes in base64, or "".
func Decoded(s string) string {
	url := string(escaping.FromBase64(s))
	if SchemeLen(url) == 0 {
		return ""
	}
	return url
}

// A shape is a redirector whose address contains its target, but not as a complete address.
type shape struct {
	host   string // or a domain above it
	path   string // prefix of its path
	target func(rest string) string
}

var shapes = []shape{
	{"google.com", "/amp/s/", func(rest string) string { return "https://" + rest[len("/amp/s/"):] }},
	{"google.com", "/amp/", func(rest string) string { return "http://" + rest[len("/amp/"):] }},
	{"cdn.ampproject.org", "/c/s/", func(rest string) string { return "https://" + rest[len("/c/s/"):] }},
	{"cdn.ampproject.org", "/c/", func(rest string) string { return "http://" + rest[len("/c/"):] }},
	{"google.com", "/url?", bareTarget}, // a target with a scheme is found by Inner
	{"facebook.com", "/l.php?", bareTarget},
}

// parameter returns the first value of a field in the query of an address, or "".
func parameter(rest, name string) string {
	_, query, _ := strings.Cut(rest, "?")
	for field := range strings.SplitSeq(query, "&") {
		if v, ok := strings.CutPrefix(field, name+"="); ok {
			return v
		}
	}
	return ""
}

var undash = strings.NewReplacer("-", "%", "_", "/")

// proofpoint returns the target in a query such as "u=https-3A__host_path", or "".
func proofpoint(rest string) string {
	return escaping.Unescape(undash.Replace(parameter(rest, "u")))
}

// proofpoint3 returns the target in "TARGET__;CHARACTERS!!…$". Each star in it stands for the next of the characters, which
// are in base64. Two stars and a digit of base64 stand for as many octets as the digit says, and two more.
func proofpoint3(value string) string {
	end := strings.LastIndex(value, "__;")
	if end < 0 {
		return value
	}
	target, tail := value[:end], value[end+len("__;"):]
	characters := escaping.FromBase64(tail[:escaping.CodeLen(tail)])
	var out strings.Builder
	for {
		before, after, found := strings.Cut(target, "*")
		if !found || len(characters) == 0 {
			return out.String() + target
		}
		_, n := utf8.DecodeRune(characters)
		if len(after) > 1 && after[0] == '*' && escaping.Sextet[after[1]] > 0 {
			n, after = min(int(escaping.Sextet[after[1]])+1, len(characters)), after[2:]
		}
		out.WriteString(before)
		out.Write(characters[:n])
		target, characters = after, characters[n:]
	}
}

// bareTarget returns the target of a query such as "q=host/path", which lacks the scheme, or "".
func bareTarget(rest string) string {
	for _, name := range [...]string{"q", "url", "u"} {
		if v := escaping.Unescape(parameter(rest, name)); SchemeLen(v) == 0 && dnsname.LikeHost([]byte(v[:HostLen(v)])) {
			return "http://" + v
		}
	}
	return ""
}

// domainTarget returns the target in "domain=host", of which only the host is known, or "".
func domainTarget(rest string) string {
	if host := parameter(rest, "domain"); host != "" {
		return "https://" + host
	}
	return ""
}

// ShapeTarget returns the target of a known redirector, or "".
func ShapeTarget(h Host, rest string) string {
	switch form := h.Form; {
	case form == gateway.Dashed && strings.HasPrefix(rest, "/v2/"):
		return proofpoint(rest)
	case form == gateway.Hinted:
		return domainTarget(rest)
	case form == gateway.Whole:
		return bareTarget(rest)
	}
	for _, k := range shapes {
		if len(rest) < 2 || rest[1] != k.path[1] {
			continue
		}
		if strings.HasPrefix(rest, k.path) && (Host{Name: FoldGoogle(h.Name)}).isAt(k.host) {
			return k.target(rest)
		}
	}
	return ""
}

// NamesTarget reports whether a link has another address inside it.
func NamesTarget(h Host, rest string) (found bool) {
	Inner(rest, func(string) bool { found = true; return false })
	return found || ShapeTarget(h, rest) != ""
}

// redirectors are the links, besides those of gateways, that are known to lead to the address inside them.
// QUIRK: Amazon SES counts clicks under any name that its customer chooses.
var redirectors = []struct{ host, path string }{
	{"", "/L0/http"}, {"", "/CL0/http"}, {"google.com", "/url?"}, {"facebook.com", "/l.php?"}, {"lmhostediq.com", "/"},
}

// Redirects reports whether a link leads to the one address inside it. Anybody can add a parameter that a site ignores.
func Redirects(h Host, rest string) bool {
	isKnown := h.Form != 0
	for _, r := range redirectors {
		isKnown = isKnown || strings.HasPrefix(rest, r.path) && h.Name != "" && (r.host == "" || h.isAt(r.host))
	}
	if !isKnown {
		return false
	}
	n := 0
	Inner(rest, func(string) bool { n++; return n < 2 })
	return n == 1
}

// HostLen returns the length of the host at the start of s.
func HostLen(s string) int { return HostEnds.FindInString(s) }

// HostEnds has the octets that end a host.
var HostEnds = byteset.Of(`/?#:\`)

// Translated returns the address of which a link shows Google's translation, or "".
func Translated(h Host, rest string) string {
	name, ok := strings.CutSuffix(h.Name, ".translate.goog") // evil--site-example-com
	if !ok {
		return ""
	}
	return "https://" + strings.ReplaceAll(strings.ReplaceAll(strings.ReplaceAll(name, "--", "\x00"), "-", "."), "\x00", "-") + rest
}
