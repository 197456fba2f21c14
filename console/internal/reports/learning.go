package reports

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"sluice/config/settings"
	"sluice/console/internal/web"
	"sluice/console/lesson"
	"sluice/filter/learning"
	"sluice/mail/mailfile"
	"sluice/policy"
)

const (
	// uploadTime is how long such a request may take, as no other can teach this pod meanwhile: an hour. uploadLag is
	// how far it may fall behind leastRate, and finishTime how long the result may then take.
	uploadTime, uploadLag, finishTime = time.Hour, 30 * time.Second, 5 * time.Minute
	// maxUploads is the largest number of them that are read at once. Each holds a message and a window for unpacking.
	maxUploads = 2
	// maxFolderRows is the number of folders up to which each gets a row on the page.
	maxFolderRows = 200
)

var (
	errNoLearning = &web.Failure{Status: http.StatusNotFound, Text: "Learning while running is turned off here."}
	errLearning   = &web.Failure{Status: http.StatusServiceUnavailable, Text: "Nothing was learned, as Sluice is learning from other mail. Try again when that has ended."}
	errSlowUpload = &web.Failure{Status: http.StatusRequestTimeout, Text: "Nothing was learned, as this has taken more than an hour. Send fewer folders at a time."}
	errStalled    = &web.Failure{Status: http.StatusRequestTimeout, Text: "Nothing was learned, as the file came too slowly. It must come at 16 KiB a second or more."}
	errCutUpload  = web.BadInput("file", "Nothing was learned, as the file has not arrived whole. Try again.")
	errNoMail     = web.BadInput("file", "Nothing was learned, as no mail to learn from was found.")
)

// A learningPage has the form for stored mail, and the result of the last upload.
type learningPage struct {
	*lesson.Result
	Form  learningForm `json:"-"`
	Own   []string     `json:"-"` // the tenants of an admin
	Any   bool         `json:"-"` // the visitor may name any of several tenants
	Wrong *web.Failure `json:"-"`
}

// A learningForm has the fields before the files. Programs send them in the URL.
type learningForm struct {
	Tenant, As, Since, Do string
}

func (f *learningForm) set(name, value string) error {
	field := map[string]*string{"tenant": &f.Tenant, "as": &f.As, "since": &f.Since, "do": &f.Do}[name]
	if field == nil {
		return web.BadInput("", "The fields are tenant, as, since and do.")
	}
	*field = strings.TrimSpace(value)
	return nil
}

// Rows returns the table of folders.
func (p *learningPage) Rows() []lesson.Row { return p.ListFolders(maxFolderRows) }

// Limit and TooLarge let the browser refuse files before it sends them.
func (*learningPage) Limit() int64     { return web.MaxUpload }
func (*learningPage) TooLarge() string { return web.ErrLargeUpload.Text }

func (c *Pages) newLearningPage(p *web.Person) *learningPage {
	if p.All || p.Everywhere >= web.Admin {
		named, _ := c.backend.CountTenants()
		return &learningPage{Any: named > 0}
	}
	return &learningPage{Own: slices.DeleteFunc(slices.Sorted(maps.Keys(p.Tenants)), func(name string) bool { return p.Tenants[name] < web.Admin })}
}

func (c *Pages) showLearning(q *web.Call) (any, error) {
	if !c.backend.Learns() {
		return nil, errNoLearning
	}
	page := c.newLearningPage(q.Who)
	page.Form.Tenant, _ = c.rights.TenantInScope(q)
	return page, nil
}

// takeUpload learns from stored mail.
func (c *Pages) takeUpload(q *web.Call) (any, error) {
	if !c.backend.Learns() {
		return nil, errNoLearning
	}
	ctx, cancel := context.WithTimeout(q.Context(), uploadTime)
	defer cancel()
	u := &upload{pages: c, call: q, page: c.newLearningPage(q.Who)}
	u.body = &web.PatientBody{ReadCloser: q.Body, Control: http.NewResponseController(q.Writer), Patience: uploadLag}
	q.Body = u.body
	if err := u.run(ctx); err != nil {
		u.page.Wrong = c.log.FailureOf(err)
		return u.page, u.page.Wrong
	}
	return u.page, nil
}

// An upload is one request with stored mail.
type upload struct {
	pages *Pages
	call  *web.Call
	page  *learningPage
	body  *web.PatientBody

	options lesson.Options
	sorter  *mailfile.Sorter // nil before the first file
	lesson  lesson.Lesson    // nil in a dry run
}

func (u *upload) run(ctx context.Context) error {
	done, ok := u.pages.turns.TakePlace(u.call, u.pages.uploads, 0)
	if !ok {
		return errLearning
	}
	defer done()
	defer func() {
		if u.lesson != nil {
			u.lesson.Close()
		}
	}()
	_ = u.body.Control.SetWriteDeadline(time.Now().Add(uploadTime + finishTime))
	read := u.readForm
	if u.call.JSON {
		read = u.readBody
	}
	err := read(ctx)
	if err == nil {
		_, err = io.Copy(io.Discard, u.body) // the end of an archive, which must have arrived too
	}
	_, large := errors.AsType[*http.MaxBytesError](u.body.Err)
	_, worded := errors.AsType[*web.Failure](err)
	switch {
	case large:
		return web.ErrLargeUpload
	case worded:
		return err
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		return errSlowUpload
	case u.body.IsTooSlow():
		return errStalled
	case err != nil:
		return errCutUpload
	case u.sorter == nil:
		return errNoMail
	}
	return u.finish()
}

