package banlist

import (
	"encoding/hex"
	"regexp"
	"strings"

	"sluice/internal/byteset"
	"sluice/internal/escaping"
	"sluice/internal/textfile"
)

// PagePrefix begins a link entry that bans one page instead of its host. No entry of 0.7.0 could begin so.
const PagePrefix = "page:"

// pageSize is how much of a page's path and query is compared: 300 octets. The ids of forms have up to 150.
const pageSize = 300

// serialSize is the length from which a segment of a path can name a form or a document by itself: 25 characters.
const serialSize = 25

var (
	// notInName has the octets that end a name in a reduced link.
	notInName = byteset.Where(func(c byte) bool { return !isAlphanumeric(c) && c != '_' && c != '-' })
	// escaped has those that a reduced link escapes.
	escaped  = byteset.Where(func(c byte) bool { return !isAlphanumeric(c) && strings.IndexByte("-._~/=:@+", c) < 0 })
	capitals = byteset.Where(func(c byte) bool { return 'A' <= c && c <= 'Z' })
)

func isAlphanumeric(c byte) bool { return 'a' <= c && c <= 'z' || '0' <= c && c <= '9' }

// CutPagePrefix returns the link in the text of an entry, and whether it stands for one page.
func CutPagePrefix(text string) (link string, isPage bool) {
	link, isPage = strings.CutPrefix(strings.TrimLeft(textfile.Clean(text), `<"'`), PagePrefix)
	if !isPage || strings.HasPrefix(refang.Replace(link), "/") { // a scheme
		return text, false
	}
	return link, true
}

// HostOfPage returns the host of an entry for one page.
func HostOfPage(entry string) (host string, isPage bool) {
	link, isPage := strings.CutPrefix(entry, PagePrefix)
	host, _, _ = strings.Cut(link, "/")
	return strings.Trim(host, "[]"), isPage
}

// NamePage returns the entry for the page of a link, or "" if the link has only a host. rest follows the host. Links in mail
// are compared in this form too, so a change to it changes what stored entries ban.
func NamePage(host, rest string) string {
	rest = reducePage(rest)
	if host == "docs.google.com" {
		rest = reduceDocument(rest)
	}
	rest = trimPage(rest)
	if rest == "/" || !strings.ContainsAny(host, ".:") {
		return ""
	}
	if strings.Contains(host, ":") {
		host = "[" + host + "]"
	}
	return PagePrefix + host + rest
}

// addressField matches a field of a reduced query whose value is a mail address.
var addressField = regexp.MustCompile(`^([^=]*=)?((?:[\w.+-]|%27)+@[\w-]+(?:\.[\w-]+)+)$`)

// MaskAddresses returns the entry for a page with what mask returns for each mail address in its query.
func MaskAddresses(page string, mask func(address string) string) string {
	path, query, _ := strings.Cut(page, "?")
	if !strings.Contains(query, "@") {
		return page
	}
	fields := strings.Split(query, "&")
	for i, field := range fields {
		if found := addressField.FindStringSubmatch(field); found != nil {
			fields[i] = found[1] + mask(found[2])
		}
	}
	return path + "?" + strings.Join(fields, "&")
}

// reducePage returns a path and its query in lower case, and without what differs between links to one page. Senders choose
// the links, so it reads each octet only a few times.
func reducePage(rest string) string {
	rest, _, _ = strings.Cut(rest, "#")
	path, query, _ := strings.Cut(lowerASCII(rest), "?")
	path = strings.TrimLeft(strings.TrimRight(unescapeLower(path), "/."), "/")
	page := appendPlainly(append(make([]byte, 0, 2*pageSize), '/'), path)
	pathSize, isNamed, separator := len(page), hasSerial(string(page)), byte('?')
	for field := range strings.SplitSeq(query, "&") {
		isWanted := !isNamed && len(page) <= pageSize
		if field == "" || !isWanted && !mayBeID(field) {
			continue
		}
		field = unescapeLower(field)
		if strings.HasPrefix(field, "id=") {
			page = appendPlainly(append(page[:pathSize], '?'), field)
			break
		}
		if isWanted && !isTracking(field) {
			page, separator = appendPlainly(append(page, separator), field), '&'
		}
	}
	rest = string(page[:min(len(page), pageSize)])
	if at := strings.LastIndexByte(rest, '%'); at > pageSize-len("%00") {
		return rest[:at]
	}
	return rest
}

