package setup

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"strings"

	"sluice/filter/dnsbl"
	"sluice/internal/manual"
	"sluice/mail/dns"
)

// resolverCommands give a host a resolver that asks the lists itself. They are those of install.md.
var resolverCommands = []string{"apt install unbound", "systemctl enable --now unbound"}

var resolverSteps = strings.TrimRight(formatCommands(resolverCommands...), "\n")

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
func (p *Plan) chooseLists() []string {
	a := &p.answers
	presets := a.listPresets()
	if len(presets) == 0 {
		p.notef("Without DNS lists more spam gets through. Recommended, if you meet their terms (%s/checks.md#dns-lists):\n    sluice setup --dns-lists=yes --apply\n"+
			"They refuse public resolvers, so first run your own:\n%s", manual.Folder, resolverSteps)
	}
	if a.MoreLists == "" && !p.isWritten {
		p.notef("Three more DNS lists stop further spam. Recommended, if you meet their terms:\n    sluice setup --more-dns-lists=yes --apply\n%s", moreListsTerms)
	}
	if a.LinkLists == yes {
		p.notef("%s Choose another: %s/checks.md#link-lists.", linkListStopped, manual.Folder)
	}
	return presets
}

// findLists keeps the DNS lists that answer here. None is asked unless its terms are met. If more answer
// the resolver at address, and that knows the mail servers, it is chosen.
func (p *Plan) findLists(ctx context.Context, presets []string, address string, servers ...string) {
	if len(presets) == 0 {
		return
	}
	l, err := loadDraft("dns_lists: [{preset: " + strings.Join(presets, "}, {preset: ") + "}]\n")
	if err != nil {
		p.failf("The DNS lists cannot be tried (%v). Do without them: --dns-lists=no --more-dns-lists=no.", err)
		return
	}
	results := l.NewDNSLists(p.resolver, nil).Check(ctx)
	if countFailed(results) > 0 && address != "" {
		own := dns.New(dns.Settings{Servers: []string{address}})
		defer own.Close()
		if again := l.NewDNSLists(own, nil).Check(ctx); countFailed(again) < countFailed(results) {
			if !slices.ContainsFunc(servers, func(s string) bool { return !p.findsServer(ctx, own, s) }) {
				results, p.ownResolver = again, address
				p.notef("Sluice will ask the resolver at %s, as the DNS lists refuse that of /etc/resolv.conf.", address)
			} else {
				p.notef("The DNS lists answer the resolver at %s, but it does not know your mail server. Name that by its IP address, with --server or in its route.", address)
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
		again := Answers{DNSLists: strings.TrimSuffix(p.answers.DNSLists, no), MoreLists: strings.TrimSuffix(p.answers.MoreLists, no)}
		p.notef("DNS lists refuse public and shared resolvers. Run your own (%s/install.md#dns-resolver), and add them:\n%s\n    %s --apply", manual.Folder, resolverSteps, again.formatCommand())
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
func (p *Plan) findsServer(ctx context.Context, other *dns.Resolver, server string) bool {
	host, _, _ := net.SplitHostPort(server)
	if host == "" || net.ParseIP(host) != nil {
		return true
	}
	want, _ := p.resolver.LookupServer(ctx, host) // the probe has reported a failure
	got, _ := other.LookupServer(ctx, host)
	// A provider's addresses change from one answer to the next.
	return len(got) > 0 && !slices.ContainsFunc(want, func(a netip.Addr) bool { return a.IsPrivate() && !slices.Contains(got, a) })
}
