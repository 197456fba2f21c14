package sites

import (
	"slices"
	"strings"

	"golang.org/x/net/publicsuffix"

	"sluice/mail/dnsname"
)

// ownEndings has the top-level domains in which only a brand gets names, each with the brand's name under other endings.
// Not every ending that spells a brand is one: anybody can buy a name in .ing or .ovh.
var ownEndings = func() map[string]string {
	all := map[string]string{"aws": "amazon", "amex": "americanexpress", "bofa": "bankofamerica", "android": "google", "youtube": "google",
		"azure": "microsoft", "office": "microsoft", "skype": "microsoft", "windows": "microsoft", "xbox": "microsoft"}
	for name := range strings.FieldsSeq(`alibaba alipay amazon americanexpress apple bestbuy bnpparibas booking bradesco capitalone chase citi
		dhl fedex godaddy google homedepot hsbc icbc intuit itau jcb jpmorgan microsoft netflix nhk norton samsclub walmart`) {
		all[name] = name
	}
	return all
}()

func lastLabel(domain string) string { return domain[strings.LastIndexByte(domain, '.')+1:] }

// IsBrand reports whether a domain belongs to some brand, and so may use the name of any.
func (l *List) IsBrand(domain string) bool { return l.isOwner(domain, "") }

// ShareBrand reports whether one of two registered domains has a brand's own ending, and the other is that brand's too.
func (l *List) ShareBrand(a, b string) bool {
	first, second := ownEndings[lastLabel(a)], ownEndings[lastLabel(b)]
	if first == "" {
		first, second, b = second, first, a
	}
	return first != "" && (first == second || slices.ContainsFunc(l.owners[first], func(brand string) bool {
		return slices.Contains(l.owners[b], brand)
	}) || strings.HasPrefix(b, first+".") && l.IsBrand(b))
}

// isOwner reports whether a domain may use a brand's name. One at which anybody can get an address or a page may use none.
func (l *List) isOwner(domain, brand string) bool {
	domain = dnsname.Fold(domain)
	kind, top := l.Of(domain), lastLabel(domain)
	if kind&(Mailbox|Hosting) != 0 || !isDomain(top) {
		return false
	}
	if ownEndings[top] != "" && top != domain {
		return true
	}
	for above := domain; above != top; _, above, _ = strings.Cut(above, ".") {
		if l.owners[above] != nil {
			return true
		}
	}
	// No company has its name under every ending, least of all under cheap ones and those that a provider gives out.
	ending, official := publicsuffix.PublicSuffix(domain)
	if kind&Cheap != 0 || !official && ending != top {
		return false
	}
	brands := l.owners[lastLabel(strings.TrimSuffix(domain, "."+ending))]
	isUsual := top == "com" || top == "net" || len(top) == len("de")
	return brands != nil && isUsual || slices.Contains(brands, brand)
}
