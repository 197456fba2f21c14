package links

import (
	"strings"
	"unicode/utf8"

	"sluice/internal/mail/gateway"
	"sluice/internal/parse/byteset"
)

// maxLayers is the depth down to which nested addresses are followed: 50.
const maxLayers = 50

// manyLayers is the largest number of redirectors around a link in ordinary mail: 3, such as those
// of two filters and a service that counts clicks.
const manyLayers = 3

// innerMark matches the beginning of "http", also in base64.
var innerMark = byteset.Pair{First: byteset.Of("hHa"), Second: byteset.Of("tTH")}

// inner calls f with each address inside rest, the path, query or fragment of another address,
// until f returns false. It decodes an address as far as needed to read it.
func inner(rest string, f func(string) bool) {
	for i := 0; i < len(rest); {
		if i += innerMark.FindInString(rest[i:]); i == len(rest) {
			return
		}
		if strings.HasPrefix(rest[i:], "aHR0c") { // "http" in base64
			n := codeLen(rest[i:])
			if url := decoded(rest[i : i+n]); url != "" && !f(url) {
				return
			}
			i += n
			continue
		}
		colon := schemeLen(rest[i:])
		if colon == 0 {
			i++
			continue
		}
		value := rest[i:]
		if end := strings.IndexByte(value, '&'); end >= 0 && strings.LastIndexByte(rest[:i], '?') >= 0 {
			value = value[:end]
		}
		before := rest[:i]
		if i += len(value); strings.HasSuffix(before, "/v3/__") {
			value = proofpoint3(value)
		} else if strings.HasSuffix(before, "/___") { // Check Point's ___TARGET___.TOKEN
			if end := strings.LastIndex(value, "___."); end > colon {
				value = value[:end]
			}
		}
		// The first escape is that of the colon, or of the slash after it.
		if escape := strings.TrimPrefix(value[colon:], ":"); strings.HasPrefix(escape, "%") {
			if strings.HasPrefix(escape, "%25") {
				value = unescapeAll(value) // escaped more than once
			} else {
				value = unescape(value)
			}
			colon = schemeLen(value)
		}
		if colon > 0 && !f(value) {
			return
		}
	}
}

