package policy

import (
	"fmt"
	"slices"
	"sync"
)

// A Group gives some mailboxes of a tenant a level of settings, between their domain's and their own. A mailbox
// is in at most one: the first that has it.
type Group struct {
	Name string
	// Members are addresses in the tenant's domains. The tenant's list of mailboxes can name more.
	Members []string
	// LDAP is the filter by which the tenant's directory finds members. Without one, what it has found does not count.
	LDAP  string
	Level Level
}

// A groupSet has the groups of a tenant, or of the domains without one.
type groupSet struct {
	tenant  string
	base    *Scope // the tenant's, before it was interned
	byName  map[string]*knownGroup
	members table[*knownGroup] // by Mailbox.AppendTo

	// A directory moves mailboxes while a Snapshot is in force, so Scopes are made when they are first needed.
	mu     sync.RWMutex // guards scopes
	scopes map[memberKey]*Scope
}

// A knownGroup is a Snapshot's record of a Group.
type knownGroup struct {
	*Group
	rank  int // in the tenant's list
	path  string
	place place
}

// A memberKey has all that the Scope of a member depends on.
type memberKey struct {
	base       *Scope // of its domain, not interned
	group      *knownGroup
	own        *place // nil: it has no settings
	postmaster bool
}

// addGroups checks the groups in a level, and returns them, or nil if there are none. base is the level's Scope.
func (b *builder) addGroups(tenant string, level *Level, base *Scope, path string) *groupSet {
	if len(level.Groups) == 0 {
		return nil
	}
	if len(level.Groups) > MostGroups {
		b.fail(path+"groups", fmt.Sprintf("more than %d groups", MostGroups))
		return nil
	}
	set := &groupSet{tenant: tenant, base: new(*base), byName: map[string]*knownGroup{}, scopes: map[memberKey]*Scope{}}
	for i := range level.Groups {
		g := &knownGroup{Group: &level.Groups[i], rank: i, path: index(path+"groups", i)}
		switch {
		case !IsGroupName(g.Name):
			b.fail(g.path+".name", GroupNameRule)
		case set.byName[g.Name] != nil:
			b.fail(g.path+".name", "another group has this name")
		default:
			own := b.edited(GroupOwner(tenant, g.Name), &g.Level)
			g.place = place{own, Source{tenant, g.Name}, b.lay(set.base, tenant, own, g.path).values}
			set.byName[g.Name] = g
		}
	}
	b.hasGroups, b.newGroups = true, append(b.newGroups, set)
	return set
}

// addMembers notes the members that groups name themselves. Call it after joinDomains.
func (b *builder) addMembers() {
	for _, set := range b.newGroups {
		for _, g := range set.inOrder() {
			checked := map[*Scope]bool{set.base: true}
			for i, text := range g.Members {
				at := index(g.path+".members", i)
				m, key, ok := b.address(at, text, b.tenants.get(set.tenant))
				switch {
				case !ok || set.members.get(key) != nil:
				case set.tenant == "" && b.owners.find(m.Domain) != nil:
					b.fail(at, "in a domain of a tenant, which has groups of its own")
				default:
					set.members.set(key, g)
					if base := b.baseOf(set, m.Domain); !checked[base] && len(b.errors) == 0 {
						checked[base] = true
						b.lay(base, set.tenant, g.place.own, g.path) // for its errors
					}
				}
			}
		}
	}
}

func (set *groupSet) inOrder() (all []*knownGroup) {
	for _, g := range set.byName {
		all = append(all, g)
	}
	slices.SortFunc(all, func(a, b *knownGroup) int { return a.rank - b.rank })
	return all
}

// withNamedGroup returns the Scope over which the settings of a mailbox are checked: that of its domain, with the
// group that names it.
func (b *builder) withNamedGroup(base *Scope, m Mailbox) *Scope {
	if set := b.groupsOf(base.Tenant); set != nil && len(b.errors) == 0 {
		if g := find(set.members, m); g != nil {
			key := memberKey{base: base, group: g}
			if b.laidGroups[key] == nil {
				b.laidGroups[key] = b.lay(base, base.Tenant, g.place.own, g.path)
			}
			return b.laidGroups[key]
		}
	}
	return base
}

