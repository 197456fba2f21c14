package brand

import (
	"cmp"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// A Brand is how the service looks. An empty field is not set.
type Brand struct {
	Name   string `json:"name,omitempty"`
	Logo   string `json:"logo,omitempty"`   // a data: URL
	Colour string `json:"colour,omitempty"` // "#0b4f5a"
}

// Over returns b, completed by the brand of the level above.
func (b Brand) Over(above Brand) Brand {
	return Brand{cmp.Or(b.Name, above.Name), cmp.Or(b.Logo, above.Logo), cmp.Or(b.Colour, above.Colour)}
}

// Prefix puts the name, if there is one, before a subject.
func (b Brand) Prefix(subject string) string {
	if b.Name == "" {
		return subject
	}
	return b.Name + ": " + subject
}

// maxName is the longest name: 80 characters, three lines of a phone's header.
const maxName = 80

// ParseName returns a name as one line. Markup stays: whoever shows the name escapes it.
func ParseName(text string) (string, error) {
	name := strings.Join(strings.FieldsFunc(strings.ToValidUTF8(text, "\uFFFD"), func(r rune) bool {
		return unicode.IsSpace(r) || unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r)
	}), " ")
	if n := utf8.RuneCountInString(name); n > maxName {
		return "", fmt.Errorf("the name has %d characters, and the limit is %d", n, maxName)
	}
	return name, nil
}

// NameOrganisation returns who signs mail and pages for an address where no brand has a name: its tenant, or else its domain.
func NameOrganisation(tenant, address string) string {
	if at := strings.LastIndexByte(address, '@'); tenant == "" && at >= 0 {
		return address[at+1:]
	}
	return tenant
}
