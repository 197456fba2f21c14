package dnsbl

import (
	"fmt"
	"maps"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"sluice/policy"
)

// Kinds of subjects.
const (
	IP     = "ip"     // the sender's address
	PTR    = "ptr"    // its confirmed host name
	Helo   = "helo"   // the HELO name
	From   = "from"   // the domains of the reverse-path and of the field From
	DKIM   = "dkim"   // the domains of valid signatures
	Links  = "links"  // the hosts of links
	Emails = "emails" // mail addresses, hashed
	URLs   = "urls"   // host and path of links, hashed
)

// Subjects has all kinds of subjects, which are the values of ListSettings.Ask.
var Subjects = []string{IP, PTR, Helo, From, DKIM, Links, Emails, URLs}

// Values of ListSettings.Names, with the names that a list is queried about for www.x.test.
const (
	Both       = "both"       // www.x.test and x.test
	Registered = "registered" // x.test
	Whole      = "whole"      // www.x.test
	bySite     = "sites"      // x.test; for www.shop.x.test also shop.x.test
)

// ListSettings are the configuration of one list.
type ListSettings struct {
	// Name is the list's name in rules, logs and metrics: lower-case letters, digits, "-" and "_".
	Name  string
	Zone  string   // "zen.example.test"
	Key   string   // a secret that is put before Zone; may be empty
	Ask   []string // kinds from Subjects
	Names string   // empty: Both
	Hash  string   // of the names: md5 or sha1 in hexadecimal, sha256 in base32; empty: they are not hashed
	// Codes has the scores of answers: "127.0.0.2", or "127.0.*.3" for any octet there. Bits has
	// the scores of bits in an answer's last octet. Score is for all other answers; nil ignores
	// them. Scores may be below 0.
	Codes map[string]float64
	Bits  map[string]float64
	Score *float64
	// PresetScores are those of the scores that no operator has chosen. With them, links alone get no
	// message rejected, and trust in a server does not lift the tag from an encrypted file.
	PresetScores []float64
}

// Allows reports whether an entry in the list can lower a message's score.
func (l *ListSettings) Allows() bool {
	below := func(score float64) bool { return score < 0 }
	return l.Score != nil && below(*l.Score) ||
		slices.ContainsFunc(slices.Concat(slices.Collect(maps.Values(l.Codes)), slices.Collect(maps.Values(l.Bits))), below)
}

// keyPattern matches a key, which is one label of a name (RFC 1035 section 2.3.4).
var keyPattern = regexp.MustCompile(`^[a-zA-Z0-9_-]{1,63}$`)

// keyedZone returns the zone of the queries.
func (l *ListSettings) keyedZone() string {
	if l.Key == "" {
		return l.Zone
	}
	return l.Key + "." + l.Zone
}

// maxName is the longest name of a list, in octets: 32, as it is a label in metrics.
const maxName = 32

// maxQuery is the longest name in the DNS, in characters: 253 (RFC 1035 section 2.3.4).
const maxQuery = 253

// longestFixedName returns the length of the longest hash or IP address that the list is queried about.
func (l *ListSettings) longestFixedName() int {
	if slices.Contains(l.Ask, IP) {
		return len(reversed(netip.IPv6Loopback()))
	}
	return len(hashes[l.Hash](""))
}

// Validate returns policy.Errors with every invalid setting, or nil. Paths are like
// "lists[0].zone".
func (s *Settings) Validate() error {
	var all policy.Errors
	names := map[string]bool{}
	for i := range s.Lists {
		l, path := &s.Lists[i], "lists["+strconv.Itoa(i)+"]."
		wrong := func(key, format string, args ...any) {
			all = append(all, &policy.Error{Path: path + key, Problem: fmt.Sprintf(format, args...)})
		}
		if names[l.Name] {
			wrong("name", "another list is called %q", l.Name)
		}
		names[l.Name] = true
		l.validate(wrong)
	}
	if len(all) > 0 {
		return all
	}
	return nil
}

func (l *ListSettings) validate(wrong func(key, format string, args ...any)) {
	if l.Name == "" || len(l.Name) > maxName || strings.Trim(l.Name, "abcdefghijklmnopqrstuvwxyz0123456789-_") != "" {
		wrong("name", `want 1 to %d lower-case letters, digits, "-" and "_", got %q`, maxName, l.Name)
	}
	if l.Name == "failed" {
		wrong("name", `"failed" is a rule of its own`)
	}
	if l.Zone == "" {
		wrong("zone", "a list needs a zone")
	}
	if l.Key != "" && !keyPattern.MatchString(l.Key) {
		wrong("key", `want up to 63 letters, digits, "-" and "_", without the zone`) // never quotes it
	}
	if len(l.Ask) == 0 {
		wrong("ask", "the list is asked nothing; want %s", strings.Join(Subjects, ", "))
	}
	for i, a := range l.Ask {
		switch {
		case !slices.Contains(Subjects, a):
			wrong(fmt.Sprintf("ask[%d]", i), "want %s, got %q", strings.Join(Subjects, ", "), a)
		case (a == Emails || a == URLs) && l.Hash == "":
			wrong(fmt.Sprintf("ask[%d]", i), "%s are only asked for as hashes; set hash", a)
		}
	}
	if l.Hash != "" && hashes[l.Hash] == nil {
		wrong("hash", "want md5, sha1 or sha256, got %q", l.Hash)
	} else if room := maxQuery - 1 - l.longestFixedName(); len(l.keyedZone()) > room {
		wrong("zone", "has %d characters, but queries to this list leave room for %d", len(l.keyedZone()), room)
	}
	if !slices.Contains([]string{"", Both, Registered, bySite, Whole}, l.Names) {
		wrong("names", "want both, registered, sites or whole, got %q", l.Names)
	}
	for code := range l.Codes {
		if _, err := parseCode(code); err != nil {
			wrong("codes["+code+"]", "%v", err)
		}
	}
	for bits := range l.Bits {
		if _, err := parseBits(bits); err != nil {
			wrong("bits["+bits+"]", "%v", err)
		}
	}
	if l.Score == nil && len(l.Codes)+len(l.Bits) == 0 {
		wrong("score", "the list has no score; set score, codes or bits")
	}
}
