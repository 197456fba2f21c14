package settings

import (
	"slices"

	lists "sluice/config/tenant/mailboxes"
	"sluice/config/tenant/ruleset"
	"sluice/policy"
	"sluice/policy/tenure"
)

// A rename is a change of a list that may give a person another address.
type rename struct {
	to string
	// isSure is true if an admin has made it, or the directory's id shows it. Otherwise it may bring a successor.
	isSure bool
	// keepsName is true if it is sure, and the old mailbox becomes a further address of the new one. Then nothing ends.
	keepsName bool
}

// findRenames returns those of the plan, by the old address: where an id has moved, and where a mailbox becomes a
// further address of a new mailbox, or of one of its own.
func (p *passing) findRenames() map[string]rename {
	all, isTarget := map[string]rename{}, map[string]bool{}
	for old, to := range p.findMovedIDs() {
		e := p.effects[old]
		all[old], isTarget[to] = rename{to, true, e.Before.IsMailbox() && e.After.Of == to}, true
	}
	sources := map[string][]string{}
	for old, e := range p.effects {
		if to := e.After.Of; e.Before.IsMailbox() && to != "" && !all[old].isSure && !isTarget[to] && !p.hasSameID(to) {
			sources[to] = append(sources[to], old)
		}
	}
	for to, olds := range sources {
		if len(olds) == 1 && (p.isFresh(to) || p.effects[to].Before.Of == olds[0]) {
			isSure := !p.plan.ByDirectory && !p.isSomebodys(to)
			all[olds[0]] = rename{to, isSure, isSure}
		}
	}
	return all
}

// isSomebodys reports whether an address that becomes a mailbox is known as that of a person.
func (p *passing) isSomebodys(address string) bool {
	d := p.book.mailboxDeed(address)
	if !p.isFresh(address) || p.hasLeft(address) {
		return d.Away || d.Left && !d.Further
	}
	return len(p.listPersonal(address)) > 0 || p.valueOf(address, authenticatorNumber, "") != "" ||
		p.plan.Roles != nil && p.plan.Roles.IsStaff(address)
}

// findMovedIDs returns the new mailboxes of the directory's entries, by those that they had last.
func (p *passing) findMovedIDs() map[string]string {
	mailboxOf, moved := map[uint64]string{}, map[string]string{}
	for address, id := range p.plan.IDs {
		if !p.hasSameID(address) {
			mailboxOf[id] = address
		}
	}
	if len(mailboxOf) == 0 {
		return nil
	}
	try := func(old string) {
		if id := p.book.lastID(old); mailboxOf[id] != "" {
			moved[old] = mailboxOf[id]
			delete(mailboxOf, id)
		}
	}
	for old, e := range p.effects {
		if e.Before.IsMailbox() && (!e.After.IsMailbox() || p.hasOtherID(old)) {
			try(old)
		}
	}
	for old, d := range p.book.deeds.all() { // an earlier sync may have lacked her
		if (d.Left || d.Away) && p.book.isHeldBy(p.plan.Tenant, d.now().Holder, old) && p.isOfTenant(old) {
			try(old)
		}
	}
	return moved
}

// beginRename ends the time of the old address, unless she keeps it.
func (p *passing) beginRename(old string, r rename) {
	if r.isSure {
		p.arriving[r.to] = true
		p.setID(old, 0)
	}
	q, d := doubt{At: p.now, Holder: p.holder, New: newName{To: r.to}, Tenant: p.plan.Tenant}, p.deed(old).edit()
	if r.keepsName {
		d.Doubts = slices.DeleteFunc(d.Doubts, func(q doubt) bool { return !q.hasEnd() || !p.book.isHeldBy(p.plan.Tenant, q.Holder, old) })
		if !p.book.isAlias(old) {
			d.Lent, d.To = 0, ""
		}
		for _, further := range p.book.lists.ListNaming(p.plan.Tenant, old) {
			if e := p.effects[further]; e.After.Listed && (e.After.Of == r.to || further == r.to) && p.deed(further).Lent == 0 {
				q.Along = append(q.Along, further)
			}
		}
	} else {
		hasLeft := d.Left
		d = p.take(old)
		q.End, d.Left, d.Further, d.Away = d.findEra(), hasLeft, hasLeft, false
	}
	if r.isSure {
		p.setAnswer(&q, tenure.Same)
	}
	if r.isSure && !r.keepsName && p.taken[old] != nil {
		p.leaveName(old, p.taken[old])
	}
	d.addDoubt(q)
	p.setDeed(old, d)
}

