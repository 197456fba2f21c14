package settings

import (
	"cmp"
	"slices"
	"strings"

	"sluice/policy"
)

// This file writes the deeds for what people change. follow.go does so for the configuration file, and listing.go for
// lists of mailboxes.

// passTenant notes that a tenant is added or deleted.
func (s *clearing) passTenant(name string, added bool) {
	switch d, known := s.book.tenantDeed(name); {
	case !added:
		d = d.leave()
		d.Bound = true
		s.setDeed(policy.TenantOwner+name, d)
	case known:
		d = d.passTo(holderFor(name, d.now().Number+1))
		d.Bound = false
		s.setDeed(policy.TenantOwner+name, d)
	}
}

// passDomains notes the domains that the changes add, and those that are removed, as far as the file has had them. The
// claim says all about the others. Call it after passTenant.
func (s *clearing) passDomains(changes []checked) {
	for _, domain := range s.removed {
		if d := s.book.deeds.of(domain); d != nil && !s.book.FileNames(domain) {
			s.setDeed(domain, d.leave())
		}
	}
	for _, c := range changes {
		d, made := s.book.deeds.of(c.Owner), s.deeds[policy.TenantOwner+c.Value]
		if c.kind.number != domainNumber || c.Value == "" || c.needless && made == nil || d == nil { // a new tenant may repeat its namesake's claim
			continue
		}
		holder := s.book.holderOf(c.Value)
		if made != nil {
			holder = made.now().Holder
		}
		s.index = c.index
		if holder == d.now().Holder {
			d = d.edit()
			d.Left = false
			s.resumeSessions(c.Owner, holder)
		} else {
			s.removeDomain(c.Owner)
			d = d.passTo(holder)
		}
		s.setDeed(c.Owner, d)
	}
}

// followAlias notes where people make an address lead. If they remove the alias, that is where the file says, or
// nowhere: a deed that still named the old mailbox would take a later alias to it for the same one.
func (s *clearing) followAlias(alias, to string) {
	to = cmp.Or(to, s.book.fileAlias(alias))
	if to == "" {
		if d := s.book.mailboxDeed(alias); d.Lent == 0 && d.To == "" {
			return
		}
	}
	s.lend(alias, to)
}

// lend notes that an address leads to another. That passes on new mail, and none of what is stored.
func (s *clearing) lend(alias, to string) {
	d := cmp.Or(s.deeds[alias], s.book.mailboxDeed(alias)).edit()
	d.Lent, d.To = atOnce, to
	s.setDeed(alias, d)
}

func (b *Book) isAlias(address string) (is bool) {
	if in := b.inForce.Load(); in != nil {
		m, _ := policy.ParseMailbox(address)
		_, is = in.Alias(m)
	}
	return is
}

// fileAlias returns where the file makes an address lead, or "".
func (b *Book) fileAlias(address string) string {
	m, _ := policy.ParseMailbox(address)
	if f := b.file.Load(); f != nil && f.built != nil {
		if to, is := f.built.Alias(m); is {
			return string(to.AppendAddress(nil))
		}
	}
	return ""
}

// checkNotPassed returns a *Conflict if a change is about a domain that another pod's file has given to somebody else.
// It would be made in the name of the former holder, after his records were removed.
func (b *Book) checkNotPassed(changes []checked) error {
	in := b.inForce.Load()
	if in == nil {
		return nil
	}
	for _, c := range changes {
		domains := record{kind: c.kind.number, name: []byte(c.Name), value: []byte(c.Value)}.mentioned()
		if name, is := strings.CutPrefix(tenantIfGroup(c.Owner), policy.TenantOwner); !is {
			domains = append(domains, policy.DomainOf(c.Owner))
		} else if own := in.DomainsOf(name); !slices.ContainsFunc(own, func(domain string) bool { return !b.hasPassed(in, domain) }) {
			domains = append(domains, own...) // so has the tenant's name
		}
		if i := slices.IndexFunc(domains, func(domain string) bool { return b.hasPassed(in, domain) }); i >= 0 && !isAccess(c.kind.number) {
			return &Conflict{Change: c.index, Reason: domains[i] + " belongs to another tenant in a newer configuration file, which this pod has yet to load"}
		}
	}
	return nil
}

// hasPassed reports whether the deed of a domain in a policy names another holder.
func (b *Book) hasPassed(in *policy.Snapshot, domain string) bool {
	d := b.deeds.of(domain)
	if d == nil {
		return false
	}
	tenant := in.TenantOf(probeOf(domain))
	claimant, _, claimed := b.Claim(domain)
	return (b.FileNames(domain) || claimed && claimant == tenant) && d.now().Holder != b.holderOf(tenant)
}
