package overview

import (
	"bytes"
	"cmp"
	"encoding/csv"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"time"

	"sluice/console/internal/web"
	"sluice/tracking/stats"
)

const (
	usagePath = "/usage"
	// usageRows is the number of tenants on a page, unless a request has the field "limit": 100.
	usageRows = 100
	// fileRows is the number of tenants that are read at once for a file: 25,000, about 2 MB from each pod.
	fileRows = 25_000
)

var errNoUsage = &web.Failure{Status: http.StatusServiceUnavailable, Text: "The counts cannot be read at present, as pods or stores do not answer. Try again in a minute."}

// A UsagePage has the counts of one month, for the tenants that had mail in it.
type UsagePage struct {
	subject
	Month   string        `json:"month"`
	Running bool          `json:"running"` // the month has not ended
	Tenants []tenantUsage `json:"tenants"` // by name
	Total   counts        `json:"total"`   // of all pages
	Next    string        `json:"next"`
	coverage

	Begin time.Time `json:"-"`
}

type tenantUsage struct {
	Tenant  string `json:"tenant"`
	Deleted bool   `json:"deleted"` // it is not configured any more
	Domains int    `json:"domains"` // that it has now
	counts
	Mailboxes int `json:"mailboxes"` // that its list has now
}

func (c *Pages) showUsage(q *web.Call) (any, error) {
	s, err := c.subjectOf(q)
	if err != nil {
		return nil, err
	}
	fields := q.URL.Query()
	month, err := readMonth(fields, c.setup.Now().UTC())
	if err != nil {
		return nil, err
	}
	limit, err := web.LimitOf(fields)
	if err != nil {
		return nil, err
	}
	switch fields.Get("format") {
	case "":
		return c.readUsage(q, s, month.Begin, fields.Get("next"), cmp.Or(limit, usageRows))
	case "csv":
		return c.exportUsage(q, s, month.Begin)
	}
	return nil, web.BadInput("format", "The only other format is csv.")
}

// readUsage returns a *UsagePage that begins with the tenant from.
func (c *Pages) readUsage(q *web.Call, s subject, begin time.Time, from string, limit int) (any, error) {
	page := &UsagePage{subject: s, Month: begin.Format(stats.MonthLayout), Begin: begin, Tenants: []tenantUsage{}}
	page.Running = c.setup.Now().Before(begin.AddDate(0, 1, 0))
	rows := stats.Selection{From: from, Limit: limit + 1}
	if s.Tenant != nil {
		rows = stats.Selection{Tenant: *s.Tenant}
	}
	found := c.backend.Counter().Read(q.Context(), []string{page.Month}, rows)
	if err := c.checkSubject(&s, &found); err != nil {
		return nil, err
	}
	table := found.Tables[page.Month]
	page.Total, page.coverage = CountsOf(table[s.row()]), c.coverageOf(&found, begin)
	delete(table, stats.All)
	for i, name := range slices.Sorted(maps.Keys(table)) {
		if i == limit {
			page.Next = name
			break
		}
		t, known := c.setup.Resolver.Tenant(name)
		page.Tenants = append(page.Tenants, tenantUsage{name, !known, len(t.Domains), CountsOf(table[name]), c.setup.CountMailboxes(name)})
	}
	return page, nil
}

// usageColumns are those of the file, after month and tenant and before running, incomplete and mailboxes.
var usageColumns = []struct {
	name  string
	value func(*tenantUsage) int64
}{
	{"domains", func(u *tenantUsage) int64 { return int64(u.Domains) }},
	{"incoming", func(u *tenantUsage) int64 { return u.Incoming }},
	{"incoming_recipients", func(u *tenantUsage) int64 { return u.Recipients }},
	{"incoming_bytes", func(u *tenantUsage) int64 { return u.Bytes }},
	{"held", func(u *tenantUsage) int64 { return u.Held }},
	{"refused", func(u *tenantUsage) int64 { return u.Refused }},
	{"outgoing", func(u *tenantUsage) int64 { return u.Outgoing }},
	{"outgoing_recipients", func(u *tenantUsage) int64 { return u.OutgoingRecipients }},
	{"outgoing_bytes", func(u *tenantUsage) int64 { return u.OutgoingBytes }},
	{"outgoing_refused", func(u *tenantUsage) int64 { return u.OutgoingRefused }},
}

// exportUsage returns all pages of a month as one CSV file.
func (c *Pages) exportUsage(q *web.Call, s subject, begin time.Time) (any, error) {
	var pages []*UsagePage
	incomplete, failed, rows := false, false, 0
	for from := ""; len(pages) == 0 || from != ""; {
		read, err := c.readUsage(q, s, begin, from, fileRows)
		if err != nil {
			return nil, err
		}
		page := read.(*UsagePage)
		pages, from, rows = append(pages, page), page.Next, rows+len(page.Tenants)
		incomplete, failed = incomplete || page.Incomplete, failed || page.Lost || len(page.Silent) > 0
	}
	if failed && rows == 0 { // no row could say so
		return nil, errNoUsage
	}
	var file bytes.Buffer
	w := csv.NewWriter(&file)
	w.UseCRLF = true // RFC 4180
	line := []string{"month", "tenant", "deleted"}
	for _, column := range usageColumns {
		line = append(line, column.name)
	}
	_ = w.Write(append(line, "running", "incomplete", "mailboxes")) // a bytes.Buffer does not fail
	for _, page := range pages {
		for i := range page.Tenants {
			u := &page.Tenants[i]
			line = append(line[:0], page.Month, web.EscapeCell(u.Tenant), strconv.FormatBool(u.Deleted))
			for _, column := range usageColumns {
				line = append(line, strconv.FormatInt(column.value(u), 10))
			}
			_ = w.Write(append(line, strconv.FormatBool(page.Running), strconv.FormatBool(incomplete), strconv.Itoa(u.Mailboxes)))
		}
	}
	w.Flush()
	name := "usage-" + pages[0].Month
	if incomplete {
		name += "-incomplete"
	}
	return web.Download{Message: &file, Size: int64(file.Len()), CSV: name}, nil
}

// Months returns the links to a page for the month before, this one, and the next if it has begun.
func (s *subject) Months(page string, begin time.Time, isRunning bool) (all []web.NavItem) {
	for _, step := range []int{-1, 0, 1} {
		if month := begin.AddDate(0, step, 0); step < 1 || !isRunning {
			all = append(all, web.NavItem{Path: s.Path(page, "month", month.Format(stats.MonthLayout)), Name: month.Format("Jan 2006"), Here: step == 0})
		}
	}
	return all
}

// Volume returns a number of bytes for people: "48.2 MB".
func (coverage) Volume(bytes int64) string {
	n, units := float64(bytes)/1000, []string{"kB", "MB", "GB", "TB"}
	for n >= 1000 && len(units) > 1 {
		n, units = n/1000, units[1:]
	}
	return strconv.FormatFloat(n, 'f', 1, 64) + "\u00a0" + units[0]
}
