package overview

import (
	"cmp"
	"net/url"
	"strconv"
	"strings"
	"time"

	"sluice/console/internal/web"
	"sluice/tracking/stats"
)

// A period is some whole days of UTC.
type period struct {
	Begin, end time.Time
	IsMonth    bool
	now        time.Time
}

// readPeriod returns the period that the field days or month names.
func readPeriod(fields url.Values, now time.Time) (period, error) {
	if fields.Has("month") {
		if fields.Has("days") {
			return period{}, web.BadInput("month", "Name either a month or a number of days.")
		}
		return readMonth(fields, now)
	}
	days, err := strconv.Atoi(cmp.Or(fields.Get("days"), strconv.Itoa(DefaultDays)))
	if err != nil || days < 1 || days > maxDays {
		return period{}, web.BadInput("days", "Write a number of days from 1 to "+strconv.Itoa(maxDays)+".")
	}
	end := now.Truncate(24*time.Hour).AddDate(0, 0, 1)
	return period{Begin: end.AddDate(0, 0, -days), end: end, now: now}, nil
}

// readMonth returns the month that the field names, or else the present one.
func readMonth(fields url.Values, now time.Time) (period, error) {
	begin, err := time.Parse(stats.MonthLayout, cmp.Or(strings.TrimSpace(fields.Get("month")), now.Format(stats.MonthLayout)))
	if err != nil || begin.After(now) {
		return period{}, web.BadInput("month", "Write a month that has begun, such as "+now.Format(stats.MonthLayout)+".")
	}
	return period{Begin: begin, end: begin.AddDate(0, 1, 0), IsMonth: true, now: now}, nil
}

// IsRunning reports whether the period has not ended.
func (p period) IsRunning() bool { return p.now.Before(p.end) }

// listDays returns all days of the period, or none if the first may have been deleted.
func (p period) listDays() (days []string) {
	if p.Begin.Before(p.now.AddDate(0, 0, -stats.KeptDays)) {
		return nil
	}
	for day := p.Begin; day.Before(p.end); day = day.AddDate(0, 0, 1) {
		days = append(days, stats.DayOf(day))
	}
	return days
}
