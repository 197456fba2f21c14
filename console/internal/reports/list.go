package reports

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"time"

	"sluice/config/settings"
	"sluice/config/tenant/audit"
	"sluice/console/backend"
	"sluice/console/internal/web"
	"sluice/filter/reports/reported"
	"sluice/internal/language"
	"sluice/policy"
	"sluice/tracking"
)

// A Row is a report that is in force. Texts that are not known are empty.
type Row struct {
	ID       string    `json:"id"`
	Time     time.Time `json:"time"`
	Until    time.Time `json:"until,omitzero"`
	As       string    `json:"as"`
	Who      string    `json:"who"`
	Role     string    `json:"role"`
	Tenant   string    `json:"tenant"`
	Message  string    `json:"message"`
	Sender   string    `json:"sender"`
	Campaign string    `json:"campaign"`
	Effect   string    `json:"effect"` // see effectOf
	Hits     int       `json:"hits"`
	MayUndo  bool      `json:"may_undo"`
	// Subject is that of Message, if the history has it for the visitor. Only the list and a report's page look it up.
	Subject string `json:"subject,omitempty"`

	Does      string `json:"-"` // Effect as a sentence
	MayReject bool   `json:"-"`
	Wave      int    `json:"-"` // for how many reports the row stands on a page; 0: only for itself
}

// effectOf returns the gravest thing that a report does, as a word and for people.
func effectOf(r *reported.Record) (word, sentence string) {
	switch who := web.NameAuthor(web.Plain(reported.Show(r.Who))); {
	case r.Ham:
		return "learn", "The filter learns that such mail is wanted."
	case r.Rejects():
		return "reject", "Its copies are refused for everybody."
	case r.TagsCustomer:
		return "tag_sender", sayCustomerTagged
	case r.TagsAuthor():
		return "tag_sender", "Its copies and further mail from this address are marked as spam for " + who + "."
	case r.Bare || !r.Copies && !r.Gentle && len(r.Campaigns) > 0:
		return "score", "Such mail now counts as more doubtful."
	case !r.Copies:
		return "learn", "This message has too little in it to be recognised again."
	case r.Everywhere:
		return "tag", "Its copies are marked as spam for everybody. Nothing is refused."
	case r.Role == reported.Staff:
		return "tag", "Its copies are marked as spam in the whole organisation. Nothing is refused."
	default:
		return "tag", "Its copies are marked as spam for " + who + "."
	}
}

// RowOf returns a report that p may see.
func (c *Pages) RowOf(p *web.Person, r *reported.Record) Row {
	row := Row{
		ID: r.ID, Time: r.Time, Until: r.Time.Add(reported.Life), As: DescribeOpinion(web.Report{Ham: r.Ham}),
		Who: web.Plain(reported.Show(r.Who)), Role: r.Role.String(), Tenant: r.Tenant, Message: r.Message, Sender: web.Plain(reported.Show(cmp.Or(r.Author, r.Sender))),
		MayUndo: c.MayUndoReport(p, r), MayReject: p.All && !r.Ham && r.Copies && !r.Rejects(),
	}
	row.Effect, row.Does = effectOf(r)
	if len(r.Campaigns) > 0 {
		row.Campaign = r.Campaigns[0].String()
	}
	row.Does = LimitPromise(row.Does, r)
	if !r.Ham {
		row.Hits = c.backend.ReportDesk().CountHits(r)
	}
	return row
}

// Path returns the path of a report's page.
func (r Row) Path() string { return web.ReportsPath + "/" + r.ID }

// CopiesPath returns the path of the list of the copies of a report's message, or "".
func (r Row) CopiesPath() string {
	if r.As != "spam" || r.ID == "" {
		return ""
	}
	return "/mail?copies_of=" + url.QueryEscape(r.ID)
}

// Reporter returns who has made a report, as far as that is known.
func (r Row) Reporter(l *language.Language) string {
	return cmp.Or(web.NameAuthor(r.Who), l.Text(map[string]string{"user": "a user", "staff": "the helpdesk", "operator": "an operator"}[r.Role]))
}

