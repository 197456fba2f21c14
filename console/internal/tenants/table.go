package tenants

import (
	"cmp"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"sluice/config/tenant/mxwatch"
	"sluice/console/backend"
	"sluice/console/internal/web"
	"sluice/policy/problem"
	"sluice/tracking/mailquery"
)

// The number of tenants in an answer: 50 on a page and 100 for programs, or at most 1,000 if the request says so.
const pageRows, tenantLimit, maxTenantLimit = 50, 100, 1000

// A TenantList is one page of the table of tenants.
type TenantList struct {
	Tenants []tableRow `json:"tenants"`
	Next    string     `json:"next"`
	Total   int        `json:"total"` // on all pages
	// CountedSince is when Mail and Stopped begin. Incomplete means that they may be too low.
	CountedSince time.Time `json:"counted_since"`
	Incomplete   bool      `json:"incomplete"`

	MayAdd bool         `json:"-"`
	Wrong  *web.Failure `json:"-"` // the error in the form for a new tenant
	Added  string       `json:"-"` // the path at which the setup of a new tenant goes on

	query listQuery
}

// A tableRow is a tenant and how it is.
type tableRow struct {
	tenantRow
	Mailboxes int               `json:"mailboxes"` // in its list
	Mail      int64             `json:"mail"`
	Stopped   int64             `json:"stopped"` // of Mail: quarantined or rejected
	Waiting   int               `json:"waiting"` // in the spool
	Server    string            `json:"server"`  // of serverStates
	MX        mxwatch.State     `json:"mx"`
	LastHour  problem.Counts    `json:"last_hour_mail"`
	Problems  []problem.Problem `json:"problems"`
}

// A listQuery is what a request asks of the table.
type listQuery struct {
	text, sort string
	byPrefix   bool // text is the start of a name, as programs expect; else any part of a name or a domain
	reverse    bool
	next       string // in the order of names the last name of the page before, else the number of rows before
	limit      int
	scope      string // the only tenant to list, as an owner; "": all
}

// isByName reports whether the query is for the order in which a page's next stays valid while tenants come and go.
func (l listQuery) isByName() bool { return l.sort == byName && !l.reverse }

func parseListQuery(q *web.Call) (l listQuery, err error) {
	fields := q.URL.Query()
	l = listQuery{text: mailquery.TrimQuestion(fields.Get("q")), sort: byTrouble, reverse: fields.Get("reverse") == "true", next: fields.Get("next"), limit: pageRows}
	if q.JSON {
		l.sort, l.limit, l.byPrefix, l.scope = byName, tenantLimit, true, q.Scope
	}
	if text := fields.Get("limit"); text != "" {
		if l.limit, err = strconv.Atoi(text); err != nil || l.limit < 1 || l.limit > maxTenantLimit {
			return l, web.BadInput("limit", "Write a number from 1 to 1000.")
		}
	}
	l.sort = cmp.Or(fields.Get("sort"), l.sort)
	switch skip, err := strconv.Atoi(cmp.Or(l.next, "0")); {
	case l.sort != byName && weights[l.sort] == nil:
		return l, web.BadInput("sort", "This must be one of name, "+strings.Join(slices.Sorted(maps.Keys(weights)), ", ")+".")
	case !slices.Contains([]string{"", "true", "false"}, fields.Get("reverse")):
		return l, web.BadInput("reverse", "This must be true or false.")
	case !l.isByName() && (err != nil || skip < 0):
		return l, web.ErrNext
	}
	return l, nil
}

func (c *Pages) listTenants(q *web.Call) (any, error) {
	query, err := parseListQuery(q)
	if err != nil {
		return nil, err
	}
	switch q.URL.Query().Get("format") {
	case "":
		return c.findTenants(query), nil
	case "csv":
		return c.saveTenants(q, query)
	}
	return nil, web.BadInput("format", "The only other format is csv.")
}

// findTenants returns a page of the table. Only its order and its counts may be some seconds old.
func (c *Pages) findTenants(query listQuery) *TenantList {
	counts := c.counts.read(c.backend.Counter(), c.setup.Now)
	found := c.selectTenants(query)
	page := &TenantList{
		Tenants: []tableRow{}, Total: found.size(), CountedSince: counts.since, Incomplete: counts.incomplete, MayAdd: c.backend.Provisions(), query: query,
	}
	var names []string
	if query.isByName() {
		first, _ := slices.BinarySearch(found.named, query.next+"\x00")
		names = found.named[first:]
		if len(names) > query.limit {
			names, page.Next = names[:query.limit], names[query.limit-1]
		}
		if found.holder != "" && query.next == "" {
			names = append([]string{found.holder}, names...)
		}
	} else {
		skip, _ := strconv.Atoi(query.next) // it was checked
		names = c.sortTenants(found, query, counts)
		names = names[min(skip, len(names)):]
		if len(names) > query.limit {
			names, page.Next = names[:query.limit], strconv.Itoa(skip+query.limit)
		}
	}
	for _, name := range names {
		if t, is := c.setup.Resolver.Tenant(name); is {
			page.Tenants = append(page.Tenants, c.describe(t, counts))
		}
	}
	return page
}