// readBody reads the request of a program, which is one file.
func (u *upload) readBody(ctx context.Context) error {
	fields := u.call.URL.Query()
	for name := range fields {
		if name == "name" {
			continue
		}
		if err := u.page.Form.set(name, fields.Get(name)); err != nil {
			return err
		}
	}
	if strings.HasPrefix(u.call.Header.Get("Content-Type"), "multipart/form-data") {
		return web.BadInput("file", "Send the file itself as the body, not a form.")
	}
	return u.readFile(ctx, fields.Get("name"), u.body)
}

// readForm reads the request part by part, as ParseMultipartForm would write the files to disk.
func (u *upload) readForm(ctx context.Context) error {
	const longestField, mostFields = 1 << 10, 16
	parts, err := u.call.MultipartReader()
	for n := 0; err == nil; n++ {
		part, end := parts.NextPart()
		switch {
		case end == io.EOF:
			return nil
		case end != nil:
			return end
		case part.FormName() == "file":
			err = u.readFile(ctx, part.FileName(), part)
		case u.sorter != nil:
			return web.BadInput("", "Nothing was learned, as the fields must come before the files.")
		case n == mostFields:
			return web.BadInput("", "The fields are tenant, as, since and do.")
		default:
			value, _ := io.ReadAll(io.LimitReader(part, longestField)) // the next part has the same error
			err = u.page.Form.set(part.FormName(), string(value))
		}
	}
	return err
}

var uploadKinds = map[string]mailfile.Kind{"": "", "ham": mailfile.Good, "spam": mailfile.Spam, "sent": mailfile.Sent}

func (u *upload) readFile(ctx context.Context, name string, in io.Reader) error {
	if u.sorter == nil {
		if err := u.begin(ctx); err != nil {
			return err
		}
	}
	if name == "" {
		name = "upload"
	}
	return u.sorter.ReadUpload(ctx, mailfile.Source{Path: name, Kind: uploadKinds[u.page.Form.As]}, in)
}

// begin checks the fields and the visitor's rights, before any mail is read.
func (u *upload) begin(ctx context.Context) (err error) {
	c, form := u.pages, u.page.Form
	u.options = lesson.Options{Tenant: strings.TrimPrefix(form.Tenant, policy.TenantOwner), Undo: form.Do == "undo"}
	if form.Tenant == "" && len(u.page.Own) == 1 {
		u.options.Tenant = u.page.Own[0]
	}
	_, known := uploadKinds[form.As]
	switch owner := policy.TenantOwner + u.options.Tenant; {
	case c.rights.Over(u.call.Who, owner) == web.Nobody:
		return &web.Failure{Status: http.StatusNotFound, Field: "tenant", Text: "Name a tenant whose admin you are."}
	case !c.rights.MaySet(u.call.Who, owner, lesson.Change):
		return web.ErrForbidden
	case !known:
		return web.BadInput("as", "This must be ham, spam, sent or nothing.")
	case !slices.Contains([]string{"", "learn", "dry_run", "undo"}, form.Do):
		return web.BadInput("do", "This must be learn, dry_run or undo.")
	case u.options.SetSince(form.Since, c.setup.Now()) != nil:
		return web.BadInput("since", "This must be days or years such as 90d or 2y, a past date such as 2026-01-31, or all.")
	}
	u.sorter = &mailfile.Sorter{Since: u.options.Since, Take: func(kind mailfile.Kind, name string, content []byte) error {
		if u.lesson == nil {
			return nil
		}
		return u.lesson.Add(ctx, learning.Kind(kind), name, content)
	}}
	if form.Do == "dry_run" {
		return nil
	}
	u.lesson, err = c.backend.BeginLesson(u.options)
	return c.explainLesson(err)
}

// explainLesson returns nil or a *failure.
func (c *Pages) explainLesson(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, learning.ErrBusy):
		return errLearning
	case errors.Is(err, learning.ErrOff):
		return errNoLearning
	}
	return c.log.FailureOf(err)
}

// finish puts the lesson into force, once that is recorded.
func (u *upload) finish() error {
	q, r := u.call, &lesson.Result{Sorting: u.sorter.Sorting(), Since: u.options.Since, Undo: u.options.Undo}
	switch u.page.Result = r; {
	case u.lesson == nil:
		return nil
	case r.IsEmpty() && len(r.Problems) > 0 && q.JSON: // a program gets only the error
		return web.BadInput("file", fmt.Sprintf("Nothing was learned: %s: %s.", r.Problems[0].Files[0], r.Problems[0].What))
	case r.IsEmpty():
		return errNoMail
	}
	record := settings.Change{Owner: policy.TenantOwner + u.options.Tenant, Kind: lesson.Change, Name: r.DescribeChange(), Value: "yes"}
	if err := u.pages.gate.Save(q, []settings.Change{record}); err != nil {
		return err
	}
	summary, err := u.lesson.Finish(q.Context())
	if err != nil {
		return u.pages.explainLesson(err)
	}
	r.Learned = &summary
	if !q.Who.All { // these sentences may name stores and Redis
		if summary.Unkept != "" {
			summary.Unkept = "The examples are in no store, so they may not outlive a restart. An operator can see why."
		}
		if len(summary.Warnings) > 0 {
			summary.Warnings = []string{"Not all senders were made known. Try again later, or with fewer folders."}
		}
	}
	return nil
}
