package e2e

import (
	"slices"
	"testing"

	"sluice/daemon/assemble"
	"sluice/filter"
	"sluice/policy"
)

// asDocumented fails the test for findings whose action, score or class is not that
// in the reference of rules.
func asDocumented(t *testing.T, findings []policy.Finding) {
	t.Helper()
	known := assemble.ListRules()
	for _, f := range findings {
		if f.Mild { // its points vary
			continue
		}
		i := slices.IndexFunc(known, func(r filter.Rule) bool { return r.Name == f.Rule })
		if i < 0 {
			t.Errorf("%s is no known rule", f.Rule)
			continue
		}
		r := known[i]
		// A rule scores once, and only some of its findings are of its class.
		if f.Force != r.Force || f.Score != 0 && f.Score != r.Score || f.Class != policy.Plain && f.Class != r.Class {
			t.Errorf("%s asks for %v, scores %v and is of class %v; documented are %v, %v and %v", f.Rule, f.Force, f.Score, f.Class, r.Force, r.Score, r.Class)
		}
	}
}
