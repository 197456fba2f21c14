package console

import (
	"context"
	"fmt"
	"html"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/config/settings"
	"sluice/console/backend"
	"sluice/console/internal/web"
	"sluice/filter/reports/reported"
	"sluice/policy"
	"sluice/quarantine/vault"
	"sluice/test/smtptest"
	"sluice/test/storetest"
	"sluice/tracking"
)

const concertID, concert = "4F4HGT0NQ0Y6H.1", "Photos from the autumn concert"

type searchedList struct {
	Reports, Changes []struct{ Subject string }
	Incomplete       bool
}

// searchSubjects returns the subjects of the reports or changes that a search finds.
func (v *visitor) searchSubjects(t *testing.T, path, words string) (subjects []string) {
	t.Helper()
	list := decode[searchedList](t, v.send("GET", path+"?q="+url.QueryEscape(words), ""))
	for _, row := range append(list.Reports, list.Changes...) {
		subjects = append(subjects, row.Subject)
	}
	return subjects
}

// countFound follows the links of a search to its last page, and returns how often a text is on all of them.
func (v *visitor) countFound(path, what string) (count, pages int) {
	for next := []string{path}; len(next) > 0; pages++ {
		page := text(v.get(html.UnescapeString(next[0])))
		count, next = count+strings.Count(page, what), findAll(`href="([^"]*)">Search further back`, page)
	}
	return count, pages
}

func TestSearchOfReports(t *testing.T) {
	w := newWorld(t)
	w.fill()
	w.reset()
	put := func(r reported.Record) { w.site.reports.Put(&r) }
	put(reported.Record{ID: "concert", Time: w.now(), Who: ann, Tenant: "school", Message: concertID, Author: reported.Hide("photos@vogt.test")})
	put(reported.Record{ID: "foreign", Time: w.now(), Who: ann, Tenant: "school", Message: "4F4HGT0NQ0Y7B.1"}) // the clinic's mail
	for n := range 1200 {
		put(reported.Record{ID: fmt.Sprint("r", n), Time: w.now().Add(-time.Duration(n) * time.Second), Who: "tom@school.test", Tenant: "school", Author: fmt.Sprintf("a@shop%d.test", n%10)})
	}
	user, admin, other := w.as("user", ann), w.as("user", "it@school.test"), w.as("user", "it@clinic.test")
	for _, c := range []struct {
		v     *visitor
		words string
		want  []string
	}{
		{user, "AUTUMN photos", []string{concert}}, {admin, "concert ann@", []string{concert}}, {admin, "Photos@vogt.test", []string{concert}},
		{admin, concertID, []string{concert}}, {admin, "museum", []string{""}}, {admin, "autumn museum", nil}, {user, "shop3", nil}, {other, "autumn", nil},
		{admin, "results", nil}, {admin, "foreign", []string{""}}, {w.as("operator", ""), "results", []string{"Your results"}},
	} {
		if got := c.v.searchSubjects(t, "/reports", c.words); !slices.Equal(got, c.want) {
			t.Errorf("%q finds %q, want %q", c.words, got, c.want)
		}
	}
	if count, pages := admin.countFound("/reports?q=shop3", "<bdi>a@shop"); count != 120 || pages != 3 {
		t.Errorf("%d reports on %d pages", count, pages)
	}
	wantTexts(t, text(user.get("/reports")), []string{concert}, "Your results")
	wantTexts(t, text(user.get("/reports/concert")), []string{concert})
	wantTexts(t, text(user.get("/reports?q=%22><b>")), []string{"Nothing found", `value="&#34;&gt;&lt;b&gt;"`})
	wantTexts(t, text(user.get("/reports?q=autumn")), []string{`action="/reports/concert?q=autumn"`}, "museum")

	w.setMail(silentMail{w.Mail})
	if admin = w.as("user", "it@school.test"); !decode[searchedList](t, admin.send("GET", "/reports?q=autumn", "")).Incomplete {
		t.Error("a search without the history seems complete")
	}
	wantTexts(t, text(admin.get("/reports")), []string{"vogt.test"}, "may be missing")
}

type silentMail struct{ web.Mail }