func ScopeOf(p *web.Person) reported.Scope {
	return reported.Scope{All: p.SeesAll(), Tenants: slices.Collect(maps.Keys(p.Tenants)), Mailbox: p.Mailbox}
}

// MayUndoReport reports whether p sees a report, and all the mail for which it counts.
func (c *Pages) MayUndoReport(p *web.Person, r *reported.Record) bool {
	return p.All || r.Role != reported.Operator && (p.SeesAll() || !r.Everywhere) && c.backend.ReportDesk().IsIn(ScopeOf(p), r)
}

// A List is one page of reports.
type List struct {
	Reports []Row  `json:"reports"`
	Next    string `json:"next"`
	// Incomplete means that some may be missing, as Redis or the stores do not answer.
	Incomplete bool `json:"incomplete"`

	search string // as it was typed
}

// ListLimit is the number of reports on a page.
const ListLimit = 50

func (c *Pages) listReports(q *web.Call) (any, error) {
	if !c.setup.TakesReports() {
		return nil, ErrNoReports
	}
	var before *reported.Record
	if next := q.URL.Query().Get("next"); next != "" {
		var micro int64
		before = new(reported.Record)
		if _, err := fmt.Sscanf(next, "%d-%s", &micro, &before.ID); err != nil {
			return nil, web.ErrNext
		}
		before.Time = time.UnixMicro(micro)
	}
	list := c.reportsBefore(q, before)
	if q.JSON {
		return list, nil
	}
	return &reportPage{List: list, Operator: q.Who.All}, nil
}

func (c *Pages) reportsBefore(q *web.Call, before *reported.Record) *List {
	list, desk := &List{Reports: []Row{}, search: q.URL.Query().Get("q")}, c.backend.ReportDesk()
	if desk == nil {
		return list
	}
	list.Incomplete = desk.CheckRead(q.Context()) != nil
	sieve, scope := c.setup.SieveOf(q), ScopeOf(q.Who)
	if tenant, ok := c.rights.TenantInScope(q); ok {
		scope = reported.Scope{Tenants: []string{tenant}}
	}
	scope.Grouped = !q.JSON && list.search == ""
	read := func(after *titledReport, most int) []titledReport {
		if after != nil {
			before = after.Record
		}
		all, whole := c.addSubjects(q, desk.List(scope, before, most)...)
		list.Incomplete = list.Incomplete || !whole && len(sieve.Words) > 0
		return all
	}
	found, last := web.Sift(sieve, ListLimit, read, func(r *titledReport) []string { return r.listTexts(sieve.Words) })
	if last != nil {
		list.Next = fmt.Sprintf("%d-%s", last.Time.UnixMicro(), last.ID)
	}
	for _, r := range found {
		row := c.rowWithSubject(q.Who, r)
		if scope.Grouped {
			c.addWave(&row, c.listWave(q.Who, r.Record))
		}
		list.Reports = append(list.Reports, row)
	}
	return list
}

// listWave returns the reports of r's wave that p sees, the oldest first.
func (c *Pages) listWave(p *web.Person, r *reported.Record) []*reported.Record {
	desk, scope := c.backend.ReportDesk(), ScopeOf(p)
	return slices.DeleteFunc(desk.OfWave(r), func(one *reported.Record) bool { return !desk.IsIn(scope, one) })
}

// addWave makes a row stand for all reports of its wave.
func (c *Pages) addWave(row *Row, wave []*reported.Record) {
	if len(wave) < 2 {
		return
	}
	row.Wave, row.Hits = len(wave), 0
	for _, r := range wave[max(0, len(wave)-ListLimit):] { // each can cost a request, and hits go to the newest that applies
		row.Hits += c.backend.ReportDesk().CountHits(r)
	}
	var senders []string
	for _, r := range wave {
		if name := cmp.Or(r.Author, r.Sender); name != "" {
			senders = append(senders, reported.Show(name))
		}
	}
	row.Sender = web.NameFirst(web.Union(senders, nil))
}

