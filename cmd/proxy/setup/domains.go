package setup

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"sluice/daemon/assemble"
	"sluice/filter"
	"sluice/internal/pace"
)

const (
	// domainsTimeout is for all domains together. Postfix may list hundreds, and port 25 is closed while --apply waits.
	domainsTimeout = 2 * time.Second
	domainsAtOnce  = 64
)

// domainFacts are what the DNS says of a domain.
type domainFacts struct {
	leadsHere    bool     // one MX is this host
	others       []string // the other MX hosts, each with its addresses that are not exempt
	breaksPolicy bool     // as by mayBreakPolicy
	isIncomplete bool     // a look-up has failed
}

// checkDomains names the other MX hosts of all domains, and the MTA-STS policies that checkPromises leaves out.
func (p *Plan) checkDomains(ctx context.Context) {
	draft, err := loadDraft("")
	if err != nil || p.isWritten {
		return
	}
	var unchecked []string
	others := map[string][]string{} // domains, by MX
	for i, facts := range p.lookUpDomains(ctx, draft.Auth.Exempt) {
		domain := p.domains[i]
		isTyped := slices.Contains(p.answers.Domains, domain)
		hasGateway := isTyped && !p.isMX && p.host.isOwn(p.server.Address) // its mail gets here by another host
		if facts.leadsHere || hasGateway {
			for _, host := range facts.others {
				others[host] = appendNew(others[host], domain)
			}
		}
		if facts.isIncomplete {
			unchecked = append(unchecked, domain)
		}
		switch {
		case !facts.breaksPolicy, isTyped && p.isMX:
		case facts.leadsHere && len(p.move) > 0:
			p.riskf(brokenPolicy, domain)
		case p.isMX && !facts.leadsHere && !facts.isIncomplete:
			p.changef("Postfix lists %s, whose MX seems to lead elsewhere. --apply stops if its MTA-STS policy is enforced. If its mail no longer comes here, first take it out of Postfix.", domain)
		default:
			p.changef(brokenPolicy, domain)
		}
	}
	if len(others) > 0 {
		p.changef("%s", describeExchangers(others, draft.Auth.Exempt))
	}
	if len(unchecked) > 0 {
		p.changef(`Setup has not checked %s for a backup MX or MTA-STS, as the DNS gave no answer in time. After --apply, "sluice check-config --connect" checks all domains.`, nameFirst(unchecked))
	}
}

func (p *Plan) lookUpDomains(ctx context.Context, exempt []netip.Prefix) []domainFacts {
	ctx, cancel := context.WithTimeout(ctx, pace.Limit(domainsTimeout))
	defer cancel()
	found := make([]domainFacts, len(p.domains))
	var asking errgroup.Group
	asking.SetLimit(domainsAtOnce)
	for i, domain := range p.domains {
		asking.Go(func() error {
			found[i] = p.lookUpDomain(ctx, domain, exempt)
			return nil
		})
	}
	_ = asking.Wait() // none fails
	return found
}

func (p *Plan) lookUpDomain(ctx context.Context, domain string, exempt []netip.Prefix) (facts domainFacts) {
	exchangers, mxErr := p.resolver.LookupMX(ctx, domain)
	breaks, policyErr := p.mayBreakPolicy(ctx, domain)
	facts.breaksPolicy, facts.isIncomplete = breaks, assemble.IsUnanswered(mxErr) || assemble.IsUnanswered(policyErr)
	if len(exchangers) == 0 && !assemble.IsUnanswered(mxErr) { // senders then use the domain's own address
		_, facts.leadsHere, _ = p.lookUpExchanger(ctx, domain)
	}
	for _, mx := range exchangers {
		name, err := parseDomain(mx.Host)
		if err != nil {
			continue
		}
		addresses, isOwn, err := p.lookUpExchanger(ctx, name)
		addresses = slices.DeleteFunc(addresses, func(a netip.Addr) bool { return filter.Within(exempt, a) })
		facts.leadsHere = facts.leadsHere || isOwn
		if len(addresses) > 0 {
			facts.others = append(facts.others, fmt.Sprint(name, " ", addresses))
		} else if assemble.IsUnanswered(err) {
			facts.isIncomplete = true
		}
	}
	return facts
}

// lookUpExchanger reports whether an MX is this host, and returns those of its addresses that are other hosts'.
func (p *Plan) lookUpExchanger(ctx context.Context, name string) (others []netip.Addr, isOwn bool, err error) {
	if name == p.hostname || name == p.answers.Hostname || p.postfix != nil && name == p.postfix.settings["myhostname"] {
		return nil, true, nil
	}
	all, err := p.resolver.LookupHost(ctx, name)
	var public []netip.Addr // behind NAT, no interface has them
	if p.hostname != "" {
		public, _ = p.resolver.LookupHost(ctx, p.hostname) // then only the interfaces count
	}
	others = slices.DeleteFunc(all, func(a netip.Addr) bool { return slices.Contains(p.host.Addresses, a) || slices.Contains(public, a) })
	slices.SortFunc(others, netip.Addr.Compare)
	return others, len(others) < len(all), err
}

func describeExchangers(domains map[string][]string, exempt []netip.Prefix) string {
	var hosts, networks []string
	for _, host := range slices.Sorted(maps.Keys(domains)) {
		hosts = append(hosts, host+" for "+nameFirst(domains[host]))
	}
	for _, network := range exempt { // a list in the file replaces these
		networks = append(networks, strconv.Quote(network.String()))
	}
	return fmt.Sprintf("Your domains have another MX: %s. If it passes mail on to this host, as a backup MX or a gateway does, honest mail is rejected as forged once protection is on. "+
		"Before that, add this to %s, with the address from which it sends:\n    auth: {exempt: [\"ADDRESS\", %s]}", strings.Join(hosts, "; "), ConfigFile, strings.Join(networks, ", "))
}

// nameFirst returns the first of some domains, and how many follow.
func nameFirst(domains []string) string {
	if len(domains) == 1 {
		return domains[0]
	}
	return fmt.Sprintf("%s and %d more", domains[0], len(domains)-1)
}
