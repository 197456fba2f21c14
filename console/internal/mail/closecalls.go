package mail

import (
	"cmp"
	"context"
	"maps"
	"math"
	"net/url"
	"slices"

	"sluice/console/internal/reports"
	"sluice/console/internal/web"
	"sluice/internal/language"
	"sluice/policy"
	"sluice/tracking"
	"sluice/tracking/mailquery"
)

// Wrong verdicts are mostly near a threshold. The closest calls are the messages whose scores are nearest to one, on both sides.

const (
	// closeCalls is how many messages each side has, unless the request has a limit: 25.
	closeCalls = 25
	// closeDays is how far the list goes back, unless the request says so: 7 days.
	closeDays = 7
	// A side reaches closeRange from the threshold, 4 points. If that is more mail than one search returns, a quarter of
	// the range is searched as well, and so on, closeTries times at most.
	closeRange = 4
	closeTries = 5
)

// A threshold is one of those in force, with its word in the field near.
type threshold struct {
	name  string
	score float64
}

// listThresholds returns the thresholds for the mail of whoever asks, the lowest first.
func (c *Pages) listThresholds(q *web.Call) (all []threshold) {
	owner := web.ReaderOf(q, nil)
	if q.Who.All {
		owner = policy.Everybody
	} else if tenant, ours := c.setup.TenantOf(owner); ours && q.Who.Highest() >= web.Helpdesk {
		owner = policy.TenantOwner + tenant // and not those of the own mailbox
	}
	t := c.setup.InForce(cmp.Or(q.Scope, owner)).Thresholds
	for name, score := range map[string]*float64{"tag": t.Tag, "quarantine": t.Quarantine, "reject": t.Reject} {
		if score != nil && *score > 0 {
			all = append(all, threshold{name, *score})
		}
	}
	slices.SortFunc(all, func(a, b threshold) int { return cmp.Or(cmp.Compare(a.score, b.score), cmp.Compare(a.name, b.name)) })
	return all
}

// readThreshold returns the score that a value of the field near means.
func (c *Pages) readThreshold(q *web.Call, near string) (float64, error) {
	for _, t := range c.listThresholds(q) {
		if near == t.name || near == "first" {
			return t.score, nil
		}
	}
	if score, ok := mailquery.ReadScore(near); ok {
		return score, nil
	}
	return 0, web.BadInput("near", "Write a number, or a threshold that is set: tag, quarantine, reject, or first for the lowest.")
}

// findCloseCalls returns the page with the closest calls among the mail that s finds.
func (c *Pages) findCloseCalls(q *web.Call, s *search, fields url.Values) (*MailPage, error) {
	at, err := c.readThreshold(q, fields.Get("near"))
	if err != nil {
		return nil, err
	}
	now, each := c.rights.NowFor(q.Who), cmp.Or(s.base.Limit, closeCalls)
	s.base.Next, s.base.Count, s.base.Limit, s.base.MinScore, s.base.MaxScore = "", false, web.MaxRows, nil, nil
	read := s.choose(q.Context())
	if s.base.Since.IsZero() && len(read.periods) == 0 {
		s.base.Since = cmp.Or(s.base.Until, now).AddDate(0, 0, -closeDays)
	}
	page := &MailPage{
		Mail: []Message{}, Pods: read.pods, Threshold: &at, Query: fields, reading: read, base: s.base,
		Read: read.describe(language.English, s.base, now.Location()),
	}
	for _, side := range [...]float64{-1, 1} {
		found, err := s.findSide(q.Context(), page, side)
		if err != nil {
			return nil, err
		}
		found = found[:min(len(found), each)]
		if side < 0 {
			slices.Reverse(found)
		}
		for _, o := range found {
			page.Mail = append(page.Mail, MessageOf(o))
		}
	}
	return page, nil
}

// findSide returns the messages below the page's threshold if side is -1, and from it on if that is 1, the closest first.
// It notes in the page which pods have answered, and how far back.
func (s *search) findSide(ctx context.Context, page *MailPage, side float64) ([]*tracking.Outcome, error) {
	at, byMessage := *page.Threshold, map[string]*tracking.Outcome{}
	for try, reach := 0, float64(closeRange); try < closeTries; try, reach = try+1, reach/4 {
		query := s.base
		query.MinScore, query.MaxScore = new(min(at, at+side*reach)), new(max(at, at+side*reach))
		found, err := s.run(ctx, page.reading, query)
		if err != nil {
			return nil, err
		}
		for i := range found.Mail {
			// The attempts of a held message are one call.
			if o := &found.Mail[i]; isScoredCall(o) && (o.Score < at) == (side < 0) && byMessage[cmp.Or(o.Hold, o.ID)] == nil {
				byMessage[cmp.Or(o.Hold, o.ID)] = o
			}
		}
		for _, p := range found.Pods {
			if !slices.ContainsFunc(page.Pods, func(known tracking.Pod) bool { return known.Name == p.Name && (p.OK || !known.OK) }) {
				page.Pods = append(page.Pods, p)
			}
		}
		if found.Next == "" || found.Unfinished || try == closeTries-1 {
			page.Unfinished = page.Unfinished || found.Next != ""
			if found.Since.After(page.Since) {
				page.Since = found.Since
			}
			break
		}
	}
	return slices.SortedFunc(maps.Values(byMessage), func(a, b *tracking.Outcome) int {
		return cmp.Or(cmp.Compare(math.Abs(a.Score-at), math.Abs(b.Score-at)), b.Time.Compare(a.Time), cmp.Compare(a.ID, b.ID))
	}), nil
}

// isScoredCall reports whether an incoming message was judged for good, and by its score for some recipient.
func isScoredCall(o *tracking.Outcome) bool {
	return reports.HasContent(o) && slices.ContainsFunc(o.To, func(to tracking.Recipient) bool {
		return to.Code/100 == 2 && !to.Weight.Exempt && (to.Weight.Least == policy.Deliver || to.Weight.Action.Over(to.Weight.Least))
	})
}

// CloseCalls returns a link to the closest calls at each threshold.
func (v *view) CloseCalls(in *table) (all []web.NavItem) {
	for _, t := range v.pages.listThresholds(v.Call) {
		path := in.Anew("near", t.name, "verdict", "", "would", "", "shown", "", "min_score", "", "max_score", "", "view", "", judgedField, "")
		all = append(all, web.NavItem{Path: path, Name: v.Points(t.score)})
	}
	return all
}
