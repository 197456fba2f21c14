package main

import (
	"cmp"
	"crypto/sha256"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"sluice/internal/mail/dnsname"
)

// An origin is where a stored message came from, and what authenticated it.
type origin struct {
	client     netip.Addr
	helo       string
	host       string // the client's name in DNS; "" if it had none
	unverified bool   // host did not lead back to client
	from       string // reverse-path; "" is the null path
	author     string // domain in From; may be ""

	spf     string   // result, in lower case
	signers []string // domains whose signatures passed
	policy  string   // DMARC policy of author; "" if it had none
	noted   bool     // whether the receiver noted any result
}

const domainPattern = `[A-Za-z0-9](?:[\w-]{0,62})(?:\.[A-Za-z0-9][\w-]{0,62}){0,8}`

var (
	anAddress = regexp.MustCompile(`[\w+=/#$%&*~^-]+(?:\.[\w+=/#$%&*~^-]+)*@` + domainPattern)
	aHostName = regexp.MustCompile(`^` + domainPattern + `$`)
	anIP      = regexp.MustCompile(`[\[(](?i:IPv6:)?([0-9A-Fa-f:.]{7,})[\])]`)

	hopParts    = regexp.MustCompile(`(?i)^from (\S+)(.*?) by ([^\s;]+)`)
	hopHost     = regexp.MustCompile(`\((?:\S+@)?([\w.-]*) ?\[`)
	hopHelo     = regexp.MustCompile(`(?i)\b(?:helo|ehlo)[= ]"?([^\s)"]+)`)
	notedClient = regexp.MustCompile(`(?:client-ip=|sender IP is |designates |smtp\.remote-ip=)"?([0-9A-Fa-f:.]{7,})`)

	notedSPF    = regexp.MustCompile(`(?i)(?:^|[\s;])spf=(\w+)`)
	notedFrom   = regexp.MustCompile(`(?i)(?:smtp\.mailfrom|envelope-from)=([^\s;]+)`)
	notedDKIM   = regexp.MustCompile(`(?i)(?:^|[\s;])dkim=(\w+)([^;]*)`)
	notedSigner = regexp.MustCompile(`header\.(?:d=|i=[^\s@]*@)(` + domainPattern + `)`)
	notedDMARC  = regexp.MustCompile(`(?i)(?:^|[\s;])dmarc=(\w+)([^;]*)`)
	notedPolicy = regexp.MustCompile(`(?i)(?:\bp=|policy\.dmarc=|action=o?)(none|quarantine|reject)`)
	keySize     = regexp.MustCompile(`\(\d+-bit key[^)]*\)`) // has a semicolon
	arcResults  = regexp.MustCompile(`(?i)\barc=\w+ \([^)]*\)`)
	signerTag   = regexp.MustCompile(`(?:^|[\s;])d=(` + domainPattern + `)`)
)

// capture returns the first group of the first match, or "".
func capture(pattern *regexp.Regexp, text string) string {
	if m := pattern.FindStringSubmatch(text); m != nil {
		return m[1]
	}
	return ""
}

// lastAddress returns the last mail address in text, or "": a display name may have one, too.
func lastAddress(text string) string {
	if all := anAddress.FindAllString(text, -1); all != nil {
		return all[len(all)-1]
	}
	return ""
}

func domainOf(address string) string {
	return strings.ToLower(address[strings.LastIndexByte(address, '@')+1:])
}

// registeredDomain returns the domain under which name is registered, or else name.
func registeredDomain(name string) string {
	return dnsname.Domain(strings.ToLower(strings.TrimSuffix(name, ".")))
}

// publicAddress returns the zero address unless text is an address of the Internet.
func publicAddress(text string) netip.Addr {
	a, err := netip.ParseAddr(text)
	if a = a.Unmap(); err != nil || !a.IsGlobalUnicast() || a.IsPrivate() {
		return netip.Addr{}
	}
	return a
}

// A hop is what a Received field says about a client.
type hop struct {
	client         netip.Addr // zero unless it is public
	helo, host, by string
	unverified     bool
}

func parseHop(f field) (h hop) {
	parts := hopParts.FindStringSubmatch(f.value())
	if f.name() != "received" || parts == nil {
		return h
	}
	name, rest := parts[1], parts[2]
	h.by, h.helo, h.host = parts[3], cmp.Or(capture(hopHelo, rest), name), name
	h.client = publicAddress(cmp.Or(capture(anIP, rest), capture(anIP, name)))
	h.unverified = strings.Contains(rest, "may be forged")
	// Postfix and Sendmail write the name in DNS before the address, and Exim in the first place.
	// Exchange writes none: then the client's own word is taken.
	if m := hopHost.FindStringSubmatch(rest); m != nil && (m[1] != "" || h.helo == name) {
		h.host = m[1]
	}
	if h.host = strings.TrimSuffix(h.host, "."); !aHostName.MatchString(h.host) || !strings.Contains(h.host, ".") {
		h.host = ""
	}
	return h
}

