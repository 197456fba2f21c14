package setup

import (
	"cmp"
	"slices"
	"strings"

	"sluice/policy"
	"sluice/policy/addrlist"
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

// findMailbox returns the one address at which an address ends, or "". A system user has an address at each local
// domain, and Sluice gets the one that is nearest to the alias.
func (p *postfix) findMailbox(address string) string {
	end := p.followAliases(address)
	user, domain, _ := strings.Cut(end, "@")
	switch near := user + "@" + policy.DomainOf(address); {
	case !p.isLocal(end):
	case user == "root" || user == "nobody": // no people
		return ""
	case (domain == p.origin || !slices.Contains(p.domains, domain)) && p.isLocal(near) && p.followAliases(near) == near:
		return near
	}
	return end
}

func (p *postfix) isLocal(address string) bool {
	return slices.Contains(p.local, policy.DomainOf(address))
}

// followAliases goes Postfix's way: virtual aliases first, then those of system users, and from the start if one of
// these leaves the local domains.
func (p *postfix) followAliases(address string) string {
	isVirtual := true
	for range mostHops {
		local, _, _ := strings.Cut(address, "@")
		next, cause := addrlist.SoleTarget(cmp.Or(p.findTargets(address, isVirtual), address))
		switch next = strings.ToLower(next); {
		case cause != "", p.origin == "" && !strings.Contains(next, "@"):
			return ""
		case !isVirtual && next != address && p.system["owner-"+local] != "": // a list, whose mail Postfix sends anew
			return ""
		case strings.HasPrefix(next, "@"):
			next = local + next
		case !strings.Contains(next, "@"):
			next += "@" + p.origin
		}
		switch {
		case next == address && !p.isLocal(next), !isVirtual && p.isLocal(next) && strings.HasPrefix(next, local+"@"):
			return address
		case next == address:
			isVirtual = false
		case !p.isLocal(next):
			isVirtual = true
		}
		address = next
	}
	return ""
}

// findTargets looks an address up in the virtual aliases or those of system users, in Postfix's order.
func (p *postfix) findTargets(address string, isVirtual bool) string {
	local, domain, _ := strings.Cut(address, "@")
	user := local
	if i := strings.IndexAny(local, p.settings["recipient_delimiter"]); i > 0 {
		user = local[:i]
	}
	if !isVirtual {
		return cmp.Or(p.system[local], p.system[user])
	}
	byName := ""
	if p.isLocal(address) || domain == p.origin {
		byName = cmp.Or(p.virtual[local], p.virtual[user])
	}
	return cmp.Or(p.virtual[address], p.virtual[user+"@"+domain], byName, p.virtual["@"+domain])
}
