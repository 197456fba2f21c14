package policy

import (
	"slices"
	"strings"
)

// An address at an alias domain is joined to the same name at the main domain, its main address. It is then like a
// further address in a list of mailboxes: it is not rewritten, and its Person is that of the main address.

// addAliasDomains checks Level.AliasOf, and notes it in the zone of the alias and the resident of the main domain. Call it
// after joinDomains.
func (b *builder) addAliasDomains() {
	for _, domain := range slices.Sorted(slices.Values(b.leveled)) { // for a fixed order of errors
		level := b.levels.get(domain)
		if level.Level == nil || level.AliasOf == "" {
			continue
		}
		main, problem := b.findMainDomain(domain, level.AliasOf)
		if problem != "" {
			b.fail(level.path+".alias_of", problem)
			continue
		}
		r := b.resident(main)
		r.aliasDomains = append(slices.Clip(r.aliasDomains), domain)
		b.zones.get(domain).main, b.hasAliasDomains = main, true
	}
}

// findMainDomain returns the canonical form of a domain's AliasOf, or why it cannot have that.
func (b *builder) findMainDomain(domain, text string) (main, problem string) {
	main, err := NormalDomain(text)
	switch {
	case err != nil:
		return "", err.Error()
	case IsPattern(domain):
		return "", "only a single domain can be an alias, not a pattern"
	case main == domain:
		return "", "a domain cannot be an alias of itself"
	case b.Route(main) == nil || b.TenantOf(main) != b.TenantOf(domain): // the same words, so that they reveal no other tenant
		return "", "the domain " + main + " does not belong to the same organisation as " + domain
	}
	level := b.levels.get(main)
	if level == nil || level.Level == nil || level.AliasOf == "" {
		return main, ""
	}
	next := normalOr(level.AliasOf)
	way := strings.Join([]string{domain, main, next}, " → ")
	if next == domain {
		return "", "alias domains would form a circle: " + way
	}
	return "", "alias domains would form a chain: " + way + "; make each an alias of the same main domain"
}

func normalOr(domain string) string {
	if normal, err := NormalDomain(domain); err == nil {
		return normal
	}
	return domain
}

// addStaff notes the addresses of Settings.Staff.
func (b *builder) addStaff(addresses []string) {
	b.staff = make(map[string]bool, len(addresses))
	for _, text := range addresses {
		if m, err := ParseMailbox(text); err == nil {
			b.staff[string(m.AppendTo(nil))] = true
		}
	}
}

// HasAliasDomains reports whether any domain may be an alias.
func (s *Snapshot) HasAliasDomains() bool { return s.hasAliasDomains }

// MainDomain returns the domain of which a domain is an alias, or "".
func (s *Snapshot) MainDomain(domain string) string {
	if !s.hasAliasDomains {
		return ""
	}
	if z := s.zones.find(domain); z != nil {
		return z.main
	}
	return ""
}

// Joins reports whether an address is joined to the same name at main, if its domain is an alias of that.
func (s *Snapshot) Joins(m Mailbox, main string) bool {
	twin := Mailbox{m.Local, main}
	if _, hasDetail := withoutDetail(m); s.hasEntry(m) || hasDetail && !s.hasEntry(twin) {
		return false // with a detail it follows the address without one
	}
	// Mail for m is not rewritten, so it does not follow an alias out of the tenant, nor back to an alias domain.
	person := s.followEntries(twin)
	staysHere := s.Route(person.Domain) != nil && s.TenantOf(person.Domain) == s.TenantOf(main)
	leadsBack := !s.hasEntry(person) && (s.MainDomain(person.Domain) != "" || person.Domain == m.Domain)
	return staysHere && !leadsBack && !s.hasRole(m) && !s.staysApart(m)
}

// staysApart reports whether an address was a mailbox of its own until it was removed from the list.
func (s *Snapshot) staysApart(m Mailbox) bool {
	return s.ask().StaysApart(s.TenantOf(m.Domain), m)
}

// hasEntry reports whether an address is an alias, is in a list of mailboxes, or has settings of its own.
func (s *Snapshot) hasEntry(m Mailbox) bool {
	_, listed := s.listedMailbox(m)
	return listed || find(s.aliases, m) != nil || find(s.mailboxPlaces, m) != nil
}

// hasRole reports whether an address that is no alias has a role, itself or by an alias that leads to it. To join it
// would give that role to whoever has the main address.
func (s *Snapshot) hasRole(m Mailbox) bool {
	key := string(m.AppendTo(nil))
	if s.staff[key] || s.ask().HasRole(m) {
		return true
	}
	return slices.ContainsFunc(s.aliasesTo(key), func(a *alias) bool { return s.hasRole(a.from) })
}

// MainAddress returns the main address to which an address is joined, and whether there is one. It follows no alias.
func (s *Snapshot) MainAddress(m Mailbox) (Mailbox, bool) {
	if main := s.MainDomain(m.Domain); main != "" && s.Joins(m, main) {
		return Mailbox{m.Local, main}, true
	}
	return m, false
}

// IsJoined reports whether a recipient's Person is found by way of an alias domain.
func (s *Snapshot) IsJoined(to Mailbox) bool {
	_, is := s.findJoined(to)
	return is
}

// findJoined is MainAddress for a recipient, who may have a detail, or be an alias of a joined address.
func (s *Snapshot) findJoined(to Mailbox) (Mailbox, bool) {
	if !s.hasAliasDomains {
		return to, false
	}
	if main, ok := s.MainAddress(to); ok {
		return main, true
	}
	return s.MainAddress(s.followEntries(to))
}

// JoinedAddresses returns the addresses whose MainAddress is m.
func (s *Snapshot) JoinedAddresses(m Mailbox) (all []Mailbox) {
	if !s.hasAliasDomains {
		return nil
	}
	if r := s.residents.findNamed(m.Domain); r != nil {
		for _, domain := range r.aliasDomains {
			if _, ok := s.MainAddress(Mailbox{m.Local, domain}); ok {
				all = append(all, Mailbox{m.Local, domain})
			}
		}
	}
	return all
}
