package overview

import (
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"time"

	"sluice/console/internal/web"
	"sluice/policy"
	"sluice/tracking"
)

// A chart has a column for each day or hour. Its widths are percentages and its heights pixels, so that text and
// patterns keep their size on every screen.
type chart struct {
	Columns []chartColumn
	Lines   []gridLine
	Dates   []dateLabel
}

// A chartColumn has the counts of a day or an hour.
type chartColumn struct {
	counts
	Label  string
	Path   string // of its messages; "": it is no link
	Blocks []block
}

// A block is the part of a column for one ending.
type block struct {
	Ending    tracking.Ending
	X, Width  string
	Y, Height float64
	Title     string
}

type gridLine struct {
	Y     int
	Label string
}

type dateLabel struct{ X, Anchor, Text string }

// chartTop and chartBottom are where the highest grid line and the zero line are, in pixels from the top.
const chartTop, chartBottom = 20, 220

// A share is the number of messages with one ending.
type share struct {
	Ending tracking.Ending
	N      int64
}

// Shares returns the endings that are final, in the order in which people see them.
func (c counts) Shares() []share {
	return []share{{tracking.Delivered, c.Delivered}, {tracking.Marked, c.Marked}, {tracking.Held, c.Held}, {tracking.Refused, c.Refused}}
}

// Messages returns the number of incoming messages, whatever their ending.
func (c counts) Messages() int64 { return c.Incoming + c.Refused }

// Would reports whether shadow mode has spared any message.
func (c counts) Would() bool {
	return c.WouldMark+c.WouldDivert+c.WouldHold+c.WouldDefer+c.WouldRefuse+c.WouldDelay > 0
}

// roundUp returns the least round number that is not below n, and whose half is whole.
func roundUp(n int64) int64 {
	for unit := int64(1); ; unit *= 10 {
		for _, step := range [...]int64{2, 4, 6, 8, 10, 12, 16} {
			if n <= step*unit {
				return step * unit
			}
		}
	}
}

// Chart returns the outcomes by day.
func (o *Overview) Chart() chart {
	var days []chartColumn
	for _, d := range o.Days {
		days = append(days, chartColumn{counts: d.counts, Label: d.Date()})
	}
	return drawChart(days)
}

// drawChart returns the chart of one or more columns.
func drawChart(columns []chartColumn) (c chart) {
	var most int64
	for _, d := range columns {
		most = max(most, d.Messages())
	}
	top, slot := roundUp(most), 100/float64(len(columns))
	percent := func(x float64) string { return strconv.FormatFloat(x, 'f', 2, 64) + "%" }
	c.Lines = []gridLine{{chartTop, formatNumber(top)}, {(chartTop + chartBottom) / 2, formatNumber(top / 2)}, {chartBottom, ""}}
	for i, d := range columns {
		y := float64(chartBottom)
		for _, s := range d.Shares() {
			if s.N == 0 {
				continue
			}
			height := max(1, float64(s.N*(chartBottom-chartTop)/top)) // one message must show
			y -= height
			title := fmt.Sprintf("%s: %s %s", d.Label, formatNumber(s.N), web.NameEnding(s.Ending))
			d.Blocks = append(d.Blocks, block{s.Ending, percent((float64(i) + .12) * slot), percent(.76 * slot), y, height, title})
		}
		if len(d.Blocks) > 0 {
			c.Columns = append(c.Columns, d)
		}
	}
	last := len(columns) - 1
	c.Dates = []dateLabel{{"100%", "end", columns[last].Label}}
	if last > 0 {
		c.Dates = append(c.Dates, dateLabel{"0", "start", columns[0].Label})
	}
	if last > 3 {
		c.Dates = append(c.Dates, dateLabel{percent((float64(last/2) + .5) * slot), "middle", columns[last/2].Label})
	}
	return c
}

// Date returns the day for people: "26 Dec".
func (d dayCounts) Date() string { return d.Time.Format("2 Jan") }

// Counted returns the days since counting began, the latest first.
func (o *Overview) Counted() []dayCounts {
	days := slices.DeleteFunc(slices.Clone(o.Days), func(d dayCounts) bool { return d.Messages() == 0 && d.Day < o.Since.Format(time.DateOnly) })
	slices.Reverse(days)
	return days
}

// Number returns a number with commas: "51,904".
func (coverage) Number(n int64) string { return formatNumber(n) }

func formatNumber(n int64) string {
	text := strconv.FormatInt(n, 10)
	for i := len(text) - 3; i > 0; i -= 3 {
		text = text[:i] + "," + text[i:]
	}
	return text
}

// mailPath returns the path of a search in Mail. It ends with the day of until, unless that is zero.
func (o *Overview) mailPath(since, until time.Time, verdict, word string) string {
	fields := url.Values{"since": {since.Format(time.RFC3339)}}
	if !until.IsZero() {
		fields.Set("until", until.AddDate(0, 0, 1).Format(time.RFC3339))
	}
	if verdict != "" {
		fields.Set("verdict", verdict)
	}
	if o.Tenant != nil {
		fields.Set("tenant", o.Typed())
	}
	if word != "" {
		fields.Set("q", word)
	}
	return "/mail?" + fields.Encode()
}

// These return the paths of the messages with an ending, with a forecast, of a day, and of a rule.
func (o *Overview) MailWith(e tracking.Ending) string {
	return o.mailPath(o.Days[0].Time, time.Time{}, string(e), "")
}
func (o *Overview) MailThatWould(e tracking.Ending) string {
	return o.MailWith("") + "&would=" + string(e)
}
func (o *Overview) MailOn(d dayCounts) string { return o.mailPath(d.Time, d.Time, "", "") }
func (o *Overview) MailBy(rule string) string {
	return o.mailPath(o.Days[0].Time, time.Time{}, "", rule)
}

func (o *Overview) Periods() []web.NavItem { return o.listPeriods(len(o.Days)) }

// listPeriods returns the links that choose the number of days. here is the present one, or 0 for the hours.
func (s *subject) listPeriods(here int) []web.NavItem {
	all := []web.NavItem{{Path: s.Path(hoursPath), Name: "24 hours", Here: here == 0}}
	for _, days := range []int{7, DefaultDays, maxDays} {
		all = append(all, web.NavItem{Path: s.Path(overviewPath, "days", strconv.Itoa(days)), Name: fmt.Sprint(days, " days"), Here: days == here})
	}
	return all
}

// Path returns the path of a page about the same tenant, with pairs of further fields and values.
func (s *subject) Path(page string, pairs ...string) string {
	fields := url.Values{}
	if s.Tenant != nil {
		fields.Set("tenant", s.Typed())
	}
	for pair := range slices.Chunk(pairs, 2) {
		fields.Set(pair[0], pair[1])
	}
	if len(fields) == 0 {
		return page
	}
	return page + "?" + fields.Encode()
}

// Typed returns the value of the field "tenant" that names the subject.
func (s *subject) Typed() string {
	switch {
	case s.Tenant == nil:
		return ""
	case *s.Tenant == "":
		return policy.TenantOwner
	}
	return *s.Tenant
}
