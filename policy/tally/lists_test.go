package tally_test

import (
	"slices"
	"testing"

	"sluice/policy"
	"sluice/policy/tally"
)

func TestLimitsOfDNSLists(t *testing.T) {
	type findings = []policy.Finding
	type rules = map[string]policy.RuleSetting
	list := func(name string, points float64, k tally.Kind) policy.Finding {
		return policy.Finding{Rule: "dnsbl." + name, Score: points, Note: tally.Note{Kind: k}}
	}
	links := findings{list("a", 7, tally.ListedLink), list("b", 8, tally.ListedLink), list("c", 6, tally.ListedLink)}
	trusted := findings{list("w", -3, tally.TrustedServer), {Rule: "auth.author", Score: -0.5}}
	file := policy.Finding{Rule: "encrypted.archive", Score: 6.5}
	model := policy.Finding{Rule: "learned.starter", Score: 2, Mild: true}
	for name, c := range map[string]struct {
		lists, others findings
		rules         rules
		reject, score float64
		action        policy.Action
	}{
		"links alone":               {links, nil, nil, 15, 14.9, policy.Tag},
		"at a low threshold":        {links, nil, nil, 7, 6.9, policy.Tag},
		"without a threshold":       {links, nil, nil, 0, 21, policy.Tag},
		"with a few other points":   {links, findings{model, {Rule: "a.x", Score: 4}}, nil, 15, 14.9, policy.Tag},
		"one list would reject too": {links, findings{list("zen", 7, 0)}, nil, 15, 28, policy.Reject},
		"the operator's score":      {links, nil, rules{"dnsbl.a": {Score: new(7.0)}}, 15, 21, policy.Reject},
		"the operator's action":     {links, nil, rules{"dnsbl.a": {Action: new(policy.Reject)}}, 15, 14.9, policy.Reject},

		"a stranger's file":     {trusted, findings{file, model}, nil, 15, 6, policy.Tag},
		"a known sender's file": {trusted, findings{file, model, {Rule: "sender.known", Score: -0.1}}, nil, 15, 4.9, policy.Deliver},
		"a file without macros": {trusted, findings{{Rule: "encrypted.document", Score: 2}, {Rule: "a.x", Score: 6}}, nil, 15, 4.5, policy.Deliver},
		"the operator's trust":  {trusted, findings{file}, rules{"dnsbl.w": {Score: new(-3.0)}}, 15, 3, policy.Deliver},
		"the operator delivers": {trusted, findings{file}, rules{file.Rule: {Action: new(policy.Deliver)}}, 15, -3.5, policy.Deliver},
	} {
		level := policy.Level{Thresholds: policy.Thresholds{Tag: new(6.0), Reject: &c.reject}, Rules: c.rules}
		if d, w, lines := decide(t, level, slices.Concat(c.lists, c.others)); d.Score != c.score || d.Action != c.action || w.Sure {
			t.Errorf("%s: %v with %v, sure: %t; %v", name, d.Action, d.Score, w.Sure, lines)
		}
	}
}
