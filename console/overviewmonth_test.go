package console

import (
	"net/http"
	"strings"
	"testing"

	"sluice/console/internal/overview"
	"sluice/tracking/stats"
)

func TestOverviewOfAMonth(t *testing.T) {
	w := newWorld(t)
	counter := stats.New(stats.Config{Now: w.now})
	w.setSite(countedSite{w.site, counter})
	for _, daysAgo := range []int{16, 17, 46, 47, 200} { // 1 December, 30 and 1 November, 31 October, 31 May
		counter.Add(&stats.Event{
			Time: noon.AddDate(0, 0, -daysAgo), Tenant: "school", Rule: "refused_by_server", Stops: stats.Stops{Refused: 5},
			Counts: stats.Counts{stats.Delivered: 7, stats.Refused: 8, stats.Phishing: 3, stats.ReportedHam: 1},
		})
	}
	it := w.as("user", "it@school.test")
	page := text(it.get("/overview?month=2026-11"))
	wantOnPage(t, page, "November 2026", "stopped 6 of 20 messages (30%)", "2 as not spam", "<b>6</b> Phishing", "30 Nov: 3 rejected", "until=2026-12-01")
	if strings.Contains(page, "has no kinds") || strings.Contains(page, "so far") {
		t.Error(page)
	}
	wantOnPage(t, text(it.get("/overview?month=")), "December 2026 so far", "stopped 3 of 10")
	wantOnPage(t, text(it.get("/overview?month=2026-05")), "stopped 3 of 10", "no longer kept")
	wantOnPage(t, text(it.get("/overview?month=2026-04")), "No incoming mail was counted in this month")
	for month, days := range map[string]int{"2026-11": 30, "2026-05": 0} {
		o := answerOf[overview.Overview](t, it, "/overview?month="+month)
		if u := answerOf[overview.UsagePage](t, it, "/usage?month="+month); o.Total != u.Total || len(o.Days) != days {
			t.Errorf("%s: %+v, and the usage %+v", month, o, u.Total)
		}
	}
	for _, fields := range []string{"month=12", "month=2027-01", "month=2026-11&days=7"} {
		if r := it.get("/overview?" + fields); r.Code != http.StatusBadRequest {
			t.Errorf("%s: %d", fields, r.Code)
		}
	}
}