// finishRename gives the new mailbox what it is to have. Its holder has her number by now.
func (p *passing) finishRename(old string, r rename) {
	d, n := p.deed(old).edit(), newName{r.to, p.deed(r.to).now().Number}
	d.Doubts[p.findLastDoubt(old, true)].New = n
	if r.keepsName {
		d.Renamed = &n
	}
	p.save(old, d)
	if r.keepsName {
		p.carry(old, r.to)
	} else if r.isSure {
		p.gifts = append(p.gifts, gift{old, r.to})
	}
}

// carry gives a renamed mailbox the settings of its old address. They stay there too, for a pod of an older version
// that reads the directory and renames it back.
func (p *passing) carry(old, to string) {
	a := p.readSettings(old)
	if p.effects[to].Before.Of == old { // what it has had no effect
		leftBehind := p.book.findLeftBehind(to, old)
		for _, r := range p.listPersonal(to) {
			if k := kindNumbered(r.kind); k != nil && k.isCarried() && !leftBehind[recordKey{to, r.kind, string(r.name)}] {
				p.replace(to, r, "")
			}
		}
	}
	p.give(a, old, to, nil)
	if p.findNewName(to).To != "" && !p.passed[to] && p.valueOf(to, authenticatorNumber, "") != a.Factor { // her own copy, since replaced
		p.set(to, authenticatorNumber, "", a.Factor, 0)
	}
	p.addFactor(to, a.Factor)
}

// IsCarried reports whether an address is the old name of a renamed mailbox that has got all its saved settings.
func (p People) IsCarried(address string) bool {
	return p.mailboxDeed(address).Renamed != nil && len(p.findLeftBehind(address, p.person(address))) == 0
}

// findLeftBehind returns the records of a mailbox's old address that it has never had under its new one. A rename by a
// version up to 0.10.0 has carried no kind of ruleset.
func (b *Book) findLeftBehind(old, mailbox string) map[recordKey]bool {
	all, now, atMailbox := map[recordKey]bool{}, b.now().UnixMicro(), recordsOf(&b.memory, mailbox).latest()
	for key, r := range recordsOf(&b.memory, old).latest() {
		_, hasArrived := atMailbox[key] // even if it was removed since
		if k := kindNumbered(r.kind); k != nil && ruleset.IsKind(k.name) && r.holds(now) && !hasArrived {
			all[recordKey{old, r.kind, string(r.name)}] = true
		}
	}
	return all
}

// replacesRule reports whether a mailbox's rule has the name of one that only its new address has at a level above. It
// would replace that rule, which may be the operator's.
func (b *Book) replacesRule(name, old, to string) bool {
	in := b.inForce.Load()
	if in == nil {
		return false
	}
	isNamesake := func(r policy.UserRule) bool { return r.Name == name }
	return slices.ContainsFunc(in.LevelsOf(to), func(owner string) bool {
		level, _ := in.Own(owner)
		isNew := owner != to && !slices.Contains(in.LevelsOf(old), owner)
		return isNew && level != nil && slices.ContainsFunc(level.UserRules, isNamesake)
	})
}

// addFactor gives a mailbox a second factor, unless it has one.
func (p *passing) addFactor(mailbox, text string) {
	if text != "" && p.valueOf(mailbox, authenticatorNumber, "") == "" {
		p.set(mailbox, authenticatorNumber, "", text, 0)
	}
}

// leaveName notes that a renamed person gives up her old address. Her second factor has moved with her, but it also
// stays for a role that the file gives to that address.
func (p *passing) leaveName(old string, a *aside) {
	if a.Factor != "" && p.plan.Roles != nil && !p.plan.Roles.IsStaffByFile(old) {
		a.Removed = true
		p.set(old, authenticatorNumber, "", "", 0)
	}
}

// findNewName returns where the recipient of a further address went, if that became one by a rename. If an earlier
// version has made it one, its entry before that tells, for 90 days.
func (p *passing) findNewName(address string) newName {
	wasMailbox := func(number byte) bool {
		_, before := p.book.single(address, number)
		return len(before.value) > 0 && lists.ParseEntry(string(before.value)).IsMailbox()
	}
	switch d, of := p.book.mailboxDeed(address), p.effects[address].Before.Of; {
	case of == "":
	case d.Renamed != nil:
		return *d.Renamed
	case d.Lent == 0 && slices.ContainsFunc(entryNumbers[:], wasMailbox):
		return newName{of, p.book.mailboxDeed(of).now().Number}
	}
	return newName{}
}

// appendLatest returns a new slice of at most tenure.MaxRenames elements, of which one is the last.
func appendLatest[T any](all []T, one T) []T {
	return append(slices.Clone(all[max(0, len(all)+1-tenure.MaxRenames):]), one)
}
