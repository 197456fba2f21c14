package console

import (
	"bytes"
	"context"
	"errors"
	"io"
	"mime/multipart"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"sluice/config/settings"
	"sluice/console/backend"
	"sluice/console/internal/web"
	"sluice/console/lesson"
	"sluice/filter/learning"
)

// A fakeLesson notes what it is given. Only one is open at a time.
type fakeLesson struct {
	lesson.Options
	open, finished bool
	kinds          []learning.Kind
	names          []string
}

func (countedSite) Learns() bool { return true }

func (s countedSite) BeginLesson(o lesson.Options) (lesson.Lesson, error) {
	if s.lesson.open {
		return nil, learning.ErrBusy
	}
	s.lesson = fakeLesson{Options: o, open: true}
	return &s.lesson, nil
}

func (l *fakeLesson) Add(_ context.Context, kind learning.Kind, name string, _ []byte) error {
	l.kinds, l.names = append(l.kinds, kind), append(l.names, name)
	return nil
}

func (l *fakeLesson) Finish(context.Context) (learning.Summary, error) {
	l.finished = true
	return learning.Summary{Counts: true, Unkept: "s3.inner.test is down.", Trial: &learning.Trial{Good: 1, GoodStopped: 1, Stopped: l.names[:1]}}, nil
}

func (l *fakeLesson) Close() { l.open = false }

const anMbox = "From - Mon Dec 14 10:00:00 2026\nFrom: a@b.test\nSubject: <i>Hello\n\nHello\n"

// makeUpload returns a form with these names and values. A name with a capital is that of a file.
func makeUpload(fields ...string) *http.Request {
	var body bytes.Buffer
	form := multipart.NewWriter(&body)
	for f := range slices.Chunk(fields, 2) {
		if f[0] == strings.ToLower(f[0]) {
			_ = form.WriteField(f[0], f[1])
		} else {
			file, _ := form.CreateFormFile("file", f[0])
			_, _ = io.WriteString(file, f[1])
		}
	}
	form.Close()
	r := httptest.NewRequest(http.MethodPost, web.LearningPath, &body)
	r.Header.Set("Content-Type", form.FormDataContentType())
	return r
}

func (v *visitor) sendUpload(r *http.Request) *httptest.ResponseRecorder {
	for name, value := range v.cookies {
		r.AddCookie(&http.Cookie{Name: name, Value: value})
	}
	answer := httptest.NewRecorder()
	v.w.ServeHTTP(answer, r)
	return answer
}

func TestUploadTeachesOwnTenant(t *testing.T) {
	w := newWorld(t)
	it := w.as("user", "it@school.test")
	r := it.sendUpload(makeUpload("since", "7d", "do", "learn", "Inbox", anMbox, "Junk", anMbox, "Trash", anMbox, "Old.pst", "!BDN"))
	l, page := &w.site.lesson, r.Body.String()
	if r.Code != http.StatusOK || !l.finished || l.open || l.Tenant != "school" || !l.Since.Equal(noon.AddDate(0, 0, -7)) ||
		!slices.Equal(l.kinds, []learning.Kind{learning.Good, learning.Spam}) {
		t.Fatalf("%d, %+v", r.Code, l)
	}
	for _, want := range []string{"1 of 1 good message", "Inbox (a@b.test: &lt;i&gt;Hello)", "readpst -r", "left out", "may not outlive"} {
		if !strings.Contains(page, want) || strings.Contains(page, "inner.test") {
			t.Errorf("no %q, or a store's name, in %s", want, page)
		}
	}
	if changes := text(it.get("/changes")); !strings.Contains(changes, "Learning from stored mail: 1 junk message, 1 good one") {
		t.Errorf("not recorded: %s", changes)
	}
	r = w.as("operator", "").sendUpload(makeUpload("as", "spam", "do", "undo", "Inbox", anMbox))
	if l.Options != (lesson.Options{Undo: true}) || l.kinds[0] != learning.Spam || !strings.Contains(r.Body.String(), "inner.test") {
		t.Errorf("an operator's undo: %+v", l)
	}
}

func TestUploadsThatTeachNothing(t *testing.T) {
	large, cut, plainForm := makeUpload("Inbox", anMbox), makeUpload("Inbox", strings.Repeat(anMbox, 2000)), makeUpload()
	large.ContentLength, large.Body = web.MaxUpload+1, io.NopCloser(iotest.ErrReader(errors.New("it was read")))
	cut.Body = io.NopCloser(io.LimitReader(cut.Body, cut.ContentLength-100))
	plainForm.ContentLength = web.MaxBody + 1
	plainForm.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	broken := httptest.NewRequest(http.MethodPost, web.APIPath+web.LearningPath, io.MultiReader(strings.NewReader(strings.Repeat(anMbox, 2000)), iotest.ErrReader(io.ErrUnexpectedEOF)))
	for _, c := range []struct {
		request *http.Request
		status  int
		want    string
		prepare func(*world)
	}{
		{makeUpload("do", "dry_run", "Junk", anMbox), 200, "a junk folder", nil},
		{makeUpload("tenant", "clinic", "Inbox", anMbox), 404, "whose admin you are", nil},
		{makeUpload("tenant", "tenant:", "Inbox", anMbox), 404, "whose admin you are", nil},
		{makeUpload("Inbox", anMbox, "do", "dry_run"), 400, "before the files", nil},
		{makeUpload("since", "6m", "Inbox", anMbox), 400, "This must be days", nil},
		{makeUpload("do", "dry-run", "Inbox", anMbox), 400, "This must be learn", nil},
		{makeUpload("Offer.pdf", "%PDF-"), 400, "a PDF", nil},
		{makeUpload(), 400, "no mail", nil},
		{large, 413, "4 GiB", nil},
		{plainForm, 413, "1 MiB", nil},
		{cut, 400, "not arrived whole", nil},
		{broken, 400, "not arrived whole", nil},
		{makeUpload("Inbox", anMbox), 503, "other mail", func(w *world) { w.site.lesson.open = true }},
		{makeUpload("Inbox", anMbox), 503, "Not saved", func(w *world) { w.book.fails = settings.ErrNotSaved }},
		{makeUpload("Inbox", anMbox), 403, "not change it", func(w *world) { w.site.tenants[2].May = backend.May{} }},
		{makeUpload("Inbox", anMbox), 404, "turned off", func(w *world) { w.setSite(w.site) }},
	} {
		w := newWorld(t)
		if c.prepare != nil {
			c.prepare(w)
		}
		wasOpen := w.site.lesson.open
		r := w.as("user", "it@school.test").sendUpload(c.request)
		if l := w.site.lesson; r.Code != c.status || !strings.Contains(r.Body.String(), c.want) || l.finished || l.open != wasOpen || len(w.book.all()) > 0 {
			t.Errorf("%s: %d, finished: %t, %s", c.want, r.Code, l.finished, text(r))
		}
	}
}
