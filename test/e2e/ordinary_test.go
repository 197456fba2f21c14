package e2e

import (
	"testing"

	"sluice/policy"
	"sluice/test/hostile"
	"sluice/test/smtptest"
)

// TestOrdinaryScan has the program judge good mail that resembles hostile mail:
// all of it is delivered as it is.
func TestOrdinaryScan(t *testing.T) {
	smtptest.Slow(t)
	smtptest.CheckLeaks(t)
	s := newHostileScanner(t, fakeEngines(t))
	for _, c := range hostile.Ordinary() {
		t.Run(c.Name, func(t *testing.T) {
			j := s.scan(t, c.Message)
			score := 0.0
			for _, f := range j.findings {
				if f.Rule != "headers.date_past" { // the cases are all of one day
					score += f.Score
				}
			}
			if j.Action != policy.Deliver || score > c.Score {
				t.Errorf("%s with %.1f points, want at most %.1f", j.Action, score, c.Score)
				j.log(t)
			}
		})
	}
}
