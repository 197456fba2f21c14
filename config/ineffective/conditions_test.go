package ineffective

import (
	"strings"
	"testing"
)

// A comparison that has a fault keeps it beside any other condition.
func FuzzReadCondition(f *testing.F) {
	for _, when := range []string{
		`any(recipients, # matches "(A|b)+" or .x in [1, "C"])`, `let a = from[1:]; a == "B"`,
		`hasPrefix(helo)`, `(tls ? from : helo) | lower() == "A"`, `headers("to")?.[0] == ""`,
	} {
		f.Add(when)
	}
	f.Fuzz(func(t *testing.T, when string) {
		r := NewReview(nil, nil)
		r.readCondition(when)
		faults := r.readCondition(`listed == "yes" or (` + when + `)`).faults
		if len(faults) > 0 && !strings.HasPrefix(faults[0], `listed is never "yes"`) {
			t.Errorf("%s: %q", when, faults)
		}
	})
}
