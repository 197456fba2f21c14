package setup

import (
	"context"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"sluice/mail/bounce"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/stream/upstream"
)

// A RecipientProblem is a line of "check-config --connect" about a server that has not accepted mail for its domain.
type RecipientProblem struct {
	Server    string `json:"server"`
	Recipient string `json:"recipient"`
	Works     bool   `json:"works"` // false: the refusal is permanent
	Problem   string `json:"problem"`
}

func (p RecipientProblem) String() string {
	if p.Works {
		return p.Server + ": warning: " + p.Problem
	}
	return p.Server + ": " + p.Problem
}

// A routedDomain is a domain with a route to just one of its servers.
type routedDomain struct {
	name  string
	route *policy.Route
}

// CheckRecipients offers each server that was reached the postmaster of each of its domains, and no message.
func CheckRecipients(ctx context.Context, servers *upstream.Servers, resolver upstream.Resolver, settings *upstream.Settings, reached []upstream.CheckResult) []RecipientProblem {
	domains := groupDomains(ctx, resolver, settings.Routes, reached)
	found := make([][]RecipientProblem, len(domains))
	var asking errgroup.Group
	asking.SetLimit(8)
	for i, server := range slices.Sorted(maps.Keys(domains)) {
		asking.Go(func() error {
			found[i] = offerPostmasters(ctx, servers, settings, server, domains[server])
			return nil
		})
	}
	_ = asking.Wait() // none fails
	return slices.Concat(found...)
}

// groupDomains returns the domains of each server that was reached. A wildcard has no recipient to offer.
func groupDomains(ctx context.Context, resolver upstream.Resolver, routes []*policy.Route, reached []upstream.CheckResult) map[string][]routedDomain {
	works, fails, domains := map[string]bool{}, map[[2]string]bool{}, map[string][]routedDomain{}
	for _, r := range reached {
		works[r.Server] = works[r.Server] || r.Works
		fails[[2]string{r.Route, r.Server}] = !r.Works // as by a wrong password
	}
	for _, rt := range routes {
		for _, domain := range slices.DeleteFunc(slices.Clone(rt.Domains), policy.IsPattern) {
			for _, s := range listServers(ctx, resolver, rt, domain) {
				if works[s.Address] && !fails[[2]string{rt.Name, s.Address}] {
					domains[s.Address] = append(domains[s.Address], routedDomain{domain, narrowRoute(rt, s.Address)})
				}
			}
		}
	}
	return domains
}

func listServers(ctx context.Context, resolver upstream.Resolver, rt *policy.Route, domain string) (all []policy.Server) {
	if !rt.MX {
		return rt.Servers
	}
	exchangers, _, _ := resolver.LookupExchangers(ctx, domain) // a failure has its line already
	if len(exchangers) == 0 {
		exchangers = []*net.MX{{Host: domain}} // RFC 5321 section 5.1
	}
	for _, mx := range exchangers {
		all = append(all, policy.Server{Address: net.JoinHostPort(strings.TrimSuffix(mx.Host, "."), "25")})
	}
	return all
}

// postmastersWait is how long a server is asked about further domains: 30 s. Postfix slows down after a hundred, and
// during the setup port 25 is closed meanwhile.
const postmastersWait = 30 * time.Second

// offerPostmasters returns one server's refusals, except for "no such mailbox": many domains have no postmaster.
func offerPostmasters(ctx context.Context, servers *upstream.Servers, settings *upstream.Settings, server string, domains []routedDomain) (found []RecipientProblem) {
	began := time.Now()
	lastRefusal := func(d routedDomain) string { return findRefusal(server, wire.PathOf("postmaster", d.name)) }
	if i := slices.IndexFunc(domains, func(d routedDomain) bool { return lastRefusal(d) != "" }); i > 0 {
		domains[0], domains[i] = domains[i], domains[0] // so that one try shows a repair
	}
	for i, d := range domains {
		to := "postmaster@" + d.name
		if time.Since(began) > postmastersWait {
			return append(found, RecipientProblem{server, to, true, fmt.Sprintf("it was asked about only %d of %d domains, as that took over %s", i, len(domains), postmastersWait)})
		}
		reply, err := offerRecipient(ctx, servers, settings, d.route, wire.PathOf("postmaster", d.name), postmasterTries)
		if err != nil {
			text, refusal := explainSilence("whether it accepts mail for "+d.name, err), lastRefusal(d)
			if refusal != "" {
				text = fmt.Sprintf("at the last try it refused %s with %q. This time %s", to, refusal, text)
			}
			return append(found, RecipientProblem{server, to, refusal == "", text})
		}
		if reply.Class() == 2 || bounce.IsNoMailbox(reply, bounce.AtRCPT) {
			continue
		}
		provider := upstream.FindProvider(server, d.route.TLSName)
		text := fmt.Sprintf("it refuses %s with %q. %s", to, bounce.FormatReply(reply), admissions[provider])
		found = append(found, RecipientProblem{server, to, reply.Class() != 5, text})
		if provider == upstream.NoProvider {
			break // that leaves tries for after the repair
		}
	}
	return found
}