// OlderReports is Older, also on the page that answers an undo.
func (l *List) OlderReports() string {
	fields := url.Values{"next": {l.Next}}
	if l.search != "" {
		fields.Set("q", l.search)
	}
	return web.ReportsPath + "?" + fields.Encode()
}

var (
	ErrNoSuchReport  = &web.Failure{Status: http.StatusNotFound, Text: "There is no such report. It may have been undone, or be older than 30 days."}
	errNotRejectable = &web.Failure{Status: http.StatusConflict, Text: "Only a report of spam can reject copies, and only if its message has enough text or a file."}
)

// findReport returns the report that a request names, if the visitor may see it.
func (c *Pages) findReport(q *web.Call) (*reported.Record, error) {
	desk := c.backend.ReportDesk()
	if desk == nil {
		return nil, ErrNoReports
	}
	if r := desk.Get(q.PathValue("id")); r != nil && !r.Neutral && desk.IsIn(ScopeOf(q.Who), r) {
		return r, nil
	}
	return nil, cmp.Or[error](desk.CheckRead(q.Context()), ErrNoSuchReport)
}

// A reportDetails is the page of one report. An operator decides there whether it rejects.
type reportDetails struct {
	Row
	OwnSender     string            `json:"-"` // Row has those of the whole wave
	Proven, Known bool              `json:"-"` // its sender is
	Crowded       bool              `json:"-"` // as backend.ReportDesk.IsCrowded
	RejectsUntil  time.Time         `json:"-"`
	Appeals       []settings.Record `json:"-"` // for operators
}

func (c *Pages) showOneReport(q *web.Call) (any, error) {
	r, err := c.findReport(q)
	if err != nil {
		return nil, err
	}
	titled, _ := c.addSubjects(q, r)
	page := &reportDetails{Row: c.rowWithSubject(q.Who, titled[0]), Proven: r.Sender != "" && !r.Claimed, RejectsUntil: c.setup.Now().Add(reported.Life)}
	page.OwnSender = page.Sender
	if !q.JSON {
		c.addWave(&page.Row, c.listWave(q.Who, r))
	}
	page.Crowded = c.backend.ReportDesk().IsCrowded != nil && c.backend.ReportDesk().IsCrowded()
	if q.Who.All {
		page.Appeals = c.ListAppeals(r, "")
	}
	if page.MayReject && !q.JSON {
		domain := ""
		if r.Message != "" {
			if o, err := c.rights.FindOutcome(q, r.Message); err == nil {
				domain = policy.DomainOf(c.ChooseRecipient(o))
			}
		}
		page.Known = c.backend.ReportDesk().IsKnown(domain, r.Sender, 0)
	}
	return page, nil
}

// rejectCopies makes an operator's rejecting report of the message of another report.
func (c *Pages) rejectCopies(q *web.Call) (any, error) {
	r, err := c.findReport(q)
	if err != nil {
		return nil, err
	}
	if r.Ham || !r.Copies {
		return nil, errNotRejectable
	}
	done, err := c.SubmitReport(q, web.Report{ID: r.Message, Staff: q.Who.Name, Like: r.ID})
	switch {
	case err != nil:
		return nil, err
	case q.JSON:
		return done, nil
	}
	return &reportPage{List: c.reportsBefore(q, nil), Operator: true, Saved: done.Describe(false)}, nil
}

