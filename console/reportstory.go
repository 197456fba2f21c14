package console

import (
	"cmp"
	"errors"
	"net/http"
	"strings"

	"sluice/internal/mail/mailaddr"
	"sluice/tracking"
)

// A storyReport is the part of a story with which its message is reported.
type storyReport struct {
	Operator bool
	Mailbox  string // in whose name an operator has reported
	Undoable string // "spam" or "ham" after a report that Undo takes back
	Saved    *note
	Wrong    *failure
	NeedFile bool
}

// offerReport returns what a story shows about reports, or nil if p cannot report its message.
func (c *Console) offerReport(p *person, s *story) *storyReport {
	if _, err := c.permitReport(p, ""); err != nil || c.Report == nil || !hasContent(s.Outcome) {
		return nil
	}
	return &storyReport{Operator: p.all}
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
		As      string `json:"as"`
		Mailbox string `json:"mailbox"`
		Undo    bool   `json:"undo"`
	}{q.form("as"), q.form("mailbox"), q.form("undo") != ""}
	if err := q.input(&in); err != nil {
		return nil, err
	}
	page, err := c.story(q)
	if err != nil {
		return nil, err
	}
	s := page.(*story)
	var done Reported
	by, err := c.permitReport(q.who, mailaddr.Fold(strings.TrimSpace(in.Mailbox)))
	switch {
	case err != nil:
	case in.As != "spam" && in.As != "ham":
		err = errNoOpinion
	case !hasContent(s.Outcome):
		err = errNoContent
	default:
		done, err = c.submitReport(q, Report{ID: s.ID, Ham: in.As == "ham", Undo: in.Undo, By: by})
	}
	switch {
	case q.json:
		return done, err
	case s.Report == nil:
		return nil, cmp.Or[error](err, errForbidden)
	}
	s.Report.Mailbox = in.Mailbox
	if err != nil {
		s.Report.Wrong, s.Report.NeedFile = c.failureOf(err), errors.Is(err, errTooOld) || errors.Is(err, errPodSilent)
		return s, s.Report.Wrong
	}
	s.Report.Saved = done.describe(in.Undo)
	if !in.Undo && (done.Result == "counted" || done.Result == "repeated") {
		s.Report.Undoable = in.As
	}
	return s, nil
}
