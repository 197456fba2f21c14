package daemon

import (
	"slices"
	"strings"
	"time"

	"sluice/console"
	"sluice/internal/cluster/pace"
	"sluice/internal/problem"
)

// notReadyText begins the text of the problem PodNotReady in all releases. The argument of notReady follows it.
const notReadyText = "Sluice is not ready: "

// dropRolloutProblems removes from another pod's report what every orderly start and stop causes.
func (r *report) dropRolloutProblems(now time.Time) {
	r.Problems = slices.DeleteFunc(r.Problems, func(p problem.Problem) bool {
		if why, is := strings.CutPrefix(p.What, notReadyText); is {
			return !strings.HasPrefix(why, "starting") || now.Sub(r.Began) < pace.Rollout
		}
		return p.Code == problem.PodMissing && !r.KnowsRollouts
	})
}

// isRollingOut reports whether a pod has just started beside older ones.
func isRollingOut(pods []console.Pod, now time.Time) bool {
	isNew := func(p console.Pod) bool { return now.Sub(p.Since) < pace.Rollout }
	return slices.ContainsFunc(pods, isNew) && slices.ContainsFunc(pods, func(p console.Pod) bool { return !isNew(p) })
}
