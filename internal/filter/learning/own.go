package learning

import (
	"cmp"
	"context"
	"math"
	"slices"
)

// A tenant's share limits what its examples count for others. If that leaves some out, the tenant gets a model of its
// own, in which all of them count.

const (
	// modelOctets is the size of a model's weights: 512 KiB.
	modelOctets = 512 << 10
	// memoryOfOwnModel is the part of Settings.Memory that allows one such model: 8 MiB. With their successors during a
	// fit they take an eighth of the memory.
	memoryOfOwnModel = 16 * modelOctets
)

// fitAll returns the shared model of a set with at most so many models of tenants, or nil if ctx ends first. Those
// tenants come first of whose examples the shared model lacks most.
func fitAll(ctx context.Context, all []*example, most int) *model {
	sortNewestFirst(all)
	if !hasSeveralTenants(all) {
		return fitSet(ctx, all)
	}
	room := newShelving(math.MaxInt64)
	room.takeShared(all, true)
	shared := slices.DeleteFunc(slices.Clone(all), func(x *example) bool { return !room.taken[x] })
	m := fitSet(ctx, shared)
	if m == nil {
		return nil
	}
	good, spam := chooseLessons(slices.DeleteFunc(shared, func(x *example) bool { return x.dissents(m.leftOut) }))
	sharedLessons := slices.Concat(good, spam)
	pupils := listPupils(all, sharedLessons)
	m.own, m.limited = map[uint64]*model{}, map[uint64]bool{}
	for i, p := range pupils {
		if m.limited[p.tenant] = true; i >= most {
			continue
		}
		own := fitLessons(ctx, p.lessons)
		// Few examples do better with those of the others. A dissenter has shown that these do not fit its mail.
		if own != nil && !own.tagsAlone() && !slices.Contains(m.leftOut, p.tenant) {
			others := slices.DeleteFunc(slices.Clone(sharedLessons), func(x *example) bool { return x.Tenant == p.tenant || x.Tenant == 0 })
			if joint := fitLessons(ctx, slices.Concat(p.lessons, others)); joint != nil && joint.counts() {
				own = joint
			}
		}
		if ctx.Err() != nil {
			return nil
		}
		if own.counts() {
			own.sole, m.own[p.tenant] = p.tenant, own
			m.onlyOwn.Good, m.onlyOwn.Spam = m.onlyOwn.Good+p.unshared.Good, m.onlyOwn.Spam+p.unshared.Spam
			delete(m.limited, p.tenant)
		}
	}
	return m
}

// A pupil is a tenant who has taught more than counts in the shared model.
type pupil struct {
	tenant   uint64
	lessons  []*example // what it would learn from if it were alone
	unshared Counts     // its reports among them that the shared model lacks
}

func listPupils(all, sharedLessons []*example) (pupils []pupil) {
	isShared, byTenant, teachers := map[*example]bool{}, map[uint64][]*example{}, map[uint64]bool{}
	for _, x := range sharedLessons {
		isShared[x] = true
	}
	for _, x := range all {
		byTenant[x.Tenant] = append(byTenant[x.Tenant], x)
		if x.Source == byUser && x.Tenant != 0 && !isShared[x] {
			teachers[x.Tenant] = true
		}
	}
	standings := findStandings(all)
	for tenant := range teachers {
		p := pupil{tenant: tenant}
		if !slices.ContainsFunc(byTenant[tenant], func(x *example) bool { return x.Source == byUser && !isShared[x] && standings.teaches(x) }) {
			continue
		}
		good, spam := chooseLessons(slices.Concat(byTenant[tenant], byTenant[0]))
		// What an operator has said of a sender in another tenant's mail holds here too.
		p.lessons = slices.DeleteFunc(slices.Concat(good, spam), func(x *example) bool { return !standings.teaches(x) })
		for _, x := range p.lessons {
			if x.Source == byUser && !isShared[x] {
				p.unshared.add(x.kind())
			}
		}
		if p.unshared.sum() > 0 {
			pupils = append(pupils, p)
		}
	}
	slices.SortFunc(pupils, func(a, b pupil) int {
		return cmp.Or(b.unshared.sum()-a.unshared.sum(), cmp.Compare(a.tenant, b.tenant))
	})
	return pupils
}

func fitLessons(ctx context.Context, lessons []*example) *model {
	var byLabel [2][]*example
	for _, x := range lessons {
		byLabel[btoi(x.Spam)] = append(byLabel[btoi(x.Spam)], x)
	}
	return fit(ctx, byLabel[0], byLabel[1])
}

// choose returns the model for a tenant's mail: its own, or m.
func (m *model) choose(tenant uint64) *model { return cmp.Or(m.own[tenant], m) }
