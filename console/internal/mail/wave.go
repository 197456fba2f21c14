package mail

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"sluice/console/internal/reports"
	"sluice/console/internal/web"
	"sluice/filter/reports/origin"
	"sluice/internal/language"
	"sluice/tracking"
	"sluice/tracking/retries"
)

// The search in package origin gives the ids of a message's copies, in all tenants. The history has their rows, and
// gives only those that the visitor may see. So nothing on a page may depend on the ids alone.

// Each of these fields makes a search list a wave.
const (
	copiesField   = "copies_of"  // a message or a report: its copies
	relatedField  = "related_to" // likewise, and related mail
	containsField = "contains"   // links and hashes of files: the mail that has any
)

// listWaveFields returns those of them that a search has.
func listWaveFields(fields url.Values) []string {
	return slices.DeleteFunc([]string{copiesField, relatedField, containsField}, func(name string) bool { return !fields.Has(name) })
}

// exceptField has the ids of the copies that a person has unticked, with spaces between them.
const exceptField = "except"

// A wave says how the copies of a message, or the messages with a link or a file, were searched for.
type wave struct {
	Of         string `json:"of"`
	Comparable bool   `json:"comparable"` // false: it has too little text and no file, so it is listed alone
	Stored     bool   `json:"stored"`     // false: only the pods' memory was searched
	// Since and Until bound what this page and those before it have searched.
	Since time.Time `json:"since"`
	Until time.Time `json:"until"`
	// Target is set for containsField. Comparable then means that some of it can be searched for.
	Target *origin.Target `json:"contains,omitempty"`
	// IsPartial means that there may be more related mail, which no further page has.
	IsPartial bool `json:"partial,omitempty"`

	Source *tableRow `json:"-"` // nil: a report has no message that the history shows
	All    []Message `json:"-"` // the rows of all tabs
	Except []string  `json:"-"`

	origin origin.Origin
	id     string                 // under which the source was judged
	time   time.Time              // when its session began, or else that of the report
	copies map[string]origin.Copy // by id
	field  string                 // that has asked for it
	chosen []string               // the ids that the person has just ticked
	silent []string               // pods and stores
}

// IsOfCopies reports whether a wave has only a message's copies.
func (w *wave) IsOfCopies() bool { return w.field == copiesField }

var (
	errStaffSearch  = &web.Failure{Status: http.StatusForbidden, Text: "Only administrators and the helpdesk can use this search."}
	errNoSource     = &web.Failure{Status: http.StatusNotFound, Text: "No message has this number. It may be older than the history.", Field: copiesField}
	errNoCopies     = &web.Failure{Status: http.StatusConflict, Text: "Only an incoming message that has arrived whole has copies to find."}
	errNoSketch     = &web.Failure{Status: http.StatusGone, Text: "The fingerprint of this message is no longer kept. Search for its sender or subject instead."}
	errSketchSilent = &web.Failure{Status: http.StatusServiceUnavailable, Text: "The fingerprint of this message cannot be read right now."}
)

// mayHaveCopies reports whether an outcome is that of a message whose sketch was made.
func mayHaveCopies(o *tracking.Outcome) bool {
	return reports.HasContent(o) || !o.IsOutgoing() && o.Arrival() != ""
}

// CopiesPath returns the path of the list of a message's copies, or "" if the reader has none.
func (v *view) CopiesPath(s *story) string {
	if !v.Staff() || v.pages.backend.ReportDesk() == nil || s.Outcome.ID == "" || !mayHaveCopies(s.Outcome) {
		return ""
	}
	return "/mail?" + copiesField + "=" + url.QueryEscape(s.Outcome.ID)
}

// findWave is search for a wave. Attempts are folded for programs too, so that all get the same list.
func (c *Pages) findWave(q *web.Call, query tracking.Query, place wavePlace, fields url.Values) (*MailPage, error) {
	named := listWaveFields(fields)
	switch {
	case q.Who.Highest() < web.Helpdesk:
		return nil, errStaffSearch
	case c.backend.ReportDesk() == nil:
		return nil, reports.ErrNoReports
	case fields.Get("q")+fields.Get("near") != "", len(named) > 1:
		return nil, web.BadInput(named[0], "This cannot be combined with q or near, or with another of copies_of, related_to and contains.")
	}
	w, err := c.openWave(q, named[0], fields)
	if err != nil {
		return nil, err
	}
	if err := q.TakeTurn(); err != nil {
		return nil, err
	}
	step, err := c.findIDs(q, w, query, place)
	if err != nil {
		return nil, err
	}
	found, err := c.findRowsOf(q, w, query)
	if err != nil {
		return nil, err
	}
	page := &MailPage{Mail: []Message{}, Copies: w, Pods: []tracking.Pod{}, Since: w.Since, Query: fields, base: query, Verdict: query.Verdict}
	for _, name := range web.Union(w.silent, web.NameSilentPods(found.Pods)) { // that others were asked would tell of ids
		page.Pods = append(page.Pods, tracking.Pod{Name: name})
	}
	switch {
	case found.Next != "":
		page.Next, page.Unfinished = wavePlace{place.from, step.Reach, found.Next}.String(), found.Unfinished
	case step.HasMore:
		page.Next, page.Unfinished = wavePlace{from: step.Reach}.String(), true
	}
	page.Read = page.describe(language.English, c.rights.NowFor(q.Who).Location())
	page.counted = tracking.Result{Shown: map[tracking.Ending]int{}}
	for _, m := range w.All {
		page.counted.Shown[m.Shown()]++
		if isInTab(&m, &query) {
			page.Mail = append(page.Mail, m)
		}
	}
	return page, nil
}

