package settings

import (
	"iter"
	"maps"
	"slices"
	"strings"

	"sluice/policy"
)

// An index finds records without reading them all. Book.mu guards it. But for dirty it only grows,
// so readers check its answers against the records.
type index struct {
	// dirty has the owners whose records have changed since they were last applied. The value
	// says whether that may concern routes.
	dirty   map[string]bool
	staff   map[string][]string          // by address: tenants in which it is admin or helpdesk
	holders map[byte]map[string]struct{} // by kind, for those that are listed regularly: their owners
}

func newIndex() index {
	x := index{dirty: map[string]bool{}, staff: map[string][]string{}, holders: map[byte]map[string]struct{}{}}
	for _, k := range kinds {
		if k.is(indexed) {
			x.holders[k.number] = map[string]struct{}{}
		}
	}
	return x
}

// note adds a new record.
func (x *index) note(owner string, whose owners, r record) {
	k := kindNumbered(r.kind)
	if holders := x.holders[r.kind]; holders != nil {
		holders[owner] = struct{}{}
	}
	switch {
	case k == nil:
	case k.is(role):
		address, tenant := string(r.name), strings.TrimPrefix(owner, policy.TenantOwner)
		if known := x.staff[address]; len(r.value) > 0 {
			if i, is := slices.BinarySearch(known, tenant); !is {
				x.staff[address] = slices.Insert(known, i, tenant)
			}
		}
	case k.appliesTo(whose):
		x.dirty[owner] = x.dirty[owner] || k.is(reroutes)
	}
}

// TenantsNaming returns the tenants whose records have, or had, a canonical address as admin or helpdesk.
func (b *Book) TenantsNaming(address string) []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Clone(b.index.staff[address])
}

// holdersOf returns the owners that may have records of a kind. ok is false if they are not indexed.
func (b *Book) holdersOf(k *kind) (all []string, ok bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	holders := b.index.holders[k.number]
	return slices.Collect(maps.Keys(holders)), holders != nil
}

// takeDirty returns index.dirty, and empties it.
func (b *Book) takeDirty() map[string]bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	dirty := b.index.dirty
	b.index.dirty = map[string]bool{}
	return dirty
}

// groupsSince yields the records of owners in groups: those below some tenants and domains, or else
// those of byLatest. It ends at groups that are older than *since.
func (b *Book) groupsSince(within []string, since *int64) iter.Seq[map[string]packed] {
	return func(yield func(map[string]packed) bool) {
		// Looking up 50,000 owners takes four times as long as passing them, and cannot end early.
		if owners := b.ownersWithin(within); owners != nil && len(owners) < max(shardCount, b.memory.countOwners()/4) {
			group := make(map[string]packed, len(owners))
			for _, owner := range owners {
				group[owner] = recordsOf(&b.memory, owner)
			}
			yield(group)
			return
		}
		for _, g := range b.memory.byLatest() {
			if g.latest < *since || !yield(b.memory.recordsIn(g)) {
				return
			}
		}
	}
}

// ownersWithin returns at least some tenants and domains and the owners below them, in any order. It may repeat one. It
// returns nil if there are none, or if that takes a search.
func (b *Book) ownersWithin(owners []string) (all []string) {
	in := b.inForce.Load()
	if in == nil || slices.Contains(owners, policy.Everybody) {
		return nil
	}
	for _, owner := range owners {
		domains := []string{owner}
		if name, is := strings.CutPrefix(owner, policy.TenantOwner); is {
			all = append(append(all, owner), b.below.unsorted(groupsPrefix+name)...)
			domains = in.DomainsOf(name)
		}
		for _, domain := range domains {
			if policy.IsPattern(domain) {
				return nil
			}
			all = append(append(all, domain), b.below.unsorted(domain)...)
		}
	}
	return all
}
