package links

import (
	"bytes"

	"sluice/internal/byteset"
	"sluice/internal/escaping"
)

// urlSize limits how much of an address is read: 32 KiB. An address inside 50 redirectors, each of
// which escapes it again, has 20 KiB.
const urlSize = 32 << 10

// tricks are disguises of an address that its canonical form does not show.
type tricks uint16

const (
	withUser    tricks = 1 << iota // userinfo before the host
	byAddress                      // the host is an address
	byNumber                       // that address is not written as four decimal numbers
	hostEscapes                    // percent escapes in the host
	hostHidden                     // invisible or control characters in scheme or authority
	hostStyled                     // mathematical or circled letters in the host
	oddSlashes                     // not two slashes after the scheme
	wasDefanged                    // hxxp, [.]
	inUnicode                      // the host has characters beyond ASCII, or an A-label
	likeFile                       // see isFileName
)

// A canon makes addresses canonical: lower-case scheme and host, no userinfo, host as A-labels or
// plain address, no default port, no fragment, no dot segments, unreserved characters unescaped and
// all others escaped in upper case (RFC 3986 section 6.2.2). Malformed addresses are read as
// browsers do (WHATWG URL standard).
type canon struct {
	out           []byte // the canonical form, until the next parse
	host, hostEnd int    // the host in out, without brackets
	fragment      []byte // as written; it lies in the input or in clean
	tricks        tricks

	clean []byte // input without ignored characters
	name  []byte // a host being decoded
}

// scheme returns the length of the scheme at the start of b, without the colon, or 0.
func scheme(b []byte) int {
	for i, c := range b {
		switch {
		case isAlpha(c):
		case i > 0 && (isDigit(c) || c == '+' || c == '-' || c == '.'):
		case i > 1 && c == ':': // a single letter is a drive
			return i
		default:
			return 0
		}
	}
	return 0
}

// special returns the default port of a scheme in lower case, and whether browsers read addresses
// with this scheme leniently.
func special(s []byte) (port string, ok bool) {
	switch string(s) {
	case "http", "ws":
		return "80", true
	case "https", "wss":
		return "443", true
	case "ftp":
		return "21", true
	case "file":
		return "", true
	}
	return "", false
}

var controls = byteset.Where(func(c byte) bool { return c < ' ' })

// trim removes characters that browsers ignore around and in an address, and cuts it at urlSize.
func (c *canon) trim(raw []byte) []byte {
	for len(raw) > 0 && raw[0] <= ' ' {
		raw = raw[1:]
	}
	for len(raw) > 0 && raw[len(raw)-1] <= ' ' {
		raw = raw[:len(raw)-1]
	}
	raw = raw[:min(len(raw), urlSize)]
	if controls.Find(raw) < len(raw) {
		return c.ignore(raw)
	}
	return raw
}

// ignore returns raw without control characters. Some of those before the path count as a trick.
func (c *canon) ignore(raw []byte) []byte {
	c.clean = c.clean[:0]
	slashes := 0
	for i, b := range raw {
		switch {
		case b >= ' ':
			if b == '/' || b == '\\' {
				slashes++
			}
			c.clean = append(c.clean, b)
		case slashes < 3 && b != '\n' && b != '\r' || // line ends often come from folding
			slashes == 2 && i > 0 && i+1 < len(raw) && hostByte[raw[i-1]] && hostByte[raw[i+1]]:
			c.tricks |= hostHidden
		}
	}
	return c.clean
}

// parse writes the canonical form of an address to c.out, or returns false if it has no valid host.
func (c *canon) parse(raw []byte) bool {
	c.tricks = 0
	raw = c.trim(raw)
	n := scheme(raw)
	if n == 0 {
		return false
	}
	return c.absolute(raw, n)
}

// unusualInRest has the octets of a path or query that rest may change, and all that trim may remove.
var unusualInRest = byteset.Where(func(c byte) bool { return restClass[c] != plain && c != '?' })

// parseUsual is parse for the form that nearly all links have: "http://" or "https://", a host in lower
// case that ends in a word, and a path. It returns false for others, which may be valid too.
func (c *canon) parseUsual(raw []byte) bool {
	host := len("http://")
	if bytes.HasPrefix(raw, []byte("https://")) {
		host++
	} else if !bytes.HasPrefix(raw, []byte("http://")) {
		return false
	}
	path := host + notHostPlain.Find(raw[host:])
	if path == len(raw) || raw[path] != '/' || len(raw) > urlSize || !isUsualHost(raw[host:path]) {
		return false
	}
	c.tricks, c.fragment, c.host, c.hostEnd = 0, nil, host, path
	rest := raw[path:]
	n := unusualInRest.Find(rest)
	switch {
	case n == len(rest) && slashDot.Find(raw) == len(raw):
		c.out = append(c.out[:0], raw...)
	case raw[len(raw)-1] > ' ' && controls.Find(rest[n:]) == len(rest)-n:
		c.out = append(c.out[:0], raw[:path]...)
		c.rest(rest, true)
	default:
		return false
	}
	return true
}