// openWave returns the wave that one of the fields asks for, without its rows.
func (c *Pages) openWave(q *web.Call, field string, fields url.Values) (w *wave, err error) {
	if text := strings.TrimSpace(fields.Get(field)); field == containsField {
		w, err = c.readTarget(text)
	} else {
		w, err = c.findSource(q, text)
	}
	if err != nil {
		return nil, err
	}
	w.field, w.Except = field, strings.Fields(fields.Get(exceptField))
	if !w.IsOfCopies() && q.PostForm.Has("ticked") { // the command for copies finds its own ticks, so only a report adds one
		w.chosen = q.PostForm["id"]
	}
	return w, nil
}

// findIDs takes one step of the search for a wave's messages.
func (c *Pages) findIDs(q *web.Call, w *wave, query tracking.Query, place wavePlace) (step origin.Found, err error) {
	s := origin.Search{Of: w.origin, Time: w.time, From: place.from, To: place.to}
	if w.Target != nil {
		s.Parts = &w.Target.Parts
	}
	step = (origin.Found{Since: w.time, Until: w.time})
	if w.Comparable {
		step = c.backend.ReportDesk().FindCopies(q.Context(), s)
	}
	w.takeStep(step, place.from == 0)
	switch w.field {
	case relatedField: // what is new cannot be told step by step
		w.IsPartial, step.HasMore = step.HasMore, false
		err = c.addRelated(q, w, query.Owners)
	case containsField:
		step.HasMore = step.HasMore && step.Since.After(query.Since)
		err = c.limitToHistory(q, w, query)
	}
	return step, err
}

// findSource returns the wave of the message or report with an id, without its copies.
func (c *Pages) findSource(q *web.Call, id string) (*wave, error) {
	w, desk := &wave{Of: id, id: id}, c.backend.ReportDesk()
	report := desk.Get(id)
	if report != nil && !report.Neutral && desk.IsIn(reports.ScopeOf(q.Who), report) {
		w.id, w.time = report.Message, report.Time
	}
	if w.id != "" || w.time.IsZero() {
		switch o, err := c.rights.FindOutcome(q, w.id); {
		case err == nil && !mayHaveCopies(o):
			return nil, errNoCopies
		case err == nil:
			w.Source, w.id, w.time = &tableRow{Message: MessageOf(o)}, cmp.Or(o.Arrival(), o.ID), o.Time
		case !w.time.IsZero(): // the report has all that is needed
		case errors.Is(err, web.ErrNotFound):
			return nil, errNoSource
		default:
			return nil, err
		}
	}
	if began, ok := origin.TimeOf(w.id); ok {
		w.time = began
	}
	if made := desk.OfMessage(w.id); report == nil && len(made) > 0 { // its sketch can outlast the message's
		id = made[0].ID
	}
	var err error
	switch w.origin, err = desk.FindOrigin(q.Context(), w.id, id); {
	case errors.Is(err, origin.ErrSilent):
		return nil, errSketchSilent
	case err != nil:
		return nil, errNoSketch
	}
	w.Comparable = w.origin.IsComparable()
	return w, nil
}

// takeStep adds what a step has found. The first page lists the source even if the step has missed it.
func (w *wave) takeStep(step origin.Found, isFirst bool) {
	w.Stored, w.Since, w.Until, w.copies = step.IsStored, step.Since, step.Until, map[string]origin.Copy{}
	w.silent = step.Silent
	if isFirst && w.id != "" {
		w.copies[w.id] = origin.Copy{ID: w.id}
	}
	for _, one := range step.Copies {
		w.copies[one.ID] = one
	}
}

// sessionTime is how long after the beginning of its session a copy is looked for in the history: 6 hours.
const sessionTime = 6 * time.Hour

