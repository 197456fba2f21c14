package console

import (
	"cmp"
	"net/http"
	"slices"
	"strings"
	"time"

	"sluice/settings"
	"sluice/tracking"
)

// A review reports many messages of the history, or allows their senders. Each message has the checks of its own story.
type review struct {
	Results []reviewed `json:"results"` // in the order of the request

	reviewRequest `json:"-"`
}

type reviewRequest struct {
	IDs []string `json:"ids"`
	Do  string   `json:"do"` // spam, ham or allow
	reporting
}

// A reviewed is the result for one message: Error, or else Report or Allowed.
type reviewed struct {
	ID      string    `json:"id"`
	Report  *Reported `json:"report,omitempty"`
	Allowed []remedy  `json:"allowed,omitempty"`
	Error   string    `json:"error,omitempty"`
}

// reviewTime is how long a review of the most messages, maxRows, may take to answer: 5 minutes.
const reviewTime = 5 * time.Minute

var (
	errNoAllowEntry = &failure{Status: http.StatusConflict, Text: "No entry that you may add would allow this sender."}
	errAllowUseless = &failure{Status: http.StatusConflict, Text: "A rule stops this message, whoever sends it."}
)

// reviewMail is the review for programs.
func (c *Console) reviewMail(q *call) (any, error) {
	var in reviewRequest
	if err := q.input(&in); err != nil {
		return nil, err
	}
	return c.review(q, in)
}

// reviewTicked reviews the ticked rows of a list, and shows the list again.
func (c *Console) reviewTicked(q *call) (any, error) {
	done, err := c.review(q, reviewRequest{IDs: q.PostForm["id"], Do: q.form("do"), reporting: reporting{Undo: q.form("undo") != ""}})
	if err != nil {
		return nil, err
	}
	page, err := c.search(q, q.URL.Query())
	if err != nil { // what was saved, and what not, is told even so
		told := done.Note()
		return nil, &failure{Status: c.failureOf(err).Status, Text: told.Head + ". " + strings.TrimSpace(told.Text+" The list cannot be shown now.")}
	}
	page.Review = done
	return page, nil
}

func (c *Console) review(q *call, in reviewRequest) (*review, error) {
	act, err := c.chooseReview(q, in)
	if err != nil {
		return nil, err
	}
	q.allowTime(reviewTime)
	r := &review{Results: []reviewed{}, reviewRequest: in}
	var down *failure
	for i, id := range in.IDs {
		if slices.Contains(in.IDs[:i], id) {
			continue
		}
		one, failed := reviewed{ID: plain(id)}, down
		if down == nil {
			o, err := c.findOutcome(q, id)
			if err == nil {
				err = act(o, &one)
			}
			if err != nil {
				failed = c.failureOf(err)
			}
		}
		if failed != nil {
			if one.Error = failed.Text; failed.Status == http.StatusServiceUnavailable {
				down = failed // each of the others would wait as long, for the same answer
			}
		}
		r.Results = append(r.Results, one)
	}
	return r, nil
}

// chooseReview returns what a request does to each message, if the visitor may do that.
func (c *Console) chooseReview(q *call, in reviewRequest) (func(*tracking.Outcome, *reviewed) error, error) {
	switch {
	case len(in.IDs) > maxRows:
		return nil, errManyMessages
	case in.Do == settings.Allow && !in.Undo:
		return func(o *tracking.Outcome, to *reviewed) (err error) {
			to.Allowed, err = c.allowSender(q, o)
			return err
		}, nil
	case in.Do != "spam" && in.Do != "ham":
		return nil, badInput("do", "This must be spam, ham or allow. Only spam and ham can have undo.")
	case c.Report == nil:
		return nil, errNoReports
	}
	_, err := c.beginReport(q, in.reporting, in.Do, "")
	if (in.Gentle || !q.json) && in.Mailbox == "" && c.mayReport(q.who) {
		err = nil // staff report for the tenant of each message
	}
	return func(o *tracking.Outcome, to *reviewed) error {
		done, err := c.reportMail(q, in.reporting, in.Do, o)
		if err == nil {
			to.Report = &done
		}
		return err
	}, err
}

