package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/goccy/go-yaml"

	"sluice/internal/cluster/pace"
)

// A pod fits its model by a timer, and whenever learned.every changes. A replay keeps that longer than any run, and
// changes it where it wants a fit. So no result depends on the machine's speed, and released versions can be measured too.

// fitEvery is the number of messages after which the pods fit their models, as they do after each report: 50.
const fitEvery = 50

// isFitDue reports whether the pods fit their models before trials[i]. All unseen mail meets the same one.
func isFitDue(trials []*trial, i int) bool {
	if i > 0 && trials[i-1].unseen {
		return false
	}
	return i%fitEvery == 0 || trials[i].unseen || trials[i-1].Reported
}

// makeSettings returns the keys of --settings, with those that the replay needs after so many fits.
func (d *detectRun) makeSettings(fits int, nobodyKnown bool) (string, error) {
	all := map[string]any{}
	maps.Copy(all, d.settings)
	extend := func(name string, defaults map[string]any) map[string]any {
		given, _ := all[name].(map[string]any)
		maps.Copy(defaults, given)
		all[name] = defaults
		return defaults
	}
	learned := extend("learned", map[string]any{"known_after": "0s"}) // years pass in minutes
	learned["every"] = fmt.Sprintf("%dh", 24+fits%2)
	if nobodyKnown {
		learned["known_after"] = knownAfter.String()
	}
	if d.pods == 1 { // several have podSecret
		extend("cluster", map[string]any{"secret": fmt.Sprint(podSecret, d.seed)})
	}
	text, err := yaml.Marshal(all)
	return string(text) + d.modelSettings, err
}

// fitModels has each pod fit its model to all that has happened, and waits for that.
func (d *detectRun) fitModels(ctx context.Context, s *stage, nobodyKnown bool) error {
	s.fits++
	settings, err := d.makeSettings(s.fits, nobodyKnown)
	if err != nil {
		return err
	}
	if len(s.pods) > 1 && !pace.Sleep(ctx, d.pause) {
		return ctx.Err()
	}
	for _, p := range s.pods {
		p.config.Extra = settings
		// The first wait is for reports, which a pod enters after it has answered.
		if err := cmp.Or(p.awaitSleep(ctx), p.reload(ctx, d.env), p.awaitSleep(ctx)); err != nil {
			return fmt.Errorf("fit: %w", err)
		}
	}
	return nil
}

// reload puts the pod's config into force.
func (d *pod) reload(ctx context.Context, e *env) error {
	if _, err := d.writeConfig(e); err != nil {
		return err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+d.admin+"/-/reload", nil)
	if err != nil {
		return err
	}
	response, err := (&http.Client{Timeout: replyWait}).Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	answer, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("reload: %s: %s", response.Status, answer)
	}
	return err
}

// idleLooks is how often in a row all threads must be seen asleep: 8. Work can pass between two while they are read.
const idleLooks = 8

// awaitSleep waits until the process has nothing to compute. A thread that waits for a processor is not asleep.
func (p *process) awaitSleep(ctx context.Context) error {
	for looks := 0; looks < idleLooks; looks++ {
		threads, err := readStats(fmt.Sprintf("/proc/%d/task/*/stat", p.pid()))
		if err != nil {
			return err
		}
		pause := time.Millisecond
		if slices.ContainsFunc(threads, func(t procStat) bool { return t.busy }) {
			looks, pause = -1, 10*time.Millisecond
		}
		if !pace.Sleep(ctx, pause) {
			return ctx.Err()
		}
	}
	return nil
}
