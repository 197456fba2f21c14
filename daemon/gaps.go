package daemon

import (
	"slices"

	"sluice/config"
	"sluice/daemon/assemble"
	"sluice/policy"
	"sluice/policy/problem"
)

// reportGaps adds the defaults that harm most sites. Each line ends once its key is written, with whatever value.
func reportGaps(l *assemble.Loaded, inForce *policy.Snapshot, r *report) {
	if tenant, found := findUnsetForwarding(l); found && !setsForwarding(inForce) {
		place := ""
		if tenant != "" {
			place = " for the tenant " + tenant + ", or for all tenants"
		}
		r.say(problem.ConfigAdvice, "outgoing.sender", `Your server bounces what an alias, a .forward file or a Sieve rule sends to another domain, unless outgoing mail is in shadow mode. `+
			`Write "rules: {outgoing.sender: {off: true}}" under "outgoing"`+place+`, and reload; a forged From still gets no signature. `+
			`If nobody may forward, write "action: reject" in place of "off: true". See docs/mailboxes.md#forwarding.`,
			"Forwarded mail is rejected")
	}
	if domain, found := findUnmarkedDomain(l, inForce); found {
		r.say(problem.ConfigAdvice, "subject_mark", `Mail for `+domain+` is tagged only in a header field. Write 'subject_mark: "[SPAM]"' and reload, or set "Subject tag" under Settings. `+
			`If your server moves it to Junk already, write 'subject_mark: ""'.`,
			"Tagged spam may look like good mail")
	}
}

// setsForwarding reports whether the top level in force has the rule outgoing.sender, as after "Allow forwarding".
func setsForwarding(inForce *policy.Snapshot) bool {
	top, _ := inForce.Own(policy.Everybody)
	return top.Outgoing != nil && top.Outgoing.Rules[policy.RuleOutgoingSender].Off != nil
}

// findUnsetForwarding returns the tenant of a relay client for which the file does not mention outgoing.sender.
func findUnsetForwarding(l *assemble.Loaded) (tenant string, found bool) {
	if _, isSet := l.Outgoing.Rules[policy.RuleOutgoingSender]; isSet || !l.Relays() {
		return "", false
	}
	isSet := map[string]bool{}
	for i := range l.Tenants {
		_, isSet[l.Tenants[i].Name] = l.Tenants[i].Outgoing.Rules[policy.RuleOutgoingSender]
	}
	if i := slices.IndexFunc(l.Relay.Clients, func(c config.RelayClient) bool { return !isSet[c.Tenant] }); i >= 0 {
		return l.Relay.Clients[i].Tenant, true
	}
	return "", false
}

// findUnmarkedDomain returns a domain of the file whose mail is tagged by score, and for which no level sets subject_mark.
func findUnmarkedDomain(l *assemble.Loaded, inForce *policy.Snapshot) (domain string, found bool) {
	for i := range l.Routes {
		for _, domain := range l.Routes[i].Domains {
			if v := inForce.InForce(domain); v.SubjectMark == nil && v.Thresholds.Tag != nil && *v.Thresholds.Tag > 0 {
				return domain, true
			}
		}
	}
	return "", false
}
