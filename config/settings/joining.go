package settings

import (
	"maps"
	"slices"

	lists "sluice/config/tenant/mailboxes"
	"sluice/policy"
	"sluice/policy/routing"
)

// Policy decides at each look whether an address is joined. So the way to learn what a change does is to ask the policy
// that would follow from it.

// ForeseeJoins returns the addresses that some changes would join or part in passing. It saves nothing. For changes that
// Put refuses, it returns nothing.
func (p People) ForeseeJoins(changes []Change) []routing.Join {
	before := p.inForce.Load()
	if before == nil || !slices.ContainsFunc(changes, func(c Change) bool { return mayJoin(before, c) }) {
		return nil
	}
	all, err := p.compared(changes)
	if err != nil {
		return nil
	}
	all = slices.Concat(p.clearBelow(all, true))
	all = slices.DeleteFunc(all, func(c checked) bool { return c.needless || c.kind == deedKind })
	slices.SortFunc(all, checked.compare)
	planned := plannedPeople{People: p, changes: all, appointed: map[string]bool{}}
	var named []string
	var apart []routing.Join
	for _, c := range all {
		if c.kind.is(role) && c.Value != "" {
			planned.appointed[c.Name] = true
		}
		switch _, whose, _ := normalOwner(c.Owner); {
		case c.kind.number == aliasOfNumber && c.Value != "":
			apart = append(apart, p.listRemoved(before, c.Owner, c.Value)...)
		case c.kind.is(role), c.kind.number == aliasNumber:
			named = append(named, c.Name)
		case whose == mailboxes && c.kind.appliesTo(whose):
			named = append(named, c.Owner)
		}
	}
	if len(named) == 0 {
		return apart
	}
	after, err := p.tryChanges(all)
	if err != nil {
		return nil
	}
	return append(planned.compareJoins(before, after, named), apart...)
}

// mayJoin reports whether a change is of a kind on which joining can depend.
func mayJoin(in *policy.Snapshot, c Change) bool {
	k := kindOf(c.Kind)
	return c.Kind == routing.AliasOf || in.HasAliasDomains() && k.is(applies) && !k.is(joined)
}

// listRemoved returns the mailboxes of a domain that were removed from the list, and so are not joined to main, sorted.
func (p People) listRemoved(in *policy.Snapshot, domain, main string) (all []routing.Join) {
	for _, address := range slices.Compact(slices.Sorted(slices.Values(p.ownersWithin([]string{domain})))) {
		if m := parseMailbox(address); p.StaysApart(in.TenantOf(domain), m) && in.Person(m) == m {
			all = append(all, routing.Join{Step: routing.StaysApart, Address: address, Mailbox: string(policy.Mailbox{Local: m.Local, Domain: main}.AppendAddress(nil))})
		}
	}
	return all
}

// ForeseeListJoins is ForeseeJoins for a change of a list of mailboxes.
func (p People) ForeseeListJoins(plan *lists.Plan) []routing.Join {
	in := p.inForce.Load()
	if in == nil || !in.HasAliasDomains() {
		return nil
	}
	planned := plannedPeople{People: p, effects: map[policy.Mailbox]lists.Effect{}}
	var named []string
	for _, e := range plan.Effects {
		planned.effects[parseMailbox(e.Address)] = e
		named = append(named, e.Address)
	}
	return planned.compareJoins(in, in, named)
}

// plannedPeople answer what Policy.Joins asks as if some changes, or the effects of a plan, were saved.
type plannedPeople struct {
	People
	changes   []checked       // sorted
	appointed map[string]bool // the addresses to which they give a role
	effects   map[policy.Mailbox]lists.Effect
}

// compareJoins returns what happens to the addresses whose joining can depend on the named ones, sorted.
func (p plannedPeople) compareJoins(before, after *policy.Snapshot, named []string) (all []routing.Join) {
	settings := p.settingsOf(p.file.Load())
	settings.People = p
	after, err := after.WithRuntime(&settings)
	if err != nil {
		return nil
	}
	concerned := map[string]policy.Mailbox{}
	for _, address := range named {
		m := parseMailbox(address)
		for _, in := range []*policy.Snapshot{before, after} {
			target, _ := in.Alias(m)
			for _, one := range append(in.JoinedAddresses(m), m, target) {
				if main := before.MainDomain(one.Domain); main != "" && main == after.MainDomain(one.Domain) {
					concerned[string(one.AppendAddress(nil))] = one
				}
			}
		}
	}
	for _, address := range slices.Sorted(maps.Keys(concerned)) {
		m := concerned[address]
		_, wasJoined := before.MainAddress(m)
		_, isJoined := after.MainAddress(m)
		add := func(step routing.Step, mailbox policy.Mailbox) {
			all = append(all, routing.Join{Step: step, Address: address, Mailbox: string(mailbox.AppendAddress(nil))})
		}
		switch was, is := before.Person(m), after.Person(m); {
		case isJoined && !wasJoined && was == m:
			add(routing.Joins, is)
		case isJoined && !wasJoined && is != was:
			add(routing.Moves, is)
		case wasJoined && is == m && after.Person(was) != m: // otherwise it is the mailbox's new name
			add(routing.Parts, was)
		case p.removesMailbox(m):
			add(routing.StaysApart, policy.Mailbox{Local: m.Local, Domain: after.MainDomain(m.Domain)})
		}
	}
	return all
}

func (p plannedPeople) HasRole(m policy.Mailbox) bool {
	address := string(m.AppendAddress(nil))
	stays := func(c checked) bool {
		_, isChanged := slices.BinarySearchFunc(p.changes, c, checked.compare)
		return !isChanged
	}
	return p.appointed[address] || slices.ContainsFunc(p.listRoles(address), stays)
}

func (p plannedPeople) HasMailboxes() bool { return len(p.effects) > 0 || p.People.HasMailboxes() }

func (p plannedPeople) MailboxOf(tenant string, m policy.Mailbox) (policy.Mailbox, bool) {
	e, isChanged := p.effects[m]
	switch {
	case !isChanged:
		return p.People.MailboxOf(tenant, m)
	case e.After.Of != "":
		return parseMailbox(e.After.Of), true
	}
	return m, e.After.Listed
}

func (p plannedPeople) StaysApart(tenant string, m policy.Mailbox) bool {
	if _, isChanged := p.effects[m]; isChanged {
		return p.removesMailbox(m)
	}
	return p.People.StaysApart(tenant, m)
}

func (p plannedPeople) removesMailbox(m policy.Mailbox) bool {
	e := p.effects[m]
	return e.Before.IsMailbox() && !e.After.Listed
}
