package daemon

import (
	"testing"
	"time"

	"sluice/console"
	"sluice/internal/cluster/pace"
	"sluice/internal/problem"
)

func TestRolloutIsNoProblem(t *testing.T) {
	now := time.Now()
	earlier := now.Add(-pace.Rollout)
	for _, c := range []struct {
		report
		code problem.Code
		what string
		left int
	}{
		{report{Began: earlier}, problem.PodNotReady, "Sluice is not ready: stopping", 0},
		{report{Began: earlier}, problem.PodNotReady, "Sluice is not ready: handed over", 0},
		{report{Began: now}, problem.PodNotReady, "Sluice is not ready: starting: no store", 0},
		{report{Began: earlier}, problem.PodNotReady, "Sluice is not ready: starting: no store", 1},
		{report{}, problem.PodMissing, "the count of 0.8.0", 0},
		{report{KnowsRollouts: true}, problem.PodMissing, "today's count", 1},
		{report{Began: now}, problem.StoreFailing, "a store", 1},
	} {
		c.say(c.code, "", "", "%s", c.what)
		if c.dropRolloutProblems(now); len(c.Problems) != c.left {
			t.Errorf("%s: %v is left", c.what, c.Problems)
		}
	}
	pods := []console.Pod{{Since: earlier}, {Since: now}}
	if !isRollingOut(pods, now) || isRollingOut(pods, now.Add(pace.Rollout)) || isRollingOut(pods[1:], now) {
		t.Error("only a new pod beside an old one is a rollout")
	}
}
