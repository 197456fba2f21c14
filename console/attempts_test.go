package console

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/tracking"
)

// attempt adds one for a message with some content, a second after the last, and returns its id.
func (w *world) attempt(from string, content uint32, verdict string, change func(*tracking.Outcome), to ...string) string {
	w.pass(time.Second)
	o := outcome(0, fmt.Sprintf("4F4HGT0N%05d.1", w.now().Sub(noon)/time.Second), verdict, from, to...)
	if o.Time, o.Content = w.now(), content; o.Ending() == tracking.Waiting && verdict != "spooled" {
		o.Code = 451
	}
	if change != nil {
		change(o)
	}
	w.ring.Add(o)
	return o.ID
}

// try adds attempts of a message to ann.
func (w *world) try(from string, content uint32, verdicts ...string) (ids []string) {
	for _, verdict := range verdicts {
		ids = append(ids, w.attempt(from, content, verdict, nil, ann))
	}
	return ids
}

// listAll returns the rows on all pages of a list.
func (v *visitor) listAll(path string) (keys []string) {
	for path != "" {
		page := text(v.get(path))
		_, next, _ := strings.Cut(page, `rel="next" href="`)
		next, _, _ = strings.Cut(next, `"`)
		keys, path = append(keys, keysIn(page)...), strings.ReplaceAll(next, "&amp;", "&")
	}
	return keys
}

func TestAMessageIsOneRow(t *testing.T) {
	w := newWorld(t)
	it := w.as("user", "it@school.test")
	first := w.try("prvs=1111aaaaaa=bo@new.test", 1, "greylisted", "greylisted")
	never := w.try("bo@new.test", 2, "greylisted")[0]
	w.attempt("bo@new.test", 2, "rejected", func(o *tracking.Outcome) { o.Content, o.Peer = 9, netip.MustParseAddr("192.0.2.66") }, ann)
	for n := range uint32(120) {
		w.try("cy@busy.test", 100+n, "delivered")
	}
	last := w.try("prvs=2222bbbbbb=bo@new.test", 1, "deferred_by_server", "delivered")[1]

	if all := it.listAll("/mail"); len(all) != 123 || all[0] != last || all[122] != never {
		t.Errorf("%d rows, from %s to %s", len(all), all[0], all[len(all)-1])
	}
	if got := it.listAll("/mail?shown=waiting"); !slices.Equal(got, []string{never}) {
		t.Errorf("deferred: %v", got)
	}
	wantTexts(t, text(it.get("/mail")), []string{"All <b>123</b>", "Deferred <b>1</b>"})
	wantTexts(t, text(w.as("user", ann).get("/mail?verdict=waiting")), []string{never, "All <b>123</b>"}, first[1])
	if file := text(it.get("/mail?format=csv")); strings.Count(file, "\r\n") != 1+123 {
		t.Errorf("the file has %d lines", strings.Count(file, "\r\n"))
	}
	wantTexts(t, text(it.get("/mail?open="+last)), []string{"Attempts", "/mail/" + first[0], "/mail/" + first[1]}, `href="/mail/`+never)
	wantTexts(t, text(it.get("/mail/"+first[0])), []string{"Deferred at first", "/mail/" + last})
	wantTexts(t, text(it.get("/mail/"+never)), []string{"Not yet delivered"}, "Attempts")
	if got := it.listAll("/mail?q=" + first[0]); !slices.Equal(got, first[:1]) {
		t.Errorf("by the id in the 451: %v", got)
	}
	if answer := text(it.send("GET", "/mail?limit=1000", "")); strings.Count(answer, `"peer"`) != 126 {
		t.Errorf("programs get %d attempts", strings.Count(answer, `"peer"`))
	}
}

func TestRowsOfSeveralRecipients(t *testing.T) {
	const tom = "tom@school.test"
	w := newWorld(t)
	it := w.as("user", "it@school.test")
	both := w.attempt("bo@new.test", 1, "greylisted", nil, ann, tom)
	hers := w.attempt("bo@new.test", 1, "delivered", nil, ann)
	wantTexts(t, text(it.get("/mail?shown=waiting")), []string{both, "<td>" + tom}, "2 people")
	wantTexts(t, text(w.as("user", ann).get("/mail")), []string{hers}, both)
	wantTexts(t, text(w.as("user", tom).get("/mail/"+both)), []string{"Not yet delivered"}, hers, ann)
	his := w.attempt("bo@new.test", 1, "delivered", nil, tom)
	wantTexts(t, text(it.get("/mail")), []string{his, "2 people", "All <b>1</b>"}, hers, both)
	wantTexts(t, text(w.as("user", ann).get("/mail/"+hers)), []string{both}, his, tom)
}

func TestReleasedMailIsOneRow(t *testing.T) {
	w := newStocked(t)
	w.keepReports()
	it := w.as("user", "it@school.test")
	came := w.attempt("bo@new.test", 1, "quarantined", func(o *tracking.Outcome) { o.Score = 11.3 }, ann)
	release := func(o *tracking.Outcome) { o.ReleaseOf = came }
	failed := w.attempt("bo@new.test", 2, "deferred_by_server", release, ann)
	wantTexts(t, text(it.get("/mail?from=new.test")), []string{came, "All <b>1</b>"}, failed)
	done := w.attempt("bo@new.test", 2, "delivered", release, ann)
	wantTexts(t, text(it.get("/mail?from=new.test")), []string{done, "<td>11.3", "All <b>1</b>"}, failed, `data-id="`+came)
	wantTexts(t, text(it.get("/mail/"+came)), []string{"It has been released since.", failed, done}, "Decide about this message")
	for _, path := range []string{"/mail/" + done, "/mail?open=" + done} {
		view := findView(t, text(it.get(path)))
		wantTexts(t, readText(view), []string{"Delivered Released from quarantine. The mail server has accepted it.", "Why 11.3 points", "Message id " + done})
		if shown := listShown(view); !slices.Equal(shown, []string{"Report as spam"}) {
			t.Errorf("%s shows %q", path, shown)
		}
	}
	if it.press("/mail", "as", "spam", "id", done); w.site.reports.FindReview(came) == nil {
		t.Error("the report is not about the message as it came")
	}
}
