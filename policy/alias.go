package policy

import (
	"maps"
	"slices"
)

// An alias is an address that stands for another mailbox.
type alias struct {
	from       Mailbox
	next       Mailbox // as written
	to         Mailbox // at the end of the chain
	scope      *Scope
	path       string // of the setting
	state      followState
	postmaster bool // every sender can reach it
}

type followState uint8

const (
	unfollowed followState = iota
	following              // on the chain that is being followed
	followed
)

// addAliases adds aliases as written, without following chains. o is the tenant that they belong
// to, or nil.
func (b *builder) addAliases(aliases map[string]string, o *owner, path string) {
	for _, from := range slices.Sorted(maps.Keys(aliases)) { // for a fixed order of errors
		at := path + "aliases[" + from + "]"
		m, key, ok := b.address(at, from, o)
		if !ok {
			continue
		}
		if b.aliases.get(key) != nil {
			b.fail(at, "the same address again")
			continue
		}
		to, err := ParseMailbox(aliases[from])
		if err != nil {
			b.fail(at, err.Error())
			continue
		}
		b.addAlias(&alias{from: m, next: to, path: at})
		if isPostmaster(m) {
			b.postmasters = append(b.postmasters, m)
		}
	}
}

func (b *builder) addAlias(a *alias) {
	a.to = a.next
	b.aliases.set(string(a.from.AppendTo(nil)), a)
	r := b.resident(a.from.Domain)
	r.aliases, b.aliasOrder = append(r.aliases, a), append(b.aliasOrder, a)
}

// removeAliases removes aliases, and those whose chains pass them. It returns them all, each once.
func (b *builder) removeAliases(aliases []*alias) (removed []*alias) {
	gone, domains := map[*alias]bool{}, map[string]bool{}
	for i := 0; i < len(aliases); i++ { // it grows
		if a := aliases[i]; !gone[a] {
			key := string(a.from.AppendTo(nil))
			gone[a], domains[a.from.Domain], domains[a.next.Domain] = true, true, true
			removed, aliases = append(removed, a), append(aliases, b.aliasesTo(key)...)
			b.aliases.set(key, nil)
		}
	}
	without := func(all []*alias) []*alias {
		return slices.DeleteFunc(slices.Clone(all), func(a *alias) bool { return gone[a] })
	}
	for domain := range domains {
		r := b.resident(domain)
		r.aliases = without(r.aliases)
		for key, all := range r.into {
			r.into[key] = without(all)
			if len(r.into[key]) == 0 {
				delete(r.into, key)
			}
		}
	}
	return removed
}

// follow replaces the target of an alias with the end of its chain. A chain that comes back to
// itself, or ends at a domain without a route, is an error.
func (b *builder) follow(a *alias) {
	if a.state == followed {
		return
	}
	a.state = following
	next, way := find(b.aliases, a.to), a.to
	if person, ok := withoutDetail(a.to); ok && next == nil && find(b.mailboxPlaces, a.to) == nil {
		way = person // as in Person
	}
	key, r := string(way.AppendTo(nil)), b.resident(way.Domain)
	if r.into == nil {
		r.into = map[string][]*alias{}
	}
	r.into[key] = append(r.into[key], a)
	switch {
	case next == nil:
		if b.domains.find(a.to.Domain) == nil {
			b.fail(a.path, "no route takes mail for what it stands for")
		}
	case next.state == following:
		circle := next.from.AppendAddress(nil)
		for at := next; at != a; at = find(b.aliases, at.next) {
			circle = at.next.AppendAddress(append(circle, " → "...))
		}
		b.fail(next.path, "leads back to itself: "+string(a.next.AppendAddress(append(circle, " → "...))))
	default:
		b.follow(next)
		a.to = next.to
	}
	a.state = followed
}
