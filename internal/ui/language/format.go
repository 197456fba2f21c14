package language

import (
	"strings"
	"time"
)

// Number returns a number with the language's separators: "51,904".
func (l *Language) Number(n int) string { return l.locale().FmtNumber(float64(n), 0) }

// Decimal returns a number with one decimal place.
func (l *Language) Decimal(x float64) string { return l.locale().FmtNumber(x, 1) }

// Weekday returns the name of a time's day of the week.
func (l *Language) Weekday(t time.Time) string { return l.locale().WeekdayWide(t.Weekday()) }

// Date returns a day without its year: "2 January".
func (l *Language) Date(t time.Time) string {
	return l.Text("{1} {2}", t.Day(), l.locale().MonthWide(t.Month()))
}

// DateWithYear returns a day with its year: "2 January 2006".
func (l *Language) DateWithYear(t time.Time) string {
	return l.Text("{1} {2} {3}", t.Day(), l.locale().MonthWide(t.Month()), t.Year())
}

// ClockWithZone returns a time of day for a reader who may be anywhere: "15:04 UTC", "15:04 UTC+1".
// Abbreviations would not do, as they differ by language, and "IST" has three meanings.
func ClockWithZone(t time.Time) string {
	offset := strings.TrimSuffix(t.Format("-07:00"), ":00")
	if offset == "+00" {
		return t.Format("15:04") + " UTC"
	}
	return t.Format("15:04") + " UTC" + offset[:1] + strings.TrimPrefix(offset[1:], "0")
}
