package traits

import (
	_ "embed"
	"regexp"
	"slices"
	"strings"

	"sluice/filter"
	"sluice/filter/sites"
	"sluice/internal/mail/redirect"
)

// A company's true notice can come from a second domain of its own, or through a group. Phishing under that name has to
// give its reader a way to somebody else. This file decides whether a message has none.

// A Belonging says how far a message's links are those of the brand in its name.
type Belonging uint8

const (
	NotBrands    Belonging = iota
	BrandsDomain           // all lead to one domain that spells the name, but a stranger may have a page there, or another way
	BrandsPages            // all lead to pages that the brand writes, and the reader has no other way to anybody
)

//go:embed homes.txt
var homeRows string

// homes has the hosts of each name in homes.txt.
var homes = func() map[string][]string {
	all := map[string][]string{}
	for line := range strings.Lines(homeRows) {
		if names, hosts, isRow := strings.Cut(line, " = "); isRow && line[0] != '#' {
			for name := range strings.SplitSeq(names, ", ") {
				all[name] = strings.Fields(hosts)
			}
		}
	}
	return all
}()

var (
	// accountPage matches the front page, and those about the reader's account, which may follow a country or a language.
	accountPage = regexp.MustCompile(`(?i)^/$|^(/[a-z]{2}(-[a-z]{2})?)?/(accounts?|activity|billing|css|dashboard|help|legal|login|music|myaccount|privacy|security|settings|signin|smarthelp|your-account)([/?#]|$)`)
	// strangersPage matches a link that may lead on, show the words of a search, or name a seller's goods or account.
	strangersPage = regexp.MustCompile(`(?i)redir|return|search|transfer|/(click|dp|go|out|r|track|url)[/?.]|[?&](continue|next|q|query|u|url)=|[?#].*(\.|%2[5ef])`)
	// otherWay matches what may be a number to call or a bank account, a wallet, a name at a messenger, or a code to scan.
	otherWay = regexp.MustCompile(`(^|[^\w/=#-])([A-Z]{2})?\p{Nd}([ ()./-]{0,2}\p{Nd}){7,}([^\w:/]|$)|` +
		`\b(bc1|0x|[13])[[:alnum:]]{25,}(\s|\.|$)|(^|\s)@\pL|(?i:\bqr\b|\bscan\b)`)
	// numericDate matches digits that otherWay would take for a number.
	numericDate = regexp.MustCompile(`\b(20\d\d-\d\d-\d\d|\d\d?[./-]\d\d?[./-]20\d\d)\b`)
	// mailDomain matches the domain of a mail address.
	mailDomain = regexp.MustCompile(`@ ?((?:[\pL\d-]+\.)+\pL{2,})`)
)

// longestNotice bounds the text that is kept: 48 KiB.
const longestNotice = 48 << 10

// A notice is what is known of a message while it may still be a brand's own.
type notice struct {
	hosts   []string // as in homes.txt; nil: it is not the brand's
	reached bool     // a link is no decoy
	text    []byte   // see JudgeText
}

// FollowBrand begins to follow a message that goes by a brand's name. Call it when Name is set.
func (s *Sum) FollowBrand(known *sites.List) {
	s.ways.sites = known
	if hasLinkInSubject := s.target != ""; hasLinkInSubject {
		return
	}
	names := append([]string{known.Claimed(strings.Join(s.Name, " "), "")}, s.Name...)
	if at := slices.IndexFunc(names, func(name string) bool { return homes[name] != nil }); at >= 0 {
		s.notice.hosts = homes[names[at]]
	}
}

// MayBeBrands reports whether WeighLinks can still return BrandsPages.
func (s *Sum) MayBeBrands() bool { return s.notice.hosts != nil }

// HasBrandDomain reports whether one of the registered domains of the brand that is followed matches.
func (s *Sum) HasBrandDomain(matches func(domain string) bool) bool {
	return slices.ContainsFunc(s.notice.hosts, func(host string) bool {
		return matches(filter.RegisteredDomain(strings.TrimSuffix(host, "/*")))
	})
}

// AddDetour notes that the reader has a way that does not lead to the brand, such as a file or a number to call.
func (s *Sum) AddDetour() { s.notice = notice{} }

// AddPage notes a link that readers can click. rest is its path, query and fragment.
func (s *Sum) AddPage(host, rest string, decoy bool) {
	n, host := &s.notice, strings.TrimPrefix(host, "www.")
	isOwn := slices.Contains(n.hosts, host) || slices.Contains(n.hosts, host+"/*") && accountPage.MatchString(rest)
	n.reached = n.reached || !decoy
	if !isOwn || strangersPage.MatchString(rest) || redirect.NamesTarget(redirect.Host{}, rest) {
		s.AddDetour()
	}
}

// AddText notes the next piece of what the message shows.
func (s *Sum) AddText(text []byte) {
	switch {
	case !s.MayBeBrands():
	case len(s.notice.text)+len(text) > longestNotice:
		s.AddDetour()
	default:
		s.notice.text = append(s.notice.text, text...)
	}
}

// JudgeText notes a detour if the text so far has another way, such as a mail address that is neither the brand's nor at
// a registered domain of the reader's.
func (s *Sum) JudgeText(isReaders func(domain string) bool) {
	if otherWay.Match(numericDate.ReplaceAll(s.notice.text, []byte("date"))) {
		s.AddDetour()
	}
	for _, found := range mailDomain.FindAllSubmatch(s.notice.text, -1) {
		domain := filter.RegisteredDomain(strings.ToLower(string(found[1])))
		isBrands := s.HasBrandDomain(func(brands string) bool { return brands == domain })
		if !isBrands && !isReaders(domain) {
			s.AddDetour()
		}
	}
	s.notice.text = s.notice.text[:0]
}

// WeighLinks returns how far the links belong to the brand in the name. Call it when the message has ended.
func (s *Sum) WeighLinks(p Proof) Belonging {
	switch {
	case s.notice.reached && p.BelievesAuthor():
		return BrandsPages
	case s.NameKind != BrandName:
		return NotBrands
	}
	target := s.OnlyTarget()
	label, ending, _ := strings.Cut(target, ".")
	isSpelled := slices.Contains(s.Name, strings.ReplaceAll(label, "-", ""))
	if known := s.ways.sites; isSpelled && known.Of(target) == 0 && (ending == "com" || known.IsBrand(target)) {
		return BrandsDomain
	}
	return NotBrands
}

// LeadsToAuthor reports whether From is not the address of the author whom it names, but all links lead to him.
func (s *Sum) LeadsToAuthor(p Proof) bool { return s.Forwarded || s.WeighLinks(p) == BrandsPages }
