package settings

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	lists "sluice/internal/tenant/mailboxes"
	"sluice/policy"
)

// This file writes the deeds for what people and directories change. follow.go does so for the configuration file.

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
		if s.index = c.index; holder == d.now().Holder {
			d = d.edit()
			d.Left = false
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
	if to = cmp.Or(to, s.book.fileAlias(alias)); to == "" {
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

// passMailboxes notes the addresses that a plan takes from one person, or gives to another, and removes what would be
// inherited.
func (s *clearing) passMailboxes(plan *lists.Plan) {
	renamed, isFresh := findRenamed(plan)
	holder := s.book.holderOf(plan.Tenant)
	hasLeft := func(address string) bool {
		d := s.book.deeds.of(address)
		if d == nil || !d.Left {
			return false
		}
		domain := s.book.domainDeed(policy.DomainOf(address)) // it may have had no tenant then
		return d.now().Holder == holder || domain != nil && slices.ContainsFunc(domain.broughtAlong(), func(n formerName) bool { return n.Holder == d.now().Holder })
	}
	again, taken := map[string]bool{}, map[string]bool{}
	firstLeft := map[bool]*deed{} // by Further; one for all, as a plan can remove 250,000
	for _, further := range []bool{false, true} {
		firstLeft[further] = &deed{Eras: []era{{Holder: holder}}, Left: true, Further: further}
	}
	var givenUp []lists.Effect
	for _, e := range plan.Effects {
		was, is := e.Before.Of, e.After.Of
		isOldName := s.book.findNewName(e).To != ""
		if !e.After.Listed && !isOldName && s.book.deeds.of(e.Address) == nil {
			s.setDeed(e.Address, firstLeft[was != ""])
			continue
		}
		d := s.book.mailboxDeed(e.Address).edit()
		switch {
		case !e.After.Listed:
			if isOldName {
				d, taken[e.Address] = d.passMailbox(holder, false), true
				s.clearOwner(e.Address)
			}
			d.Left, d.Further, d.Renamed, d.Eras[len(d.Eras)-1].Holder = true, was != "", nil, holder
		case e.Before.Listed && (was == is || was != "" && renamed[was] != "" && (renamed[was] == is || renamed[was] == e.Address)):
			continue
		case renamed[e.Address] != "":
			if d.Renamed = new(newName); !s.book.isAlias(e.Address) {
				d.Lent, d.To = 0, ""
			}
		case !e.Before.Listed && !hasLeft(e.Address) && (is == "" || isFresh(is)): // the list only learns of it
			continue
		default:
			isOverdue := (was != "" || d.Further) && d.Lent != 0 && s.now-d.Lent > longestLoan.Microseconds()
			if d = d.passMailbox(holder, !isOldName && !isOverdue && (d.Further || !hasLeft(e.Address))); is != "" {
				d.Lent, d.To = atOnce, ""
			}
			again[e.Address] = is == "" && !e.Before.Listed
			if taken[e.Address] = e.Before.Listed || hasLeft(e.Address); taken[e.Address] {
				s.clearOwner(e.Address)
			}
		}
		if s.setDeed(e.Address, d); isOldName {
			givenUp = append(givenUp, e)
		}
	}
	for old, to := range renamed {
		if !isFresh(to) || plan.IsStaff == nil || !plan.IsStaff(to) {
			s.deeds[old].Renamed = &newName{to, cmp.Or(s.deeds[to], s.book.mailboxDeed(to)).now().Number}
		}
	}
	for _, e := range givenUp {
		s.noteRename(plan.Tenant, e.Address, s.book.findNewName(e))
	}
	maps.DeleteFunc(s.changes, func(k recordKey, _ checked) bool {
		return slices.Contains(entryNumbers[:], k.kind) || slices.Contains(groupNumbers[:], k.kind)
	})
	s.clearMentions(again, taken)
}

// longestLoan is how long a colleague can have an address whose recipient is to get her stored mail back. A leaver's address
// goes to a colleague in the same way, and whoever gets it much later is more likely a namesake.
const longestLoan = 30 * day

// passMailbox is passTo for an address. keepsMail says that its stored mail has the same recipient as before.
func (d *deed) passMailbox(holder string, keepsMail bool) *deed {
	c := d.passTo(holder)
	if c.Eras, c.Further, c.Renamed, c.Kept = c.Eras[len(c.Eras)-1:], false, nil, nil; keepsMail {
		c.Kept = new(d.findStart())
	}
	return c
}

// clearMentions removes the records that mention the mailboxes which are made again, and the roles of the addresses
// that are taken from somebody.
func (s *clearing) clearMentions(again, taken map[string]bool) {
	owners := map[string]bool{}
	domains := map[string]bool{}
	for address := range taken {
		domains[policy.DomainOf(address)] = true
	}
	for domain := range domains {
		for _, owner := range s.book.below.of(domain) {
			owners[owner] = true
		}
	}
	for owner := range owners {
		s.removeMentions(owner, func(r record, address string) bool {
			// A group's members stay, as in the file: they get settings, and neither mail nor rights.
			return again[address] && r.kind != keyNumber || taken[address] && kindNumbered(r.kind).isStaff()
		})
	}
}
