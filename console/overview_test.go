package console

import (
	"encoding/csv"
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/cluster/seal"
	"sluice/cluster/store"
	"sluice/console/internal/overview"
	"sluice/console/internal/web"
	"sluice/test/storetest"
	"sluice/tracking/stats"
)

type countedSite struct {
	*fakeSite
	counter *stats.Counter
}

func (s countedSite) Counter() *stats.Counter { return s.counter }

// newCounter returns three weeks of the school, one message of the clinic, and one of a deleted tenant.
func newCounter(w *world) *stats.Counter {
	c := stats.New(stats.Config{Now: w.now})
	for day := range int64(21) {
		at, n := noon.AddDate(0, 0, -int(day)), 100+day%7*20
		for _, e := range []stats.Event{
			{Counts: stats.Counts{stats.Delivered: 4 * n, stats.Marked: n / 4, stats.Recipients: 5 * n, stats.Bytes: n * 300_000, stats.Deferred: 30}},
			{Counts: stats.Counts{stats.FromNew: n, stats.FromUnproven: 9}},
			{Counts: stats.Counts{stats.Refused: n}, Rule: "list.block", Stops: stats.Stops{Refused: n}},
			{Counts: stats.Counts{stats.Held: 40}, Rule: "office.macro", Stops: stats.Stops{Held: 40}},
			{Counts: stats.Counts{stats.WouldRefuse: 2}, Rule: "links.mismatch", Stops: stats.Stops{Would: 2}},
		} {
			e.Time, e.Tenant = at, "school"
			c.Add(&e)
		}
	}
	c.AddOne("clinic", stats.Delivered)
	c.AddOne("=gone", stats.Sent)
	return c
}

func answerOf[T any](t *testing.T, v *visitor, path string) (answer T) {
	t.Helper()
	if r := v.send("GET", path, ""); r.Code != http.StatusOK || json.Unmarshal(r.Body.Bytes(), &answer) != nil {
		t.Fatalf("%s: %d %s", path, r.Code, r.Body)
	}
	return answer
}

func TestOverview(t *testing.T) {
	w := newWorld(t)
	w.fill()
	it, ops := w.as("user", "it@school.test"), w.as("operator", "")
	o := answerOf[overview.Overview](t, it, "/overview?days=2")
	if *o.Tenant != "school" || len(o.Days) != 2 || o.Days[1].Day != stats.DayOf(noon) || o.Days[1].Delivered != 400 || o.Total.Incoming != 880+55+80 ||
		len(o.Stopped) != 2 || o.Stopped[0].Rule != "list.block" || o.Stopped[0].Messages != 220 || o.Shadow[0].Messages != 4 ||
		o.SenderFirst != 220 || o.SenderUnproven != 18 || !o.Incomplete || o.Durable {
		t.Errorf("%+v", o)
	}
	if all := answerOf[overview.Overview](t, ops, "/overview?days=1"); all.Tenant != nil || all.Total.Delivered != 401 || all.Total.Outgoing != 1 {
		t.Errorf("%+v", all)
	}
	page := text(it.get("/overview"))
	for _, want := range []string{"no stores", "Would have been rejected", "398 delivered</title>", "verdict=rejected", "would=refused", "q=list.block", "UTC",
		"would have stopped 42 more", "<b>5,082</b> Kind not recorded", "has no kinds"} {
		if !strings.Contains(page, want) {
			t.Errorf("the page lacks %q", want)
		}
	}
	for range 2 { // the second time it is released already
		it.send("POST", "/quarantine/"+w.heldID("spring", "ann@school.test")+"/release", `{"rcpt":"ann@school.test"}`)
	}
	if n := answerOf[overview.Overview](t, it, "/overview").Total.Released; n != 1 {
		t.Errorf("%d released", n)
	}
	for path, want := range map[string]int{
		"/overview?days=0": 400, "/overview?days=91": 400, "/overview?days=x": 400, "/overview?tenant=shcool": 404, "/overview?tenant=%00": 404,
		"/overview?tenant=%3Dgone": 200, "/overview?tenant=tenant:": 200, "/overview?days=1": 200,
		"/usage?month=12": 400, "/usage?month=2999-01": 400, "/usage?format=xls": 400, "/usage?month=2020-01": 200,
	} {
		if r := ops.get(path); r.Code != want {
			t.Errorf("%s: %d, want %d", path, r.Code, want)
		}
	}
	for _, path := range []string{"/overview?tenant=tenant:", "/overview?tenant=%00", "/usage?tenant=clinic&format=csv"} {
		if r := it.get(path); r.Code != http.StatusNotFound {
			t.Errorf("an admin gets %s: %d", path, r.Code)
		}
	}
}