func (c *Pages) describe(t backend.Tenant, counts *recentCounts) tableRow {
	row := tableRow{
		tenantRow: c.rowOf(t), Mailboxes: c.setup.CountMailboxes(t.Name), Waiting: c.backend.CountWaiting(t.Name), MX: c.stateOfMX(t.Domains),
		Problems: append([]problem.Problem{}, c.backend.ProblemsOf(t.Name)...), LastHour: c.backend.LastHour().Tenants[t.Name],
	}
	row.Mail, row.Stopped = counts.of(t.Name)
	row.Server = serverStates[rankServer(row.Problems)]
	return row
}

func (c *Pages) stateOfMX(domains []string) mxwatch.State {
	var all []mxwatch.State
	for _, domain := range domains {
		all = append(all, c.backend.MXState(domain))
	}
	return mxwatch.Join(all...)
}

// serverStates are the values of tableRow.Server, from the best to the worst. In an outage mail is held up.
var serverStates = []string{"ok", "warning", "outage"}

// rankServer returns the index in serverStates for a tenant's problems.
func rankServer(all []problem.Problem) int {
	switch i := slices.IndexFunc(all, problem.Problem.IsOfServer); {
	case i < 0:
		return 0
	case all[i].Severity == problem.Waiting: // the worst is first
		return 2
	}
	return 1
}

// saveTenants returns all pages as one file. Its name says if the counts may be too low.
func (c *Pages) saveTenants(q *web.Call, query listQuery) (any, error) {
	if err := q.TakeTurn(); err != nil {
		return nil, err
	}
	query.next, query.limit = "", 1<<30
	page := c.findTenants(query)
	lines := [][]string{{"name", "domains", "admins", "provisioned", "mailboxes", "mail", "stopped", "waiting", "server", "mx", "problems"}}
	for _, r := range page.Tenants {
		line := []string{
			r.Name, strings.Join(r.Domains, " "), strings.Join(r.Admins, " "), strconv.FormatBool(r.Provisioned), strconv.Itoa(r.Mailboxes),
			strconv.FormatInt(r.Mail, 10), strconv.FormatInt(r.Stopped, 10), strconv.Itoa(r.Waiting), r.Server, string(r.MX), r.Trouble(),
		}
		for i := range line {
			line[i] = web.EscapeCell(line[i])
		}
		lines = append(lines, line)
	}
	name := c.rights.NowFor(q.Who).Format("tenants-20060102-1504")
	if page.Incomplete {
		name += "-incomplete"
	}
	return web.SaveCSV(name, lines), nil
}

// Trouble returns the tenant's problems in one line.
func (r tableRow) Trouble() string {
	var all []string
	for _, p := range r.Problems {
		all = append(all, strings.TrimSuffix(p.What, ".")+".")
	}
	return strings.Join(all, " ")
}

// Share returns the stopped part of the mail, of which there must be some, in percent.
func (r tableRow) Share() int64 { return (100*r.Stopped + r.Mail/2) / r.Mail }

// Query returns the text that was searched for.
func (l *TenantList) Query() string { return l.query.text }

// Order returns the fields that keep the table's order.
func (l *TenantList) Order() url.Values { return orderFields(l.query.sort, l.query.reverse) }

func orderFields(sort string, reverse bool) url.Values {
	fields := url.Values{"sort": {sort}}
	if reverse {
		fields.Set("reverse", "true")
	}
	return fields
}

// With returns the URL of the table's first page, with one more field.
func (l *TenantList) With(name, value string) string {
	fields := l.Order()
	fields.Set(name, value)
	return l.pathWith(fields)
}

func (l *TenantList) pathWith(fields url.Values) string {
	if l.query.text != "" {
		fields.Set("q", l.query.text)
	}
	if l.query.limit != pageRows {
		fields.Set("limit", strconv.Itoa(l.query.limit))
	}
	return web.TenantsPath + "?" + fields.Encode()
}

// A column is the head of one. Its link sorts by it, or else reverses the order.
type column struct {
	Name, Path string
	Sorted     string // for aria-sort; "": the table is not sorted by it
}

func (l *TenantList) Columns() (all []column) {
	for _, c := range [][2]string{
		{"Tenant", byName}, {"Domains", "domains"}, {"Mailboxes", "mailboxes"}, {"Mail", "mail"}, {"Stopped", "stopped"}, {"Waiting", "waiting"},
		{"MX here", "mx"}, {"Server", "server"}, {"Last hour", "refused"}, {"Problems", byTrouble},
	} {
		here := c[1] == l.query.sort
		head := column{Name: c[0], Path: l.pathWith(orderFields(c[1], here && !l.query.reverse))}
		if here {
			head.Sorted = map[bool]string{true: "ascending", false: "descending"}[(c[1] == byName) != l.query.reverse]
		}
		all = append(all, head)
	}
	return all
}

// Number returns a count with commas.
func (v *view) Number(n int64) string { return v.Count(int(n)) }

// DomainToCheck returns the path of the page with the DNS records of the first domain whose MX is in doubt.
func (v *view) DomainToCheck(domains []string) string {
	return web.DomainPath(domains[max(0, slices.IndexFunc(domains, func(d string) bool { return v.pages.backend.MXState(d) != mxwatch.Yes }))])
}
