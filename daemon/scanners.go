package daemon

import (
	"cmp"
	"context"
	"slices"
	"sync/atomic"
	"time"

	"sluice/config"
	"sluice/console/backend"
	"sluice/daemon/site"
	"sluice/filter"
	"sluice/filter/antivirus"
	"sluice/policy"
	"sluice/policy/problem"
	"sluice/stream"
)

// engineWait is how long an antivirus engine may take for its status: 1 s, since another pod may wait for it.
const engineWait = time.Second

// A scanWatch knows whether scanners fail, and what that does to mail.
type scanWatch struct {
	site *site.Site
	// areSound is true from a check that all engines pass until a scan fails. Meanwhile the timer does not ask them.
	areSound atomic.Bool
}

func watchScanners(here *site.Site) (*scanWatch, service) {
	w := &scanWatch{site: here}
	return w, service{apply: func(*site.State) { w.areSound.Store(false) }, report: w.reportEngines}
}

// note learns from the end of a transaction.
func (w *scanWatch) note(r *stream.Record) {
	if slices.ContainsFunc(r.Engines, func(v filter.EngineVote) bool { return v.Result == antivirus.Failed.String() }) {
		w.areSound.Store(false)
	}
}

// reportEngines adds the antivirus engines, and what is wrong with them, to a pod's report.
func (w *scanWatch) reportEngines(ctx context.Context, r *report) {
	state := w.site.State()
	if state.Chains.Engines == nil || w.areSound.Load() && r.isTimed {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, r.waitFor(engineWait))
	defer cancel()
	results, works := state.Chains.Engines.Check(ctx), map[string]bool{}
	for _, e := range results {
		works[e.Engine] = works[e.Engine] || e.Works
	}
	w.areSound.Store(!slices.ContainsFunc(results, func(e antivirus.CheckResult) bool { return !e.Works }))
	top, _ := state.Setup.Policy.Own(policy.Everybody)
	for _, e := range results {
		peer := backend.Peer{Name: e.Engine, Detail: e.Address, State: cmp.Or(e.Found, "Answers"), OK: e.Works}
		if !e.Works {
			remedy := " Start it again."
			peer.State = "No answer"
			if e.Found != "" {
				peer.State, remedy = "Cannot scan", " Correct that. For clamd, see docs/scanners.md#clamds-temporary-folder."
			}
			severity, effect := judgeEngine(state.Config.Antivirus, top, e.Engine, works)
			r.add(problem.Problem{Code: problem.EngineDown, Subject: e.Engine + " " + e.Address, Severity: severity},
				effect+remedy, "The antivirus engine %s does not work: %s", e.Engine, e.Problem)
		}
		r.Engines = append(r.Engines, peer)
	}
}

// judgeEngine returns what happens to mail, by the top level's settings, while an address of the named engine fails.
func judgeEngine(c config.Antivirus, top *policy.Level, name string, works map[string]bool) (_ problem.Severity, effect string) {
	var onFailure policy.FailurePolicy
	answering, isReplaceable := 0, false
	for _, e := range c.Engines {
		votes := !slices.Contains([]antivirus.Type{antivirus.TypeRspamd, antivirus.TypeSpamd, antivirus.TypeMilter}, antivirus.Type(e.Type))
		if votes && works[e.Name] {
			answering++
		}
		if e.Name == name {
			onFailure, isReplaceable = cmp.Or(e.OnFailure, top.Unscannable, policy.Closed), votes
		}
	}
	switch {
	case works[name] || isReplaceable && answering >= c.Quorum:
		return problem.Warning, "The others scan the mail meanwhile."
	case top.Shadow || onFailure == policy.Open:
		return problem.Critical, "Mail is delivered without its scan."
	case onFailure == policy.Closed:
		return problem.Waiting, "Senders get 451 and try again, so no mail is lost yet."
	}
	return problem.Critical, "Mail is tagged, and delivered without its scan."
}