// findRowsOf sets All to one page of the history's rows of a wave, and returns the rest of that result.
func (c *Pages) findRowsOf(q *web.Call, w *wave, asked tracking.Query) (tracking.Result, error) {
	if len(w.copies) == 0 {
		return tracking.Result{}, nil
	}
	query := asked
	query.Verdict, query.Shadow, query.Would, query.Shown = "", false, "", nil // the head of the page is about all tabs
	query.Count, query.Attempts, query.Limit = false, true, cmp.Or(asked.Limit, web.MaxRows)
	query.IDs = slices.Collect(maps.Keys(w.copies))
	var times []time.Time
	for _, id := range query.IDs {
		began, ok := origin.TimeOf(id)
		if !ok {
			began = w.time.Add(-storyReach)
		}
		times = append(times, began)
	}
	isBackdated := w.Source != nil && w.Source.Time.Before(w.time) // as in the demo, whose ids have the true time
	if first := slices.MinFunc(times, time.Time.Compare); first.After(asked.Since) && !isBackdated {
		query.Since = first
	}
	if last := slices.MaxFunc(times, time.Time.Compare).Add(sessionTime); asked.Until.IsZero() || last.Before(asked.Until) {
		query.Until = last
	}
	found, err := c.Mail.Search(q.Context(), query)
	if err != nil {
		return found, err
	}
	released, err := c.findReleases(q, w, query, found.Mail)
	if err != nil {
		return found, err
	}
	list := folding{listed: slices.Concat(released.Mail, found.Mail), mailbox: c.backend.Mailbox}
	slices.SortStableFunc(list.listed, func(a, b tracking.Outcome) int { return b.Time.Compare(a.Time) })
	list.fold()
	w.All = list.listMessages()
	c.addArrivals(q, w.All, list.listed)
	c.tickCopies(w)
	w.addEarlier(&list)
	found.Pods = append(found.Pods, released.Pods...)
	return found, nil
}

// findReleases returns the deliveries of those copies that the vault had taken. They have ids of their own, and no sketch.
func (c *Pages) findReleases(q *web.Call, w *wave, of tracking.Query, copies []tracking.Outcome) (all tracking.Result, _ error) {
	query := tracking.Query{Owners: of.Owners, Rcpt: of.Rcpt, AliasesOf: of.AliasesOf, Verdict: "delivered", Attempts: true, Limit: web.MaxRows}
	for i := range copies {
		for _, s := range copies[i].Steps {
			if s.State == retries.Stored {
				query.Envelopes, query.Since = append(query.Envelopes, s.Envelope), copies[i].Time // the oldest is last
			}
		}
	}
	for turn := 0; query.Envelopes != nil; turn++ {
		found, err := c.Mail.Search(q.Context(), query)
		if err != nil {
			return all, err
		}
		all.Mail = append(all.Mail, slices.DeleteFunc(found.Mail, func(o tracking.Outcome) bool { return w.copies[o.Arrival()].ID == "" })...)
		all.Pods, query.Next = append(all.Pods, found.Pods...), found.Next
		if found.Next == "" {
			break
		}
		if turn == maxTurns {
			all.Pods = append(all.Pods, tracking.Pod{Name: "The history"})
			break
		}
	}
	return all, nil
}

// isInTab reports whether a row has the verdict that a query asks for.
func isInTab(m *Message, q *tracking.Query) bool {
	return (q.Verdict == "" || q.Verdict == m.Verdict || q.Verdict == string(m.Ending)) && (q.Shown == nil || slices.Contains(q.Shown, m.Shown())) &&
		(q.Would == "" || m.Ending == tracking.Delivered && q.Would == m.Shown()) && (!q.Shadow || m.Would != "")
}

// A wavePlace is where a page of copies begins: the bounds of its step as in origin.Search, and a place in the history.
type wavePlace struct {
	from, to int
	history  string
}

func (p wavePlace) String() string { return fmt.Sprintf("%d_%d_%s", p.from, p.to, p.history) }

// cutWavePlace returns the place in the field next of a search for a wave, and fields with the history's part of that.
// Beside q, such a place shows that the first page has taken the text for links or hashes.
func cutWavePlace(fields url.Values) (p wavePlace, rest url.Values, _ error) {
	next := fields.Get("next")
	n, _ := fmt.Sscanf(next, "%d_%d_%s", &p.from, &p.to, &p.history)
	isPlace, isWave := n >= 2 && p.String() == next, len(listWaveFields(fields)) > 0
	if isPlace && !isWave && fields.Has("q") {
		fields, isWave = moveToContains(fields), true
	}
	if !isWave || next == "" {
		return wavePlace{}, fields, nil
	}
	const most = int(2 * origin.LongestKeep / time.Minute)
	if !isPlace || min(p.from, p.to) < 0 || p.from > most {
		return p, nil, web.ErrNext
	}
	rest = maps.Clone(fields)
	rest.Set("next", p.history)
	return p, rest, nil
}
