package lookalike

import (
	"slices"
	"strings"

	"golang.org/x/net/idna"
	"golang.org/x/net/publicsuffix"

	"sluice/mail/dnsname"
)

// The shortest names that are compared, in characters before the ending. Among shorter ones honest
// neighbours are common.
const (
	leastForLetters = 3 // not for names beyond ASCII: nobody has a Cyrillic twin by chance
	leastForEnding  = 4
	leastForSlip    = 6
)

// A Domain is a domain, prepared for comparing.
type Domain struct {
	whole      string
	registered string
	ending     string
	name       []rune // the label before the ending, as people see it
	shape      string // of name: see Words
	foreign    bool   // name is not ASCII
	hosted     bool   // the ending is a provider's, such as github.io
}

// NewDomain returns the Domain for a name in lower case with A-labels.
func NewDomain(domain string) Domain {
	d := Domain{whole: domain, registered: dnsname.Domain(domain)}
	label, ending, _ := strings.Cut(d.registered, ".")
	d.ending = ending
	if strings.Contains(ending, ".") {
		_, public := publicsuffix.PublicSuffix(d.registered)
		d.hosted = !public
	}
	if decoded, err := idna.Punycode.ToUnicode(label); err == nil && decoded != label {
		label, d.foreign = decoded, true
	}
	d.name, d.shape = []rune(label), strings.Join(Words(label), "")
	return d
}

// IsOf reports whether d is in the same registered domain as own.
func (d *Domain) IsOf(own *Domain) bool { return d.registered == own.registered }

// Imitates returns how d looks like own without being it, or "".
func (d *Domain) Imitates(own *Domain) string {
	n := len(own.name)
	switch {
	case d.IsOf(own) || own.shape == "":
	case d.shape == own.shape && !slices.Equal(d.name, own.name):
		if n >= leastForLetters || d.foreign {
			return "similar letters"
		}
	case n < leastForEnding:
	case d.shape == own.shape:
		if !d.hosted && !own.hosted {
			return "another ending"
		}
	case d.joinsNameAndEnding(own) || beginsWithDomain(d.whole, own.registered):
		return "the domain as a name"
	case n >= leastForSlip && d.ending == own.ending && differByOneSlip(d.name, own.name):
		return "one slip"
	}
	return ""
}

// joinsNameAndEnding reports whether d's name is all of own, as in examplecom.test.
func (d *Domain) joinsNameAndEnding(own *Domain) bool {
	rest, ok := strings.CutPrefix(d.shape, own.shape)
	return ok && rest == strings.Join(Words(own.ending), "")
}

func beginsWithDomain(name, domain string) bool {
	rest, ok := strings.CutPrefix(name, domain)
	return ok && strings.HasPrefix(rest, ".")
}

// differByOneSlip reports whether one character is added, missing or changed, or two neighbours have
// changed places.
func differByOneSlip(a, b []rune) bool {
	for len(a) > 0 && len(b) > 0 && a[0] == b[0] {
		a, b = a[1:], b[1:]
	}
	for len(a) > 0 && len(b) > 0 && a[len(a)-1] == b[len(b)-1] {
		a, b = a[:len(a)-1], b[:len(b)-1]
	}
	return max(len(a), len(b)) == 1 || len(a) == 2 && len(b) == 2 && a[0] == b[1] && a[1] == b[0]
}