// allowSender allows the sender of a message for its recipients. If their lists would not count, it does so for their domains.
func (c *Console) allowSender(q *call, o *tracking.Outcome) ([]remedy, error) {
	if !hasPassed(o) && !helpsToAllow(o) {
		return nil, errAllowUseless
	}
	all := c.listAllowances(q.who, o)
	if len(all) == 0 {
		return nil, errNoAllowEntry
	}
	narrowest := isMailbox(all[0].Owner)
	all = slices.DeleteFunc(all, func(r remedy) bool { return isMailbox(r.Owner) != narrowest })
	var changes []settings.Change
	for _, r := range all {
		changes = append(changes, listChanges(r.Owner, listing{Allow: []string{r.Entry}}, listing{})...)
	}
	if err := c.save(q, changes); err != nil {
		return nil, err
	}
	return all, nil
}

// problem returns why nothing was done with the message, or "".
func (r reviewed) problem() string {
	if r.Report != nil && (r.Report.isIdle() || r.Report.record != nil && r.Report.ham && r.Report.State == "refuse") {
		return r.Report.describe(false).Text
	}
	return r.Error
}

// Done returns the ids of the messages with which the review has done what was asked.
func (r *review) Done() (ids []string) {
	for _, one := range r.Results {
		if one.problem() == "" {
			ids = append(ids, one.ID)
		}
	}
	return ids
}

// MayUndo reports whether there are reports to withdraw.
func (r *review) MayUndo() bool { return r.Do != settings.Allow && !r.Undo && len(r.Done()) > 0 }

// Note tells a person what the review has done.
func (r *review) Note() *note {
	done := len(r.Done())
	n, messages := &note{}, countMessages(done)
	switch {
	case len(r.Results) == 0:
		n.Head, n.Text = "Nothing is selected", "Tick the messages first."
	case done == 0:
		n.Head = "That did not work"
	case r.Undo:
		n.Head = "Undone"
	case r.Do == "spam":
		n.Head = messages + " reported as spam"
		if slices.ContainsFunc(r.Results, func(one reviewed) bool {
			return one.Report != nil && one.Report.record != nil && one.Report.record.Gentle
		}) {
			n.Text = "Copies are marked as spam from now on. Nothing is refused."
		}
	case r.Do == "ham":
		n.Head = messages + " reported as not spam"
	default:
		n.Head, n.Text = "Saved", "Their senders are now allowed for their recipients."
	}
	if i := slices.IndexFunc(r.Results, func(one reviewed) bool { return one.problem() != "" }); i >= 0 {
		why := r.Results[i].problem()
		if n.Class = "bad"; done > 0 {
			why = "As for the others: " + why
		}
		n.Text = strings.TrimSpace(n.Text + " " + why)
	}
	return n
}

// Of returns what a row says about the review of its message, or "" if that had no part in it. r may be nil.
func (r *review) Of(id string) string {
	if r == nil {
		return ""
	}
	i := slices.IndexFunc(r.Results, func(one reviewed) bool { return one.ID == id })
	switch {
	case i < 0:
		return ""
	case r.Undo:
		return cmp.Or(r.Results[i].problem(), "Undone")
	case r.Do == settings.Allow:
		return cmp.Or(r.Results[i].problem(), "Its sender is allowed")
	}
	return cmp.Or(r.Results[i].problem(), "Reported")
}

// MayReport reports whether the reader can report messages.
func (v *view) MayReport() bool { return v.console.mayReport(v.call.who) }

// MayReportFile reports whether the reader can report a file, which belongs to no tenant but that of his own mailbox.
func (v *view) MayReportFile() bool {
	_, err := v.console.beginReport(v.call, reporting{}, "spam", v.call.who.mailbox)
	return err == nil
}
