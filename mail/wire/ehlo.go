package wire

import (
	"slices"
	"strings"
)

// Extensions is a set of service extensions (RFC 5321 section 2.2).
type Extensions uint32

// The extensions that this program knows. Their sources, in the same order:
// RFC 2920, 6152, 6531, 1870, 3461, 2034, 3030, 3207, 8689, 9422; XCLIENT and
// XFORWARD as Postfix documents them; RFC 4954, 3030.
const (
	Pipelining Extensions = 1 << iota
	EightBitMIME
	SMTPUTF8
	Size
	DSN
	EnhancedStatusCodes
	Chunking
	StartTLS
	RequireTLS
	Limits
	XClient
	XForward
	Auth
	BinaryMIME
)

// Has reports whether e contains all of x.
func (e Extensions) Has(x Extensions) bool { return e&x == x }

var extensionOf = map[string]Extensions{
	"PIPELINING":          Pipelining,
	"8BITMIME":            EightBitMIME,
	"SMTPUTF8":            SMTPUTF8,
	"SIZE":                Size,
	"DSN":                 DSN,
	"ENHANCEDSTATUSCODES": EnhancedStatusCodes,
	"CHUNKING":            Chunking,
	"STARTTLS":            StartTLS,
	"REQUIRETLS":          RequireTLS,
	"LIMITS":              Limits,
	"XCLIENT":             XClient,
	"XFORWARD":            XForward,
	"AUTH":                Auth,
	"BINARYMIME":          BinaryMIME,
}

// EHLO is a server's reply to EHLO. Its strings come from the server: do not trust them.
type EHLO struct {
	Name string // the first word of the first line
	Ext  Extensions

	Size          int64 // largest message, in octets; 0: no limit, or none given
	RcptMax       int   // LIMITS (RFC 9422 section 4); 0: not given
	MailMax       int
	RcptDomainMax int

	AuthMechs     []string // upper case
	XClientAttrs  []string // upper case
	XForwardAttrs []string // upper case
}

// ParseEHLO parses a server's reply to EHLO. Keywords may be in lower case: if we
// missed "250-starttls", we would send mail in clear text. A reply other than 2xx
// offers nothing.
func ParseEHLO(r Reply) EHLO {
	var e EHLO
	if r.Class() != 2 {
		return e
	}
	for i, line := range strings.Split(r.Text, "\n") {
		words := strings.Fields(line)
		switch {
		case len(words) == 0:
		case i == 0:
			e.Name = strings.Clone(words[0])
		default:
			e.add(upper(words[0]), words[1:])
		}
	}
	return e
}

// add records one keyword with its parameters.
func (e *EHLO) add(keyword string, params []string) {
	// QUIRK: servers repeat AUTH as "AUTH=LOGIN" for old versions of Outlook.
	if mech, ok := strings.CutPrefix(keyword, "AUTH="); ok {
		keyword, params = "AUTH", append([]string{mech}, params...)
	}
	ext := extensionOf[keyword]
	e.Ext |= ext
	switch ext {
	case Size:
		if len(params) > 0 {
			// A limit of more than 63 bits counts as no limit, like 0.
			e.Size, _, _ = number(params[0])
		}
	case Limits:
		for _, param := range params {
			e.addLimit(param)
		}
	case Auth:
		e.AuthMechs = addUpper(e.AuthMechs, params)
	case XClient:
		e.XClientAttrs = addUpper(e.XClientAttrs, params)
	case XForward:
		e.XForwardAttrs = addUpper(e.XForwardAttrs, params)
	}
}

// addLimit records one "NAME=value" of LIMITS. Values have one to six digits and no
// leading zero (RFC 9422 section 4). Other values and unknown names are ignored.
func (e *EHLO) addLimit(param string) {
	name, value, _ := strings.Cut(param, "=")
	n, _, ok := number(value)
	if !ok || len(value) > 6 || value[0] == '0' {
		return
	}
	switch upper(name) {
	case "RCPTMAX":
		e.RcptMax = int(n)
	case "MAILMAX":
		e.MailMax = int(n)
	case "RCPTDOMAINMAX":
		e.RcptDomainMax = int(n)
	}
}

// addUpper adds words to list in upper case, except those that it already has.
func addUpper(list, words []string) []string {
	for _, word := range words {
		word = upper(word)
		if !slices.Contains(list, word) {
			list = append(list, word)
		}
	}
	return list
}
