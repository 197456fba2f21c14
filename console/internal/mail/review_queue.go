package mail

import (
	"cmp"
	"maps"
	"math"
	"net/url"
	"slices"
	"strconv"
	"time"

	"sluice/console/internal/reports"
	"sluice/console/internal/web"
	"sluice/internal/filter/catalog"
	"sluice/internal/ui/backend"
	"sluice/quarantine"
	"sluice/tracking"
)

// A reviewQueue is the tab "To review": users' requests, and the closest calls of each day. Judged calls keep their
// places, so that no others move up and the review ends.
type reviewQueue struct {
	Count int // of the rows that nobody has judged
	// Since is how far back the search for closest calls got, if that was not far enough.
	Since time.Time
	// Incomplete means that a pod or a store did not answer.
	Incomplete bool

	rows []*tableRow
}

const (
	// CallsADay is the largest number of a day's closest calls, 30, and callReach their largest distance from a threshold.
	CallsADay = 30
	callReach = 2
	// modelCallsADay is how many messages a day come on top for a language model's answer, which has no points: 10.
	modelCallsADay = 10
	// judgedField has a time in milliseconds. Rows that were judged since then stay, so that the others keep their places.
	judgedField = "judged"
)

// IsUnsure reports whether there may be more to review.
func (r *reviewQueue) IsUnsure() bool { return r.Incomplete || !r.Since.IsZero() }

// findReviewRows lists what is to review.
func (c *Pages) findReviewRows(q *web.Call, t *table) error {
	var judged time.Time
	if ms, err := strconv.ParseInt(t.Field(judgedField), 10, 64); err == nil {
		judged = time.UnixMilli(ms)
	} else {
		t.fields.Set(judgedField, strconv.FormatInt(c.setup.Now().UnixMilli(), 10))
	}
	var err error
	if t.Mail, err = c.search(q, url.Values{"limit": {"1"}, "until": t.fields["until"]}); err != nil { // for the numbers of the other tabs
		return err
	}
	t.ToReview = c.findUnjudged(q, t.Mail.base.Until, judged)
	t.Rows = t.ToReview.rows
	return nil
}

// findUnjudged returns what is to review of the mail before until, and what was judged since a time. Both may be zero.
func (c *Pages) findUnjudged(q *web.Call, until, judged time.Time) *reviewQueue {
	asked, err := c.held.MailFor(q.Who).List(q.Context(), quarantine.Query{Asked: true, Limit: web.MaxRows})
	r := &reviewQueue{Incomplete: err != nil || asked.Incomplete || asked.Next != "" || c.site.ReportDesk().CheckRead(q.Context()) != nil}
	isAsked := map[string]bool{}
	for _, h := range asked.Held {
		row := c.rowOfHeld(h)
		r.rows, isAsked[reviewKeyOf(row.outcome)] = append(r.rows, row), true
	}
	for _, o := range c.findDailyCalls(q, r, until) {
		isReleased := o.Hold != "" && o.Ending() == tracking.Delivered
		if !isAsked[reviewKeyOf(o)] && !isReleased {
			r.rows = append(r.rows, &tableRow{Message: MessageOf(o), Key: o.ID})
		}
	}
	r.rows = slices.DeleteFunc(r.rows, func(row *tableRow) bool {
		if c.addJudgement(q.Who, row); row.MayJudge && row.Judged == nil {
			r.Count++
			return false
		}
		return !row.MayJudge || judged.IsZero() || row.Judged.Time.Before(judged)
	})
	return r
}

// findDailyCalls returns the closest calls of today and the closeDays before, and notes in r what it has missed. Mail near
// the threshold for rejection is left out if there is a lower one: it is nearly all spam.
func (c *Pages) findDailyCalls(q *web.Call, r *reviewQueue, until time.Time) []*tracking.Outcome {
	now := c.rights.NowFor(q.Who)
	since := time.Date(now.Year(), now.Month(), now.Day()-closeDays, 0, 0, 0, 0, now.Location())
	var thresholds []float64
	var near []tracking.Outcome
	search := func(query tracking.Query) []tracking.Outcome {
		query.Owners, query.Since, query.Until, query.Limit, query.Depth = c.rights.OwnersOf(q.Who), since, until, web.MaxRows, TableDepth
		found, err := c.Mail.Search(q.Context(), query)
		if found.Next != "" && found.Since.After(r.Since) {
			r.Since = found.Since
		}
		r.Incomplete = r.Incomplete || err != nil || slices.ContainsFunc(found.Pods, func(p tracking.Pod) bool { return !p.OK })
		return found.Mail
	}
	for i, t := range c.listThresholds(q) {
		if i > 0 && t.name == "reject" {
			continue
		}
		thresholds = append(thresholds, t.score)
		near = append(near, search(tracking.Query{MinScore: new(t.score - callReach), MaxScore: new(t.score + callReach)})...)
	}
	for i := 0; c.site.HasModel() && i < len(catalog.AdverseAnswers); i++ {
		// Depth only bounds a search by score. A subject may have the word too.
		found := search(tracking.Query{Words: catalog.AdverseAnswers[i : i+1], MaxScore: new(math.MaxFloat64)})
		near = append(near, slices.DeleteFunc(found, func(o tracking.Outcome) bool { return !backend.IsModelsCall(&o) })...)
	}
	return chooseDailyCalls(near, thresholds, now.Location())
}

// chooseDailyCalls returns those messages of each day that are nearest to any threshold, and the day's first that a
// language model has decided about. The newest come first.
func chooseDailyCalls(mail []tracking.Outcome, thresholds []float64, zone *time.Location) []*tracking.Outcome {
	newest := func(a, b *tracking.Outcome) int { return cmp.Or(b.Time.Compare(a.Time), cmp.Compare(b.ID, a.ID)) }
	// A message that is held at its sender counts on the day of its first attempt, and is shown by its last.
	first, last, distance := map[string]*tracking.Outcome{}, map[string]*tracking.Outcome{}, map[*tracking.Outcome]float64{}
	for i := range mail {
		o, key := &mail[i], reviewKeyOf(&mail[i])
		if last[key] == nil || newest(o, last[key]) < 0 {
			last[key] = o
		}
		if isModels := backend.IsModelsCall(o); (isScoredCall(o) || isModels && reports.HasContent(o)) && (first[key] == nil || newest(o, first[key]) > 0) {
			if first[key], distance[o] = o, math.Inf(1); isModels {
				distance[o] = 0
			}
			for _, t := range thresholds {
				distance[o] = min(distance[o], math.Round(math.Abs(o.Score-t)*1000))
			}
		}
	}
	var chosen []*tracking.Outcome
	takenByScore, takenByModel := map[int]int{}, map[int]int{}
	// Of equally close calls the earlier counts, so that new mail brings no more of them.
	closest := func(a, b *tracking.Outcome) int { return cmp.Or(cmp.Compare(distance[a], distance[b]), newest(b, a)) }
	for _, o := range slices.SortedFunc(maps.Values(first), closest) {
		taken, most := takenByScore, CallsADay
		if backend.IsModelsCall(o) {
			taken, most = takenByModel, modelCallsADay
		}
		if day := o.Time.In(zone).YearDay(); taken[day] < most {
			taken[day]++
			chosen = append(chosen, last[reviewKeyOf(o)])
		}
	}
	slices.SortFunc(chosen, newest)
	return chosen
}
