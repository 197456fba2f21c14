package notice

import (
	"testing"
	"time"

	"sluice/internal/cluster/numbering"
	"sluice/internal/problem"
	"sluice/internal/testkit/released"
)

// Operators are not told again what the release has told them, but they learn of its end.
func TestReleasedProblemIsToldOnce(t *testing.T) {
	var tokens released.Tokens
	released.Fifth.ReadJSON(t, "tokens.json", &tokens)
	s := newSite(t)
	s.now, s.registers = tokens.Time, released.Fifth.Registers(t, numbering.ProblemRegister)
	for _, p := range s.pods {
		p.notifier.Keys = released.Keys()
	}
	down := problem.Problem{Code: problem.ServerDown, Subject: "firm.test 127.0.0.1:39183", Severity: problem.Waiting, What: "mx is down"}
	s.pass(time.Hour, down).want()
	s.pass(time.Hour).want("Resolved: mx is down")
}

func TestReleasedPodPassesOnWhatItHasTold(t *testing.T) {
	s := newSite(t).pass(2 * time.Minute)
	s.pods[0].notifier.Answer(t.Context(), []byte(released.Fifth.Read(t, "calls/57-call")))
	s.pass(time.Hour, clamd).want()
	s.pass(time.Hour).want("Resolved: clamd is down")
}
