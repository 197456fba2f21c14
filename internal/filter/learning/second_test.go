package learning

import (
	"slices"
	"testing"
)

func TestTemper(t *testing.T) {
	const harmless, reported, spammy, wanted = 0, 1, 2, 3 // pieces of text
	for name, c := range map[string]struct {
		piece                            uint16
		page, knowsPages, young, unasked bool
		second, everyday, points, want   float64
	}{
		"nobody was asked":           {unasked: true, everyday: 2, points: 7, want: 7},
		"the second opinion agrees":  {second: 3, points: 7, want: 7},
		"it alone adds nothing":      {second: 5, points: 3, want: 3},
		"it cannot tell":             {piece: harmless, points: 7, want: 4},
		"it contradicts":             {second: -4, points: 7, want: 0},
		"the text of its own spam":   {piece: reported, second: -4, everyday: 2, points: 7, want: 7},
		"the words of its spam":      {piece: spammy, points: 3, want: 7},
		"the same, at a young site":  {piece: spammy, young: true, points: 3, want: 5},
		"the words of its good mail": {piece: wanted, points: 7, want: 2},
		"a program wrote it":         {everyday: 2, points: 7, want: 2.5},
		"a page, among letters":      {page: true, points: 5, want: 2},
		"a page, among good pages":   {page: true, knowsPages: true, points: 7, want: 6},
		"such a page, with padding":  {page: true, knowsPages: true, second: -4, points: 7, want: 4},
		"good mail keeps its bonus":  {second: -3, everyday: 2, points: -2, want: -2},
	} {
		m := &model{weights: new(weights), words: &wordWeights{spammy: 5 * wordScale, wanted: -3 * wordScale},
			spam: 1, spamAbove: 1, spamSure: btoi(!c.young), designed: leastDesigned * btoi(c.knowsPages)}
		m.weights[textGroup][reported] = leastSure
		f := features{list: slices.Repeat([]uint16{c.piece}, 1+leastDesign), sizes: [groups]uint16{textGroup: 1, markupGroup: uint16(leastDesign * btoi(c.page))}}
		if got := m.temper(c.points, &f, 4, &circumstances{asked: !c.unasked, second: Second{Sum: c.second}, everyday: c.everyday}); got != c.want {
			t.Errorf("%s: %v points, want %v", name, got, c.want)
		}
	}
}

// All of the site's spam has one form, which its good mail lacks.
func TestWordsAreLearnedApartFromForm(t *testing.T) {
	p := newNetwork().add(t)
	teach(p)
	m := p.model.Load()
	sum := func(words, markup string) float64 {
		return m.words.sum(&p.sample(mail{domain: "shop99.test", text: writeText(1, words, markup)}.content()).features)
	}
	if got := sum("agenda minutes budget review meeting room thanks draft schedule", "<center><font size=5>%s</font></center>"); got > -1 {
		t.Errorf("good words in the form of spam: %.1f", got)
	}
	if got := sum("bargain miracle slimming exclusive jackpot voucher hurry unlock secret", "<table><tr><td>%s</td></tr></table>"); got < 1 {
		t.Errorf("the words of spam in a good form: %.1f", got)
	}
}