func TestUsage(t *testing.T) {
	w := newWorld(t)
	ops := w.as("operator", "")
	first := answerOf[overview.UsagePage](t, ops, "/usage?limit=2")
	second := answerOf[overview.UsagePage](t, ops, "/usage?limit=2&next="+first.Next)
	if len(first.Tenants) != 2 || !first.Tenants[0].Deleted || first.Tenants[1].Incoming != 1 || first.Tenants[1].Domains != 1 || !first.Running ||
		len(second.Tenants) != 1 || second.Tenants[0].Tenant != "school" || second.Next != "" || second.Total.Incoming != second.Tenants[0].Incoming+1 {
		t.Errorf("%+v\n%+v", first, second)
	}
	r := ops.send("GET", "/usage?format=csv", "")
	rows, err := csv.NewReader(r.Body).ReadAll()
	if err != nil || len(rows) != 4 || !strings.HasSuffix(r.Header().Get("Content-Disposition"), `-incomplete.csv"`) ||
		strings.Join(rows[1], " ") != first.Month+" '=gone true 0 0 0 0 0 0 1 0 0 0 true true 0" {
		t.Errorf("%v %q %v", err, rows, r.Header())
	}
	if file := text(w.as("user", "it@school.test").get("/usage?format=csv")); strings.Count(file, "\n") != 2 || !strings.Contains(file, ",school,") {
		t.Errorf("an admin's file: %s", file)
	}
	ops.want(200, `POST /mailboxes/tenant:school {"add": ["tom@school.test", {"address": "ann@school.test", "addresses": ["lee@school.test"]}]}`)
	if u := answerOf[overview.UsagePage](t, ops, "/usage?tenant=school"); u.Tenants[0].Mailboxes != 2 {
		t.Errorf("%+v", u.Tenants)
	}
	if file := text(ops.get("/usage?tenant=school&format=csv")); !strings.Contains(file, ",incomplete,mailboxes\r\n") || !strings.HasSuffix(file, ",2\r\n") {
		t.Errorf("with mailboxes: %q", file)
	}
}

func TestCountsSayWhatIsMissing(t *testing.T) {
	w, bucket, now := newWorld(t), storetest.NewFaulty("bucket"), noon.AddDate(0, -2, 0)
	counter := stats.New(stats.Config{Stores: store.NewSet(bucket), Keys: seal.New([]byte("secret")), Now: func() time.Time { return now }})
	w.setSite(countedSite{w.site, counter})
	ops := w.as("operator", "")
	if u := answerOf[overview.UsagePage](t, ops, "/usage"); u.Incomplete {
		t.Errorf("%+v", u)
	}
	if u := answerOf[overview.UsagePage](t, ops, "/usage?month="+now.Format(stats.MonthLayout)); !u.Incomplete || u.Running {
		t.Errorf("the first month: %+v", u)
	}
	bucket.Set(storetest.Down)
	if u := answerOf[overview.UsagePage](t, ops, "/usage"); !u.Incomplete || !slices.Equal(u.Silent, []string{"bucket"}) {
		t.Errorf("%+v", u)
	}
	for _, path := range []string{"/overview", "/usage"} {
		if page := text(ops.get(path)); !strings.Contains(page, "bucket did not answer") || strings.Contains(page, "mail was counted") {
			t.Errorf("%s: %s", path, page)
		}
	}
	if r := ops.get("/usage?format=csv"); r.Code != http.StatusServiceUnavailable {
		t.Errorf("an empty file: %d", r.Code)
	}
}

func TestEscapeCell(t *testing.T) {
	for text, want := range map[string]string{
		"a-b": "a-b", "": "", "=1": "'=1", "+1": "'+1", "-1": "'-1", "@a": "'@a", " =1": " '=1", "\t=1": "\t'=1", `a;"=1`: `a;"'=1`, "＝1": "'＝1",
	} {
		if got := web.EscapeCell(text); got != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}
