package daemon

import (
	"context"
	"time"

	"sluice/policy/problem"
	"sluice/tracking/stats"
	"sluice/tracking/stats/summary"
)

// States are the values of SiteStatus.State, by the exit code of "sluice status".
var States = []string{"ok", "warning", "critical"}

// A SiteStatus is what "sluice status" prints.
type SiteStatus struct {
	State      string            `json:"state"`
	Headline   string            `json:"headline"`
	Problems   []problem.Problem `json:"problems"`
	LastHour   *problem.Hour     `json:"last_hour_mail,omitempty"`
	Today      map[string]int64  `json:"today,omitempty"` // days of UTC
	Yesterday  map[string]int64  `json:"yesterday,omitempty"`
	Incomplete bool              `json:"incomplete,omitempty"` // the counts may be too low
}

// countWait is how long "sluice status" waits for counts: 5 s, as monitors commonly give a plugin 10.
const countWait = 5 * time.Second

func (s *statusPage) summarise(ctx context.Context) SiteStatus {
	now, gathered := time.Now().In(s.site.Zone("")), s.gather(ctx, nil)
	all, hour := gathered.Problems, gathered.Mail
	out := SiteStatus{State: States[0], Headline: problem.HeadlineOfSite(all, hour, s.site.HasDelivered(), now), Problems: all, LastHour: &hour}
	if len(all) > 0 {
		out.State = States[min(max(all[0].Severity.Rank()-problem.Advice.Rank(), 0), len(States)-1)]
	}
	ctx, cancel := context.WithTimeout(ctx, countWait)
	defer cancel()
	yesterday, today := stats.DayOf(now.Add(-24*time.Hour)), stats.DayOf(now)
	found := s.site.Counter().Read(ctx, []string{yesterday, today}, stats.Selection{Tenant: stats.All})
	count := func(day string) map[string]int64 {
		counts := map[string]int64{}
		for _, c := range summary.ListCounts(stats.All, found.Tables[day]) {
			counts[c.Key] = c.N
		}
		return counts
	}
	out.Today, out.Yesterday, out.Incomplete = count(today), count(yesterday), found.Lost || len(found.Silent) > 0
	return out
}
