package dnsbl

import (
	"crypto/md5"
	"crypto/sha1"
	"crypto/sha256"
	"encoding/base32"
	"encoding/hex"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"sluice/filter"
)

// A subject is something that lists are queried about.
type subject struct {
	kind string // one of Subjects
	text string // an IP address, a domain, a canonical mail address, or host and path
}

// reversed returns an IP address in the form of lists: the octets of IPv4 (RFC 5782 section 2.1) or
// the nibbles of IPv6 (section 2.4), the last one first.
func reversed(a netip.Addr) string {
	a = a.Unmap()
	if a.Is4() {
		o := a.As4()
		return netip.AddrFrom4([4]byte{o[3], o[2], o[1], o[0]}).String()
	}
	var b strings.Builder
	for _, octet := range slices.Backward(a.AsSlice()) {
		fmt.Fprintf(&b, "%x.%x.", octet&15, octet>>4)
	}
	return strings.TrimSuffix(b.String(), ".")
}

// hashes has the functions by which lists hide names, by the value of ListSettings.Hash.
var hashes = map[string]func(string) string{
	"":       func(s string) string { return s },
	"md5":    func(s string) string { sum := md5.Sum([]byte(s)); return hex.EncodeToString(sum[:]) },
	"sha1":   func(s string) string { sum := sha1.Sum([]byte(s)); return hex.EncodeToString(sum[:]) },
	"sha256": func(s string) string { sum := sha256.Sum256([]byte(s)); return labelBase32.EncodeToString(sum[:]) },
}

// labelBase32 writes a SHA-256 in 52 characters, as Spamhaus does. Its 64 hexadecimal digits would not fit
// into a label, which has 63 (RFC 1035 section 2.3.4).
var labelBase32 = base32.NewEncoding("abcdefghijklmnopqrstuvwxyz234567").WithPadding(base32.NoPadding)

// canonical returns a mail address as lists hash it. All addresses of a mailbox have the same form
// (msbl.org: how the EBL is designed).
func canonical(local, domain string) string {
	local, _, _ = strings.Cut(strings.ToLower(local), "+")
	domain = strings.ToLower(domain)
	if domain == "googlemail.com" {
		domain = "gmail.com"
	}
	if domain == "gmail.com" {
		local = strings.ReplaceAll(local, ".", "")
	}
	return local + "@" + domain
}

// names returns the names to query about a subject, without the list's zone, or nil for none.
func (l *list) names(s subject, finder *siteFinder) []string {
	hash := hashes[l.Hash]
	switch s.kind {
	case Emails, URLs:
		return []string{hash(s.text)}
	}
	whole := strings.ToLower(strings.TrimSuffix(s.text, "."))
	if a, err := netip.ParseAddr(whole); err == nil {
		if s.kind == IP || s.kind == Links && !l.forbidsAddresses {
			return []string{reversed(a)}
		}
		return nil
	}
	if !strings.Contains(whole, ".") || strings.ContainsAny(whole, "[]:") {
		return nil // no public name: "localhost", "[192.0.2.1]"
	}
	domain := filter.RegisteredDomain(whole)
	switch {
	case l.Names == bySite:
		if site := finder.find(s.kind, whole, domain); site != "" {
			return []string{hash(site), hash(domain)}
		}
		return []string{hash(domain)}
	case l.Names == Registered:
		return []string{hash(domain)}
	case l.Names == Whole, domain == whole:
		return []string{hash(whole)}
	}
	return []string{hash(whole), hash(domain)}
}

// forbidsAddresses reports whether a list is Spamhaus's DBL or ZRD, which must not be queried about IP addresses.
func forbidsAddresses(s *ListSettings) bool {
	return s.Name == "spamhaus-dbl" || spamhausDomains.MatchString(s.Zone)
}

var spamhausDomains = regexp.MustCompile(`(?i)(^|\.)(dbl|zrd)(\.dq)?\.spamhaus\.(org|net)\.?$`)
