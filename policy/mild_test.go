package policy

import (
	"slices"
	"testing"

	"sluice/policy/tally"
)

func TestMildFinding(t *testing.T) {
	usual := Thresholds{Tag: new(6.0), Reject: new(15.0)}
	for name, c := range map[string]struct {
		level        Level
		others, mild float64
		action       Action
		score        float64
		rule         string
	}{
		"it helps to tag":        {Level{Thresholds: usual}, 1, 5, Tag, 6, "learned.score"},
		"never to reject":        {Level{Thresholds: usual}, 12, 5, Tag, 14.9, "links.a"},
		"others reject":          {Level{Thresholds: usual}, 15, 5, Reject, 15, "links.a"},
		"below 0 it counts":      {Level{Thresholds: usual}, 16, -2, Tag, 14, "links.a"},
		"it does not tag alone":  {Level{Thresholds: Thresholds{Tag: new(4.0)}}, 0, 5, Deliver, 3.9, ""},
		"a sure one does":        {Level{Thresholds: usual}, -0.5, 7, Tag, 6.5, "learned.score"},
		"it stays below 10":      {Level{Thresholds: usual}, 4, 7, Tag, 9.9, "learned.score"},
		"unless rules have much": {Level{Thresholds: usual}, 8, 7, Tag, 13, "links.a"},
		"a lowered one does not tag alone either": {
			Level{Thresholds: Thresholds{Tag: new(4.0)}, Rules: map[string]RuleSetting{"learned.score": {Score: new(4.5)}}}, 0, 5, Deliver, 3.9, ""},
		"but it holds nothing alone": {
			Level{Thresholds: Thresholds{Tag: new(4.0), Reject: new(6.0)}}, 0, 7, Tag, 5.9, "learned.score"},
		"unless the operator gives it more": {
			Level{Thresholds: usual, Rules: map[string]RuleSetting{"learned.score": {Score: new(20.0)}}}, 0, 5, Tag, 14.9, "learned.score"},
	} {
		s, err := New(Settings{Level: c.level})
		if err != nil {
			t.Fatal(err)
		}
		findings := []Finding{{Module: "learned", Rule: "learned.score", Score: c.mild, Mild: true}, {Module: "links", Rule: "links.a", Score: c.others}}
		for range 2 {
			slices.Reverse(findings)
			one := Case{Findings: findings}
			if d := s.Decide(&one); d.Action != c.action || d.Score != c.score || d.Rule != c.rule || one.Weight.Action != c.action {
				t.Errorf("%s: %+v", name, d)
			}
			counted := slices.Clone(findings)
			s.CountFor(&one, counted)
			for i, f := range counted {
				if e := s.Effect(&one, &findings[i]); e.Score != f.Score {
					t.Errorf("%s: %s has the effect %v, but counts %v", name, f.Rule, e.Score, f.Score)
				}
			}
			if sum := counted[0].Score + counted[1].Score; tally.ToGrains(sum) != tally.ToGrains(c.score) {
				t.Errorf("%s: the explanation adds up to %v", name, sum)
			}
		}
	}
}

func TestOnlyOneGuessCounts(t *testing.T) {
	starter := Finding{Module: "starter", Rule: "learned.starter", Score: 4, Mild: true}
	site := func(rule string, score float64, mild bool) Finding {
		return Finding{Module: "learned", Rule: rule, Score: score, Mild: mild}
	}
	for name, c := range map[string]struct {
		site  Finding
		off   string
		score float64
	}{
		"the site's is greater":       {site("learned.score", 5, true), "", 5},
		"the starter's is greater":    {site("learned.score", 3, true), "", 4},
		"the site's is off":           {site("learned.score", 5, true), "learned.score", 4},
		"the starter's is off":        {site("learned.score", 3, true), "learned.starter", 3},
		"good mail silences it":       {site("learned.good", -2, true), "", -2},
		"unless that is off":          {site("learned.good", -2, true), "learned.good", 4},
		"beside a model from a file":  {site("learned.score", 3, false), "", 4},
		"which has more":              {site("learned.score", 5, false), "", 5},
		"or finds the message a good": {site("learned.good", -2, false), "", -2},
	} {
		level := Level{Thresholds: Thresholds{Tag: new(6.0)}}
		if c.off != "" {
			level.Rules = map[string]RuleSetting{c.off: {Off: new(true)}}
		}
		s, err := New(Settings{Level: level})
		if err != nil {
			t.Fatal(err)
		}
		findings := []Finding{starter, c.site}
		for range 2 {
			slices.Reverse(findings)
			one, counted := Case{Findings: findings}, slices.Clone(findings)
			s.CountFor(&one, counted)
			effects := s.Effect(&one, &findings[0]).Score + s.Effect(&one, &findings[1]).Score
			if d := s.Decide(&one); d.Score != c.score || counted[0].Score+counted[1].Score != c.score || effects != c.score {
				t.Errorf("%s: score %v, counted as %v, with effects of %v", name, d.Score, counted, effects)
			}
		}
	}
}

// Leeway spares a message only the points that it really has because of a report.
func TestLeeway(t *testing.T) {
	others := func(points float64) Finding { return Finding{Module: "dnsbl", Rule: "dnsbl.a", Score: points} }
	lost := Finding{Module: "links", Rule: "text.stock", Score: 3, Leeway: 3}
	withheld := Finding{Module: "replies", Rule: RuleDemoted, Detail: "replies.known", Leeway: 2}
	engine := Finding{Module: "rspamd", Rule: "rspamd.score", Score: 16, Overlaps: true}
	for name, c := range map[string]struct {
		rules    map[string]RuleSetting
		findings []Finding
		score    float64
	}{
		"it needs them":                    {nil, []Finding{others(14), lost}, 14.9},
		"it does not":                      {nil, []Finding{others(15), lost}, 18},
		"another filter outweighs them":    {nil, []Finding{engine, lost}, 16},
		"it lacks a finding in its favour": {nil, []Finding{others(16), withheld}, 14.9},
		"which would not have been enough": {nil, []Finding{others(17), withheld}, 17},
		"or counts less":                   {map[string]RuleSetting{"replies.known": {Score: new(-0.5)}}, []Finding{others(16), withheld}, 16},
		"or more":                          {map[string]RuleSetting{"replies.known": {Score: new(-5.0)}}, []Finding{others(19), withheld}, 14.9},
	} {
		s, err := New(Settings{Level: Level{Thresholds: Thresholds{Tag: new(6.0), Reject: new(15.0)}, Rules: c.rules}})
		if err != nil {
			t.Fatal(err)
		}
		if d := s.Decide(&Case{Findings: c.findings}); d.Score != c.score {
			t.Errorf("%s: %v points, want %v", name, d.Score, c.score)
		}
	}
}
