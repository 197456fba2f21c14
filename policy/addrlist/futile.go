package addrlist

import (
	"regexp"
	"strings"

	"golang.org/x/net/publicsuffix"
)

// Doubt returns why an entry of an allow or block list will match no mail, with the entry that would as the Word if
// that is known. The Cause is "" if it may match. entry is in the form of policy.NormalEntry.
func Doubt(entry string) Note {
	sender, networks := entry, ""
	if blank := strings.IndexByte(entry, ' '); blank > 0 && entry[0] != '"' {
		sender, networks = entry[:blank], entry[blank:]
	}
	t := token{text: sender, entry: sender, kind: kindOf(sender)}
	local, domain, _ := cutLast(sender)
	n := Note{Text: entry}
	switch {
	case t.kind&(Address|Domain|Subdomains) == 0 || domain[0] == '[' || domain == "localhost":
	case t.lacksDot():
		n.Cause = NoDot
	case t.kind == Subdomains && len(domain) == len(".za"): // a country may be known only by the names below it
	case !isKnownEnding(strings.TrimPrefix(domain, ".")):
		n.Cause = Ending
	case t.kind == Domain && isRegistry(domain):
		n.Cause, n.Word = Registry, "."+domain
	case t.kind == Domain && strings.HasSuffix(domain, "."+googleGroups):
		n.Cause, n.Word = ListID, strings.TrimSuffix(domain, "."+googleGroups)+"@"+googleGroups
	case t.kind == Address:
		n.Word = findLasting(local, domain)
		if n.Word != "" {
			n.Cause = OneTime
		}
	}
	if n.Word != "" {
		n.Word += networks
	}
	return n
}

// googleGroups has no mail below it, but the ids of its lists look so.
const googleGroups = "googlegroups.com"

// doubtSender is Doubt for a token. A name in angle brackets was copied from List-Id.
func doubtSender(t token) Note {
	n := Doubt(t.entry)
	if name, domain, _ := strings.Cut(t.entry, "."); n.Cause == "" && t.kind == Domain && t.angled && !strings.Contains(t.text, "@") &&
		strings.Contains(domain, ".") && !isRegistry(domain) {
		n.Cause, n.Word = ListID, name+"@"+domain
	}
	n.Text = t.text
	return n
}

// isKnownEnding reports whether a domain ends in a top-level domain, or in one that is kept for private use.
func isKnownEnding(domain string) bool {
	top := domain[strings.LastIndexByte(domain, '.')+1:]
	switch top {
	case "test", "example", "invalid", "localhost", "local", "internal", "lan", "corp":
		return true
	}
	_, icann := publicsuffix.PublicSuffix("x." + top)
	if !icann {
		_, icann = publicsuffix.PublicSuffix(domain)
	}
	return icann
}

// isRegistry reports whether a domain only has others' domains below it, as co.uk does.
func isRegistry(domain string) bool {
	suffix, icann := publicsuffix.PublicSuffix(domain)
	return icann && suffix == domain
}

// Local parts that are made for one message.
var (
	ofPost    = regexp.MustCompile(`^(.+?)(\+bnc[a-z0-9]{10}|\+bounces-\d|-return-\d+-.*=)`) // Google Groups, mlmmj, ezmlm
	ofBATV    = regexp.MustCompile(`^(?:ms)?prvs1?=[^=]+=(.+)`)
	ofForward = regexp.MustCompile(`^srs0[=+-][^=]+=[^=]+=([^=]+)=(.+)`)
)

// findLasting returns the address that stays the same for one that does not, or "".
func findLasting(local, domain string) string {
	if !strings.ContainsAny(local, "+=") || local[0] == '"' {
		return ""
	}
	if m := ofForward.FindStringSubmatch(local); m != nil {
		return m[2] + "@" + m[1]
	}
	for _, form := range [...]*regexp.Regexp{ofBATV, ofPost} {
		if m := form.FindStringSubmatch(local); m != nil {
			return m[1] + "@" + domain
		}
	}
	return ""
}
