package config

import (
	"cmp"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// The functions in this file guess what an operator meant by a value that cannot be used. They return
// what to write instead, or "": a wrong guess helps less than none.

// orWrite is the part of a message that says what to write instead. It is empty if meant is.
func orWrite(meant string) string {
	if meant == "" {
		return ""
	}
	return fmt.Sprintf("; write %q", meant)
}

// foreignWords translates words of Postfix, Rspamd, other mail programs and everyday language into
// ours. Of several, the first that the setting allows is suggested.
var foreignWords = map[string][]string{
	// TLS to a server (Postfix: smtp_tls_security_level).
	"true": {"verify", "doubt"}, "required": {"verify"}, "mandatory": {"verify"}, "encrypt": {"verify"}, "secure": {"verify"},
	"starttls": {"verify"}, "opportunistic": {"may"}, "optional": {"may"}, "fingerprint": {"pin"}, "dane-only": {"dane"},
	"false": {"none", "off"},
	// Actions.
	"refuse": {"reject"}, "deny": {"reject"}, "bounce": {"reject"}, "drop": {"discard"}, "delete": {"discard"},
	"greylist": {"defer"}, "soft reject": {"defer"}, "tempfail": {"defer"}, "hold": {"quarantine"}, "redirect": {"divert"},
	"add header": {"tag"}, "rewrite subject": {"tag"}, "mark": {"tag"}, "accept": {"deliver", "open"}, "pass": {"deliver", "open"},
	// Keys.
	"whitelist": {"allow"}, "denylist": {"block"},
	// Truth.
	"yes": {"true", "verify", "doubt"}, "1": {"true"}, "no": {"false", "none", "off"}, "0": {"false"}, "off": {"none"}, "on": {"verify", "doubt"}, "none": {"off"},
}

// nearest is the part of a message that names the candidate most like word. It is empty if none is
// like it.
func nearest(word string, candidates []string) string {
	if best := nearestOf(word, candidates); best != "" {
		return fmt.Sprintf("; nearest %q", best)
	}
	return ""
}

// nearestOf returns the candidate most like word, or "" if all differ in more than half of it. A
// shared beginning counts more, as most typing errors are later in a word.
func nearestOf(word string, candidates []string) string {
	best, least := "", 0
	word = strings.ToLower(word)
	for _, c := range candidates {
		shared := 0
		for shared < min(len(word), len(c)) && word[shared] == c[shared] {
			shared++
		}
		if n := editDistance(word, c) - shared; n <= len(word)/2 && (best == "" || n < least) {
			best, least = c, n
		}
	}
	return best
}

// editDistance returns how many insertions, deletions, changes and swaps of neighbours lead from a
// to b (optimal string alignment).
func editDistance(a, b string) int {
	before, last := make([]int, len(b)+1), make([]int, len(b)+1)
	for j := range last {
		last[j] = j
	}
	for i := 1; i <= len(a); i++ {
		row := make([]int, len(b)+1)
		row[0] = i
		for j := 1; j <= len(b); j++ {
			change := last[j-1]
			if a[i-1] != b[j-1] {
				change++
			}
			row[j] = min(change, last[j]+1, row[j-1]+1)
			if i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1] {
				row[j] = min(row[j], before[j-2]+1)
			}
		}
		before, last = last, row
	}
	return last[len(b)]
}

// nearestWord is nearest for a setting that allows only these words, or a section that has only these keys.
func nearestWord(text string, allowed []string) string {
	for _, ours := range foreignWords[strings.ToLower(text)] {
		if slices.Contains(allowed, ours) {
			return fmt.Sprintf("; nearest %q", ours)
		}
	}
	return nearest(text, allowed)
}

// durationMeant returns the duration meant by a text such as "5 minutes" or "2 weeks", or "".
func durationMeant(text string) string {
	text = strings.ToLower(strings.ReplaceAll(text, " ", ""))
	if _, err := time.ParseDuration(text); err == nil {
		return text
	}
	digits := strings.TrimRight(text, "abcdefghijklmnopqrstuvwxyz")
	n, err := strconv.ParseUint(digits, 10, 16)
	unit := text[len(digits):]
	if err != nil || unit == "" {
		return ""
	}
	for _, u := range []struct {
		name string
		span time.Duration
	}{{"seconds", time.Second}, {"minutes", time.Minute}, {"hours", time.Hour}, {"days", 24 * time.Hour}, {"weeks", 7 * 24 * time.Hour}} {
		if strings.HasPrefix(u.name, strings.TrimSuffix(unit, "s")) {
			return FormatDuration(time.Duration(n) * u.span)
		}
	}
	return ""
}

// numberMeant returns text with a point instead of the comma, or "" if that is not a number.
func numberMeant(text string) string {
	text = strings.Replace(text, ",", ".", 1)
	if _, err := strconv.ParseFloat(text, 64); err != nil {
		return ""
	}
	return text
}

