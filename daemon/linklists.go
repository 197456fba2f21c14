package daemon

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/VictoriaMetrics/metrics"

	"sluice/daemon/site"
	"sluice/filter/linklist"
	"sluice/internal/pace"
	"sluice/policy/problem"
)

// linkListWait is how long a start or a reload waits for new link lists: 2 s. Slower ones count when they are read.
const linkListWait = 2 * time.Second

func openLinkLists(log *slog.Logger) (*linklist.Set, service) {
	lists := &linklist.Set{Log: log}
	return lists, service{
		apply: func(next *site.State) {
			ctx, cancel := context.WithTimeout(context.Background(), pace.Limit(linkListWait))
			defer cancel()
			lists.Follow(ctx, next.Config.LinkListSettings)
		},
		stop:     lists.Stop,
		problems: func() []problem.Problem { return linkListProblems(lists) },
		gauges:   func(w io.Writer) { writeLinkListGauges(w, lists) },
		memory: func(c site.Config) (octets int64) {
			for _, s := range c.LinkListSettings {
				octets += int64(s.MostEntries) * linklist.EntryMemory
			}
			return octets
		},
	}
}

func linkListProblems(lists *linklist.Set) (all []problem.Problem) {
	for _, s := range lists.Statuses() {
		if s.Stale {
			all = append(all, problem.Problem{
				Code: problem.LinkListStale, Subject: s.List,
				What: fmt.Sprintf("The link list %s has not changed since %s", s.List, s.Changed.Format(linklist.TimeLayout)), Remedy: linklist.StaleRemedy,
			})
		}
		if s.Cause == "" {
			continue
		}
		meanwhile := "Mail is filtered without it."
		if s.Entries > 0 {
			meanwhile = fmt.Sprintf("The version of %s, with %d entries, is still in use.", s.Confirmed.UTC().Format(linklist.TimeLayout), s.Entries)
		}
		all = append(all, problem.Problem{
			Code: problem.LinkListFailing, Subject: s.List,
			What: fmt.Sprintf("The link list %s could not be updated: %s", s.List, s.Problem), Remedy: s.Remedy + " " + meanwhile,
		})
	}
	return all
}

func writeLinkListGauges(w io.Writer, lists *linklist.Set) {
	for _, s := range lists.Statuses() {
		age, unchanged := math.Inf(1), math.Inf(1)
		if !s.Confirmed.IsZero() {
			age, unchanged = time.Since(s.Confirmed).Seconds(), time.Since(s.Changed).Seconds()
		}
		metrics.WriteGaugeFloat64(w, fmt.Sprintf("sluice_link_list_unchanged_seconds{list=%q}", s.List), unchanged)
		writeFlag(w, fmt.Sprintf("sluice_link_list_stale{list=%q}", s.List), s.Stale)
		metrics.WriteGaugeFloat64(w, fmt.Sprintf("sluice_link_list_age_seconds{list=%q}", s.List), age)
		metrics.WriteGaugeUint64(w, fmt.Sprintf("sluice_link_list_entries{list=%q}", s.List), uint64(s.Entries))
		for _, cause := range slices.Sorted(maps.Keys(linklist.Remedies)) {
			writeFlag(w, fmt.Sprintf("sluice_link_list_failing{list=%q,cause=%q}", s.List, cause), cause == s.Cause)
		}
	}
}
