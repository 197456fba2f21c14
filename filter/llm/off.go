package llm

import (
	"cmp"
	"slices"
	"strings"

	"sluice/policy"
	"sluice/policy/catalog"
)

// ListLevels returns the levels of a tenant, group, domain or address, from the top. Some may be nil.
func ListLevels(p *policy.Snapshot, owner string) (all []*policy.Level) {
	for _, name := range p.LevelsOf(owner) {
		own, _ := p.Own(name)
		all = append(all, own)
	}
	return all
}

// IsOff reports whether levels, each laid over the one before, turn the model off.
func IsOff(levels []*policy.Level) bool {
	for _, rule := range catalog.AdverseAnswers {
		off := new(false)
		for _, level := range levels {
			if level != nil {
				off = cmp.Or(level.Rules[rule].Off, off)
			}
		}
		if !*off {
			return false
		}
	}
	return true
}

// HasSwitch reports whether a level, which may be nil, has a say in IsOff.
func HasSwitch(level *policy.Level) bool {
	return level != nil && slices.ContainsFunc(catalog.AdverseAnswers, func(rule string) bool { return level.Rules[rule].Off != nil })
}

// isOffOnTheWay reports whether the model is off for a recipient as it was named, or for an address that its mail passes.
func isOffOnTheWay(p *policy.Snapshot, to policy.Mailbox) bool {
	levelsOf := func(m policy.Mailbox) []*policy.Level { return ListLevels(p, string(m.AppendAddress(nil))) }
	for way, i := []policy.Mailbox{to}, 0; i < len(way); i++ { // it grows
		m, levels := way[i], levelsOf(way[i])
		local, _, _ := strings.Cut(m.Local, "+")
		bare := policy.Mailbox{Local: cmp.Or(local, m.Local), Domain: m.Domain}
		// A mere +detail is no address: its domain must not overrule a mailbox that has turned the model on.
		if (m == bare || p.Person(m) != p.Person(bare) || levels[len(levels)-1] != nil) && IsOff(levels) {
			return true
		}
		hop, _ := p.NextHop(m)
		for _, next := range [...]policy.Mailbox{hop, bare, p.Person(m)} {
			if !slices.Contains(way, next) {
				way = append(way, next)
			}
		}
	}
	// After a rename the file still names the old address, which is now a further one of the mailbox.
	return slices.ContainsFunc(p.AliasesThrough(p.Person(to)), func(m policy.Mailbox) bool {
		_, isAlias := p.NextHop(m)
		return !isAlias && IsOff(levelsOf(m)) && !IsOff(ListLevels(p, m.Domain))
	})
}
