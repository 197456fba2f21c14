package reports

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"math"
	"net/http"
	"slices"

	"sluice/config/settings"
	"sluice/config/tenant/audit"
	"sluice/console/backend"
	"sluice/console/internal/web"
	"sluice/filter/reports/reported"
	"sluice/mail/mailfile"
	"sluice/policy"
)

func DescribeOpinion(r web.Report) string {
	switch {
	case r.Undo:
		return "undone"
	case r.Neutral:
		return "reviewed"
	case r.Ham:
		return "ham"
	}
	return "spam"
}

// A ReportResult is a Reported, with what pages need to put it into words.
type ReportResult struct {
	web.Reported

	Ham bool `json:"-"`
	// StaysTagged means that staff want a message, but its customer is still reported.
	StaysTagged bool `json:"-"`
}

// maxReports is the largest number of reports that are read at once. Further ones are refused.
const maxReports = 4

var (
	ErrNoReports  = &web.Failure{Status: http.StatusNotFound, Text: "Reports are turned off here."}
	errManyAtOnce = &web.Failure{Status: http.StatusServiceUnavailable, Text: "Not saved, as too many reports are being read. Try again in a minute."}
	errNoOpinion  = web.BadInput("as", "This must be spam or ham.")
	ErrTooOld     = &web.Failure{Status: http.StatusGone, Text: "This message is too old to be reported from here, or Sluice has restarted since. Report it as a file."}
	ErrPodSilent  = &web.Failure{Status: http.StatusServiceUnavailable, Text: "Not saved, as the server that saw this message may be one that does not answer. Try again in a minute, or report it as a file."}
	errNoMessage  = web.BadInput("message", "This is not one message. Save it from your mail program as an .eml or .msg file.")
)

// A reportPage has the list of reports, the form for another, and the result of the last one.
type reportPage struct {
	ReportResult
	List     *List        `json:"-"` // nil: the form has to be corrected
	Operator bool         `json:"-"`
	Mailbox  string       `json:"-"`
	Saved    *web.Note    `json:"-"`
	Wrong    *web.Failure `json:"-"`
}

// A reportInput is the form, and the JSON of a program.
type reportInput struct {
	As      string `json:"as"`
	Message []byte `json:"message"`
	Reporting
}

// takeReport reports an uploaded message.
func (c *Pages) takeReport(q *web.Call) (any, error) {
	if !c.setup.TakesReports() {
		return nil, ErrNoReports
	}
	page := &reportPage{Operator: q.Who.All}
	if err := c.fillReport(q, page); err != nil {
		page.Wrong = c.log.FailureOf(err)
		return page, page.Wrong
	}
	if !q.JSON {
		page.List = c.reportsBefore(q, nil)
	}
	return page, nil
}

// fillReport reads and makes the report, and puts its result into page.
func (c *Pages) fillReport(q *web.Call, page *reportPage) error {
	done, ok := c.turns.TakePlace(q, c.reports, 0)
	if !ok {
		return errManyAtOnce
	}
	defer done()
	var in reportInput
	if err := in.read(q); err != nil {
		return err
	}
	page.Mailbox = in.Mailbox
	r, err := c.BeginReport(q, in.Reporting, in.As, q.Who.Mailbox)
	switch {
	case err != nil:
		return err
	case len(in.Message) > web.MaxReported:
		return web.ErrLargeFile
	}
	if r.Message, err = mailfile.ReadOne(bytes.NewReader(in.Message), web.MaxReported); err != nil {
		return explainUpload(err)
	}
	if page.ReportResult, err = c.SubmitReport(q, r); err != nil {
		return err
	}
	page.Saved = page.Describe(in.Undo)
	return nil
}

// SubmitReport makes a report that BeginReport has allowed. Its error is a *failure.
func (c *Pages) SubmitReport(q *web.Call, r web.Report) (done ReportResult, err error) {
	rejections := c.listRejections(r)
	done.Reported, err = c.report(q.Context(), r)
	switch {
	case err == nil:
		done.Ham = r.Ham
		if r.By == "" || r.Staff != "" { // it decides for others
			c.log.Changes(q, []audit.Change{{Owner: cmp.Or(r.StaffDomain, policy.Everybody), Kind: "report", Name: done.Campaign, After: DescribeOpinion(r)}})
		}
		if r.By == "" {
			c.noteRejections(q, done.Record, rejections)
		}
		return done, nil
	case errors.Is(err, web.ErrUnreadable):
		return done, errNoMessage
	case errors.Is(err, web.ErrTooOld):
		return done, ErrTooOld
	case errors.Is(err, web.ErrPodSilent):
		return done, ErrPodSilent
	}
	return done, c.explainUnsaved(err)
}

// explainUnsaved returns the *failure for a report or an undo that is not in force.
func (c *Pages) explainUnsaved(err error) error {
	switch {
	case errors.Is(err, reported.ErrNoRoom):
		return &web.Failure{Status: http.StatusServiceUnavailable, Text: "Not saved, as there is no room for more reports. The operator can raise cluster.memory."}
	case errors.Is(err, reported.ErrDelayed):
		return &web.Failure{Status: http.StatusServiceUnavailable, Text: "This is saved, but takes effect only when a fault here has ended."}
	}
	c.log.Logger().Error("console request failed", "class", web.ClassOf(err))
	return web.ErrOursNotSaved
}

