package learning

import (
	"cmp"
	"context"
	"maps"
	"slices"
)

// One tenant's word alone gives no points at another. So a tenant's mail is scored by a panel of models, and gets the
// least of their points. For each other tenant, one of these has learned nothing from that tenant's people.

const (
	// mostPartial is the number of partial models, each of which lacks some tenants' lessons: 8. Each costs a fit.
	mostPartial = 8
	// mostApart is the number of tenants whom they tell apart: 24. Of the 28 pairs of models, 4 are for all the rest.
	mostApart = mostPartial * (mostPartial - 2) / 2
)

// A panel has the models that score a tenant's mail.
type panel []*model

// counts reports whether the panel gives points.
func (p panel) counts() bool {
	return len(p) > 0 && !slices.ContainsFunc(p, func(m *model) bool { return !m.counts() })
}

// findWeakest returns the model that has proven least.
func (p panel) findWeakest() *model {
	return slices.MinFunc(p, func(a, b *model) int {
		return cmp.Or(btoi(a.counts())-btoi(b.counts()), btoi(a.tagsAlone())-btoi(b.tagsAlone()), a.good+a.spam-b.good-b.spam)
	})
}

// choosePanel returns the panel for a tenant's mail. m is the shared model.
func (m *model) choosePanel(tenant uint64) panel {
	if p, has := m.panels[tenant]; has {
		return p
	}
	return m.partial
}

// isForeign reports whether an example is the word of another tenant's people.
func (x *example) isForeign(tenant uint64) bool { return x.Source == byUser && x.Tenant != tenant }

// fitPanels gives the shared model, which has these lessons, its panels. They are incomplete if ctx ends first.
func (m *model) fitPanels(ctx context.Context, bg backgroundFunc, lessons []*example) {
	teachers := listTeachers(lessons)
	lacking := assignPartial(teachers)
	m.panels = map[uint64]panel{}
	for i := range min(len(teachers), mostPartial) {
		m.partial = append(m.partial, fitLessons(ctx, bg, slices.DeleteFunc(slices.Clone(lessons), func(x *example) bool {
			return x.Source == byUser && slices.Contains(lacking[x.Tenant], i)
		})))
	}
	for _, tenant := range teachers[:min(len(teachers), mostApart)] {
		for i, one := range m.partial {
			if !slices.Contains(lacking[tenant], i) {
				m.panels[tenant] = append(m.panels[tenant], one)
			}
		}
	}
	switch len(teachers) {
	case 0:
		m.partial = panel{m}
	case 1:
		m.panels[teachers[0]] = panel{m}
	}
	for _, tenant := range m.leftOut {
		m.panels[tenant] = nil
	}
}

// listTeachers returns the tenants whose people have labelled some lessons, those with the most first.
func listTeachers(lessons []*example) []uint64 {
	taught := map[uint64]int{}
	for _, x := range lessons {
		if x.Source == byUser {
			taught[x.Tenant]++
		}
	}
	return slices.SortedFunc(maps.Keys(taught), func(a, b uint64) int { return cmp.Or(taught[b]-taught[a], cmp.Compare(a, b)) })
}

// assignPartial returns, by tenant, the partial models that lack its lessons: one each while there are enough, and else
// a pair. The first mostApart tenants share their pair with nobody, so the other six models are a panel for them.
func assignPartial(teachers []uint64) map[uint64][]int {
	lacking := map[uint64][]int{}
	for rank, tenant := range teachers {
		i := rank % mostPartial
		lacking[tenant] = []int{i}
		if len(teachers) > mostPartial {
			distance := min(1+rank/mostPartial, mostPartial/2)
			lacking[tenant] = []int{i, (i + distance) % mostPartial}
		}
	}
	return lacking
}
