package unrouted

import (
	"net/netip"
	"slices"
	"time"

	"golang.org/x/net/publicsuffix"

	"sluice/policy/problem"
)

// A kind is a reason to take mail for the site's own, with the texts of its problem.
type kind struct{ subject, what, remedy string }

const (
	domainRemedy = "Sluice did not accept this mail, so it waits at its sender, who gives up after some days. " +
		"If a domain is yours, add it to a route, and otherwise ignore this: see docs/mail-servers/domains.md."
	lostRemedy = "If that is a mistake, put them back into their route, tenant or file of domains. Others may be missing too: a domain is named when mail comes for it. " +
		"If it is meant, have their MX records changed. After a day this warning becomes advice, even if mail still waits."
	clientRemedy = "Sluice did not accept this mail, so it was not delivered. " +
		"If a client is your own program or device, and not a balancer or router, let it send through your mail server: " +
		"see docs/mail-servers/postfix.md#programs-and-devices-that-relay."
)

var (
	ownDomain       = &kind{"domains", "Somebody sent mail to domains whose MX leads here, but that have no route", domainRemedy}
	lostDomain      = &kind{"lost", "Domains whose MX still leads here have lost their route", lostRemedy}
	localClient     = &kind{"local", "Clients on this host or in a private network tried to send mail to outside domains", clientRemedy}
	listedClient    = &kind{"spf", "Clients in your SPF record tried to send mail to outside domains", clientRemedy}
	providersClient = &kind{"provider", "Clients of a provider that your SPF record includes tried to send mail to outside domains", clientRemedy}
)

// A question is about a domain's MX records or, if it has a client, about the domain's SPF record.
type question struct {
	domain string
	client netip.Addr
}

// An entry is a domain or a client whose mail had no route.
type entry struct {
	question
	kind    *kind
	network netip.Prefix // of the first client
	to      string       // the domain of the last recipient
	seen    time.Time    // the last attempt

	warnsUntil time.Time // when a lostDomain becomes an ownDomain
}

func networkOf(client netip.Addr) netip.Prefix {
	if client.Is4() {
		return netip.PrefixFrom(client, 24).Masked()
	}
	return netip.PrefixFrom(client, 48).Masked()
}

func (e entry) isSame(other entry) bool {
	return e.client == other.client && (e.client.IsValid() || e.domain == other.domain)
}

// findCommonest returns the index of the entry that makes way first. Of the kind with the most entries, it is the newest
// of those that share a network or a registered domain with the most others. So a stranger displaces his own entries.
func findCommonest(all []entry) (found int) {
	registered := make([]string, len(all))
	for i, e := range all {
		registered[i], _ = publicsuffix.EffectiveTLDPlusOne(e.domain) // those without one count as alike
	}
	var most []int
	for i, e := range all {
		ofKind, alike := 0, 0
		for j, other := range all {
			if other.kind != e.kind {
				continue
			}
			ofKind++
			if other.network == e.network || e.kind == ownDomain && registered[j] == registered[i] {
				alike++
			}
		}
		if counts := []int{ofKind, alike}; slices.Compare(counts, most) >= 0 {
			found, most = i, counts
		}
	}
	return found
}

// describe returns the problem of an entry. clientIP is privacy.client_ip.
func (e entry) describe(clientIP string) problem.Problem {
	code, name := problem.MailUnrouted, "hidden by privacy.client_ip"
	switch {
	case e.kind == lostDomain:
		code, name = problem.RouteLost, e.domain
	case e.kind == ownDomain:
		name = e.domain
	case clientIP == "full":
		name = e.client.String()
	case clientIP == "net":
		name = e.network.String()
	}
	return problem.Problem{Code: code, Subject: e.kind.subject + " " + name, What: e.kind.what + ": " + name, Remedy: e.kind.remedy}
}
