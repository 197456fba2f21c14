package linklist

import (
	"hash/maphash"
	"net/netip"
	"path"
	"strconv"
	"strings"

	"sluice/mail/dnsname"
)

// An address is an entry or a link in the form in which they are compared. It is coarser than filter.Link's: it has
// no scheme, no escapes and no slash at the end of a path, since lists and mail differ in those for one page.
type address struct {
	host, port string // port is empty for 80 and 443
	path       string // empty: the entry is the whole host
	query      string
}

// seed is new in each process, so that nobody can make an entry with the hash of a good link.
var seed = maphash.MakeSeed()

func (a address) hash() uint64 { return maphash.Comparable(seed, a) }

// parseAddress reads a URL, with or without its scheme, or a host.
func parseAddress(text string) (a address, ok bool) {
	scheme, rest, isURL := strings.Cut(text, "://")
	isURL = isURL && !strings.ContainsFunc(scheme, isNoLetter)
	if !isURL {
		rest = text
	}
	rest, _, hasFragment := strings.Cut(rest, "#")
	rest, query, hasQuery := strings.Cut(rest, "?")
	authority, below, hasPath := strings.Cut(strings.ReplaceAll(rest, `\`, "/"), "/")
	if isURL { // otherwise it is a mailbox
		authority = authority[strings.LastIndexByte(authority, '@')+1:]
	}
	if a.host, a.port, ok = parseAuthority(authority); !ok {
		return address{}, false
	}
	if isURL || hasPath || hasQuery || a.port != "" {
		a.path, a.query = path.Clean("/"+unescape(below)), unescape(query)
	} else if hasFragment {
		return address{}, false // such as Adblock's "good.test##.banner", which must not list the host
	}
	if a.port == "80" || a.port == "443" {
		a.port = ""
	}
	return a, true
}

func isNoLetter(r rune) bool { return r|0x20 < 'a' || r|0x20 > 'z' }

// parseAuthority reads a name of two labels or more, or an IP address, and the port after it.
func parseAuthority(text string) (host, port string, ok bool) {
	host = text
	if colon := strings.LastIndexByte(text, ':'); colon > strings.IndexByte(text, ']') && (text[0] == '[' || strings.Count(text, ":") == 1) {
		host, port = text[:colon], strings.TrimLeft(text[colon+1:], "0")
		if strings.Trim(port, "0123456789") != "" {
			return "", "", false
		}
	}
	host = strings.TrimRight(unescape(host), ".")
	if dnsname.IsIP(host) {
		ip, err := netip.ParseAddr(strings.Trim(host, "[]"))
		return ip.Unmap().WithZone("").String(), port, err == nil
	}
	host = dnsname.Fold(host)
	isOdd := func(r rune) bool {
		return (r < 'a' || r > 'z') && (r < '0' || r > '9') && r != '.' && r != '-' && r != '_'
	}
	return host, port, strings.IndexByte(host, '.') > 0 && !strings.ContainsFunc(host, isOdd)
}

// unescape removes one layer of percent escapes. Like a browser, and unlike net/url, it keeps a stray "%".
func unescape(s string) string {
	if !strings.Contains(s, "%") {
		return s
	}
	out := make([]byte, 0, len(s))
	for i := 0; i < len(s); i++ {
		c := s[i]
		if c == '%' && i+2 < len(s) {
			if v, err := strconv.ParseUint(s[i+1:i+3], 16, 8); err == nil {
				c, i = byte(v), i+2
			}
		}
		out = append(out, c)
	}
	return string(out)
}
