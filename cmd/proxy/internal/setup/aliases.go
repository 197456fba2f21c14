package setup

import (
	"cmp"
	"slices"
	"strings"

	"sluice/internal/parse/addrlist"
	"sluice/policy"
)

// Sluice is told which of Postfix's aliases are one person's, so that her reports, lists and quarantine cover them. It
// does not rewrite them (aliases_at_server): Postfix's other tables and users' filters go by the address that a sender wrote.

// mostHops is the longest chain of aliases that is followed: 32.
const mostHops = 32

// listAliases returns the aliases that end at one mailbox here, with that mailbox.
func (p *Plan) listAliases() map[string]string {
	all := map[string]string{}
	if !p.isBehind || p.postfix.hidesAliases {
		return all
	}
	forwarders := p.listForwarders() // they have settings of their own
	for _, table := range []map[string]string{p.postfix.virtual, p.postfix.system} {
		for name := range table {
			for _, alias := range p.listAddresses(name) {
				mailbox := p.postfix.findMailbox(alias)
				if _, found := slices.BinarySearch(forwarders, alias); !found && mailbox != alias && slices.Contains(p.listAddresses(mailbox), mailbox) {
					all[alias] = mailbox
				}
			}
		}
	}
	for alias, mailbox := range all { // a mailbox that is an alias, too, is not the person whom Sluice would take it for
		if p.postfix.findMailbox(mailbox) != mailbox {
			delete(all, alias)
		}
	}
	return all
}

// listAddresses returns the addresses here for which a key of Postfix's tables stands.
func (p *Plan) listAddresses(name string) (all []string) {
	local, own, _ := strings.Cut(strings.ToLower(name), "@")
	for _, domain := range p.domains {
		if own != domain && (own != "" || !slices.Contains(p.postfix.local, domain)) {
			continue
		}
		if _, err := policy.ParseMailbox(local + "@" + domain); err == nil && plainLocal.MatchString(local) {
			all = append(all, local+"@"+domain)
		}
	}
	return all
}

// findMailbox returns the one address at which an address ends, or "". As in Postfix, virtual aliases come first, and
// then those of system users. The users root and nobody are no people.
func (p *postfix) findMailbox(address string) string {
	for _, isVirtual := range []bool{true, false} {
		for hops := 0; ; hops++ {
			local, domain, _ := strings.Cut(address, "@")
			isLocal := slices.Contains(p.local, domain)
			targets := ""
			switch {
			case isVirtual && isLocal:
				targets = cmp.Or(p.virtual[address], p.virtual[local], p.virtual["@"+domain])
			case isVirtual:
				targets = cmp.Or(p.virtual[address], p.virtual["@"+domain])
			case isLocal:
				targets = p.system[local]
			}
			if targets == "" {
				break
			}
			next, cause := addrlist.SoleTarget(targets)
			if next = strings.ToLower(next); cause != "" || hops == mostHops {
				return ""
			}
			switch {
			case strings.HasPrefix(next, "@"):
				next = local + next
			case strings.Contains(next, "@"):
			case isLocal:
				next += "@" + domain
			default:
				next += "@" + cmp.Or(p.local...)
			}
			if next == address {
				break
			}
			address = next
		}
	}
	if local, domain, _ := strings.Cut(address, "@"); slices.Contains(p.local, domain) && (local == "root" || local == "nobody") {
		return ""
	}
	return address
}
