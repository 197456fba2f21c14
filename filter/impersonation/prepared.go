package impersonation

import (
	"slices"
	"strings"

	"sluice/filter/internal/prepared"
	"sluice/mail/lookalike"
	"sluice/policy"
)

// keptOctets is the memory for the lists of names that stay prepared, and for those of domains: 16 MiB.
const keptOctets = 16 << 20

// A cache has the prepared form of a policy's lists. These never change, so a list is known by its
// place in memory.
type cache[T, P any] struct {
	lists       *prepared.Cache[listKey[T], []P]
	prepare     func(T) P
	countOctets func(T) int
}

type listKey[T any] struct {
	first *T
	n     int
}

func newCache[T, P any](prepare func(T) P, countOctets func(T) int) cache[T, P] {
	return cache[T, P]{prepared.NewCache[listKey[T], []P](keptOctets), prepare, countOctets}
}

func (c cache[T, P]) get(tenant string, list []T) []P {
	if len(list) == 0 {
		return nil
	}
	return c.lists.Get(tenant, listKey[T]{&list[0], len(list)}, func() (all []P, octets int) {
		for _, one := range list {
			all, octets = append(all, c.prepare(one)), octets+c.countOctets(one)
		}
		return all, octets
	})
}

// countNameOctets and countDomainOctets estimate the memory of what is prepared. A name has a few spellings.
func countNameOctets(p policy.ProtectedName) int { return 160 + 16*len(p.Name) }
func countDomainOctets(domain string) int        { return 160 + 6*len(domain) }

// A name is a protected name, prepared for comparing.
type name struct {
	lookalike.Name
	addresses []string
}

func newName(p policy.ProtectedName) name { return name{lookalike.NewName(p.Name), p.Addresses} }

// owns reports whether an address is one of the name's, with or without a +detail.
func (n *name) owns(address string) bool {
	at := strings.LastIndexByte(address, '@')
	if at < 0 {
		return false
	}
	person, _, _ := strings.Cut(address[:at], "+")
	return slices.ContainsFunc(n.addresses, func(own string) bool {
		return own == address || own == address[at+1:] || own == person+address[at:]
	})
}

// A usage says who shows a protected name.
type usage uint8

const (
	byNobody usage = iota
	byOwner
	byOther
	byService // for its owner
)

// findUsage returns who shows one of the names in words. A name may be listed several times, and may
// be a part of a longer one: Ann Lee Roe, with her own address, does not pose as Ann Lee.
func findUsage(names []name, words, addresses []string) usage {
	var owned, others []*name
	for i := range names {
		switch n := &names[i]; {
		case !n.IsIn(words):
		case len(addresses) > 0 && !slices.ContainsFunc(addresses, func(a string) bool { return !n.owns(a) }):
			owned = append(owned, n)
		default:
			others = append(others, n)
		}
	}
	for _, n := range others {
		if !slices.ContainsFunc(owned, func(o *name) bool { return slices.ContainsFunc(o.Name, n.IsIn) }) {
			return byOther
		}
	}
	if len(owned) > 0 {
		return byOwner
	}
	return byNobody
}

// findImitation returns how an author's domain looks like one of a tenant's, or "". The recipient's
// domain counts too, as a route for "*" names none.
func findImitation(author *lookalike.Domain, own []lookalike.Domain, to *lookalike.Domain) (how string) {
	if author.IsOf(to) {
		return ""
	}
	how = author.Imitates(to)
	for i := range own {
		if author.IsOf(&own[i]) {
			return ""
		}
		if how == "" {
			how = author.Imitates(&own[i])
		}
	}
	return how
}
