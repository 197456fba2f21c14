package learning

import (
	"slices"
	"testing"
)

var notSpam = label{Source: byUser, Reporter: 1}

func TestNotSpamSetsNoScale(t *testing.T) {
	spam := makeExamples(1000, 300, tagged, nil)
	disputed := func(n int) []*example {
		return makeExamples(2000, n, tagged, func(_ int, x *example) { x.label = notSpam })
	}
	followers := makeExamples(3000, 5, tagged, func(i int, x *example) { x.label, x.Sender = knownMail, disputed(5)[i].Sender })
	for name, c := range map[string]struct {
		good              []*example
		counts, tagsAlone bool
	}{
		"five wrong clicks":               {slices.Concat(makeExamples(0, 120, knownMail, nil), disputed(5)), true, true},
		"and those senders' further mail": {slices.Concat(makeExamples(0, 120, knownMail, nil), disputed(5), followers), true, true},
		"at a young site":                 {slices.Concat(makeExamples(0, 20, knownMail, nil), disputed(5)), true, false},
		"all good examples are reports":   {makeExamples(0, 120, notSpam, nil), true, true},
		"the model is really wrong":       {slices.Concat(makeExamples(0, 120, knownMail, nil), disputed(20)), false, false},
		"and has only reports":            {disputed(20), false, false},
	} {
		m := fit(t.Context(), noBackground, c.good, spam)
		if m.counts() != c.counts || m.tagsAlone() != c.tagsAlone || c.tagsAlone && m.spamSure < len(spam)*9/10 {
			t.Errorf("%s: counts: %t, and is sure of %d examples of spam; %s", name, m.counts(), m.spamSure, m.describeLack())
		}
	}
}

func TestNotSpamStillTeaches(t *testing.T) {
	good, spam := makeExamples(0, 120, knownMail, nil), makeExamples(1000, 300, tagged, nil)
	wanted := makeExample(2000, 40, true, notSpam)
	count := func(good []*example) float64 {
		m := fit(t.Context(), noBackground, good, spam)
		return m.weights.sum(&wanted.features) - m.start
	}
	if before, after := count(good), count(append(good, wanted)); before-after < mostPull/2 {
		t.Errorf("%.1f above the start before the report, and %.1f after it", before, after)
	}
}

func TestRulesInEarlierExamplesTeachNothing(t *testing.T) {
	rule := newKey(usualKey).index(hashFact(findingName, "links.lone"))
	bg := func() backgroundMail { return backgroundMail{retired: usualBackground().retired} }
	good := makeExamples(0, 40, knownMail, nil)
	earlier := makeExamples(1000, 40, tagged, func(_ int, x *example) { x.list, x.sizes[buildGroup] = append(x.list, rule), 1 })
	want := fit(t.Context(), bg, good, makeExamples(1000, 40, tagged, nil))
	if got := fit(t.Context(), bg, good, earlier); *got.weights != *want.weights || earlier[0].sizes[buildGroup] != 1 {
		t.Errorf("the rule weighs %v, and the stored example has %v features", got.weights[1][rule], earlier[0].sizes)
	}
}
