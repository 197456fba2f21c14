package console

import (
	"context"
	"errors"
	"mime/multipart"
	"net/http"
	"reflect"
	"strings"
	"testing"

	"sluice/console/internal/web"
)

// upload sends the form of the page for reports.
func (v *visitor) upload(message string, fields ...string) (int, string) {
	var body strings.Builder
	form := multipart.NewWriter(&body)
	file, _ := form.CreateFormFile("message", "spam.eml")
	_, _ = file.Write([]byte(message))
	for i := 0; i < len(fields); i += 2 {
		_ = form.WriteField(fields[i], fields[i+1])
	}
	_ = form.Close()
	r := v.do("POST", "/reports", form.FormDataContentType(), body.String())
	return r.Code, text(r)
}

// asFromPage adds what every report from a page has: it is gentle, and names its operator. r may be nil.
func asFromPage(r *Report) {
	if r == nil {
		return
	}
	r.Gentle = true
	if r.By == "" {
		r.Staff = web.LinkAuthor
	}
}

func TestReportFile(t *testing.T) {
	w := newWorld(t)
	var got *web.Report
	var fault error
	w.Report = func(_ context.Context, r web.Report) (web.Reported, error) {
		got = &r
		return web.Reported{Campaign: "20fd69a0d7a4b311", State: "score", Result: "counted"}, fault
	}
	const small = "Subject: x\r\n\r\nBuy now"
	large := small + strings.Repeat("x", 2*web.MaxBody)
	ann, it, ops := w.as("user", "ann@school.test"), w.as("user", "it@school.test"), w.as("operator", "")
	for _, c := range []struct {
		name    string
		who     *visitor
		message string
		fields  []string
		fault   error
		code    int
		says    string
		want    *web.Report
	}{
		{"a user", ann, large, []string{"as", "spam"}, nil, 200, "more doubtful", &web.Report{By: "ann@school.test"}},
		{"a user's undo", ann, small, []string{"undo", "true"}, nil, 200, "Undone", &web.Report{By: "ann@school.test", Undo: true}},
		{"an operator", ops, small, []string{"as", "ham"}, nil, 200, "Reported", &web.Report{Ham: true}},
		{"an operator for a user", ops, small, []string{"as", "spam", "mailbox", " Ann@school.test"}, nil, 200, "Reported", &web.Report{By: "ann@school.test"}},
		{"an operator for a domain", ops, small, []string{"as", "spam", "mailbox", "school.test"}, nil, 400, "address of a mailbox", nil},
		// Three names would be enough to have mail refused.
		{"an admin for a user", it, small, []string{"as", "spam", "mailbox", "ann@school.test"}, nil, 403, "your own name", nil},
		{"no opinion", ann, small, nil, nil, 400, "spam or ham", nil},
		{"no file", ann, "", []string{"as", "spam"}, nil, 400, "not one message", nil},
		{"a picture", ann, "\x89PNG\r\n", []string{"as", "spam"}, nil, 400, "not one message: it is a picture", nil},
		{"an mbox", ann, strings.Repeat("From -\r\n"+small+"\r\n", 2), []string{"as", "spam"}, nil, 400, "it has several", nil},
		{"too large", ann, small + strings.Repeat("x", web.MaxReported), []string{"as", "spam"}, nil, 413, "limit is 16 MiB", nil},
		{"several messages", ops, small, []string{"as", "spam"}, web.ErrUnreadable, 400, "not one message", &web.Report{}},
		{"no store", ops, small, []string{"as", "spam"}, errors.New("down"), 503, "Not saved", &web.Report{}},
	} {
		got, fault = nil, c.fault
		asFromPage(c.want)
		if c.want != nil {
			c.want.Message = []byte(c.message)
		}
		if code, page := c.who.upload(c.message, c.fields...); code != c.code || !strings.Contains(page, c.says) || !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: %d, reported: %t\n%s", c.name, code, got != nil, page)
		}
	}
	got = nil
	cut := "--b\r\nContent-Disposition: form-data; name=as\r\n\r\nspam\r\n--b\r\nContent-Disposition: form-data; name=message\r\n\r\n" + small
	if r := ann.do("POST", "/reports", "multipart/form-data; boundary=b", cut); r.Code != http.StatusBadRequest || got != nil {
		t.Errorf("half a file: %d", r.Code)
	}
	w.Report = nil
	if r := ann.get("/reports"); r.Code != http.StatusNotFound || strings.Contains(text(ann.get("/mail")), `href="/reports"`) {
		t.Errorf("without reports: %d", r.Code)
	}
}

func TestReportFromStory(t *testing.T) {
	w := newWorld(t)
	w.fill()
	w.reset()
	w.site.reports = nil // as with fingerprints off
	var got *web.Report
	var fault error
	w.Report = func(_ context.Context, r web.Report) (web.Reported, error) {
		got = &r
		return web.Reported{Campaign: "20fd69a0d7a4b311", State: "score", Result: "counted"}, fault
	}
	const by, path = "ann@school.test", "/mail/" + annsMail
	ann, ops := w.as("user", by), w.as("operator", "")
	if page := text(ann.get(path)); !strings.Contains(page, `action="`+path+`/report"`) || strings.Contains(page, "for everybody:") {
		t.Errorf("a user's story:\n%s", page)
	}
	for _, c := range []struct {
		name   string
		who    *visitor
		id     string
		fields []string
		fault  error
		code   int
		says   string
		want   *web.Report
	}{
		{"a user", ann, annsMail, []string{"as", "ham"}, nil, 200, `value="true">Undo`, &web.Report{ID: annsMail, Ham: true, By: by}},
		{"her undo", ann, annsMail, []string{"as", "ham", "undo", "true"}, nil, 200, "Undone", &web.Report{ID: annsMail, Ham: true, Undo: true, By: by}},
		{"an operator", ops, annsMail, []string{"as", "spam"}, nil, 200, "Reported", &web.Report{ID: annsMail}},
		{"mail of others", ann, clinicsID, []string{"as", "spam"}, nil, 404, "nothing here", nil},
		{"no opinion", ann, annsMail, []string{"as", "eggs"}, nil, 400, "spam or ham", nil},
		{"too old", ann, annsMail, []string{"as", "spam"}, web.ErrTooOld, 410, "Report a file", &web.Report{ID: annsMail, By: by}},
		{"a silent pod", ann, annsMail, []string{"as", "spam"}, web.ErrPodSilent, 503, "does not answer", &web.Report{ID: annsMail, By: by}},
	} {
		got, fault = nil, c.fault
		asFromPage(c.want)
		if r := c.who.press("/mail/"+c.id+"/report", c.fields...); r.Code != c.code || !strings.Contains(text(r), c.says) || !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: %d, %+v\n%s", c.name, r.Code, got, text(r))
		}
	}
	if r := ann.send("POST", path+"/report", `{"as": "spam"}`); r.Code != http.StatusServiceUnavailable {
		t.Errorf("a silent pod, for a program: %d", r.Code)
	}
	w.Report = nil
	if page := text(ann.get(path)); strings.Contains(page, "/report") {
		t.Errorf("without reports:\n%s", page)
	}
}
