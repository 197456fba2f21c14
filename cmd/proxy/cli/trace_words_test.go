package cli

import "testing"

func TestTraceForecastsInTheManualsWords(t *testing.T) {
	for would, want := range map[string]string{"refused": "rejected", "held": "quarantined", "marked": "tagged", "waiting": "deferred"} {
		if got := (&tracedMail{Verdict: "delivered", Would: would}).verdict(); got != "delivered (would be "+want+")" {
			t.Error(got)
		}
	}
}