func (c *Pages) undoReport(q *web.Call) (any, error) {
	r, err := c.findReport(q)
	if err != nil {
		return nil, err
	}
	all := []*reported.Record{r}
	if q.Form("wave") != "" {
		all = c.listWave(q.Who, r)
	}
	if slices.ContainsFunc(all, func(one *reported.Record) bool { return !c.MayUndoReport(q.Who, one) }) {
		return nil, web.ErrForbidden
	}
	row := c.RowOf(q.Who, r)
	if err := c.UndoReports(q, all...); err != nil {
		return nil, err
	}
	if q.JSON {
		return row, nil
	}
	told := &web.Note{Head: "Undone", Text: "This report no longer has any effect."}
	desk, scope := c.backend.ReportDesk(), ScopeOf(q.Who)
	tags := func(one *reported.Record) bool {
		return one.Role != reported.User && one.Gentle && (one.Copies || one.TagsCustomer) && desk.IsIn(scope, one)
	}
	if others := desk.OfCampaign(cmp.Or(r.Campaigns...)); slices.ContainsFunc(others, (*reported.Record).Rejects) {
		told.Class, told.Text = "soon", sayStillRefused
	} else if !r.Ham && slices.ContainsFunc(append(others, desk.OfCustomer(r.Author)...), tags) {
		told.Class, told.Text = "soon", SayStillTagged
	}
	return &reportPage{List: c.reportsBefore(q, nil), Operator: q.Who.All, Saved: told}, nil
}

// UndoReports undoes reports for which the visitor has the rights.
func (c *Pages) UndoReports(q *web.Call, all ...*reported.Record) error {
	if len(all) == 0 {
		return nil
	}
	var ids []string
	var changes []audit.Change
	for _, r := range all {
		ids = append(ids, r.ID)
		if q.Who.Highest() > web.User {
			changes = append(changes, audit.Change{Owner: policy.TenantOwner + r.Tenant, Kind: "report", Name: cmp.Or(r.Campaigns...).String(), After: "undone"})
		}
	}
	if err := c.backend.ReportDesk().Undo(q.Context(), ids...); err != nil {
		return c.explainUnsaved(err)
	}
	c.log.Changes(q, changes)
	c.noteRejections(q, nil, all)
	return nil
}

// ListOwnReports returns the reports of a mailbox's present holder, and those of the earlier ones that p may see.
func (c *Pages) ListOwnReports(p *web.Person, mailbox string) (present, former []*reported.Record) {
	desk := c.backend.ReportDesk()
	if desk == nil {
		return nil, nil
	}
	return desk.OfPerson(mailbox), slices.DeleteFunc(desk.OfLeavers(mailbox), func(r *reported.Record) bool { return !desk.IsIn(ScopeOf(p), r) })
}

// ListReportedSenders returns the latest report of each address whose mail is tagged for a mailbox, the newest first.
func (c *Pages) ListReportedSenders(p *web.Person, mailbox string) (rows []Row) {
	own, _ := c.ListOwnReports(p, mailbox)
	listed := map[string]bool{}
	for _, r := range slices.Backward(own) {
		if author := reported.Hide(r.Author); r.TagsAuthor() && !listed[author] {
			listed[author], rows = true, append(rows, Row{ID: r.ID, Sender: web.Plain(reported.Show(r.Author)), Until: r.Time.Add(reported.Life)})
		}
	}
	return rows
}

// ShowCauses returns the reports on which a verdict rests. Of one beyond the visitor's scope it tells only the role and the time.
func (c *Pages) ShowCauses(q *web.Call, o *tracking.Outcome) (rows []Row) {
	p := q.Who
	for _, r := range c.ListCauses(p, o) {
		row := Row{Time: r.Time, As: "spam", Role: r.Role.String()}
		if c.backend.ReportDesk().IsIn(ScopeOf(p), r) {
			row = c.RowOf(p, r)
			if !q.JSON {
				c.addWave(&row, c.listWave(p, r))
			}
		}
		rows = append(rows, row)
	}
	return rows
}

// ListAppeals returns the open appeals against a report by the staff of a domain, or with "" of all.
func (c *Pages) ListAppeals(r *reported.Record, domain string) (open []settings.Record) {
	for a := range c.kinds.All(backend.AppealKind) {
		if (domain == "" || a.Owner == domain) && backend.IsOpenAppeal(a, r) {
			open = append(open, a)
		}
	}
	return open
}
