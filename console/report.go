package console

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"strings"

	"sluice/internal/filter/reported"
	"sluice/internal/parse/mailfile"
	"sluice/internal/tenant/audit"
	"sluice/policy"
)

// A Report says that a message is spam, or that it is not.
type Report struct {
	ID      string // of a message that the reporter may see; "": Message has it
	Message []byte
	Ham     bool   // not spam
	Undo    bool   // it withdraws an earlier report
	By      string // the mailbox in whose name it is made; "": an operator decides for everybody

	// Submission is set only for the program's own Site, which keeps records of reports.
	Submission *reported.Submission
}

func (r Report) describeOpinion() string {
	switch {
	case r.Undo:
		return "undone"
	case r.Submission != nil && r.Submission.Neutral:
		return "reviewed"
	case r.Ham:
		return "ham"
	}
	return "spam"
}

// Reported is the result of a Report.
type Reported struct {
	Campaign string `json:"campaign"`     // empty: the message has too little text to be recognised
	State    string `json:"state"`        // none, score, disputed or refuse
	Result   string `json:"result"`       // counted, repeated, unknown, empty or unheard
	ID       string `json:"id,omitempty"` // of the report in the list of reports

	ham    bool
	record *reported.Record // nil: it has none
}

// A Reporter takes reports. Its error is one of those below, or means that the report is not saved.
type Reporter func(ctx context.Context, r Report) (Reported, error)

// Errors of a Reporter.
var (
	ErrUnreadable = errors.New("the message cannot be read")        // the file is not one message
	ErrTooOld     = errors.New("the message is forgotten")          // no pod has what a report of this ID needs
	ErrPodSilent  = errors.New("the message's pod does not answer") // it may have that
)

const (
	reportsPath = "/reports"
	// maxReported is the largest message that can be reported: 16 MiB. It is held in memory.
	maxReported = 16 << 20
	// maxReportBody is the largest request with one, which is in base64 for programs.
	maxReportBody = maxReported*4/3 + maxBody
	// maxReports is the largest number of reports that are read at once. Further ones are refused.
	maxReports = 4
)

var (
	errNoReports  = &failure{Status: http.StatusNotFound, Text: "Reports are turned off here."}
	errOwnReports = &failure{Status: http.StatusForbidden, Text: "You can report messages only in your own name."}
	errManyAtOnce = &failure{Status: http.StatusServiceUnavailable, Text: "Not saved, as too many reports are being read. Try again in a minute."}
	errNoOpinion  = badInput("as", "This must be spam or ham.")
	errTooOld     = &failure{Status: http.StatusGone, Text: "This message is too old to be reported from here, or Sluice has restarted since. Report it as a file."}
	errPodSilent  = &failure{Status: http.StatusServiceUnavailable, Text: "Not saved, as the pod that saw this message may be one that does not answer. Try again in a minute, or report it as a file."}
	errLargeFile  = &failure{Status: http.StatusRequestEntityTooLarge, Field: "message", Text: fmt.Sprintf("This file is too large. The limit is %d MiB.", maxReported>>20)}
	errNoMessage  = badInput("message", "This is not one message. Save it from your mail program as an .eml or .msg file.")
)

// bodyLimit returns the size of the largest request of its kind.
func bodyLimit(r *http.Request) int64 {
	path := r.URL.Path
	if isUpload(r) {
		return maxUpload
	}
	if isImport(r) {
		return maxImport
	}
	if strings.HasPrefix(path, apiPath+mailboxesPath+"/") {
		return maxMailboxesBody
	}
	kind, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type"))
	if path == apiPath+reportsPath || path == reportsPath && kind == "multipart/form-data" { // other forms are read before their turn
		return maxReportBody
	}
	return maxBody
}

// A reportPage has the list of reports, the form for another, and the result of the last one.
type reportPage struct {
	Reported
	List     *reportList `json:"-"` // nil: the form has to be corrected
	Operator bool        `json:"-"`
	Mailbox  string      `json:"-"`
	Saved    *note       `json:"-"`
	Wrong    *failure    `json:"-"`
}

// A reportInput is the form, and the JSON of a program.
type reportInput struct {
	As      string `json:"as"`
	Message []byte `json:"message"`
	reporting
}

// takeReport reports an uploaded message.
func (c *Console) takeReport(q *call) (any, error) {
	if c.Report == nil {
		return nil, errNoReports
	}
	page := &reportPage{Operator: q.who.all}
	if err := c.fillReport(q, page); err != nil {
		page.Wrong = c.failureOf(err)
		return page, page.Wrong
	}
	if !q.json {
		page.List = c.reportsBefore(q, nil)
	}
	return page, nil
}

