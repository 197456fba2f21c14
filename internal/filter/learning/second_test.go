package learning

import "testing"

func TestTemper(t *testing.T) {
	m := &model{weights: new(weights)}
	m.weights[textGroup][1] = leastSure
	harmless := features{list: []uint16{0}, sizes: [groups]uint16{textGroup: 1}}
	reported := features{list: []uint16{1}, sizes: [groups]uint16{textGroup: 1}}
	designed := features{list: make([]uint16, leastDesign), sizes: [groups]uint16{markupGroup: leastDesign}}
	asked := func(sum, everyday float64) circumstances {
		return circumstances{asked: true, second: Second{Sum: sum}, everyday: everyday}
	}
	for name, c := range map[string]struct {
		features
		circumstances
		points, want float64
	}{
		"nobody was asked":          {harmless, circumstances{everyday: 2}, 7, 7},
		"the second opinion agrees": {harmless, asked(2, 2), 7, 7},
		"the words of its own spam": {reported, asked(-4, 2), 7, 7},
		"a rule is against it":      {harmless, circumstances{asked: true, against: true, everyday: 2}, 7, 7},
		"it cannot tell":            {harmless, asked(0, 0), 7, 5},
		"a program wrote it":        {harmless, asked(0, 2), 7, 3},
		"those rules have more":     {harmless, asked(0, 4), 3, 0},
		"it contradicts":            {harmless, asked(-3, 0), 7, 0},
		"a page, among letters":     {designed, asked(0, 0), 5, 3},
		"good mail keeps its bonus": {harmless, asked(-3, 2), -2, -2},
	} {
		if got := m.temper(c.points, &c.features, &c.circumstances); got != c.want {
			t.Errorf("%s: %v points, want %v", name, got, c.want)
		}
	}
}
