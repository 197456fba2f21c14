package sender

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"

	"sluice/filter"
	"sluice/internal/ipaddr"
	"sluice/mail/dkim"
)

const (
	// mostHops is the largest number of Received fields that are read: 20. A relay with a content
	// filter writes three.
	mostHops = 20
	// longestReceived is how much of a Received field is read: 2 KiB. With the details of TLS one has
	// some 500 octets.
	longestReceived = 2 << 10
)

// A Hop is a client as a relay has recorded it.
type Hop struct {
	Addr netip.Addr
	Helo string // in lower case; "" if it is not stated, or is not a name
}

// FirstHop returns the first client that is not trusted, for a message whose session has the address
// peer. received has the values of its Received fields, from the top. A field is believed only if a
// server in exempt has written it, or one inside that relay.
//
// ok is false if peer is not exempt, if a relay's field is unclear about its client, or if the message
// began with the relay: there, in a private network, or with a user who has signed in.
func FirstHop(peer netip.Addr, exempt []netip.Prefix, received [][]byte) (h Hop, ok bool) {
	if !filter.Within(exempt, peer) {
		return Hop{}, false
	}
	for _, value := range received[:min(len(received), mostHops)] {
		words := splitWords(string(value[:min(len(value), longestReceived)]))
		if len(words) == 0 || !words[0].is("from") {
			continue // a step inside the relay
		}
		h = parseHop(words[1:])
		switch protocol := findProtocol(words); {
		case strings.HasSuffix(protocol, "smtpa"), strings.HasSuffix(protocol, "smtpsa"): // RFC 3848, RFC 6531
			return Hop{}, false
		case isTrusted(h.Addr, exempt):
		case len(value) <= longestReceived && isDelivery(protocol, words):
		case isOutside(h.Addr, exempt):
			return h, true
		case len(value) > longestReceived, namesOutsider(words, exempt): // a HELO may have misled parseHop
			return Hop{}, false
		case strings.HasPrefix(protocol, "local"), strings.HasPrefix(protocol, "http"): // the author wrote the fields below
			return Hop{}, false
		}
	}
	return Hop{}, false
}

func isTrusted(a netip.Addr, exempt []netip.Prefix) bool {
	return filter.Within(exempt, a) || a == localhost || a == netip.IPv6Loopback()
}

// isOutside reports whether a is an address, and can be no step inside a relay.
func isOutside(a netip.Addr, exempt []netip.Prefix) bool {
	return a.IsValid() && !isTrusted(a, exempt) && (a.IsLoopback() || !ipaddr.IsPrivate(a)) && !a.IsUnspecified()
}

// namesOutsider reports whether a field has an outside address anywhere.
func namesOutsider(words []word, exempt []netip.Prefix) bool {
	for i, w := range words[1:] {
		isVersion := words[i].is("id") && !w.comment // QUIRK: Exchange writes "id 15.1.225.42".
		if !isVersion && isOutside(parseAddr(w.text), exempt) {
			return true
		}
	}
	return false
}

// isDelivery reports whether a field records the way into or out of a mailbox, as fetchmail's does. Strangers cannot send so.
// A field with a second "by" may have these words from a HELO.
func isDelivery(protocol string, words []word) bool {
	if !strings.HasPrefix(protocol, "imap") && !strings.HasPrefix(protocol, "pop3") && !strings.HasPrefix(protocol, "lmtp") {
		return false
	}
	isBy := func(w word) bool { return w.text == "by" }
	by := slices.IndexFunc(words, isBy)
	return by > 0 && findProtocol(words[:by]) == "" && !slices.ContainsFunc(words[by+1:], isBy)
}

// localhost is where a relay gets mail back from its own content filter.
var localhost = netip.AddrFrom4([4]byte{127, 0, 0, 1})

// Client returns the address of FirstHop, or else peer.
func Client(peer netip.Addr, exempt []netip.Prefix, received [][]byte) netip.Addr {
	if h, ok := FirstHop(peer, exempt, received); ok {
		return h.Addr
	}
	return peer
}

// A word is a word of a Received field, in lower case.
type word struct {
	text    string
	comment bool // it stands in parentheses
}

// is reports whether w is a keyword of the field.
func (w word) is(keyword string) bool { return !w.comment && w.text == keyword }

func splitWords(value string) (words []word) {
	depth := 0
	for value = strings.ToLower(value); value != ""; {
		n := strings.IndexAny(value, " \t\r\n()")
		switch {
		case n < 0:
			return append(words, word{value, depth > 0})
		case n > 0:
			words = append(words, word{value[:n], depth > 0})
		}
		switch value[n] {
		case '(':
			depth++
		case ')':
			depth = max(depth-1, 0)
		}
		value = value[n+1:]
	}
	return words
}

// parseHop reads the words after "from" (RFC 5321 section 4.4):
//
//	helo (name [192.0.2.1])               Postfix, Sendmail
//	helo (192.0.2.1)                      Exchange
//	name ([192.0.2.1]:1234 helo=helo)     Exim
//	[192.0.2.1] (helo=helo)               Exim, without a name
//	name (HELO helo) (192.0.2.1)          qmail
//
// The client chooses its HELO, which may look like an address. So the first word is the address
// only if no comment has one.
func parseHop(words []word) (h Hop) {
	if len(words) == 0 {
		return h
	}
	helo := ""
	if !words[0].comment {
		helo, words = words[0].text, words[1:]
	}
	first := parseAddr(helo)
	for i := 0; i < len(words) && !words[i].is("by"); i++ {
		text := words[i].text
		switch name, stated := strings.CutPrefix(text, "helo="); {
		case stated:
			helo = name
			fallthrough
		case strings.HasPrefix(text, "ident="): // Exim's address comes before these, which may have blanks
			h.Addr = cmp.Or(h.Addr, first)
		case words[i].comment && (text == "helo" || text == "ehlo") && i+1 < len(words) && !strings.HasPrefix(words[i+1].text, "["):
			i++
			helo = words[i].text
		case words[i].comment && (text == "helo" || text == "ehlo") && hasLaterAddr(words[min(i+2, len(words)):]):
			i++
			helo = ""
		case !h.Addr.IsValid() && !strings.Contains(text, "="):
			h.Addr = parseAddr(text)
		}
	}
	if !h.Addr.IsValid() {
		h.Addr = first
	}
	if !parseAddr(helo).IsValid() {
		h.Helo = dkim.Domain(helo)
	}
	return h
}

// hasLaterAddr reports whether there is an address before "by".
func hasLaterAddr(words []word) bool {
	for _, w := range words {
		if w.is("by") {
			break
		}
		if parseAddr(w.text).IsValid() {
			return true
		}
	}
	return false
}

// parseAddr returns the address in a word such as user@[IPv6:2001:db8::1]:25, or the zero Addr.
func parseAddr(text string) netip.Addr {
	text = text[strings.LastIndexByte(text, '@')+1:]
	if _, inner, ok := strings.Cut(text, "["); ok {
		text, _, _ = strings.Cut(inner, "]")
	}
	a, _ := netip.ParseAddr(strings.TrimPrefix(text, "ipv6:"))
	return a.Unmap().WithZone("")
}

// findProtocol returns the word after "with", or "".
func findProtocol(words []word) string {
	for i := 2; i+1 < len(words); i++ { // after "from" and the HELO
		if words[i].is("with") {
			return strings.TrimSuffix(words[i+1].text, ";")
		}
	}
	return ""
}
