package tracking

import (
	"slices"
	"strings"
)

// An Auth has the results of a message's authentication in the words of RFC 8601 section 2.7, such as "pass".
// "" means not checked, or not known.
type Auth struct {
	SPF, DKIM, DMARC string
	DKIMDomain       string // of the best signature, which DKIM is about; only a claim unless that is "pass"
}

// An Auth is stored as the file of the author's finding (author.go), which versions 0.2.0 to 0.4.0 ignore:
//
//	authVersion
//	for SPF, DKIM and DMARC a digit each, the index in authResults
//	DKIMDomain, or sameAsAuthor
const (
	authVersion  = '1'
	authSize     = 4 // without the domain
	sameAsAuthor = "="
	maxDomain    = 255 // octets (RFC 5321 section 4.5.3.1.2)
)

var authResults = [...]string{"", "none", "pass", "fail", "softfail", "neutral", "temperror", "permerror", "policy"}

func (p *encoder) auth(o *Outcome) {
	if o.Auth == (Auth{}) {
		p.text("")
		return
	}
	domain := o.Auth.DKIMDomain[:min(len(o.Auth.DKIMDomain), maxDomain)]
	if domain != "" && len(o.Author) <= maxDomain && domain == mailboxOf(o.Author).Domain { // a long address may be cut
		domain = sameAsAuthor
	}
	p.number(uint64(authSize + len(domain)))
	p.entry = append(p.entry, authVersion)
	for _, result := range [...]string{o.Auth.SPF, o.Auth.DKIM, o.Auth.DMARC} {
		p.entry = append(p.entry, '0'+byte(max(0, slices.Index(authResults[:], result))))
	}
	p.entry = append(p.entry, domain...)
}

// readAuth decodes what encoder.auth has written. What a later version has added is not known.
func readAuth(text, author string) Auth {
	if len(text) < authSize || text[0] != authVersion {
		return Auth{}
	}
	result := func(digit byte) string {
		if i := int(digit - '0'); i < len(authResults) {
			return authResults[i]
		}
		return ""
	}
	a := Auth{result(text[1]), result(text[2]), result(text[3]), text[authSize:]}
	if a.DKIMDomain == sameAsAuthor {
		a.DKIMDomain = author[strings.LastIndexByte(author, '@')+1:]
	}
	return a
}
