package console

import "sluice/internal/stats"

// modelCounts say what a language model has done.
type modelCounts struct {
	Requests int64 `json:"requests"`
	Tags     int64 `json:"tags"`
	WouldTag int64 `json:"would_tag"`
	NotSpam  int64 `json:"not_spam"`
}

// countModel returns nil if a subject has no such counts, and none of its mail can go to a model.
func (c *overviewPages) countModel(s *subject, n *stats.Counts) *modelCounts {
	// An undo may be of a report before the period.
	m := &modelCounts{n[stats.ModelRequests], n[stats.ModelTags], n[stats.ModelWouldTag], max(0, n[stats.ModelHam]-n[stats.ModelHamUndone])}
	if *m != (modelCounts{}) || s.Tenant == nil && c.site.HasModel() {
		return m
	}
	if use := c.site.FindModelUse(s.row()); use != nil && (use.On || len(use.OnFor) > 0) {
		return m
	}
	return nil
}
