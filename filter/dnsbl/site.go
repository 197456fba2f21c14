package dnsbl

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/net/publicsuffix"

	"sluice/filter"
	"sluice/filter/sites"
)

// mostGuesses is the largest number of names below one domain that are taken for sites without knowing: 10.
const mostGuesses = 10

// A siteFinder finds the single sites at free hosts in one message, such as pills.weebly.com. URIBL and SURBL
// list these apart from their hosts, and know thousands of hosts that our table lacks.
type siteFinder struct {
	known   *sites.List         // nil: the default one
	guesses map[string][]string // by domain
}

// token matches labels that are made for one recipient or one message, and so are no business of a list.
var token = regexp.MustCompile(`^([0-9a-f-]{16,}|[0-9a-z]{32,})$`)

// find returns the name between a host and its registered domain that may be listed as a site, or "".
func (f *siteFinder) find(kind, host, domain string) string {
	if host == domain {
		return ""
	}
	if customer := cmp.Or(f.known, sites.Default()).CustomerOf(host); len(customer) > len(domain) {
		return customer
	}
	site := below(host, domain)
	label, _, _ := strings.Cut(site, ".")
	if kind != Links || label == "www" || token.MatchString(label) {
		return ""
	}
	if suffix, icann := publicsuffix.PublicSuffix(domain); !icann && strings.Contains(suffix, ".") {
		return "" // the domain is a site already, as at github.io
	}
	if earlier := f.guesses[domain]; !slices.Contains(earlier, site) {
		if len(earlier) == mostGuesses {
			return ""
		}
		if f.guesses == nil {
			f.guesses = map[string][]string{}
		}
		f.guesses[domain] = append(earlier, site)
	}
	return site
}

// below returns the registered domain of a host with one more label, if the host has one.
func below(host, domain string) string {
	labels := strings.TrimSuffix(host[:len(host)-len(domain)], ".")
	return host[strings.LastIndexByte(labels, '.')+1:]
}

// chooseHosts returns at most mostNames hosts of links. Sites and domains take turns, so that many hosts in one of
// them do not crowd out the others.
func chooseHosts(hosts []string) []string {
	if len(hosts) <= mostNames {
		return hosts
	}
	type turn struct{ inSite, inDomain int }
	turns, ofSite, ofDomain := map[string]turn{}, map[string]int{}, map[string]int{}
	for _, host := range hosts {
		domain := filter.RegisteredDomain(host)
		site := below(host, domain)
		ofSite[site]++
		if ofSite[site] == 1 {
			ofDomain[domain]++
		}
		turns[host] = turn{ofSite[site], ofDomain[domain]}
	}
	return slices.SortedStableFunc(slices.Values(hosts), func(a, b string) int {
		return cmp.Or(turns[a].inSite-turns[b].inSite, turns[a].inDomain-turns[b].inDomain)
	})[:mostNames]
}