// schemeLen returns the length of "http" or "https" at the start of s, or 0 if no colon follows.
// The colon may be escaped several times.
func schemeLen(s string) int {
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

// unescape removes one layer of percent escapes.
func unescape(s string) string {
	if strings.IndexByte(s, '%') < 0 {
		return s
	}
	b := make([]byte, 0, len(s))
	for i := 0; i < len(s); i++ {
		if v, ok := unhex(s[i:]); ok {
			b = append(b, v)
			i += 2
		} else {
			b = append(b, s[i])
		}
	}
	return string(b)
}

// unescapeAll removes all layers of percent escapes.
func unescapeAll(s string) string {
	b := make([]byte, 0, len(s))
	for i := range len(s) {
		b = append(b, s[i])
		for n := len(b); n >= 3; n = len(b) {
			v, ok := unhex(b[n-3:])
			if !ok {
				break
			}
			b = append(b[:n-3], v)
		}
	}
	return string(b)
}

// codeLen returns the length of the base64, of either alphabet, at the start of s.
func codeLen(s string) int {
	n := 0
	for n < len(s) && sextet[s[n]] > 0 {
		n++
	}
	return n
}

// decoded returns the address that s encodes in base64, or "".
func decoded(s string) string {
	url := string(fromBase64(s))
	if schemeLen(url) == 0 {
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
	{"google.com", "/url?", bareTarget}, // a target with a scheme is found by inner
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

// proofpoint returns the target in a query such as "u=https-3A__host_path", or "".
func proofpoint(rest string) string {
	return unescape(strings.NewReplacer("-", "%", "_", "/").Replace(parameter(rest, "u")))
}

// proofpoint3 returns the target in "TARGET__;CHARACTERS!!…$". Each star in it stands for the next of the characters, which
// are in base64. Two stars and a digit of base64 stand for as many octets as the digit says, and two more.
func proofpoint3(value string) string {
	end := strings.LastIndex(value, "__;")
	if end < 0 {
		return value
	}
	target, tail := value[:end], value[end+len("__;"):]
	characters := fromBase64(tail[:codeLen(tail)])
	var out strings.Builder
	for {
		before, after, found := strings.Cut(target, "*")
		if !found || len(characters) == 0 {
			return out.String() + target
		}
		_, n := utf8.DecodeRune(characters)
		if len(after) > 1 && after[0] == '*' && sextet[after[1]] > 0 {
			n, after = min(int(sextet[after[1]])+1, len(characters)), after[2:]
		}
		out.WriteString(before)
		out.Write(characters[:n])
		target, characters = after, characters[n:]
	}
}

// bareTarget returns the target of a query such as "q=host/path", which lacks the scheme, or "".
func bareTarget(rest string) string {
	for _, name := range [...]string{"q", "url", "u"} {
		if v := unescape(parameter(rest, name)); schemeLen(v) == 0 && likeHost([]byte(v[:hostLen(v)])) {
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

// shapeTarget returns the target of a known redirector, or "".
func shapeTarget(h *knownHost, rest string) string {
	switch form := h.form; {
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
		if h.isAt(k.host) && strings.HasPrefix(rest, k.path) {
			return k.target(rest)
		}
	}
	return ""
}

// namesTarget reports whether a link has another address inside it.
func namesTarget(h *knownHost, rest string) (found bool) {
	inner(rest, func(string) bool { found = true; return false })
	return found || shapeTarget(h, rest) != ""
}

// redirectors are the links, besides those of gateways, that are known to lead to the address inside them.
// QUIRK: Amazon SES counts clicks under any name that its customer chooses.
var redirectors = []struct{ host, path string }{
	{"", "/L0/http"}, {"", "/CL0/http"}, {"google.com", "/url?"}, {"facebook.com", "/l.php?"}, {"lmhostediq.com", "/"},
}

// redirects reports whether a link leads to the one address inside it. Anybody can add a parameter that a site ignores.
func redirects(h *knownHost, rest string) bool {
	isKnown := h.form != 0
	for _, r := range redirectors {
		isKnown = isKnown || strings.HasPrefix(rest, r.path) && h.name != "" && (r.host == "" || h.isAt(r.host))
	}
	if !isKnown {
		return false
	}
	n := 0
	inner(rest, func(string) bool { n++; return n < 2 })
	return n == 1
}

// hostLen returns the length of the host at the start of s.
func hostLen(s string) int { return hostEnds.FindInString(s) }

var hostEnds = byteset.Of(`/?#:\`)

// look examines a new link: the site that it leads to, and the addresses inside it.
func (s *scanner) look(at place, h *knownHost, rest, fragment string, depth int) {
	host, domain := h.name, h.domain
	if sum := s.traits.sum; at.decoy {
		sum.Decoys = true
	} else {
		addOnce(sum.Sites[:], domain)
	}
	if !at.passive {
		s.site(at, h, rest, depth)
	} else if domain == s.traits.from && !at.decoy {
		s.traits.ownPicture = true
	}
	if at.part.HTML && !s.isOwn(domain) {
		s.traits.calls(rest)
		s.traits.calls(fragment)
	}
	if name, ok := strings.CutSuffix(host, ".translate.goog"); ok { // evil--site-example-com
		name = strings.ReplaceAll(strings.ReplaceAll(strings.ReplaceAll(name, "--", "\x00"), "-", "."), "\x00", "-")
		s.layer(at, "https://"+name+rest, domain, depth)
	}
	if target := shapeTarget(h, rest); target != "" {
		s.layer(at, target, domain, depth)
	}
	s.unwrap(at, h, rest, depth)
	if fragment != "" {
		s.unwrap(at, h, fragment, depth)
	}
}

// unwrap handles the addresses in rest, which is a part of a link to h.
func (s *scanner) unwrap(at place, h *knownHost, rest string, depth int) {
	inner(rest, func(url string) bool {
		at.decoy = at.decoy || !redirects(h, rest)
		s.layer(at, url, h.domain, depth)
		return !s.full
	})
}

// layer handles one address inside a link to domain.
func (s *scanner) layer(at place, url, domain string, depth int) {
	if depth > maxLayers || s.full {
		return
	}
	if depth > manyLayers {
		s.note(layers, at, "")
	}
	c := &s.canon
	if !c.parse([]byte(url)) {
		return
	}
	if oneSlash(url) {
		c.tricks &^= oddSlashes
	}
	s.judge(at, c.tricks)
	if known, ok := s.recall(at, depth+1); ok {
		if known != domain {
			s.note(redirector, at, "")
		}
		return
	}
	if got := s.add(at, depth+1); got != "" && got != domain {
		s.note(redirector, at, "")
	}
}

// oneSlash reports whether one slash follows the scheme of an address. QUIRK: servers merge two
// slashes in a path, and so do some of the services that put their own address around every link.
func oneSlash(url string) bool {
	_, rest, _ := strings.Cut(url, ":")
	return len(rest) > 1 && rest[0] == '/' && rest[1] != '/' && rest[1] != '\\'
}

// shownLayers is the number of layers that leadsTo searches: 8, more than ordinary mail has. It
// is called for each anchor, so it must be cheap.
const shownLayers = 8

// leadsTo reports whether the link href contains an address in domain. That in From would excuse the message, so
// the link must be known to lead there.
func (s *scanner) leadsTo(domain, href string) (found bool) {
	level := []string{href}
	for depth := 0; depth < shownLayers && len(level) > 0; depth++ {
		var next []string
		for _, url := range level {
			leads := func(url string) bool {
				if s.canon.parse([]byte(url)) {
					found = s.findHost().domain == domain
				}
				next = append(next, url)
				return !found && len(next) < shownLayers
			}
			_, rest, _ := strings.Cut(url, "/")
			rest = strings.TrimPrefix(rest, "/")
			n := hostLen(rest)
			h := &knownHost{name: strings.ToLower(rest[:n])}
			h.form = gateway.FormAt(h.name)
			if target := shapeTarget(h, rest[n:]); target != "" && !leads(target) {
				break
			}
			if domain != s.traits.from || redirects(h, rest[n:]) {
				inner(rest, leads)
			}
			if found {
				return true
			}
		}
		level = next
	}
	return found
}
