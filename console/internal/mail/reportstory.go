package mail

import (
	"cmp"
	"errors"

	"sluice/console/internal/reports"
	"sluice/console/internal/web"
	"sluice/tracking"
)

// A storyReport is the part of a story with which its message is reported.
type storyReport struct {
	reports.Offer
	Made     []reports.Row // the reports of this message that the visitor sees
	Mailbox  string        // in whose name an operator has reported
	Undoable string        // "spam" or "ham" after a report that Undo takes back
	Saved    *web.Note
	Wrong    *web.Failure
	NeedFile bool
	Appeal   *appeal // nil: the visitor has no reason to ask operators
}

// offerReport returns what a story shows about reports, or nil if the visitor cannot report its message.
func (c *Pages) offerReport(q *web.Call, o *tracking.Outcome) *storyReport {
	if q.JSON || !c.reports.MayReport(q.Who) || !reports.HasContent(o) {
		return nil
	}
	r := &storyReport{Offer: c.reports.MakeOffer(q, o)}
	if !q.Who.All {
		r.Appeal = c.findAppeal(q.Who, o)
	}
	if desk := c.backend.ReportDesk(); desk != nil {
		for _, made := range desk.OfMessage(o.ID) {
			if desk.IsIn(reports.ScopeOf(q.Who), made) {
				r.Made = append(r.Made, c.reports.RowOf(q.Who, made))
			}
		}
	}
	return r
}

// reportStory reports a message that the visitor may see, and shows its story again.
func (c *Pages) reportStory(q *web.Call) (any, error) {
	if !c.setup.TakesReports() {
		return nil, reports.ErrNoReports
	}
	in := struct {
		As string `json:"as"`
		reports.Reporting
	}{q.Form("as"), reports.Reporting{Mailbox: q.Form("mailbox"), Undo: q.Form("undo") != ""}}
	if err := q.Input(&in); err != nil {
		return nil, err
	}
	o, err := c.rights.FindOutcome(q, q.PathValue("id"))
	if err != nil {
		return nil, err
	}
	done, err := c.reports.ReportMail(q, in.Reporting, in.As, o)
	if q.JSON {
		return done, err
	}
	s := c.tellStory(q, o)
	if s.Report == nil {
		return nil, cmp.Or[error](err, web.ErrForbidden)
	}
	s.Report.Mailbox = in.Mailbox
	if err != nil {
		s.Report.Wrong, s.Report.NeedFile = c.log.FailureOf(err), errors.Is(err, reports.ErrTooOld) || errors.Is(err, reports.ErrPodSilent)
		return s, s.Report.Wrong
	}
	s.Report.Saved = done.Describe(in.Undo)
	if !in.Undo && (done.ID != "" || done.Result == "counted" || done.Result == "repeated") {
		s.Report.Undoable = in.As
	}
	return s, nil
}

// MayReportFile reports whether the reader can report a file in place of a message that is too old.
func (v *view) MayReportFile() bool { return v.pages.reports.MayReportFile(v.Call) }
