package console

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"sluice/console/internal/web"
	"sluice/tracking"
)

// Text from strangers is escaped and shortened.
func TestForeignText(t *testing.T) {
	w := newWorld(t)
	nasty := "<script>alert(1)</script>\u202egnp.exe\r\nBcc: x \xff\x00" + strings.Repeat("A", 1<<20)
	o := hold(outcome(time.Minute, annsMail, "held", "<b>@x.test", "ann@school.test"), "\"><img src=x>", nasty[:4000], "learned.score", 11)
	o.Helo, o.Reply = nasty[:255], nasty[:2000]
	o.Findings = []tracking.Finding{{Module: "x", Rule: "<i>", Detail: nasty[:500]}}
	w.ring.Add(o)
	ops := w.as("operator", "")
	for _, path := range []string{"/mail", "/mail/" + annsMail, "/quarantine", "/e/" + annsMail, "/mail?q=" + "%3Cscript%3E"} {
		r := ops.get(path)
		page := text(r)
		if r.Code != http.StatusOK || len(page) > 30_000 || !utf8.ValidString(page) {
			t.Errorf("%s: %d, %d octets", path, r.Code, len(page))
		}
		for _, bad := range []string{"<script>alert", "<img src=x", "<b>@", "<i>", "\u202e", "\x00"} {
			if strings.Contains(page, bad) {
				t.Errorf("%s has %q", path, bad)
			}
		}
	}
}

// Whatever fails, the log has nothing of a message or of a person.
func TestLogNamesNobody(t *testing.T) {
	w := newWorld(t)
	w.fill()
	w.Deliver = func(context.Context, string, []byte) bool { return false }
	w.stranger().press("/login", "address", "ann@school.test")
	w.Close()
	it := w.as("user", "it@school.test")
	w.book.fails = errors.New("canary@x.test")
	it.send("POST", "/lists/school.test", `{"add":{"allow":["canary@x.test"]}}`)
	it.get("/mail?q=ann@school.test")
	if log := w.log.String(); strings.Contains(log, "@") || strings.Contains(log, "canary") || !strings.Contains(log, "failed") {
		t.Errorf("the log: %s", log)
	}
}

func TestHeaders(t *testing.T) {
	w := newWorld(t)
	w.fill()
	v := w.as("user", "it@school.test")
	for _, path := range []string{"/", "/login", "/mail", "/e/none", "/nothing", "/api/v1/mail"} {
		h := v.get(path).Header()
		if h.Get("Content-Security-Policy") != web.ContentPolicy || h.Get("Referrer-Policy") != "no-referrer" || h.Get("Cache-Control") != "no-store" {
			t.Errorf("%s: %v", path, h)
		}
	}
	v.headers["Sec-Fetch-Site"] = "cross-site"
	if r := v.press("/lists/school.test", "entries", "a.test", "to", "allow"); r.Code != http.StatusForbidden || len(w.book.all()) > 0 {
		t.Errorf("another site's page has changed a list: %d", r.Code)
	}
	if r := v.get("/mail"); r.Code != http.StatusOK {
		t.Errorf("a link from another site: %d", r.Code)
	}
}

// A halfMail has a pod that does not answer.
type halfMail struct{ web.Mail }

var gone = tracking.Pod{Name: "pod-2"}

func (m halfMail) Search(ctx context.Context, q tracking.Query) (tracking.Result, error) {
	r, err := m.Mail.Search(ctx, q)
	r.Pods = append(r.Pods, gone)
	return r, err
}

func (m halfMail) Get(ctx context.Context, id string, owners ...string) (*tracking.Outcome, []tracking.Pod) {
	o, pods := m.Mail.Get(ctx, id, owners...)
	return o, append(pods, gone)
}

func TestPodThatDoesNotAnswer(t *testing.T) {
	w := newWorld(t)
	w.fill()
	w.setMail(halfMail{w.Mail})
	v := w.as("user", "help@school.test")
	if page := text(v.get("/mail")); !strings.Contains(page, "pod-2 did not answer, so some messages may be missing here.") {
		t.Errorf("nobody is told:\n%s", page)
	}
	if r := v.get("/mail/4F4HGT0NQ0ZZZ.1"); r.Code != http.StatusServiceUnavailable || !strings.Contains(text(r), "may be known to another") {
		t.Errorf("a message that the pod may have: %d", r.Code)
	}
}

// A lateMail has a pod that misses the first question.
type lateMail struct {
	web.Mail
	wasAsked bool
}

func (m *lateMail) Get(ctx context.Context, id string, owners ...string) (*tracking.Outcome, []tracking.Pod) {
	if !m.wasAsked {
		m.wasAsked = true
		return nil, []tracking.Pod{gone}
	}
	return m.Mail.Get(ctx, id, owners...)
}

func TestFailedLookUpDoesNotWidenTheScope(t *testing.T) {
	w := newWorld(t)
	w.fill()
	w.setMail(&lateMail{Mail: w.Mail})
	v := w.as("user", "help@school.test")
	for _, want := range []int{http.StatusServiceUnavailable, http.StatusOK} {
		if r := v.get("/mail/4F4HGT0NQ0Y6G.1?owner=ann@school.test"); r.Code != want || strings.Contains(text(r), "tom@school.test") {
			t.Errorf("%d, want %d and no other recipient than Ann", r.Code, want)
		}
	}
}