// groupsOf returns the groups of a tenant, or nil.
func (s *Snapshot) groupsOf(tenant string) *groupSet {
	if tenant == "" {
		return s.topGroups
	}
	if o := s.tenants.get(tenant); o != nil {
		return o.groups
	}
	return nil
}

// baseOf returns the Scope over which groups are laid at one of their domains.
func (s *Snapshot) baseOf(set *groupSet, domain string) *Scope {
	if z := s.zones.find(domain); z != nil && z.laid != nil {
		return z.laid
	}
	return set.base
}

// findGroup returns the group of a mailbox, or nil. ann+shop@ is in that of ann@, also if it has settings.
func (s *Snapshot) findGroup(m Mailbox) (set *groupSet, first *knownGroup) {
	if !s.hasGroups {
		return nil, nil
	}
	set = s.groupsOf(s.TenantOf(m.Domain))
	if set == nil {
		return nil, nil
	}
	take := func(g *knownGroup) {
		if g != nil && (first == nil || g.rank < first.rank) {
			first = g
		}
	}
	take(find(set.members, m))
	byHand, byDirectory := s.ask().GroupsOf(set.tenant, m)
	take(set.byName[byHand])
	if g := set.byName[byDirectory]; g != nil && g.LDAP != "" {
		take(g)
	}
	if person, ok := withoutDetail(m); ok && first == nil {
		return s.findGroup(person)
	}
	return set, first
}

// withGroup returns the Scope of a recipient that would have sc without groups.
func (s *Snapshot) withGroup(to Mailbox, sc *Scope) *Scope {
	if !s.hasGroups || s.groupsOf(sc.Tenant) == nil {
		return sc
	}
	m := s.Person(to)
	set, g := s.findGroup(m)
	if g == nil || set.tenant != sc.Tenant {
		return sc
	}
	return s.memberScope(set, memberKey{s.baseOf(set, m.Domain), g, find(s.mailboxPlaces, m), sc.postmaster})
}

// memberScope returns the Scope of members. Each of its levels has been laid before, so the builder finds all routes
// and modules' settings, and adds none. It can only find thresholds out of order, of which the most severe then counts.
func (s *Snapshot) memberScope(set *groupSet, key memberKey) *Scope {
	set.mu.RLock()
	sc := set.scopes[key]
	set.mu.RUnlock()
	if sc != nil {
		return sc
	}
	b := newBuilder(&Snapshot{byName: s.byName, opaques: s.opaques}, nil)
	sc = b.lay(key.base, set.tenant, key.group.place.own, key.group.path)
	if key.own != nil {
		sc = b.lay(sc, set.tenant, key.own.own, "mailboxes[]")
	}
	sc = b.intern(sc)
	if key.postmaster {
		sc = b.postmasterScope(sc)
	}
	set.mu.Lock()
	defer set.mu.Unlock()
	if set.scopes[key] == nil {
		set.scopes[key] = sc
	}
	return set.scopes[key]
}

// memberValues returns the settings of a mailbox with those of its group, and the same without its own.
func (s *Snapshot) memberValues(m Mailbox) (v, above Values, isMember bool) {
	set, g := s.findGroup(m)
	if g == nil {
		return v, above, false
	}
	key := memberKey{base: s.baseOf(set, m.Domain), group: g}
	above = s.memberScope(set, key).values
	key.own = find(s.mailboxPlaces, m)
	return s.memberScope(set, key).values, above, true
}

// groupPlace returns the place of a group, and true. If there is no such group, it returns that of the tenant.
func (s *Snapshot) groupPlace(tenant, name string) (p *place, own bool) {
	if set := s.groupsOf(tenant); set != nil && set.byName[name] != nil {
		return &set.byName[name].place, true
	}
	p, _ = s.placeOf(TenantOwner + tenant)
	return p, false
}

// LevelsOf is Levels with the owner's tenant, and with the group of a mailbox.
func (s *Snapshot) LevelsOf(owner string) []string {
	levels := Levels(owner, s.TenantOf(DomainOf(owner)))
	if m, err := ParseMailbox(owner); err == nil {
		if set, g := s.findGroup(m); g != nil {
			return slices.Insert(levels, len(levels)-1, GroupOwner(set.tenant, g.Name))
		}
	}
	return levels
}
