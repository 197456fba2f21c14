package reported

import (
	"cmp"
	"slices"

	"sluice/policy"
	"sluice/policy/tenure"
)

// A Scope says whose reports somebody sees. Those of a name's earlier holders are not part of it.
type Scope struct {
	All     bool
	Tenants []string // those of their staff and users
	Mailbox string
	// Grouped makes List return only the newest report of each wave.
	Grouped bool
}

// IsIn reports whether a record is within a scope.
func (x *Index) IsIn(s Scope, r *Record) bool {
	if s.All || r.Bare || r.Role == Operator {
		return s.All
	}
	return x.isOwn(s.Mailbox, r) || slices.ContainsFunc(s.Tenants, func(name string) bool {
		t := x.Names.TenureOf(policy.TenantOwner + name)
		return t.IsTenants(r.Filing())
	})
}

// isOwn reports whether the present holder of a mailbox has made a report as a user, under any of her names.
func (x *Index) isOwn(mailbox string, r *Record) bool {
	return r.Role == User && slices.ContainsFunc(x.listNames(mailbox), func(address string) bool {
		return Hide(address) == r.Reporter() && x.findHolder(address, r) == mailbox
	})
}

// listNames returns the addresses under which the holder of a mailbox may have reported.
func (x *Index) listNames(mailbox string) []string {
	if mailbox == "" {
		return nil
	}
	return tenure.ListFiledUnder(x.Names, mailbox)
}

// findHolder returns the present mailbox of the user who has made a report under an address, or "" if she has none.
func (x *Index) findHolder(address string, r *Record) string {
	if mailbox, standing := tenure.Place(x.Names, address, r.Filing()); standing == tenure.Owned {
		return mailbox
	}
	return ""
}

// listOwn returns the records of the present holder of a mailbox in some lists, the oldest first. It fills in who.
func (x *Index) listOwn(mailbox string, keys ...key) (own []*Record) {
	for _, address := range x.listNames(mailbox) {
		for _, k := range keys {
			k.who = Hide(address)
			own = append(own, slices.DeleteFunc(x.copyList(k), func(r *Record) bool { return x.findHolder(address, r) != mailbox })...)
		}
	}
	slices.SortFunc(own, Compare)
	return own
}

// OfPerson returns the reports of the present holder of a mailbox, the oldest first.
func (x *Index) OfPerson(mailbox string) []*Record {
	return x.listOwn(mailbox, key{kind: ofSpam}, key{kind: ofHam})
}

// OfLeavers returns the reports that were made under an address by people who have no mailbox any more.
func (x *Index) OfLeavers(address string) []*Record {
	who := Hide(cmp.Or(address, "nobody@")) // "" would be the operators
	all := append(x.copyList(key{kind: ofSpam, who: who}), x.copyList(key{kind: ofHam, who: who})...)
	return slices.DeleteFunc(all, func(r *Record) bool { return x.findHolder(address, r) != "" })
}

// speaksFor reports whether a report of staff or an operator counts for a mailbox.
func (x *Index) speaksFor(r *Record, mailbox string) bool {
	if r.Everywhere {
		return true
	}
	_, standing := tenure.Place(x.Names, mailbox, r.Filing())
	return standing != tenure.Stray
}

// List returns the newest records of a scope, at most so many. With before, of which Time and ID count, it returns
// older ones. Its cost does not depend on how many there are.
func (x *Index) List(s Scope, before *Record, most int) (page []*Record) {
	read := func(k key, isIn func(*Record) bool) {
		full := len(page) + most
		for r := range x.walk(k, before) {
			if len(page) == full {
				break
			}
			if wave, ok := r.waveKey(); s.Grouped && ok && x.findOlder(wave, nil) != r {
				continue
			}
			if isIn(r) {
				page = append(page, r)
			}
		}
	}
	if s.All {
		read(key{kind: ofAll}, func(*Record) bool { return true })
		return page
	}
	for _, address := range x.listNames(s.Mailbox) {
		for _, kind := range [...]keyKind{ofSpam, ofHam} {
			read(key{kind: kind, who: Hide(address)}, func(r *Record) bool { return x.findHolder(address, r) == s.Mailbox })
		}
	}
	for _, tenant := range s.Tenants {
		for _, name := range x.Names.TenureOf(policy.TenantOwner + tenant).Names {
			read(key{kind: ofTenant, who: name}, func(r *Record) bool { return x.IsIn(Scope{Tenants: s.Tenants}, r) })
		}
	}
	slices.SortFunc(page, func(a, b *Record) int { return Compare(b, a) })
	page = slices.Compact(page)
	return page[:min(len(page), most)]
}