func (silentMail) Search(context.Context, tracking.Query) (tracking.Result, error) {
	return tracking.Result{Pods: []tracking.Pod{{Name: "pod-1"}}}, nil
}

// addChanges adds changes about messages of each sort, and a digest.
func (w *stocked) addChanges() {
	for _, c := range []settings.Change{
		{Owner: ann, Kind: settings.Release, Name: policy.HoldKey("photos@vogt.test", concert), Value: "yes"},
		{Owner: ann, Kind: settings.Read, Name: w.put(vault.Copy, ann, "Trip <b>"), Value: "yes"},
		{Owner: ann, Kind: settings.Ask, Name: w.put(vault.Held, ann, "Minutes"), Value: "yes"},
		{Owner: ann, Kind: settings.Digest, Value: `{"at":["08:00","14:00"],"zone":"Europe/Berlin"}`},
		{Owner: "school.test", Kind: backend.AppealKind, Name: "anns", Value: "4F4HGT0NQ0Y6J.1"},
		{Owner: policy.Everybody, Kind: backend.RejectionKind, Name: "4F4HGT0NQ0Y7B.1", Value: "yes"},
	} {
		if err := w.book.Put(context.Background(), settings.Author{Name: "it@school.test"}, c); err != nil {
			w.t.Fatal(err)
		}
	}
}

func TestSearchOfChanges(t *testing.T) {
	smtptest.Unraced(t, "it sends one request at a time, to pages that other tests open with the detector")
	w := newStocked(t)
	w.fill()
	w.reset()
	w.addChanges()
	for n := range 700 {
		if err := w.book.Put(t.Context(), settings.Author{Name: "it@school.test"}, settings.Change{Owner: "school.test", Kind: settings.Block, Name: fmt.Sprintf("n%d.shop%d.test", n, n%3), Value: "yes"}); err != nil {
			t.Fatal(err)
		}
	}
	user, german, admin, other := w.as("user", ann), w.as("user", ann), w.as("user", "it@school.test"), w.as("user", "it@clinic.test")
	german.headers["Accept-Language"] = "de"
	records := len(w.book.Changes(settings.Filter{Limit: 1000}))
	for _, c := range []struct {
		v     *visitor
		words string
		want  []string
	}{
		{user, "AUTUMN", []string{concert}}, {user, "trip", []string{"Trip <b>"}}, {admin, "minutes ann@", []string{"Minutes"}},
		{admin, "quarantined released", []string{concert}}, {admin, "repair", []string{"Your repair is ready"}}, {user, "14:00 berlin", []string{""}},
		{german, "Quarantänebericht", []string{""}}, {user, "repair", nil}, {other, "autumn", nil}, {other, "trip", nil}, {admin, "results", nil},
		{w.as("operator", ""), "results", []string{"Your results"}},
	} {
		if got := c.v.searchSubjects(t, "/changes", c.words); !slices.Equal(got, c.want) {
			t.Errorf("%q finds %q, want %q", c.words, got, c.want)
		}
	}
	if count, pages := admin.countFound("/changes?q=shop1", ".test blocked</b>"); count != 233 || pages != 3 {
		t.Errorf("%d changes on %d pages", count, pages)
	}
	wantTexts(t, text(user.get("/changes")), []string{concert, "Trip &lt;b&gt;", "08:00, 14:00 (Europe/Berlin)"}, "&#34;at&#34;")
	wantTexts(t, text(user.get("/changes?q=zzz")), []string{"Nothing found"}, "Nothing was changed")
	if now := len(w.book.Changes(settings.Filter{Limit: 1000})); now != records {
		t.Errorf("subjects count as readings: %d records, then %d", records, now)
	}

	w.store.Set(storetest.Down)
	wantTexts(t, text(user.get("/changes?q=trip")), []string{"Some changes may be missing"})
	wantTexts(t, text(user.get("/changes")), []string{"A message read"}, "may be missing")
	w.store.Set(nil)

	if r := admin.send("DELETE", "/vault/"+ann, ""); r.Code != 200 {
		t.Fatalf("%d %s", r.Code, r.Body)
	}
	for _, v := range []*visitor{user, admin, w.as("operator", "")} {
		wantTexts(t, text(v.get("/changes?q=ann@")), []string{"A message read"}, concert, "Trip", "Minutes")
	}
}
