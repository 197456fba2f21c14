package sites

import (
	"slices"
	"strings"

	"golang.org/x/net/publicsuffix"
	"golang.org/x/text/unicode/norm"

	"sluice/internal/textfile"
	"sluice/policy"
	"sluice/policy/addrlist"
)

// Add adds one entry, in the form of a line of sites.txt. Duplicates are ignored.
func (b *Builder) Add(entry string) error {
	word, rest, _ := strings.Cut(strings.ReplaceAll(textfile.Clean(entry), "\t", " "), " ")
	word = strings.ToLower(word)
	if word == "brand" {
		return b.addBrand(rest)
	}
	kind, known := kinds[word]
	domains := splitDomains(rest)
	if how, is := sharings[word]; is && len(domains) > 0 {
		return b.addShared(how, domains)
	}
	if !known || len(domains) == 0 {
		return ErrEntry
	}
	for _, domain := range domains {
		switch dotted := strings.Contains(domain, "."); {
		case kind == Cheap && dotted && !isSuffix(domain):
			return ErrEnding
		case kind != Cheap && !dotted, !isDomain(domain):
			return ErrDomain
		}
		b.list.kinds[domain] |= kind
	}
	return nil
}

func (b *Builder) addBrand(entry string) error {
	name, domains, ok := strings.Cut(entry, "=")
	if !ok {
		name, domains, ok = strings.Cut(entry, "＝")
	}
	owners := splitDomains(domains)
	if !ok || len(owners) == 0 {
		return ErrEntry
	}
	words := splitName(norm.NFC.String(name)) // macOS may save "ü" as two characters; mail has one
	if len(words) == 0 {
		return ErrBrand
	}
	for _, domain := range owners {
		if !isDomain(domain) {
			return ErrDomain
		}
		if rest, ok := strings.CutPrefix(domain, "www."); ok && !isSuffix(rest) {
			domain = rest // copied from the browser; mail comes from the domain itself
		}
		if has := b.list.owners[domain]; !slices.Contains(has, joinName(words)) {
			b.list.owners[domain] = append(slices.Clip(has), joinName(words))
		}
	}
	known := b.list.brands[words[0]]
	if !slices.ContainsFunc(known, func(w []string) bool { return slices.Equal(w, words) }) {
		b.list.brands[words[0]] = append(slices.Clip(known), words)
	}
	return nil
}

// splitDomains returns the words of a text in lower case and with A-labels, whatever separates them.
func splitDomains(text string) []string {
	domains := strings.FieldsFunc(strings.ToLower(addrlist.Fold(text)), func(r rune) bool { return strings.ContainsRune(" \n,;\"'", r) })
	for i, word := range domains {
		if domain, err := policy.NormalDomain(strings.TrimPrefix(strings.TrimPrefix(word, "*@"), "@")); err == nil {
			domains[i] = domain
		}
	}
	return domains
}

// isDomain reports whether a name in lower case is a domain, or a label of one.
func isDomain(name string) bool {
	for label := range strings.SplitSeq(name, ".") {
		if label == "" || len(label) > 63 || strings.Trim(label, "abcdefghijklmnopqrstuvwxyz0123456789-") != "" {
			return false
		}
	}
	return true
}

// isSuffix reports whether anybody can register names directly below a domain, as below za.com.
func isSuffix(domain string) bool {
	suffix, _ := publicsuffix.PublicSuffix(domain)
	return suffix == domain
}
