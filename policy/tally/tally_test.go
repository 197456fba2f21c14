package tally_test

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"sluice/policy"
	"sluice/policy/catalog"
	"sluice/policy/tally"
)

// sift returns the findings of some rules that apply, as package filter passes them on.
func sift(e tally.Excuses, rules ...catalog.Rule) (found []policy.Finding) {
	var sieve tally.Sieve
	for _, r := range rules {
		if l := sieve.Sift(r.Score, r.Terms(), e); l.Applies() {
			found = append(found, policy.Finding{
				Module: "links", Rule: r.Name, Score: l.Counted.Points(), Leeway: l.Leeway.Points(), Withheld: l.Withheld.Points(), Note: l.Note(),
			})
		}
	}
	return found
}

func drawPoints(r *rand.Rand, least, most int) float64 {
	return float64(20*least+r.IntN(20*(most-least)+1)) / 20
}

// drawFindings returns findings of every kind that the tally tells apart, in any order.
func drawFindings(r *rand.Rand) []policy.Finding {
	share := 2 + r.IntN(60)
	rules := slices.DeleteFunc(slices.Concat(catalog.Headers, catalog.Links), func(catalog.Rule) bool { return r.IntN(share) > 0 })
	holds := tally.Excuse(r.Uint32() & r.Uint32())
	all := sift(tally.Excuses{Actual: holds, Unreported: holds | tally.Known.If(r.IntN(2) == 0)}, rules...)
	for _, f := range []policy.Finding{
		{Module: "auth", Rule: "auth.author", Score: -0.5},
		{Module: "dnsbl", Rule: "dnsbl.a", Score: drawPoints(r, -3, 12)},
		{Module: "dnsbl", Rule: "dnsbl.b", Score: 6, Note: tally.Note{Given: 15, Why: tally.RelayCap}},
		{Module: "content", Rule: "mime.field", Note: tally.Note{Given: 1, Why: tally.Repeated}},
		{Module: "antivirus", Rule: "rspamd.score", Score: drawPoints(r, -5, 18), Overlaps: true},
		{Module: "antivirus", Rule: "spamd.score", Score: drawPoints(r, -5, 18), Overlaps: true},
		{Module: "fuzzy", Rule: "fuzzy.similar", Score: 5, Leeway: drawPoints(r, 0, 5)},
		{Module: "replies", Rule: policy.RuleDemoted, Detail: "replies.known", Leeway: 2},
		{Module: "learned", Rule: "learned.score", Score: drawPoints(r, -2, 7), Mild: r.IntN(4) > 0},
		{Module: "starter", Rule: "learned.starter", Score: drawPoints(r, 1, 5), Mild: true},
		{Module: "mine", Rule: "mine.a", Score: 2, Withheld: 3},
	} {
		if r.IntN(3) == 0 {
			all = append(all, f)
		}
	}
	r.Shuffle(len(all), func(i, k int) { all[i], all[k] = all[k], all[i] })
	return all
}

// decide returns the decision and the lines, which must add up and have their reasons.
func decide(t *testing.T, level policy.Level, findings []policy.Finding) (d policy.Disposition, w policy.Weight, lines []tally.Item) {
	t.Helper()
	s, err := policy.New(policy.Settings{Level: level})
	if err != nil {
		t.Fatal(err)
	}
	c, counted, sum := policy.Case{Findings: findings}, slices.Clone(findings), tally.Grains(0)
	d = s.Decide(&c)
	s.CountFor(&c, counted)
	for i, f := range counted {
		l := f.Note.Itemize(f.Rule, f.Score)
		if l.Counted != findings[i].Score && l.Why == "" || s.Effect(&c, &findings[i]).Score != f.Score {
			t.Fatalf("%+v has the line %+v", findings[i], l)
		}
		lines, sum = append(lines, l), sum+tally.ToGrains(l.Counted)
	}
	if sum.Points() != d.Score {
		t.Fatalf("score %v, but the lines are %v", d.Score, lines)
	}
	return d, c.Weight, lines
}

func TestSettingsBehaveAndLinesAddUp(t *testing.T) {
	for seed := range uint64(1000) {
		r := rand.New(rand.NewPCG(82, seed))
		findings := drawFindings(r)
		if len(findings) == 0 {
			continue
		}
		level := policy.Level{
			Thresholds: policy.Thresholds{Tag: new(drawPoints(r, 2, 7)), Reject: new(drawPoints(r, 8, 16))},
			Rules:      map[string]policy.RuleSetting{}, Shadow: r.IntN(8) == 0,
		}
		for _, f := range findings {
			if n := r.IntN(12); n < 3 {
				level.Rules[f.Rule] = [...]policy.RuleSetting{{Off: new(true)}, {Shadow: true}, {Score: new(drawPoints(r, -3, 9))}}[n]
			}
		}
		f := findings[r.IntN(len(findings))]
		with := func(score *float64) (policy.Disposition, policy.Weight) {
			level.Rules = maps.Clone(level.Rules)
			level.Rules[f.Rule] = policy.RuleSetting{Score: score}
			d, w, _ := decide(t, level, findings)
			return d, w
		}
		own := f.Note.Itemize("", f.Score+f.Withheld).Given
		switch {
		case f.Rule == "learned.score" && f.Mild:
			own = 7
		case f.Rule == "learned.score", f.Rule == "learned.starter":
			own = max(own, 5)
		}
		unset, unsetWeight := with(nil)
		if d, w := with(&own); d != unset || w != unsetWeight {
			t.Fatalf("seed %d: %s set to its default gives %+v %+v, not %+v %+v", seed, f.Rule, d, w, unset, unsetWeight)
		}
		before := tally.MaxPoints
		for _, step := range []float64{9, drawPoints(r, 1, 5), 0.05, 0, -0.05, -drawPoints(r, 1, 5), -9} {
			d, _ := with(new(own + step))
			if d.Score > before {
				t.Fatalf("seed %d: lowering %s to %v raises the score from %v to %v", seed, f.Rule, own+step, before, d.Score)
			}
			before = d.Score
		}
	}
}

func TestOnlyARaisedScorePassesACap(t *testing.T) {
	findings := sift(tally.Excuses{Actual: tally.Believed, Unreported: tally.Believed}, *catalog.Find("headers.html_only"), *catalog.Find("links.elsewhere"))
	for set, want := range map[float64]struct {
		counted float64
		why     tally.Why
	}{0.1: {0.1, tally.Set}, 1: {0.4, tally.LayoutCap}, 1.6: {0.4, tally.LayoutCap}, 2: {2, tally.Set}} {
		_, _, lines := decide(t, policy.Level{Rules: map[string]policy.RuleSetting{"links.elsewhere": {Score: &set}}}, findings)
		if lines[1] != (tally.Item{Rule: "links.elsewhere", Given: 1.6, Counted: want.counted, Why: want.why.Explain()}) {
			t.Errorf("set to %v: %+v", set, lines[1])
		}
	}
}

// The history stores the names, so none may move to another excuse.
func TestExcusesKeepTheirNames(t *testing.T) {
	for e, want := range map[tally.Excuse]tally.Why{
		tally.Unchecked: "unchecked", tally.Known: "known", tally.Bulk: "bulk", tally.Forwarded: "forwarded", tally.Form: "form", tally.Application: "application",
	} {
		if l := new(tally.Sieve).Sift(1, tally.Terms{Unless: e}, tally.Excuses{Actual: e}); l.Why != want || l.Applies() || l.Why.Explain() == "" {
			t.Errorf("%+v, want %s", l, want)
		}
	}
}
