package console

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"sluice/cluster"
	"sluice/console/backend"
	"sluice/console/internal/reports"
	"sluice/filter/reports/reported"
	"sluice/fingerprint"
)

func (s *fakeSite) ReportDesk() *backend.ReportDesk { return s.reports }

// addReports gives the site a report of each kind. Their ids name them.
func (w *world) addReports() {
	x := &reported.Index{Names: w.core.Setup.Tenures(), Counts: cluster.New(cluster.Config{}), Now: w.now}
	for i, r := range []reported.Record{
		{ID: "anns", Who: "ann@school.test", Tenant: "school", Author: "offers@prize-centre.test", Sender: "prize-centre.test", Message: annsMail},
		{ID: "wanted", Who: "ann@school.test", Tenant: "school", Author: "news@museum.test", Ham: true},
		{ID: "theirs", Who: "dr@clinic.test", Tenant: "clinic"},
		{ID: "staffs", Role: reported.Staff, Who: "help@school.test", Tenant: "school", Gentle: true, Author: "<i>@odd.test"},
		{ID: "wide", Role: reported.Staff, Who: "help@host.test", Tenant: "school", Gentle: true, Everywhere: true},
		{ID: "operators", Role: reported.Operator, Who: "ops@school.test", Everywhere: true, Sender: "lottery.test"},
		{ID: "old", Bare: true},
	} {
		r.Time, r.Copies, r.Campaigns = w.now().Add(-time.Duration(1+9*i)*time.Hour), true, []fingerprint.ID{fingerprint.ID(1 + i)}
		x.Put(&r)
	}
	w.site.reports = &backend.ReportDesk{
		Index: x, Undo: func(_ context.Context, ids ...string) error { x.Remove(ids[0]); return nil },
		ListForgotten: func(context.Context, []string) []string { return nil },
		IsKnown:       func(string, string, time.Duration) bool { return true }, CheckRead: func(context.Context) error { return nil },
	}
}

func TestWhoSeesAndUndoesWhichReport(t *testing.T) {
	w := newWorld(t)
	for who, want := range map[string]string{
		"tom@school.test": "", "ann@school.test": "anns:200 wanted:200 ", "help@school.test": "anns:200 wanted:200 staffs:200 wide:403 ",
		"ops@school.test": "anns:200 wanted:200 theirs:200 staffs:200 wide:200 operators:200 old:200 ",
	} {
		w.addReports()
		v, got := w.as("user", who), ""
		if strings.Contains(v.get("/reports").Body.String(), "<i>") {
			t.Error("an address has become markup")
		}
		var list reports.List
		json.Unmarshal(v.send("GET", "/reports", "").Body.Bytes(), &list)
		for _, r := range list.Reports {
			got += fmt.Sprintf("%s:%d ", r.ID, v.send("DELETE", r.Path(), "").Code)
		}
		if got != want || v.send("DELETE", "/reports/operators", "").Code != http.StatusNotFound {
			t.Errorf("%s: %s, want %s", who, got, want)
		}
	}
}

func TestPagesOfReports(t *testing.T) {
	w := newWorld(t)
	w.addReports()
	for i := range 2*reports.ListLimit - 7 {
		w.site.reports.Put(&reported.Record{ID: fmt.Sprint(i), Time: w.now(), Bare: true})
	}
	ops, seen := w.as("operator", ""), map[string]bool{}
	var list reports.List
	for range 2 {
		json.Unmarshal(ops.send("GET", "/reports?next="+list.Next, "").Body.Bytes(), &list)
		for _, r := range list.Reports {
			seen[r.ID] = true
		}
	}
	if len(seen) != 2*reports.ListLimit || list.Next != "" || ops.send("GET", "/reports?next=x", "").Code != http.StatusBadRequest {
		t.Errorf("%d reports, then %q", len(seen), list.Next)
	}
}

func TestWrongFieldOfAReportIsNamed(t *testing.T) {
	if got := text(newWorld(t).as("operator", "").send("POST", "/reports", `{"undo": 1}`)); !strings.Contains(got, `"field":"undo"`) {
		t.Error(got)
	}
}