// findEntry returns the position of the Received field by which the message came from the
// Internet, or -1. It is the one with the client whose SPF was checked, or else the first with a
// public client of another domain than the server's.
func findEntry(h header) int {
	checked := publicAddress(capture(notedClient, h.first("received-spf")+" "+h.first("authentication-results")))
	i := slices.IndexFunc(h, func(f field) bool { return checked.IsValid() && parseHop(f).client == checked })
	if i >= 0 && h[:i].index("dkim-signature") < 0 { // below a signature are the sender's own servers
		return i
	}
	return slices.IndexFunc(h, func(f field) bool {
		p := parseHop(f)
		return p.client.IsValid() && registeredDomain(p.helo) != registeredDomain(p.by)
	})
}

// readNotes returns the results that the server at entry wrote: those next to its Received field, or
// else those that bear its domain. Without an entry they are the topmost.
func readNotes(h header, entry int) (results, spf string) {
	if entry < 0 {
		return h.first("authentication-results"), h.first("received-spf")
	}
	start, end := entry, entry+1
	for start > 0 && h[start-1].name() != "received" {
		start--
	}
	for end < len(h) && h[end].name() != "received" {
		end++
	}
	server := registeredDomain(parseHop(h[entry]).by)
	var near, named []string
	for i, f := range h {
		if f.name() != "authentication-results" {
			continue
		}
		service, _, _ := strings.Cut(f.value(), ";")
		own := registeredDomain(service) == server
		if own {
			named = append(named, f.value())
		}
		// Below the Received field, results of another name are the sender's own. Above it, they
		// begin with the name of a later server, or with no name (Exchange).
		if start <= i && i < end && (own && i > entry || i < entry && strings.Contains(service, "=")) {
			near = append(near, f.value())
		}
	}
	if near == nil {
		near = named
	}
	return strings.Join(near, "; "), h[start:end].first("received-spf")
}

// readOrigin reads the client and the results of authentication. If assume is set, SPF and the
// message's signatures pass unless their results were noted.
func readOrigin(h header, entry int, assume bool) origin {
	results, spf := readNotes(h, entry)
	results = arcResults.ReplaceAllString(keySize.ReplaceAllString(results, ""), "")
	author := lastAddress(h.first("from"))
	o := origin{author: domainOf(author), noted: results != "" || spf != ""}

	// Exchange notes only the domain, and a forwarder may have changed Return-Path since.
	checked, path := capture(notedFrom, results+"; "+spf), h.first("return-path")
	o.from = cmp.Or(lastAddress(checked), lastAddress(path))
	switch {
	case o.from != "" || path == "<>":
	case aHostName.MatchString(checked) && !strings.EqualFold(checked, o.author):
		o.from = "bounce@" + checked
	default:
		o.from = author
	}

	word, _, _ := strings.Cut(spf, " ")
	if o.spf = strings.ToLower(cmp.Or(capture(notedSPF, results), word)); o.spf == "" && assume {
		o.spf = "pass"
	}
	o.readSigners(h, results, assume)
	o.readPolicy(results)
	o.readClient(h, entry, results+" "+spf)
	return o
}

func (o *origin) readSigners(h header, results string, assume bool) {
	noted := notedDKIM.FindAllStringSubmatch(results, -1)
	for _, m := range noted {
		if strings.EqualFold(m[1], "pass") {
			o.addSigner(capture(notedSigner, m[2]))
		}
	}
	if noted == nil && assume {
		for _, signature := range h.values("dkim-signature") {
			o.addSigner(capture(signerTag, signature))
		}
	}
}

func (o *origin) addSigner(domain string) {
	if domain = strings.ToLower(domain); domain != "" && !slices.Contains(o.signers, domain) {
		o.signers = append(o.signers, domain)
	}
}

func (o *origin) readPolicy(results string) {
	m := notedDMARC.FindStringSubmatch(results)
	if m == nil || !strings.EqualFold(m[1], "pass") && !strings.EqualFold(m[1], "fail") {
		return
	}
	o.policy = strings.ToLower(cmp.Or(capture(notedPolicy, m[2]), "none"))
	aligned := func(domain string) bool { return registeredDomain(domain) == registeredDomain(o.author) }
	// Who published the message may have changed its addresses. A pass stays one.
	if strings.EqualFold(m[1], "pass") && !slices.ContainsFunc(o.signers, aligned) && !(o.spf == "pass" && aligned(domainOf(o.from))) {
		o.addSigner(o.author)
	}
}

// readClient reads the client. What is not on record is made up from the sender's domain: a name,
// and an address among the strangers.
func (o *origin) readClient(h header, entry int, notes string) {
	if entry >= 0 {
		p := parseHop(h[entry])
		o.client, o.helo, o.host, o.unverified = p.client, p.helo, p.host, p.unverified
		return
	}
	domain := registeredDomain(cmp.Or(domainOf(o.from), o.author, "unknown.test"))
	o.helo, o.host = "mail."+domain, "mail."+domain
	if o.client = publicAddress(capture(notedClient, notes)); !o.client.IsValid() {
		s := sha256.Sum256([]byte(domain))
		o.client = netip.AddrFrom4([4]byte{198, 18 + s[0]&1, s[1], 1 + s[2]%254})
	}
}
