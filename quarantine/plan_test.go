package quarantine

import (
	"testing"
	"time"

	"sluice/internal/language"
)

func TestPlanAcrossClockChanges(t *testing.T) {
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	daily, twice, night := Plan{At: []string{"08:00"}, Zone: berlin}, Plan{At: []string{"16:00", "08:00"}}, Plan{At: []string{"02:30"}, Zone: berlin}
	for _, c := range []struct {
		plan      Plan
		now, want string // UTC
	}{
		{daily, "2026-12-15 07:00", "2026-12-15 07:00"},
		{daily, "2026-12-15 06:59", "2026-12-14 07:00"},
		{twice, "2026-12-15 15:59", "2026-12-15 08:00"},
		{twice, "2026-12-15 16:00", "2026-12-15 16:00"},
		// On 28 March 2027 the clocks go from 02:00 to 03:00.
		{daily, "2027-03-28 05:59", "2027-03-27 07:00"},
		{daily, "2027-03-28 06:00", "2027-03-28 06:00"},
		{night, "2027-03-28 12:00", "2027-03-28 01:30"},
		// On 31 October 2027 they go from 03:00 back to 02:00.
		{daily, "2027-10-31 07:00", "2027-10-31 07:00"},
		{night, "2027-10-31 12:00", "2027-10-31 01:30"},
		{Plan{At: []string{"", "8", "25:00", "noon"}}, "2026-12-15 07:00", "0001-01-01 00:00"},
		{Plan{}, "2026-12-15 07:00", "0001-01-01 00:00"},
	} {
		const form = "2006-01-02 15:04"
		now, _ := time.Parse(form, c.now)
		if got := c.plan.last(now).UTC().Format(form); got != c.want {
			t.Errorf("%v at %s: %s, want %s", c.plan.At, c.now, got, c.want)
		}
	}
	if got := (&Plan{At: []string{"08:00", "12:00", "16:00"}}).times(language.English); got != "08:00, 12:00 and 16:00" {
		t.Error(got)
	}
}
