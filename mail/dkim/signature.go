package dkim

import (
	"strconv"
	"strings"
	"time"
)

// clockSkew is the tolerated difference between clocks: 5 minutes, as in Kerberos.
const clockSkew = 5 * time.Minute

// A Signature is one DKIM-Signature field (RFC 6376 section 3.5).
type Signature struct {
	// Domain is the domain that signed (d=) and Selector selects its key (s=): names in lower case
	// with A-labels. Invalid names are empty.
	Domain, Selector string
	// Start is the beginning of b=, by which results identify a signature (RFC 6008).
	Start string

	key      string // a= without the hash: rsa or ed25519
	identity string // domain of i=
	names    string // h=
	value    []byte
	bodySum  []byte
	length   int64 // l=, how much of the body is signed; -1: all
	body     *body
	header   digest
	fault    Result // found without the key; no Status: none
}

// startSize is the length of Signature.Start: 8 characters (RFC 6008 section 4).
const startSize = 8

// newSignature returns the signature in a field. If it is invalid, its fault is set.
func (m *Message) newSignature(f *field) *Signature {
	s := &Signature{length: -1}
	all, ok := parseTags(string(m.header.value(f)))
	if !ok {
		s.fault = malformed
		return s
	}
	form, fault := s.read(all, m)
	s.fault = fault
	if fault.Status != "" {
		return s
	}
	s.header = m.header.sum(f, all, form)
	return s
}

// read sets the fields from the tags. It returns the header's canonical form, or a fault.
func (s *Signature) read(all tags, m *Message) (form canonical, fault Result) {
	s.Domain, s.Selector = Domain(all.value("d", "")), Domain(all.value("s", ""))
	value := all.value("b", "")
	s.Start = value[:min(startSize, len(value))]
	for _, name := range [...]string{"v", "a", "b", "bh", "d", "h", "s"} {
		if _, ok := all.get(name); !ok {
			return form, incomplete
		}
	}
	header, body, formed := forms(all.value("c", "simple"))
	key, hash, _ := strings.Cut(strings.ToLower(all.value("a", "")), "-")
	var okValue, okSum bool
	s.key = key
	s.value, okValue = octets(value)
	s.bodySum, okSum = octets(all.value("bh", ""))
	switch {
	case all.value("v", "") != "1":
		return form, version
	case s.Domain == "" || s.Selector == "" || !okValue || !okSum || !s.readLength(all):
		return form, malformed
	case key == "rsa" && hash == "sha1":
		return form, weakHash
	case key != "rsa" && key != "ed25519", hash != "sha256", !formed, !all.has("q", "dns/txt"):
		return form, unknown
	case !strings.Contains(":"+strings.ToLower(all.value("h", "from"))+":", ":from:"):
		return form, noFrom
	}
	s.identity = s.Domain
	if i, ok := all.get("i"); ok {
		s.identity = Domain(solid(i.value[strings.LastIndexByte(i.value, '@')+1:]))
	}
	if !Within(s.identity, s.Domain) {
		return form, identity
	}
	fault = times(all, m.Now)
	if fault.Status != "" {
		return form, fault
	}
	if m.header.hasText() {
		return form, addedText
	}
	h, _ := all.get("h")
	s.names = h.value
	fault = s.findAdded(&m.header)
	if fault.Status != "" {
		return form, fault
	}
	s.body = &m.bodies[body]
	s.body.want(body, s.length)
	return header, Result{}
}

// forms returns the canonical forms of header and body (c=), and false if one is unknown.
func forms(text string) (header, body canonical, ok bool) {
	words := map[string]canonical{"simple": simple, "relaxed": relaxed}
	first, second, both := strings.Cut(strings.ToLower(text), "/")
	header, ok = words[first]
	if both && ok {
		body, ok = words[second]
	}
	return header, body, ok
}

// readLength reads how much of the body is signed (l=). It returns false if l= is malformed.
func (s *Signature) readLength(all tags) bool {
	l, ok := all.get("l")
	if !ok {
		return true
	}
	n, err := strconv.ParseUint(l.value, 10, 63)
	s.length = int64(n)
	return err == nil
}

// times returns a fault if t= is in the future, x= has passed, or one of them is malformed.
func times(all tags, now time.Time) Result {
	var at [2]int64
	for i, name := range [...]string{"t", "x"} {
		t, ok := all.get(name)
		if !ok {
			continue
		}
		n, err := strconv.ParseUint(t.value, 10, 63)
		if err != nil {
			return malformed
		}
		at[i] = int64(n)
	}
	signed, until := at[0], at[1]
	_, ends := all.get("x")
	switch {
	case ends && until < signed:
		return malformed // RFC 6376 section 3.5
	case signed > now.Add(clockSkew).Unix():
		return future
	case ends && until < now.Add(-clockSkew).Unix():
		return expired
	}
	return Result{}
}

// shownFields may occur once, and decide what a reader sees or whom he answers. Of two, many mail programs take the upper,
// while a signature covers the lower (RFC 6376 section 8.15). Sender is missing, as lists add theirs by right.
var shownFields = [...]string{"Subject", "To", "Cc", "Date", "Reply-To", "Content-Type", "Content-Transfer-Encoding"}

// findAdded returns a fault if a field stands above a signed one of its name. A mere copy changes nothing for readers,
// except one of From. Fields of which none is signed are free: relays add those that are missing.
func (s *Signature) findAdded(h *header) Result {
	if len(h.of("from")) > s.Covers("from") {
		return added("From")
	}
	for _, name := range shownFields {
		if lowest := h.lowestOf(name); lowest != nil && lowest.above >= 0 && h.hasOtherAbove(lowest, s.Covers(name)) {
			return added(name)
		}
	}
	return Result{}
}

// Covers returns how many fields of a name the signature covers, counted from the bottom of the header.
func (s *Signature) Covers(name string) (n int) {
	for w := range strings.SplitSeq(s.names, ":") {
		if strings.EqualFold(strings.Trim(w, blanks), name) {
			n++
		}
	}
	return n
}

// KeyName returns the name whose TXT records have the key, or "" if the result does not depend on
// the key.
func (s *Signature) KeyName() string {
	if s.fault.Status != "" {
		return ""
	}
	return s.Selector + "._domainkey." + s.Domain // RFC 6376 section 3.6.2.1
}

// Verify returns the signature's result. records are the TXT records of KeyName, and err is the
// error of their look-up. The caller must call Message.Close first.
func (s *Signature) Verify(records []string, err error) Result {
	if s.fault.Status != "" {
		return s.fault
	}
	k, fault := findKey(records, err)
	if fault.Status != "" {
		return fault
	}
	fault = k.fits(s)
	if fault.Status != "" {
		return fault
	}
	r := s.verify(k)
	r.Testing = k.testing
	return r
}

// verify compares the hashes of body and header with the signature.
func (s *Signature) verify(k *key) Result {
	sum, enough := s.body.sumOf(s.length)
	switch {
	case !enough || string(sum[:]) != string(s.bodySum):
		return changedBody
	case !k.verify(s.header[:], s.value):
		return mismatch
	case s.length >= 0 && s.length < s.body.size:
		return partial // RFC 6376 section 8.2: anybody may have added the rest
	}
	return Result{Status: Pass}
}
