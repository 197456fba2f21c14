package learning

import (
	"cmp"
	"context"
	"math"
	"slices"
)

// A tenant's share limits what its examples count for others. If that leaves some out, or its panel does not serve
// it, the tenant gets a model of its own, in which all of them count, and no other tenant's word.

const (
	// modelOctets is the size of a model's weights: 512 KiB.
	modelOctets = 512 << 10
	// memoryOfOwnModel is the part of Settings.Memory that allows one such model: 8 MiB. With their successors during a
	// fit they take an eighth of the memory.
	memoryOfOwnModel = 8 << 20
)

// fitAll returns the shared model of a set with its panels and at most so many models of tenants, or nil if ctx ends
// first.
func fitAll(ctx context.Context, bg backgroundFunc, all []*example, most int) *model {
	sortNewestFirst(all)
	room, several := newShelving(math.MaxInt64), hasSeveralTenants(all)
	room.takeShared(all, several)
	shared := slices.DeleteFunc(slices.Clone(all), func(x *example) bool { return !room.taken[x] })
	m := fitSet(ctx, bg, shared)
	if m == nil {
		return nil
	}
	good, spam := chooseLessons(slices.DeleteFunc(shared, func(x *example) bool { return x.dissents(m.leftOut) }))
	sharedLessons := slices.Concat(good, spam)
	m.fitPanels(ctx, bg, sharedLessons)
	if several && ctx.Err() == nil {
		m.fitOwn(ctx, bg, m.listPupils(all, sharedLessons), sharedLessons, most)
	}
	if ctx.Err() != nil {
		return nil
	}
	return m
}

// fitOwn gives at most so many pupils their own model.
func (m *model) fitOwn(ctx context.Context, bg backgroundFunc, pupils []pupil, sharedLessons []*example, most int) {
	m.limited = map[uint64]bool{}
	for i, p := range pupils {
		m.limited[p.tenant] = p.unshared.sum() > 0 || m.panels[p.tenant] == nil
		if i >= most {
			continue
		}
		own := fitLessons(ctx, bg, p.lessons)
		// Few examples do better with the others' passing mail. A dissenter has shown that this does not fit its own.
		if own != nil && !own.tagsAlone() && !slices.Contains(m.leftOut, p.tenant) {
			others := slices.DeleteFunc(slices.Clone(sharedLessons), func(x *example) bool {
				return x.Tenant == p.tenant || x.Tenant == 0 || x.isForeign(p.tenant)
			})
			if joint := fitLessons(ctx, bg, slices.Concat(p.lessons, others)); joint != nil && joint.counts() {
				own = joint
			}
		}
		if own != nil && own.counts() {
			m.own, m.panels[p.tenant] = append(m.own, own), panel{own}
			m.onlyOwn.Good, m.onlyOwn.Spam = m.onlyOwn.Good+p.unshared.Good, m.onlyOwn.Spam+p.unshared.Spam
			delete(m.limited, p.tenant)
		}
	}
}

// A pupil is a tenant who has taught more than counts in its panel.
type pupil struct {
	tenant   uint64
	lessons  []*example // what it would learn from if it were alone
	unshared Counts     // its reports among them that the shared model lacks
	lost     int        // those that count for nothing in its panel
}

// listPupils returns the pupils, those first who lose most.
func (m *model) listPupils(all, sharedLessons []*example) (pupils []pupil) {
	isShared, byTenant, teachers := map[*example]bool{}, map[uint64][]*example{}, map[uint64]int{}
	for _, x := range sharedLessons {
		isShared[x] = true
	}
	for _, x := range all {
		byTenant[x.Tenant] = append(byTenant[x.Tenant], x)
		if x.Source == byUser && x.Tenant != 0 {
			teachers[x.Tenant]++
		}
	}
	standings := findStandings(all)
	for tenant, taught := range teachers {
		p := pupil{tenant: tenant}
		unserved := taught >= leastExamples && !m.panels[tenant].counts()
		isLost := func(x *example) bool { return x.Source == byUser && (unserved || !isShared[x]) }
		if !slices.ContainsFunc(byTenant[tenant], func(x *example) bool { return isLost(x) && standings.teaches(x) }) {
			continue
		}
		good, spam := chooseLessons(slices.Concat(byTenant[tenant], byTenant[0]))
		// What an operator has said of a sender in another tenant's mail holds here too.
		p.lessons = slices.DeleteFunc(slices.Concat(good, spam), func(x *example) bool { return !standings.teaches(x) || x.isForeign(tenant) })
		for _, x := range p.lessons {
			p.lost += btoi(isLost(x))
			if x.Source == byUser && !isShared[x] {
				p.unshared.add(x.kind())
			}
		}
		if p.lost > 0 {
			pupils = append(pupils, p)
		}
	}
	slices.SortFunc(pupils, func(a, b pupil) int {
		return cmp.Or(b.lost-a.lost, cmp.Compare(a.tenant, b.tenant))
	})
	return pupils
}

func fitLessons(ctx context.Context, bg backgroundFunc, lessons []*example) *model {
	var byLabel [2][]*example
	for _, x := range lessons {
		byLabel[btoi(x.Spam)] = append(byLabel[btoi(x.Spam)], x)
	}
	return fit(ctx, bg, byLabel[0], byLabel[1])
}

// choose returns the model that stands for a tenant's panel in a Summary, or m for an operator and a dissenter.
func (m *model) choose(tenant uint64) *model {
	if p := m.choosePanel(tenant); tenant != 0 && len(p) > 0 {
		return p.findWeakest()
	}
	return m
}
