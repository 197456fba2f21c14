package console

import (
	"cmp"
	"errors"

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
func (c *mailPages) offerReport(q *call, o *tracking.Outcome) *storyReport {
	if q.json || !c.reports.mayReport(q.who) || !hasContent(o) {
		return nil
	}
	r := &storyReport{offer: c.reports.makeOffer(q, o)}
	if !q.who.all {
		r.Appeal = c.findAppeal(q.who, o)
	}
	if desk := c.site.ReportDesk(); desk != nil {
		for _, made := range desk.OfMessage(o.ID) {
			if desk.IsIn(reportScopeOf(q.who), made) {
				r.Made = append(r.Made, c.reports.reportRowOf(q.who, made))
			}
		}
	}
	return r
}

// reportStory reports a message that the visitor may see, and shows its story again.
func (c *mailPages) reportStory(q *call) (any, error) {
	if !c.setup.takesReports() {
		return nil, errNoReports
	}
	in := struct {
		As string `json:"as"`
		reporting
	}{q.form("as"), reporting{Mailbox: q.form("mailbox"), Undo: q.form("undo") != ""}}
	if err := q.input(&in); err != nil {
		return nil, err
	}
	o, err := c.rights.findOutcome(q, q.PathValue("id"))
	if err != nil {
		return nil, err
	}
	done, err := c.reports.reportMail(q, in.reporting, in.As, o)
	if q.json {
		return done, err
	}
	s, untold := c.tellStory(q, o)
	if untold != nil || s.Report == nil {
		return nil, cmp.Or[error](err, untold, errForbidden)
	}
	s.Report.Mailbox = in.Mailbox
	if err != nil {
		s.Report.Wrong, s.Report.NeedFile = c.log.failureOf(err), errors.Is(err, errTooOld) || errors.Is(err, errPodSilent)
		return s, s.Report.Wrong
	}
	s.Report.Saved = done.describe(in.Undo)
	if !in.Undo && (done.ID != "" || done.Result == "counted" || done.Result == "repeated") {
		s.Report.Undoable = in.As
	}
	return s, nil
}

// MayReportFile reports whether the reader can report a file in place of a message that is too old.
func (v *mailView) MayReportFile() bool { return v.pages.reports.mayReportFile(v.call) }
