package mail

import (
	"cmp"
	"maps"
	"math"
	"net/url"
	"slices"
	"strconv"
	"time"

	"sluice/console/backend"
	"sluice/console/internal/reports"
	"sluice/console/internal/web"
	"sluice/policy/catalog"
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
	// CallsADay is the largest number of a day's closest calls, 30, and callReach their distance from a threshold: see rankCall.
	CallsADay = 30
	callReach = 2
	// reviewPages bounds each search for calls: 60 pages of web.MaxRows. The tab's number on other pages gets tabPages.
	reviewPages = 60
	tabPages    = 2
	// callsTime is when no further page is begun: after 20 s, which only slow stores take.
	callsTime = 20 * time.Second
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
	q.AllowTime(reviewTime)
	if t.Mail, err = c.search(q, url.Values{"limit": {"1"}, "until": t.fields["until"]}); err != nil { // for the numbers of the other tabs
		return err
	}
	t.ToReview = c.findUnjudged(q, t.Mail.base.Until, judged, true)
	t.Rows = t.ToReview.rows
	return nil
}

// findUnjudged returns what is to review of the mail before until, and what was judged since a time. Both may be zero.
// Unless deep is set, it stops early at a busy site, and has only the latest days.
func (c *Pages) findUnjudged(q *web.Call, until, judged time.Time, deep bool) *reviewQueue {
	asked, err := c.held.MailInScope(q).List(q.Context(), quarantine.Query{Asked: true, Limit: web.MaxRows})
	r := &reviewQueue{Incomplete: err != nil || asked.Incomplete || asked.Next != "" || c.backend.ReportDesk().CheckRead(q.Context()) != nil}
	isAsked := map[string]bool{}
	for _, h := range asked.Held {
		row := c.rowOfHeld(h)
		r.rows, isAsked[reviewKeyOf(row.outcome)] = append(r.rows, row), true
	}
	for _, o := range c.findDailyCalls(q, r, until, deep) {
		isReleased := o.Hold != "" && o.Ending() == tracking.Delivered
		if !isAsked[reviewKeyOf(o)] && !isReleased {
			r.rows = append(r.rows, &tableRow{Message: MessageOf(o), Key: o.ID})
		}
	}
	r.rows = slices.DeleteFunc(r.rows, func(row *tableRow) bool {
		c.addJudgement(q.Who, row)
		if row.MayJudge && row.Judged == nil {
			r.Count++
			return false
		}
		return !row.MayJudge || judged.IsZero() || row.Judged.Time.Before(judged)
	})
	return r
}

// findDailyCalls returns the closest calls of today and the closeDays before, and notes in r what it has missed.
func (c *Pages) findDailyCalls(q *web.Call, r *reviewQueue, until time.Time, deep bool) []*tracking.Outcome {
	now := c.rights.NowFor(q.Who)
	startOf := func(t time.Time, days int) time.Time {
		year, month, day := t.In(now.Location()).Date()
		return time.Date(year, month, day+days, 0, 0, 0, 0, now.Location())
	}
	pages, depth := tabPages, TableDepth
	if deep {
		pages, depth = reviewPages, 0
	}
	began, thresholds := c.setup.Now(), c.listReviewThresholds(q)
	var near []tracking.Outcome
	search := func(query tracking.Query, wanted func(*tracking.Outcome) bool) {
		query.Owners, query.Since, query.Until = c.rights.OwnersIn(q.Who, q.Scope), startOf(now, -closeDays), until
		query.Judged, query.Limit, query.Depth = true, web.MaxRows, depth
		for page := 1; ; page++ {
			found, err := c.Mail.Search(q.Context(), query)
			r.Incomplete = r.Incomplete || err != nil || slices.ContainsFunc(found.Pods, func(p tracking.Pod) bool { return !p.OK })
			near = append(near, slices.DeleteFunc(found.Mail, func(o tracking.Outcome) bool { return !wanted(&o) })...)
			query.Next = found.Next
			if query.Next == "" || err != nil {
				return
			}
			if page == pages || found.Unfinished && !deep || c.setup.Now().Sub(began) > callsTime {
				if found.Since.After(r.Since) {
					r.Since = found.Since
				}
				return
			}
		}
	}
	if n := len(thresholds); n > 0 {
		search(tracking.Query{MinScore: new(lowestCall(thresholds[0])), MaxScore: new(thresholds[n-1] + callReach)},
			func(o *tracking.Outcome) bool { return rankCall(o.Score, thresholds) != noCall })
	}
	for i := 0; c.backend.HasModel() && i < len(catalog.AdverseAnswers); i++ {
		// Depth only bounds a search by score. A subject may have the word too.
		search(tracking.Query{Words: catalog.AdverseAnswers[i : i+1], MaxScore: new(math.MaxFloat64)}, backend.IsModelsCall)
	}
	if !deep && !r.Since.IsZero() { // a part of a day has calls that the review does not have
		near = slices.DeleteFunc(near, func(o tracking.Outcome) bool { return o.Time.Before(startOf(r.Since, 1)) })
	}
	return chooseDailyCalls(near, thresholds, now.Location())
}

