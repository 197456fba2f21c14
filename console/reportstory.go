package console

import (
	"cmp"
	"errors"
	"net/http"

	"sluice/tracking"
)

// A storyReport is the part of a story with which its message is reported.
type storyReport struct {
	offer
	Made     []reportRow // the reports of this message that the visitor sees
	Mailbox  string      // in whose name an operator has reported
	Undoable string      // "spam" or "ham" after a report that Undo takes back
	Saved    *note
	Wrong    *failure
	NeedFile bool
	Appeal   *appeal // nil: the visitor has no reason to ask operators
}

// offerReport returns what a story shows about reports, or nil if the visitor cannot report its message.
func (c *Console) offerReport(q *call, o *tracking.Outcome) *storyReport {
	if q.json || !c.mayReport(q.who) || !hasContent(o) {
		return nil
	}
	r := &storyReport{offer: c.makeOffer(q, o)}
	if !q.who.all {
		r.Appeal = c.findAppeal(q.who, o)
	}
	if desk := c.site.ReportDesk(); desk != nil {
		for _, made := range desk.OfMessage(o.ID) {
			if desk.IsIn(reportScopeOf(q.who), made) {
				r.Made = append(r.Made, c.reportRowOf(q.who, made))
			}
		}
	}
	return r
}

// showCauses returns the reports on which a verdict rests. Of one beyond the scope of p it tells only the role and the time.
func (c *Console) showCauses(p *person, o *tracking.Outcome) (rows []reportRow) {
	for _, r := range c.listCauses(p, o) {
		row := reportRow{Time: r.Time, As: "spam", Role: r.Role.String()}
		if c.site.ReportDesk().IsIn(reportScopeOf(p), r) {
			row = c.reportRowOf(p, r)
		}
		rows = append(rows, row)
	}
	return rows
}

// hasContent reports whether an outcome is that of a whole incoming message which will not come again by itself.
func hasContent(o *tracking.Outcome) bool {
	return !o.IsOutgoing() && o.Size > 0 && o.Ending() != tracking.Waiting && o.Verdict != "refused_by_server" && o.Verdict != "taken"
}

var errNoContent = &failure{Status: http.StatusConflict, Text: "This attempt cannot be reported, as no incoming message was judged for good."}

// reportStory reports a message that the visitor may see, and shows its story again.
func (c *Console) reportStory(q *call) (any, error) {
	if c.Report == nil {
		return nil, errNoReports
	}
	in := struct {
		As string `json:"as"`
		reporting
	}{q.form("as"), reporting{Mailbox: q.form("mailbox"), Undo: q.form("undo") != ""}}
	if err := q.input(&in); err != nil {
		return nil, err
	}
	o, err := c.findOutcome(q, q.PathValue("id"))
	if err != nil {
		return nil, err
	}
	done, err := c.reportMail(q, in.reporting, in.As, o)
	if q.json {
		return done, err
	}
	s, untold := c.tellStory(q, o)
	if untold != nil || s.Report == nil {
		return nil, cmp.Or[error](err, untold, errForbidden)
	}
	s.Report.Mailbox = in.Mailbox
	if err != nil {
		s.Report.Wrong, s.Report.NeedFile = c.failureOf(err), errors.Is(err, errTooOld) || errors.Is(err, errPodSilent)
		return s, s.Report.Wrong
	}
	s.Report.Saved = done.describe(in.Undo)
	if !in.Undo && (done.ID != "" || done.Result == "counted" || done.Result == "repeated") {
		s.Report.Undoable = in.As
	}
	return s, nil
}