// explainUpload tells a person why his file cannot be reported.
func explainUpload(err error) error {
	why := err.Error()
	if what, is := errors.AsType[mailfile.NotMessage](err); is {
		why = "it is " + string(what)
	}
	switch {
	case errors.Is(err, mailfile.ErrTooLarge):
		return web.ErrLargeFile
	case errors.Is(err, mailfile.ErrSeveral):
		why = "it has several"
	}
	return web.BadInput("message", "This is not one message: "+why+". Save it from your mail program as an .eml or .msg file.")
}

// read reads the request part by part, as ParseMultipartForm would write a large file to disk.
func (in *reportInput) read(q *web.Call) error {
	if q.ContentLength > web.MaxReportBody {
		return web.ErrLargeFile
	}
	if q.JSON {
		return q.Input(in)
	}
	parts, err := q.MultipartReader()
	for err == nil {
		var name string
		var value []byte
		if part, e := parts.NextPart(); e != nil {
			err = e
		} else {
			name = part.FormName()
			value, err = io.ReadAll(part)
		}
		switch name {
		case "message":
			in.Message = value
		case "as":
			in.As = string(value)
		case "mailbox":
			in.Mailbox = string(value)
		case "undo":
			in.As, in.Undo = "spam", true
		}
	}
	if _, is := errors.AsType[*http.MaxBytesError](err); is {
		return web.ErrLargeFile
	}
	if err != io.EOF { // a broken upload has an error that only wraps it
		return web.BadInput("message", "The file has not arrived whole. Try again.")
	}
	return nil
}

const sayStillRefused = "Such mail is still refused, because of another report."

// IsIdle reports whether a report does nothing about further mail.
func (r *ReportResult) IsIdle() bool {
	return (r.Result == "empty" || r.Result == "unheard") && (r.Record == nil || !r.Record.Copies && !r.Record.TagsAuthor() && !r.Record.TagsCustomer)
}

// Describe tells a person what his report has done.
func (r *ReportResult) Describe(undone bool) *web.Note {
	switch {
	case r.State == "refuse" && r.Ham != undone:
		return &web.Note{Class: "soon", Head: "Noted", Text: sayStillRefused}
	case r.StaysTagged:
		return &web.Note{Class: "soon", Head: "Noted", Text: SayStillTagged}
	case r.Record != nil && !r.IsIdle():
		_, does := effectOf(r.Record)
		return &web.Note{Head: "Reported", Text: LimitPromise(does, r.Record)}
	}
	switch r.Result {
	case "empty":
		return &web.Note{Class: "soon", Head: "Not counted", Text: "This message has too little in it to be recognised again. You can block its sender."}
	case "unheard":
		return &web.Note{Class: "soon", Head: "Not counted", Text: "This mailbox has made too many reports within a month, or two that were undone."}
	case "unknown":
		return &web.Note{Head: "Noted", Text: "Nobody has reported such mail as spam."}
	case "repeated":
		return &web.Note{Head: "Already counted", Text: "This mailbox has reported such mail before."}
	}
	head := "Reported"
	if undone {
		head = "Undone"
	}
	return &web.Note{Head: head, Text: map[string]string{
		"refuse":   "Such mail is refused from now on.",
		"score":    "Such mail now counts as more doubtful. It is marked or refused once three people here have reported it.",
		"disputed": "Somebody wants such mail, so reports do not get it refused.",
		"none":     "No report counts against such mail any more.",
	}[r.State]}
}

// MayUpload reports whether the page has the form for a file.
func (v *view) MayUpload() bool { return v.pages.MayReportFile(v.Call) }

// A report leaves nothing behind once it is undone. So those that reject are also noted in the list of changes.

// listRejections returns the rejections in force, if r may end some. Which ones shows only afterwards.
func (c *Pages) listRejections(r web.Report) []*reported.Record {
	desk := c.backend.ReportDesk()
	if desk == nil || r.By != "" || !r.Ham && !r.Undo {
		return nil
	}
	return slices.DeleteFunc(desk.List(reported.Scope{All: true}, nil, math.MaxInt32), func(r *reported.Record) bool { return !r.Rejects() })
}

// noteRejections notes that made rejects, if it does, and which rejections of before have ended. made may be nil.
func (c *Pages) noteRejections(q *web.Call, made *reported.Record, before []*reported.Record) {
	var changes []settings.Change
	add := func(r *reported.Record, value string) {
		change := settings.Change{Owner: policy.Everybody, Kind: backend.RejectionKind, Name: cmp.Or(r.Message, r.ID), Value: value}
		if !slices.Contains(changes, change) {
			changes = append(changes, change)
		}
	}
	if made != nil && made.Rejects() {
		add(made, "yes")
	}
	for _, r := range before {
		if now := c.backend.ReportDesk().Get(r.ID); r.Rejects() && (now == nil || !now.Rejects()) {
			add(r, backend.RejectionEnded)
		}
	}
	if c.gate.Save(q, changes) != nil { // the report is in force all the same, and the trail has it
		c.log.Logger().Warn("a rejection or its end is missing in the list of changes")
	}
}
