package daemon

import (
	"testing"
	"time"

	"sluice/internal/pace"
	"sluice/policy/problem"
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
		{report{}, problem.PodMissing, "today's count", 1},
		{report{Began: now}, problem.StoreFailing, "a store", 1},
	} {
		c.say(c.code, "", "", "%s", c.what)
		if c.dropRolloutProblems(now); len(c.Problems) != c.left {
			t.Errorf("%s: %v is left", c.what, c.Problems)
		}
	}
	for since, left := range map[time.Time]int{now: 0, earlier: 1} {
		r := report{Began: earlier, Problems: []problem.Problem{{What: notReadyText + "stopping", Since: since}}}
		if r.dropRolloutProblems(now); len(r.Problems) != left {
			t.Errorf("stopping for %v: %v is left", now.Sub(since), r.Problems)
		}
	}
}

func TestOnlyARolloutExplainsAnotherConfig(t *testing.T) {
	now := time.Now()
	started := func(seconds time.Duration, isSame bool) *report {
		began := now.Add(-seconds * time.Second)
		return &report{Began: began, Ready: &readiness{began.Add(2 * time.Second), isSame}}
	}
	for name, c := range map[string]struct {
		pods []*report
		want bool
	}{
		"beside an old pod":  {[]*report{started(900, true), started(5, false)}, true},
		"beside a young pod": {[]*report{started(20, true), started(5, false)}, true},
		"still starting":     {[]*report{started(20, true), {Began: now}}, true},
		"stalled":            {[]*report{started(900, true), started(120, false)}, false},
		"started together":   {[]*report{started(6, false), started(5, false)}, false},
		"reloaded":           {[]*report{started(900, true), started(5, true)}, false},
		"without a report":   {[]*report{{}, started(5, false)}, false},
	} {
		if isRollingOut(c.pods, now) != c.want {
			t.Errorf("%s: want %v", name, c.want)
		}
	}
}
