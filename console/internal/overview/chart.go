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
	"sluice/tracking/stats"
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
const chartTop, chartBottom = 20, 150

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

// Chart returns the outcomes by day, with mail in shadow mode as it would have ended. Empty days before the first mail are left
// out, except in a month and in the last week.
func (o *Overview) Chart() chart {
	var days []chartColumn
	for i, d := range o.Days {
		e, begin := d.effect, o.Begin.AddDate(0, 0, i)
		if e.Messages == 0 && len(days) == 0 && !o.IsMonth && i < len(o.Days)-7 {
			continue
		}
		n := counts{Marked: e.Did.Tag + e.Would.Tag, Held: e.Did.Quarantine + e.Would.Quarantine, Refused: e.Did.Reject + e.Would.Reject}
		n.Delivered, n.Incoming = d.Delivered-e.WouldStop, e.Messages-n.Refused
		days = append(days, chartColumn{counts: n, Label: begin.Format("2 Jan"), Path: o.mailPath(begin, begin.AddDate(0, 0, 1))})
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
	c.Lines = []gridLine{{chartTop, stats.FormatNumber(top)}, {(chartTop + chartBottom) / 2, stats.FormatNumber(top / 2)}, {chartBottom, ""}}
	for i, d := range columns {
		y := float64(chartBottom)
		for _, s := range d.Shares() {
			if s.N == 0 {
				continue
			}
			height := max(1, float64(s.N*(chartBottom-chartTop)/top)) // one message must show
			y -= height
			title := fmt.Sprintf("%s: %s %s", d.Label, stats.FormatNumber(s.N), web.NameEnding(s.Ending))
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

// Number returns a number with commas: "51,904".
func (coverage) Number(n int64) string { return stats.FormatNumber(n) }

func (s *subject) mailPath(since, until time.Time) string {
	return s.Path("/mail", "since", formatInstant(since), "until", formatInstant(until))
}

// These return the paths of the period's messages that some encoded fields find, and of those with a rule.
func (o *Overview) MailWith(search string) string { return o.mailPath(o.Begin, o.end) + "&" + search }
func (o *Overview) MailBy(rule string) string     { return o.MailWith("q=" + url.QueryEscape(rule)) }

func (o *Overview) Periods() []web.NavItem {
	if o.IsMonth {
		return o.listPeriods(byMonth)
	}
	return o.listPeriods(len(o.Days))
}

// byMonth stands for a calendar month in place of a number of days.
const byMonth = -1

// listPeriods returns the links that choose the number of days. here is the present one, or 0 for the hours.
func (s *subject) listPeriods(here int) []web.NavItem {
	all := []web.NavItem{{Path: s.Path(hoursPath), Name: "24 hours", Here: here == 0}}
	for _, days := range []int{7, DefaultDays, maxDays} {
		all = append(all, web.NavItem{Path: s.Path(overviewPath, "days", strconv.Itoa(days)), Name: fmt.Sprint(days, " days"), Here: days == here})
	}
	return append(all, web.NavItem{Path: s.Path(overviewPath, "month", ""), Name: "By month", Here: here == byMonth})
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