// absolute is like parse, but for a trimmed address. n is the length of the address's scheme.
func (c *canon) absolute(raw []byte, n int) bool {
	c.fragment = nil
	c.out = appendLower(c.out[:0], raw[:n])
	port, lenient := special(c.out)
	rest := raw[n+1:]
	slashes := 0
	file := string(c.out) == "file"
	for slashes < len(rest) && (rest[slashes] == '/' || rest[slashes] == '\\' && lenient) {
		if rest[slashes] == '\\' && !file {
			c.tricks |= oddSlashes
		}
		slashes++
	}
	switch {
	case file && (slashes < 2 || slashes == 3):
		return false // a file of the reader's own
	case !lenient && slashes != 2:
		return false
	case slashes != 2 && !file:
		c.tricks |= oddSlashes
	}
	rest = rest[slashes:]
	end := authorityEnd.Find(rest)
	if end < len(rest) && rest[end] == '\\' && !lenient {
		return false
	}
	c.out = append(c.out, "://"...)
	if !c.authority(rest[:end], port) {
		return false
	}
	c.rest(rest[end:], lenient)
	if !lenient {
		c.tricks = 0 // usual in ssh://git@host and sip://192.0.2.1
	}
	return true
}

var (
	authorityEnd   = byteset.Of(`/\?#`)
	authorityMarks = byteset.Of("@:")
)

// authority appends host and port, without a standard port. It returns false for an invalid host.
func (c *canon) authority(a []byte, standard string) bool {
	if authorityMarks.Find(a) == len(a) {
		return c.appendHost(a)
	}
	if at := bytes.LastIndexByte(a, '@'); at >= 0 {
		c.tricks |= withUser
		a = a[at+1:]
	}
	var port []byte
	if colon := bytes.LastIndexByte(a, ':'); colon >= 0 && bytes.IndexByte(a[colon:], ']') < 0 {
		a, port = a[:colon], a[colon+1:]
	}
	if !c.appendHost(a) {
		return false
	}
	for len(port) > 1 && port[0] == '0' {
		port = port[1:]
	}
	if len(port) == 0 || len(port) > 5 || string(port) == standard {
		return true
	}
	n := 0
	for _, b := range port {
		n = n*10 + int(b-'0')
		if !isDigit(b) || n > 65535 {
			return true // browsers reject it, but other programs may not
		}
	}
	c.out = append(append(c.out, ':'), port...)
	return true
}

// Classes of octets in a path or query.
const (
	plain = iota
	percent
	escape
	backslash
	question
	hash
)

var restClass = func() (t [256]uint8) {
	for i := range t {
		if i <= ' ' || i >= 0x7f || bytes.IndexByte([]byte("\"<>^`{|}"), byte(i)) >= 0 {
			t[i] = escape
		}
	}
	t['%'], t['\\'], t['?'], t['#'] = percent, backslash, question, hash
	return t
}()

var (
	restStops = byteset.Where(func(c byte) bool { return restClass[c] != plain })
	slashDot  = byteset.Pair{First: byteset.Of("/"), Second: byteset.Of(".")}
)

// rest appends path and query, and sets c.fragment. Lenient: a backslash in the path is a slash.
func (c *canon) rest(p []byte, lenient bool) {
	path := len(c.out)
	if len(p) == 0 || p[0] == '?' || p[0] == '#' {
		c.out = append(c.out, '/')
	}
	query := -1
	for i := 0; i < len(p); {
		from := i
		i += restStops.Find(p[i:])
		c.out = append(c.out, p[from:i]...)
		if i == len(p) {
			break
		}
		switch b := p[i]; restClass[b] {
		case percent:
			i += c.percent(p[i:]) - 1
		case escape:
			c.out = appendEscape(c.out, b)
		case backslash:
			if lenient && query < 0 {
				b = '/'
			}
			c.out = append(c.out, b)
		case question:
			if query < 0 {
				query = len(c.out)
			}
			c.out = append(c.out, b)
		case hash:
			c.fragment = p[i+1:]
			i = len(p)
		}
		i++
	}
	if query < 0 {
		query = len(c.out)
	}
	if slashDot.Find(c.out[path:query]) < query-path {
		c.dots(path, query)
	}
}

// percent appends the canonical form of the escape at the start of p, and returns the number of
// octets that it read.
func (c *canon) percent(p []byte) int {
	v, ok := escaping.Unhex(p)
	switch {
	case !ok:
		c.out = append(c.out, "%25"...)
		return 1
	case isAlpha(v), isDigit(v), v == '-', v == '.', v == '_', v == '~':
		c.out = append(c.out, v)
	default:
		c.out = appendEscape(c.out, v)
	}
	return 3
}

// dots removes the dot segments from the path out[from:to] (RFC 3986 section 5.2.4).
func (c *canon) dots(from, to int) {
	w := from
	for i := from; i < to; {
		// out[i] is a slash.
		end := to
		if next := bytes.IndexByte(c.out[i+1:to], '/'); next >= 0 {
			end = i + 1 + next
		}
		switch string(c.out[i+1 : end]) {
		case ".":
			if end == to {
				c.out[w] = '/'
				w++
			}
		case "..":
			if last := bytes.LastIndexByte(c.out[from:w], '/'); last >= 0 {
				w = from + last
			}
			if end == to {
				c.out[w] = '/'
				w++
			}
		default:
			w += copy(c.out[w:], c.out[i:end])
		}
		i = end
	}
	c.out = append(c.out[:w], c.out[to:]...)
}

func appendEscape(dst []byte, b byte) []byte {
	const digits = "0123456789ABCDEF"
	return append(dst, '%', digits[b>>4], digits[b&15])
}

func appendLower(dst, b []byte) []byte {
	for _, c := range b {
		dst = append(dst, lower(c))
	}
	return dst
}

func lower(c byte) byte {
	if 'A' <= c && c <= 'Z' {
		c += 'a' - 'A'
	}
	return c
}

func isAlpha(c byte) bool { return 'a' <= c|0x20 && c|0x20 <= 'z' }
func isDigit(c byte) bool { return '0' <= c && c <= '9' }