// listReviewThresholds returns the thresholds that have calls, the lowest first. That for rejection is left out if there
// is a lower one: mail near it is nearly all spam.
func (c *Pages) listReviewThresholds(q *web.Call) (all []float64) {
	for i, t := range c.listThresholds(q) {
		if i == 0 || t.name != "reject" {
			all = append(all, t.score)
		}
	}
	return all
}

// A callRank says what a wrong verdict would mean for a message. The lowest is asked about first.
type callRank int

const (
	misplaced callRank = iota // spam is in the inbox, or good mail is not
	misfiled                  // it is stopped either way, in Junk or in the quarantine
	noCall
)

// lowestCall returns the lowest score of a call. Spam that has passed lies further below the lowest threshold than
// good mail lies above it.
func lowestCall(threshold float64) float64 { return min(threshold-callReach, threshold/2) }

// rankCall returns the rank of a score. thresholds has the lowest first.
func rankCall(score float64, thresholds []float64) callRank {
	switch {
	case len(thresholds) > 0 && score >= lowestCall(thresholds[0]) && score <= thresholds[0]+callReach:
		return misplaced
	case slices.ContainsFunc(thresholds, func(t float64) bool { return math.Abs(score-t) <= callReach }):
		return misfiled
	}
	return noCall
}

// chooseDailyCalls returns those messages of each day that have the lowest ranks and are nearest to the lowest
// threshold, and the day's first that a language model has decided about. They come by rank, and then the newest first.
func chooseDailyCalls(mail []tracking.Outcome, thresholds []float64, zone *time.Location) []*tracking.Outcome {
	newest := func(a, b *tracking.Outcome) int { return cmp.Or(b.Time.Compare(a.Time), cmp.Compare(b.ID, a.ID)) }
	// A message that is held at its sender counts on the day of its first attempt, and is shown by its last.
	first, last, distance := map[string]*tracking.Outcome{}, map[string]*tracking.Outcome{}, map[*tracking.Outcome]float64{}
	rank := map[*tracking.Outcome]callRank{}
	for i := range mail {
		o, key := &mail[i], reviewKeyOf(&mail[i])
		if last[key] == nil || newest(o, last[key]) < 0 {
			last[key] = o
		}
		if isModels := backend.IsModelsCall(o); (isScoredCall(o) || isModels && reports.HasContent(o)) && (first[key] == nil || newest(o, first[key]) > 0) {
			first[key] = o
			if !isModels {
				rank[o], distance[o] = rankCall(o.Score, thresholds), math.Round(math.Abs(o.Score-thresholds[0])*1000)
			}
		}
	}
	var chosen []*tracking.Outcome
	takenByScore, takenByModel := map[int]int{}, map[int]int{}
	// Of equally close calls the earlier counts, so that new mail brings no more of them.
	closest := func(a, b *tracking.Outcome) int {
		return cmp.Or(cmp.Compare(rank[a], rank[b]), cmp.Compare(distance[a], distance[b]), newest(b, a))
	}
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
	slices.SortFunc(chosen, func(a, b *tracking.Outcome) int {
		return cmp.Or(cmp.Compare(rank[first[reviewKeyOf(a)]], rank[first[reviewKeyOf(b)]]), newest(a, b))
	})
	return chosen
}