// splitNumber matches a number with a decimal comma, and perhaps a unit.
var splitNumber = regexp.MustCompile(`^[-+]?[0-9]+,[0-9]+ ?[A-Za-z]{0,3}$`)

// reportDecimalComma reports the i-th pair if its key is the rest of the number before it, as in {tag: 5,5}.
func (d *decoder) reportDecimalComma(pairs []pair, i int) bool {
	if i == 0 || pairs[i].value.kind != nothing || pairs[i].at.Line != pairs[i-1].at.Line || secretName.MatchString(pairs[i-1].key) {
		return false
	}
	before := pairs[i-1]
	number := before.value.text + "," + pairs[i].key
	if !splitNumber.MatchString(number) {
		return false
	}
	meant := before.value.text + "." + pairs[i].key
	if len(pairs[i].key)-len(strings.TrimLeft(pairs[i].key, "0123456789")) == 3 { // it may separate thousands
		meant = before.value.text + pairs[i].key + " or " + meant
	}
	d.problems.errorf(before.value.at, "%q: between braces a comma ends the value; write %s", before.key, meant)
	return true
}

// prefixMeant returns the network meant by text, or "". It accepts a netmask, Postfix's brackets,
// and an address without its last numbers.
func prefixMeant(text string) string {
	text = strings.NewReplacer("[", "", "]", "").Replace(text)
	if text == "localhost" {
		return "127.0.0.0/8"
	}
	address, mask, masked := strings.Cut(text, "/")
	if octets := net.ParseIP(mask).To4(); masked && octets != nil {
		if length, bits := net.IPMask(octets).Size(); bits > 0 { // else there are holes in it
			text = address + "/" + strconv.Itoa(length)
		}
	} else if octets := strings.Split(strings.TrimRight(text, ".*"), "."); !masked && len(octets) < 4 {
		text = strings.Join(octets, ".") + strings.Repeat(".0", 4-len(octets)) + "/" + strconv.Itoa(8*len(octets))
	}
	if p, err := netip.ParsePrefix(text); err == nil {
		return p.Masked().String()
	}
	return ""
}

// domainMeant returns the domain in an address, a URL, a host with a port, or "y.test.", else "".
func domainMeant(text string) string {
	text = text[strings.LastIndexByte(text, '@')+1:]
	if u, err := url.Parse(text); err == nil && u.Host != "" {
		text = u.Host
	}
	if host, _, err := net.SplitHostPort(text); err == nil {
		text = host
	}
	text = strings.Trim(text, ".,;*/ ")
	if _, err := netip.ParseAddr(text); err == nil || !IsDomain(text) {
		return ""
	}
	return text
}

// namedPorts are names of ports that other programs accept.
var namedPorts = map[string]string{"smtp": "25", "lmtp": "24", "submission": "587", "smtps": "465", "submissions": "465"}

// addressMeant returns host:port for a host alone, a named port, a URL, or an entry of Postfix's
// transport table.
func addressMeant(text string) string {
	for _, scheme := range []string{"smtp:", "lmtp:", "relay:", "inet:", "tcp:"} {
		text = strings.TrimPrefix(text, scheme)
	}
	text = strings.TrimPrefix(text, "//")
	host, port, err := net.SplitHostPort(text)
	if i := strings.LastIndexByte(text, ':'); err != nil && i >= 0 { // IPv6 without brackets
		host, port = strings.Trim(text[:i], "[]"), text[i+1:]
		_, err = netip.ParseAddr(host)
	}
	if err != nil {
		host, port = strings.Trim(text, "[]"), "25"
	}
	if number := namedPorts[port]; number != "" {
		port = number
	}
	if _, err := netip.ParseAddr(host); err != nil && !IsDomain(host) {
		return ""
	}
	if _, err := strconv.ParseUint(port, 10, 16); err != nil {
		return ""
	}
	return net.JoinHostPort(host, port)
}

// mapMeant returns the map of type t that was probably meant by a plain value or a list. It is empty
// if no key of t takes the value, or if the value may be a secret.
func (n *node) mapMeant(t reflect.Type) string {
	if t.Kind() != reflect.Struct {
		return ""
	}
	for _, f := range fieldsOf(t) {
		words := f.Tag.Get("oneof")
		switch {
		case n.kind == list:
			if f.Type.Kind() == reflect.Slice && !isScalar(f.Type) {
				return fmt.Sprintf("{%s: […]}", f.key)
			}
		case n.kind != quotable:
			return ""
		case t == reflect.TypeFor[DNSList]():
			return presetMeant(n.text)
		case f.key == "address":
			if _, _, err := net.SplitHostPort(n.text); err == nil || n.text == "none" {
				return fmt.Sprintf("{address: %q}", n.text)
			}
		case f.key == "name" && f.Tag.Get("needs") != "" && IsDomain(n.text):
			if slices.ContainsFunc(fieldsOf(t), func(f field) bool { return holdsSecret(f.Type) }) {
				return "{name: NAME, …}"
			}
			return fmt.Sprintf("{name: %s, …}", n.text)
		case words != "":
			if slices.Contains(strings.Split(words, "|"), n.text) {
				return fmt.Sprintf("{%s: %s}", f.key, n.text)
			}
			return "" // the first of them is what the map is about
		}
	}
	return ""
}

