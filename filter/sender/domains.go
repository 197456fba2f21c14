package sender

import (
	"bytes"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"sluice/internal/byteset"
	"sluice/mail/dkim"
	"sluice/stream/mime"
)

// A Domain is one that some mail program may take for the author's.
type Domain struct {
	Name string // as from dkim.Domain; empty if none can be read
	// IsAside reports that it stands beside the one address in angle brackets, as in `visitor@a.test <form@b.test>`.
	IsAside bool
	// IsWords reports that it is aside, and made of several words, as in `Dinner @ St. Mary <form@b.test>`.
	IsWords bool
}

// afterAt matches an at sign in a mask. Its group is the domain, which may have blanks around its dots (RFC 5322
// section 4.4). The whole match has the words that follow, too.
// QUIRK: Python's package email joins all of these words, and decodes a domain that is an encoded word.
var afterAt = regexp.MustCompile(`@\s*(=` + mime.MaskedWord + `+|` + atom + `(?:\s*\.\s*` + atom + `)*|)(?:[\s.]*` + atom + `)*`)

const atom = `[^\x00- .@<>,;:"\\()\[\]]+`

// Domains returns the domain after each at sign outside quotes and comments. Mail programs differ in which of them
// they show, so a field is only clear if they are all the same. It stops after more than MostPlain.
func (f *Field) Domains() (domains []Domain) {
	add := func(d Domain) {
		isName := d.IsAside && d.Name != "" && !strings.Contains(d.Name, ".") // as in "Ann@home"
		if !isName && len(domains) <= MostPlain && !slices.Contains(domains, d) {
			domains = append(domains, d)
		}
	}
	for mask := range mime.Masks(f.list, true) {
		isAside := findAside(mask)
		for _, match := range afterAt.FindAllSubmatchIndex(mask, -1) {
			at, begin, end, wordsEnd := match[0], match[2], match[3], match[1]
			name, aside := readDomain(f.list[begin:end], mask[begin:end]), isAside(at)
			if name == "" {
				name = SalvageDomain(f.list[at+1:][:addressEnd.Find(mask[at+1:])])
			}
			add(Domain{Name: name, IsAside: aside, IsWords: aside && begin > at+len("@")})
			if wordsEnd == end {
				continue
			}
			if joined := readDomain(f.list[begin:wordsEnd], mask[begin:wordsEnd]); joined != "" {
				add(Domain{Name: joined, IsAside: aside, IsWords: aside})
			}
		}
	}
	return domains
}

var addressEnd = byteset.Of("@>")

// findAside returns a test for whether an offset is in the list element with the first address in angle brackets, but
// outside of these. A group has no such place.
func findAside(mask []byte) func(at int) bool {
	opening, closing := bytes.IndexByte(mask, '<'), bytes.LastIndexByte(mask, '>')
	if opening < 0 || closing < opening || bytes.Contains(mask, []byte(";")) || !bytes.Contains(mask[opening:closing], []byte("@")) {
		return func(int) bool { return false }
	}
	begin := bytes.LastIndexByte(mask[:opening], ',')
	after, _, _ := bytes.Cut(mask[closing:], []byte(","))
	return func(at int) bool { return begin < at && at < opening || closing < at && at < closing+len(after) }
}

// readDomain returns the domain that text is without its blanks and comments, or "".
func readDomain(text, mask []byte) string {
	var solid []byte
	for i, c := range text {
		if mask[i] != ' ' && c > ' ' {
			solid = append(solid, c)
		}
	}
	return dkim.Domain(strings.Join(strings.Fields(string(mime.AppendWords(nil, solid))), ""))
}

// SalvageDomain returns the domain that a reader sees in malformed text such as `(x)y.test z`, or "".
func SalvageDomain(text []byte) string {
	separates := func(r rune) bool { return r <= ' ' || bytes.ContainsRune([]byte(`"'()<>[]\,;:`), r) }
	if bytes.HasPrefix(text, []byte("[")) {
		return "" // an address literal
	}
	for word := range bytes.FieldsFuncSeq(text, separates) {
		word = bytes.TrimFunc(word, func(r rune) bool { return r == '.' || !unicode.IsGraphic(r) })
		if d := dkim.Domain(string(word)); strings.Contains(d, ".") {
			return d
		}
	}
	return ""
}
