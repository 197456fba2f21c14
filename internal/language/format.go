package language

import (
	"math"
	"strconv"
	"strings"
	"time"
)

// Number returns a number with the language's separators: "51,904".
func (l *Language) Number(n int) string { return l.formatNumber(float64(n), 0) }

// Decimal returns a number with one decimal place.
func (l *Language) Decimal(x float64) string { return l.formatNumber(x, 1) }

func (l *Language) formatNumber(x float64, places int) string {
	text, fraction, _ := strings.Cut(strconv.FormatFloat(math.Abs(x), 'f', places, 64), ".")
	for i := len(text) - 3; i > 0; i -= 3 {
		text = text[:i] + l.locale.group + text[i:]
	}
	if fraction != "" {
		text += l.locale.decimal + fraction
	}
	if x < 0 {
		return "-" + text
	}
	return text
}

// Weekday returns the name of a time's day of the week.
func (l *Language) Weekday(t time.Time) string { return strings.Fields(l.locale.weekdays)[t.Weekday()] }

func (l *Language) month(t time.Time) string { return strings.Fields(l.locale.months)[t.Month()-1] }

// Date returns a day without its year: "2 January".
func (l *Language) Date(t time.Time) string {
	return l.Text("{1} {2}", t.Day(), l.month(t))
}

// DateWithYear returns a day with its year: "2 January 2006".
func (l *Language) DateWithYear(t time.Time) string {
	return l.Text("{1} {2} {3}", t.Day(), l.month(t), t.Year())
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
