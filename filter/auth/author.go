package auth

import (
	"bytes"
	"slices"

	"sluice/filter/auth/dkim"
	"sluice/internal/filter/sender"
)

// mostDomains is the largest number of domains in From whose policy is looked up: 4. Honest mail has
// one, and each costs several queries.
const mostDomains = 4

// authors are the domains that readers may see in From.
type authors struct {
	domains []string
	// unclear reports that mail programs may show different addresses. Then DMARC cannot pass (RFC
	// 9989 section 5.3.1), but it can fail: else a comma would turn off a domain's policy.
	unclear bool
	tooMany bool // some were not read
}

// only returns the author's domain, or "" if there is not exactly one.
func (a *authors) only() string {
	if len(a.domains) != 1 || a.unclear {
		return ""
	}
	return a.domains[0]
}

// findAuthors returns the domains in From. Package stream/mime reports several authors.
func findAuthors(from *sender.From) authors {
	a := authors{unclear: len(from.Fields) > 1 || from.IsLong(), tooMany: from.IsLong()}
	for _, field := range from.Fields {
		a.unclear = a.unclear || field.Encoded
		for _, box := range field.Boxes {
			a.add(box.Domain)
			a.add(box.First)
		}
	}
	return a
}

// add adds what stands after an at sign. Elements without one, as in `Doe, Jo <jo@x.test>`, are no
// addresses.
func (a *authors) add(text []byte) {
	if len(text) == 0 {
		return
	}
	domain := dkim.Domain(string(text))
	if domain == "" {
		a.unclear, domain = true, salvageDomain(text)
	}
	switch {
	case domain == "" || slices.Contains(a.domains, domain):
	case len(a.domains) == mostDomains:
		a.tooMany = true
	default:
		a.domains = append(a.domains, domain)
	}
}

// salvageDomain returns the domain that a reader sees in malformed text such as `(x)y.test z`, or "".
func salvageDomain(text []byte) string {
	separates := func(r rune) bool { return r <= ' ' || bytes.ContainsRune([]byte(`"'()<>[]\,;:`), r) }
	if text[0] == '[' {
		return "" // an address literal
	}
	for word := range bytes.FieldsFuncSeq(text, separates) {
		if d := dkim.Domain(string(bytes.Trim(word, "."))); bytes.Contains([]byte(d), []byte(".")) {
			return d
		}
	}
	return ""
}
