package setup

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"strings"

	"sluice/dns"
	"sluice/filter/dnsbl"
)

// resolverCommands give a host a resolver that asks the lists itself. They are those of install.md.
var resolverCommands = []string{"apt install unbound", "systemctl enable --now unbound"}

// moreListsTerms summarises the pages that it names.
const moreListsTerms = `  SURBL     free below 1,000 users and 250,000 messages a day, but not in products or services that you charge for
            https://surbl.org/usage-policy
  URIBL     free for low volumes; it blocks heavy users and shared resolvers
            https://uribl.com/datafeed_faq.shtml
  SpamCop   without warranty; it calls itself aggressive and advises against rejecting by it, so it only adds points
            https://www.spamcop.net/bl.shtml`

const linkListStopped = "The link list of Phishing.Database stopped its updates in August 2026."

// listPresets returns the DNS lists whose terms are met.
func (a *Answers) listPresets() (presets []string) {
	if a.DNSLists == yes {
		presets = append(presets, "spamhaus-zen", "spamhaus-dbl", "dnswl")
	}
	if a.MoreLists == yes {
		presets = append(presets, "surbl", "uribl", "spamcop")
	}
	return presets
}

// chooseLists returns the presets of the DNS lists whose terms are met, and notes what speaks for other answers.
func (p *Plan) chooseLists(commands string) []string {
	a := &p.answers
	presets := a.listPresets()
	if len(presets) == 0 {
		p.notef("Without DNS lists more spam gets through. Recommended, if you meet their terms (%s/checks.md#dns-lists): --dns-lists=yes. "+
			"They refuse public resolvers, so run your own:\n%s", manual, commands)
	}
	if a.MoreLists == "" && !p.isWritten {
		p.notef("Three more DNS lists stop further spam. Recommended, if you meet their terms: --more-dns-lists=yes.\n%s", moreListsTerms)
	}
	if a.LinkLists == yes {
		p.notef("%s Choose another: %s/checks.md#link-lists.", linkListStopped, manual)
	}
	return presets
}

// findLists keeps the DNS lists that answer here. None is asked unless its terms are met.
func (p *Plan) findLists(ctx context.Context) {
	commands := strings.TrimRight(formatCommands(resolverCommands...), "\n")
	presets := p.chooseLists(commands)
	if len(presets) == 0 {
		return
	}
	l, err := loadDraft("dns_lists: [{preset: " + strings.Join(presets, "}, {preset: ") + "}]\n")
	if err != nil {
		p.failf("The DNS lists cannot be tried (%v). Do without them: --dns-lists=no --more-dns-lists=no.", err)
		return
	}
	results := l.NewDNSLists(p.resolver, nil).Check(ctx)
	if address := p.host.OwnResolver; countFailed(results) > 0 && address != "" {
		own := dns.New(dns.Settings{Servers: []string{address}})
		defer own.Close()
		if again := l.NewDNSLists(own, nil).Check(ctx); countFailed(again) < countFailed(results) {
			if p.findsServer(ctx, own) {
				results, p.ownResolver = again, address
				p.notef("Sluice will ask the resolver at %s, as the DNS lists refuse that of /etc/resolv.conf.", address)
			} else {
				p.notef("The DNS lists answer the resolver at %s, but it does not know your mail server. Give --server an IP address.", address)
			}
		}
	}
	for _, r := range results {
		if r.Works {
			p.dnsLists = append(p.dnsLists, r.List)
		} else {
			p.notef("Left out: %s.", r)
		}
	}
	if countFailed(results) > 0 && p.ownResolver == "" {
		p.notef("DNS lists refuse public and shared resolvers. Run your own, and setup again, which then uses it. Later: %s/install.md#dns-resolver.\n%s", manual, commands)
	}
}

func countFailed(results []dnsbl.CheckResult) (n int) {
	for _, r := range results {
		if !r.Works {
			n++
		}
	}
	return n
}

// findsServer reports whether another resolver leads to the same mail server. One that asks the Internet knows no inner names.
func (p *Plan) findsServer(ctx context.Context, other *dns.Resolver) bool {
	host, _, _ := net.SplitHostPort(p.server.Address)
	if host == "" || net.ParseIP(host) != nil {
		return true
	}
	want, _ := p.resolver.LookupServer(ctx, host) // the probe has reported a failure
	got, _ := other.LookupServer(ctx, host)
	// A provider's addresses change from one answer to the next.
	return len(got) > 0 && !slices.ContainsFunc(want, func(a netip.Addr) bool { return a.IsPrivate() && !slices.Contains(got, a) })
}