// presetMeant returns the entry for a well-known DNS list that is given by its zone, as in Postfix, or by its name.
// It quotes nothing of text, which may begin with a key.
func presetMeant(text string) string {
	text = strings.TrimSuffix(strings.ToLower(text), ".")
	for _, p := range presets {
		switch {
		case p.zone != "" && (text == p.zone || text == p.name):
			return fmt.Sprintf("{preset: %s}", p.name)
		case p.keyed != "" && (strings.HasSuffix(text, "."+p.keyed) || text == p.name):
			return fmt.Sprintf("{preset: %s, key: KEY}", p.name)
		}
	}
	return ""
}

// listMeant is the part of a message that says how to write a value as a list with items of type t.
func (n *node) listMeant(t reflect.Type) string {
	wantsMaps := t.Kind() == reflect.Struct && !isScalar(t)
	switch m := n.mapMeant(t); {
	case wantsMaps && n.kind != mapping && m != "":
		return "; write [" + m + "]"
	case wantsMaps != (n.kind == mapping):
		return ""
	case n.kind != mapping || len(n.pairs) == 0:
		return "; put it into brackets"
	}
	first, inBraces := n.pairs[0].key, n.at != n.pairs[0].at
	switch keys := keysOf(t); {
	case !slices.Contains(keys, first) && slices.Contains(keys, "name"):
		return fmt.Sprintf("; each item has its name inside: {name: %s, …}", first)
	case inBraces:
		return "; put it into brackets"
	}
	return fmt.Sprintf("; write a dash before it: - %s: …", first)
}

// fewKeys is the largest number of keys that an error message lists: 6.
const fewKeys = 6

// knownKeys is the part of a message that names the keys of t, if they are few.
func knownKeys(t reflect.Type) string {
	if t.Kind() != reflect.Struct {
		return ""
	}
	switch keys := keysOf(t); {
	case len(keys) == 1:
		return "; its key is " + keys[0]
	case len(keys) <= fewKeys:
		return "; its keys are " + strings.Join(keys, ", ")
	}
	return ""
}

// sectionsWith returns the sections that have a key.
func sectionsWith(key string) (found []string) {
	eachKey(func(section string, f field) {
		if f.key == key {
			found = append(found, section)
		}
	})
	return found
}

// variableMeant returns the variable that is name with some underscores doubled, or "".
func variableMeant(name string) (meant string) {
	eachKey(func(section string, f field) {
		variable := variableFor(f.Type, join(section, f.key))
		if strings.ReplaceAll(variable, "__", "_") == name {
			meant = variable
		}
	})
	return meant
}

// elsewhere is the part of a message about an unknown key that says where it belongs.
func elsewhere(key string) string {
	sections := sectionsWith(key)
	if len(sections) == 0 || len(sections) > 3 {
		return ""
	}
	for i, s := range sections {
		if s == "" {
			return "; it belongs to the top level"
		}
		sections[i] = strconv.Quote(strings.TrimSuffix(s, "[]"))
	}
	return "; it belongs under " + strings.Join(sections, " or ")
}

// rateMeant suggests a valid rate for text such as "100" or "100 per hour", else returns "".
func rateMeant(text string) string {
	text = strings.ReplaceAll(strings.ToLower(text), "per", "/")
	count, per, _ := strings.Cut(strings.ReplaceAll(text, " ", ""), "/")
	if n, err := strconv.ParseUint(count, 10, 31); err != nil || n == 0 {
		return ""
	}
	if per == "" {
		return count + "/1m or " + count + "/1h"
	}
	if _, err := strconv.ParseUint(per, 10, 31); err == nil {
		per += "s"
	}
	per = cmp.Or(durationMeant(per), durationMeant("1"+per))
	if per == "" {
		return ""
	}
	return count + "/" + per
}

// sizeMeant returns what to write for a number without a unit, or with a unit that is shortened,
// preceded by a blank, or in the wrong case, else "".
func sizeMeant(text string) string {
	digits := strings.TrimRight(text, " \tabcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ")
	n, err := strconv.ParseInt(digits, 10, 64)
	if err != nil || n < 0 {
		return ""
	}
	unit := strings.ToLower(strings.TrimSpace(text[len(digits):]))
	switch short := Size(n).String(); {
	case unit == "" && short != digits+"B":
		return digits + "B or " + short
	case unit == "":
		return digits + "KiB or " + digits + "MiB"
	}
	var meant []string
	for _, u := range sizeUnits {
		if name := strings.ToLower(u.name); unit == name || unit == name[:len(name)-1] || unit == name[:1] {
			meant = append(meant, digits+u.name)
		}
	}
	slices.Reverse(meant)
	return strings.Join(meant, " or ")
}