// reduceDocument returns the one path of a form or a document at docs.google.com, and any other page as it is. Their links
// are /KIND[/u/NUMBER or /a/DOMAIN]/d/[e/]SERIAL, with anything after that.
func reduceDocument(page string) string {
	kind, rest, _ := strings.Cut(page[1:], "/")
	if p := strings.SplitN(rest, "/", 3); len(p) == 3 && p[1] != "" && (p[0] == "a" || p[0] == "u" && strings.Trim(p[1], "0123456789") == "") {
		rest = p[2]
	}
	for _, mark := range [...]string{"d/e/", "d/"} {
		if name, is := strings.CutPrefix(rest, mark); is && cutSerial(name) != "" && strings.Trim(kind, "abcdefghijklmnopqrstuvwxyz") == "" {
			return "/" + kind + "/" + mark + cutSerial(name)
		}
	}
	return page
}

// trimPage removes from the end of a reduced page the dots of a sentence, and what cutting it has left of a field.
func trimPage(page string) string {
	path, query, _ := strings.Cut(page, "?")
	for query = strings.TrimRight(query, "&."); query != ""; {
		last := strings.LastIndexByte(query, '&') + 1
		if !isTracking(query[last:]) {
			return path + "?" + query
		}
		query = strings.TrimRight(query[:last], "&.")
	}
	return "/" + strings.TrimRight(path[1:], "/.")
}

// isTracking reports whether a field of a query only says how a link was shared.
func isTracking(field string) bool {
	name, _, _ := strings.Cut(field, "=")
	if kind, is := strings.CutPrefix(name, "utm_"); is {
		return kind != "" && notInName.FindInString(kind) == len(kind) && !strings.Contains(kind, "-")
	}
	return name == "usp" || name == "origin" || name == "fbclid" || name == "gclid"
}

// hasSerial reports whether a path has a segment that is made up for one page. A hexadecimal one often names a whole customer.
func hasSerial(path string) bool {
	for segment := range strings.SplitSeq(path, "/") {
		if s := cutSerial(segment); s != "" && strings.ContainsAny(s, "0123456789") && strings.ContainsAny(s, "ghijklmnopqrstuvwxyz") {
			return true
		}
	}
	return false
}

// cutSerial returns the name at the start of a text, or "" if that is shorter than serialSize.
func cutSerial(text string) string {
	if n := notInName.FindInString(text); n >= serialSize {
		return text[:n]
	}
	return ""
}

// mayBeID reports whether a field can begin with "id=" once it is unescaped.
func mayBeID(field string) bool {
	return strings.HasPrefix(field, "id=") || strings.Contains(field[:min(len(field), len("id%"))], "%")
}

// unescapeLower removes the escapes from a part of a link, which is in lower case and stays so.
func unescapeLower(part string) string {
	if !strings.Contains(part, "%") {
		return part
	}
	return lowerASCII(escaping.UnescapeAll(part))
}

func lowerASCII(part string) string {
	if capitals.FindInString(part) == len(part) {
		return part
	}
	lower := []byte(part) // strings.ToLower would change other letters, and octets that are not UTF-8
	for i, c := range lower {
		if 'A' <= c && c <= 'Z' {
			lower[i] |= 0x20
		}
	}
	return string(lower)
}

// appendPlainly appends an unescaped part of a link with the escapes that it needs, until the page exceeds pageSize.
func appendPlainly(page []byte, part string) []byte {
	for len(page) <= pageSize {
		n := escaped.FindInString(part)
		page = append(page, part[:min(n, pageSize)]...)
		if n == len(part) {
			break
		}
		page, part = hex.AppendEncode(append(page, '%'), []byte{part[n]}), part[n+1:]
	}
	return page
}
