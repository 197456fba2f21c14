package console

import (
	"context"
	"net/http"
	"strings"
	"testing"
	"time"

	"sluice/config/settings"
	"sluice/console/internal/web"
	"sluice/tracking"
)

// A slowMail runs out of time a day further back with each page, and counts its pages.
type slowMail struct {
	web.Mail
	pages *int
}

func (m slowMail) Search(ctx context.Context, q tracking.Query) (tracking.Result, error) {
	*m.pages++
	r, err := m.Mail.Search(ctx, q)
	r.Since, r.Unfinished, r.Next = noon.AddDate(0, 0, -*m.pages), true, "1-"
	return r, err
}

// A storedMail finds all mail in the stores, as after a restart: none of it is counted.
type storedMail struct{ web.Mail }

func (m storedMail) Search(ctx context.Context, q tracking.Query) (tracking.Result, error) {
	r, err := m.Mail.Search(ctx, q)
	clear(r.Counts)
	clear(r.Shown)
	return r, err
}

func wantTexts(t *testing.T, page string, want []string, unwanted ...string) {
	t.Helper()
	for _, w := range want {
		if !strings.Contains(page, w) {
			t.Errorf("%q is missing:\n%s", w, page)
		}
	}
	for _, u := range unwanted {
		if strings.Contains(page, u) {
			t.Errorf("%q is there:\n%s", u, page)
		}
	}
}

func TestUnfinishedSearch(t *testing.T) {
	w := newWorld(t)
	w.fill()
	pages := 0
	w.setMail(slowMail{w.Mail, &pages})
	v := w.as("user", "help@school.test")
	wantTexts(t, text(v.get("/mail?q=nobody@nowhere.test")), []string{"Nothing found so far", "Search further back", "goes back to yesterday", "next=1-"})
	if pages != 1 {
		t.Errorf("the person has waited for %d pages", pages)
	}
	wantTexts(t, text(v.get("/api/v1/mail")), []string{`"unfinished":true`, `"searched_since":"` + noon.AddDate(0, 0, -2).Format(time.DateOnly)})
	if to := v.press("/mail", "q", "4F4HGT0NQ0Y68").Header().Get("Location"); !strings.HasPrefix(to, "/mail?") {
		t.Errorf("the only message so far is taken for the only one: %s", to)
	}
}

func TestHeldMailWithSilentPod(t *testing.T) {
	w := newWorld(t)
	w.fill()
	link := w.link("Offer for the spring fair")
	w.desk.Mail = halfMail{tracking.NewLog(tracking.New(tracking.Config{Now: w.now}), nil, nil)} // only the silent pod knows
	for _, who := range []string{"ann@school.test", "it@school.test"} {
		v := w.as("user", who)
		wantTexts(t, text(v.get("/quarantine")), []string{"pod-2 did not answer"}, "Nothing is held", "Nothing is quarantined")
		wantTexts(t, text(v.get("/api/v1/quarantine")), []string{`"incomplete":true`, `"silent":["pod-2"]`})
		if r := v.send("POST", "/quarantine/0123/release", `{"rcpt": "ann@school.test"}`); r.Code != http.StatusServiceUnavailable {
			t.Errorf("a release by %s: %d %s", who, r.Code, text(r))
		}
	}
	wantTexts(t, text(w.stranger().get(link)), []string{"cannot be looked up right now"}, "no longer held", "No subject", "<button")
	if r := w.stranger().press(link); r.Code != http.StatusServiceUnavailable {
		t.Errorf("the button: %d %s", r.Code, text(r))
	}
}

func TestLinkAfterTheDecision(t *testing.T) {
	w := newWorld(t)
	w.fill()
	offer := w.link("Offer for the spring fair")
	delivered := outcome(0, "4F4HGT0NQ0ZZZ.1", "delivered", "info@partner.test", "ann@school.test")
	delivered.Hold = w.heldID("spring", "ann@school.test")
	w.stranger().press(offer)
	w.ring.Add(delivered)
	wantTexts(t, text(w.stranger().get(offer)), []string{"This message was delivered"})
	wantTexts(t, text(w.as("user", "ann@school.test").get("/quarantine")), []string{"Delivered today, "}, "on its way")
	if err := w.book.Put(t.Context(), settings.Author{Name: "ann"}, settings.Change{Owner: "ann@school.test", Kind: settings.Delete, Name: delivered.Hold, Value: "yes"}); err != nil {
		t.Fatal(err)
	}
	wantTexts(t, text(w.stranger().get(offer)), []string{"no longer held"}, "No subject", "Deliver to my inbox")
}

func TestTabsShowNoNumberThatTheListContradicts(t *testing.T) {
	w := newWorld(t)
	w.fill()
	v := w.as("user", "help@school.test")
	wantTexts(t, text(v.get("/mail")), []string{"data-id=", "All <b>"})
	w.setMail(storedMail{w.Mail})
	wantTexts(t, text(v.get("/mail")), []string{"data-id=", "All</a>"}, "<b>0</b>")
}