// fillReport reads and makes the report, and puts its result into page.
func (c *Console) fillReport(q *call, page *reportPage) error {
	done, ok := c.takePlace(q, c.reports, 0)
	if !ok {
		return errManyAtOnce
	}
	defer done()
	var in reportInput
	if err := in.read(q); err != nil {
		return err
	}
	page.Mailbox = in.Mailbox
	r, err := c.beginReport(q, in.reporting, in.As, q.who.mailbox)
	switch {
	case err != nil:
		return err
	case len(in.Message) > maxReported:
		return errLargeFile
	}
	if r.Message, err = mailfile.ReadOne(bytes.NewReader(in.Message), maxReported); err != nil {
		return explainUpload(err)
	}
	if page.Reported, err = c.submitReport(q, r); err != nil {
		return err
	}
	page.Saved = page.describe(in.Undo)
	return nil
}

// submitReport makes a report that beginReport has allowed. Its error is a *failure.
func (c *Console) submitReport(q *call, r Report) (Reported, error) {
	rejections := c.listRejections(r)
	done, err := c.Report(q.Context(), r)
	switch {
	case err == nil:
		s := cmp.Or(r.Submission, &reported.Submission{})
		if done.ham, done.record = r.Ham, s.Record; r.By == "" || s.Staff != "" { // it decides for others
			c.logChanges(q, []audit.Change{{Owner: cmp.Or(s.Domain, policy.Everybody), Kind: "report", Name: done.Campaign, After: r.describeOpinion()}})
		}
		if r.By == "" {
			c.noteRejections(q, s.Record, rejections)
		}
		return done, nil
	case errors.Is(err, ErrUnreadable):
		return done, errNoMessage
	case errors.Is(err, ErrTooOld):
		return done, errTooOld
	case errors.Is(err, ErrPodSilent):
		return done, errPodSilent
	}
	return done, c.explainUnsaved(err)
}

// explainUnsaved returns the *failure for a report or an undo that is not in force.
func (c *Console) explainUnsaved(err error) error {
	switch {
	case errors.Is(err, reported.ErrNoRoom):
		return &failure{Status: http.StatusServiceUnavailable, Text: "Not saved, as there is no room for more reports. The operator can raise cluster.memory."}
	case errors.Is(err, reported.ErrDelayed):
		return &failure{Status: http.StatusServiceUnavailable, Text: "This is saved, but takes effect only when a fault here has ended."}
	}
	c.Log.Error("console request failed", "class", classOf(err))
	return errOursNotSaved
}

// explainUpload tells a person why his file cannot be reported.
func explainUpload(err error) error {
	why := err.Error()
	if what, is := errors.AsType[mailfile.NotMessage](err); is {
		why = "it is " + string(what)
	}
	switch {
	case errors.Is(err, mailfile.ErrTooLarge):
		return errLargeFile
	case errors.Is(err, mailfile.ErrSeveral):
		why = "it has several"
	}
	return badInput("message", "This is not one message: "+why+". Save it from your mail program as an .eml or .msg file.")
}

// read reads the request part by part, as ParseMultipartForm would write a large file to disk.
func (in *reportInput) read(q *call) error {
	if q.ContentLength > maxReportBody {
		return errLargeFile
	}
	if q.json {
		return q.input(in)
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
		return errLargeFile
	}
	if err != io.EOF { // a broken upload has an error that only wraps it
		return badInput("message", "The file has not arrived whole. Try again.")
	}
	return nil
}

const sayStillRefused = "Such mail is still refused, because of another report."

// isIdle reports whether a report does nothing about further mail.
func (r *Reported) isIdle() bool {
	return (r.Result == "empty" || r.Result == "unheard") && (r.record == nil || !r.record.Copies && !r.record.TagsAuthor())
}

// describe tells a person what his report has done.
func (r *Reported) describe(undone bool) *note {
	switch {
	case r.State == "refuse" && r.ham != undone:
		return &note{Class: "soon", Head: "Noted", Text: sayStillRefused}
	case r.record != nil && !r.isIdle():
		_, does := effectOf(r.record)
		return &note{Head: "Reported", Text: does}
	}
	switch r.Result {
	case "empty":
		return &note{Class: "soon", Head: "Not counted", Text: "This message has too little in it to be recognised again. You can block its sender."}
	case "unheard":
		return &note{Class: "soon", Head: "Not counted", Text: "This mailbox has made too many reports within a month, or two that were undone."}
	case "unknown":
		return &note{Head: "Noted", Text: "Nobody has reported such mail as spam."}
	case "repeated":
		return &note{Head: "Already counted", Text: "This mailbox has reported such mail before."}
	}
	head := "Reported"
	if undone {
		head = "Undone"
	}
	return &note{Head: head, Text: map[string]string{
		"refuse":   "Such mail is refused from now on.",
		"score":    "Such mail now counts as more doubtful. It is marked or refused once three people here have reported it.",
		"disputed": "Somebody wants such mail, so reports do not get it refused.",
		"none":     "No report counts against such mail any more.",
	}[r.State]}
}
