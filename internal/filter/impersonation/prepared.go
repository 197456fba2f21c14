package impersonation

import (
	"slices"
	"strings"

	lru "github.com/hashicorp/golang-lru/v2"

	"sluice/internal/mail/lookalike"
	"sluice/policy"
)

// cached is the number of lists of names, and of domains, that stay prepared: 1,024. Others are
// prepared again for their next message.
const cached = 1024

// A cache has the prepared form of a policy's lists. These never change, so a list is known by its
// place in memory.
type cache[T, P any] struct {
	lists   *lru.Cache[listKey[T], []P]
	prepare func(T) P
}

type listKey[T any] struct {
	first *T
	n     int
}

func newCache[T, P any](prepare func(T) P) cache[T, P] {
	lists, _ := lru.New[listKey[T], []P](cached) // fails only for a size below 1
	return cache[T, P]{lists, prepare}
}

func (c cache[T, P]) get(list []T) []P {
	if len(list) == 0 {
		return nil
	}
	key := listKey[T]{&list[0], len(list)}
	prepared, ok := c.lists.Get(key)
	if !ok {
		for _, one := range list {
			prepared = append(prepared, c.prepare(one))
		}
		c.lists.Add(key, prepared)
	}
	return prepared
}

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
