package daemon

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"sluice/filter/learning"
)

// storedMail returns a message as Postfix with OpenDKIM stores it.
func storedMail(domain, text string, at time.Time) []byte {
	return fmt.Appendf(nil, "Authentication-Results: mx.y.test; dkim=pass header.d=%[1]s\n"+
		"Received: from mail.%[1]s (mail.%[1]s [192.0.2.1]) by mx.y.test (Postfix); %[2]s\n"+
		"From: a@%[1]s\nTo: ann@y.test\nDate: %[2]s\nMessage-ID: <1@%[1]s>\nSubject: news\n\n%[3]s\n", domain, at.Format(time.RFC1123Z), text)
}

// sendFolders sends 40 good messages, 40 of spam, and one each that is sent, old and too large.
func sendFolders(t *testing.T, w *LessonWriter) {
	t.Helper()
	now := time.Now()
	err := errors.Join(
		w.Add(learning.Sent, "sent", []byte("From: ann@y.test\nTo: bob@partner.test\n\nHello\n")),
		w.Add(learning.Good, "old", storedMail("old.test", "Hello", now.AddDate(-2, 0, 0))),
		w.Add(learning.Good, "large", storedMail("large.test", strings.Repeat("Hello\n", 200_000), now)),
	)
	for i := range 40 {
		err = errors.Join(err,
			w.Add(learning.Good, "good", storedMail(fmt.Sprintf("firm%d.test", i), "Here are the minutes of our meeting, with the draft of the budget.", now)),
			w.Add(learning.Spam, "spam", storedMail(fmt.Sprintf("shop%d.test", i), "Unlock an exclusive voucher for miracle gadgets, hurry up!", now)))
	}
	if err != nil {
		t.Fatal(err)
	}
}

func TestLessonOverHTTP(t *testing.T) {
	p := newTestProgram(t, goodConfig(t, "limits: {max_message: 1MiB}\n"))
	server := httptest.NewServer(asOwnAccount(p.adminHandler()))
	defer server.Close()
	address := server.Listener.Addr().String()
	learn := func(o LessonOptions) LessonSummary {
		w := SendLesson(t.Context(), address, o)
		defer w.Close()
		sendFolders(t, w)
		s, err := w.Finish()
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	isKnown := func(name string) bool { return p.senders.isKnown(p.site.Config(), name) }

	o := LessonOptions{Since: time.Now().AddDate(-1, 0, 0)}
	s := learn(o)
	if s.Taken != (learning.Counts{Good: 40, Spam: 40, Sent: 1}) || s.LeftOut != (learning.LeftOut{Old: 1, TooLarge: 1}) ||
		s.Changed != 80 || s.Senders != 41 || !s.Counts || s.Trial.Spam != 40 || s.Kept || s.Unkept == "" {
		t.Errorf("first: %+v", s)
	}
	if !isKnown("firm1.test") || !isKnown("partner.test") || isKnown("shop1.test") || isKnown("old.test") {
		t.Error("the wrong senders are known")
	}
	if again := learn(o); again.Changed != 0 || again.Taken != s.Taken {
		t.Errorf("again: %+v", again)
	}
	o.Undo = true
	if undone := learn(o); undone.Changed != 80 || undone.Senders != 41 || undone.Counts || isKnown("firm1.test") {
		t.Errorf("undo: %+v", undone)
	}
	o.Undo = false
	if anew := learn(o); anew.Changed != 80 || !anew.Counts || !isKnown("firm1.test") {
		t.Errorf("after the undo: %+v", anew)
	}

	w := SendLesson(t.Context(), address, LessonOptions{Tenant: "nobody"})
	defer w.Close()
	if err := w.Add(learning.Good, "", []byte("x")); err == nil || !strings.Contains(err.Error(), `no such tenant: "nobody"`) {
		t.Errorf("unknown tenant: %v", err)
	}
}

// TestBrokenLessonTeachesNothing: it also leaves room for the next one.
func TestBrokenLessonTeachesNothing(t *testing.T) {
	p := newTestProgram(t, goodConfig(t, ""))
	message := storedMail("firm.test", "Hello", time.Now())
	first := fmt.Sprintf(`{"kind":"good","size":%d}`+"\n%s", len(message), message)
	for _, c := range []struct{ from, query, rest, want string }{
		{"127.0.0.1:9", "", "", "stops before message 2"},
		{"127.0.0.1:9", "", `{"kind":"good","size":9}` + "\nFrom", "message 2: unexpected EOF"},
		{"127.0.0.1:9", "", `{"kind":"ham"}` + "\n", "message 2: want"},
		{"127.0.0.1:9", "", `{"kind":"good","size":-1}` + "\n", "message 2: want"},
		{"127.0.0.1:9", "?since=yesterday", `{"end":true}`, "since: want"},
		{"192.0.2.1:9", "", `{"end":true}`, "for this host only"},
	} {
		r := httptest.NewRequest(http.MethodPost, "http://127.0.0.1:8025/-/learn"+c.query, strings.NewReader(first+c.rest))
		r.RemoteAddr = c.from
		w := httptest.NewRecorder()
		asOwnAccount(p.adminHandler()).ServeHTTP(w, r)
		if w.Code == http.StatusOK || !strings.Contains(w.Body.String(), c.want) || p.senders.isKnown(p.site.Config(), "firm.test") {
			t.Errorf("%q: %d %s", c.rest, w.Code, w.Body)
		}
	}
	open, err := p.teacher.BeginLesson(LessonOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer open.Close()
	if _, err := p.teacher.BeginLesson(LessonOptions{}); !errors.Is(err, learning.ErrBusy) {
		t.Errorf("a second lesson: %v", err)
	}
}
