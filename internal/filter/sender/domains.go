package sender

import (
	"bytes"
	"regexp"
	"slices"
	"strings"

	"sluice/filter/auth/dkim"
	"sluice/stream/mime"
)

// A Domain is one that some mail program may take for the author's.
type Domain struct {
	Name string // as from dkim.Domain
	// InName reports that it stands in a display name that lacks its quotes, as in `visitor@a.test <form@b.test>`.
	InName bool
	// IsWords reports that it is in such a name and has blanks, as in `Dinner @ St. Mary <form@b.test>`.
	IsWords bool
}

// afterAt matches an at sign in a mask. Its group is the domain, which may have blanks around its dots (RFC 5322
// section 4.4). The whole match has the words that follow, too.
// QUIRK: Python's package email joins all of these words, and decodes a domain that is an encoded word.
var afterAt = regexp.MustCompile(`@\s*(` + mime.MaskedWord + `+|` + atom + `(?:\s*\.\s*` + atom + `)*)(?:[\s.]*` + atom + `)*`)

const atom = `[^\x00- .@<>,;:"\\()\[\]]+`

// Domains returns the domain after each at sign outside quotes and comments. Mail programs differ in which of them
// they show, so a field is only clear if they are all the same. It stops after more than MostPlain.
func (f *Field) Domains() (domains []Domain) {
	for mask := range mime.Masks(f.list) {
		nameEnd := bytes.IndexByte(mask, '<')
		nameBegin := bytes.LastIndexAny(mask[:max(nameEnd, 0)], ",;:")
		for _, match := range afterAt.FindAllSubmatchIndex(mask, -1) {
			at, begin := match[0], match[2]
			for _, end := range slices.Compact([]int{match[3], match[1]}) {
				d := Domain{Name: readDomain(f.list[begin:end], mask[begin:end]), InName: nameBegin < at && at < nameEnd}
				d.IsWords = d.InName && bytes.Contains(mask[at:end], []byte(" "))
				if strings.Contains(d.Name, ".") && len(domains) <= MostPlain && !slices.Contains(domains, d) {
					domains = append(domains, d)
				}
			}
		}
	}
	return domains
}

// readDomain returns the domain that text is without its blanks and comments, or "".
func readDomain(text, mask []byte) string {
	var solid []byte
	for i, c := range text {
		if mask[i] != ' ' {
			solid = append(solid, c)
		}
	}
	return dkim.Domain(strings.Join(strings.Fields(string(mime.AppendWords(nil, solid))), ""))
}
