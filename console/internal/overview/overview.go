package overview

import (
	"cmp"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"sluice/config/settings"
	"sluice/console/backend"
	"sluice/console/internal/web"
	"sluice/policy"
	"sluice/policy/problem"
	"sluice/tracking/stats"
)

const (
	overviewPath = "/overview"
	// DefaultDays and maxDays are the days that an overview has: 30, and at most 90.
	DefaultDays, maxDays = 30, 90
	// maxStoppers is the number of rules in each of its lists: 10.
	maxStoppers = 10
)

// counts are those of a stats.Row, as programs get them.
type counts struct {
	Incoming           int64 `json:"incoming"`
	Delivered          int64 `json:"delivered"`
	Marked             int64 `json:"marked"`
	Held               int64 `json:"held"`
	Refused            int64 `json:"refused"`
	Recipients         int64 `json:"incoming_recipients"`
	Bytes              int64 `json:"incoming_bytes"`
	Deferred           int64 `json:"deferred_attempts"`
	Released           int64 `json:"released"`
	ReportedSpam       int64 `json:"reported_spam"`
	ReportedHam        int64 `json:"reported_ham"`
	WouldMark          int64 `json:"would_mark"`
	WouldDivert        int64 `json:"would_divert"`
	WouldHold          int64 `json:"would_hold"`
	WouldDefer         int64 `json:"would_defer"`
	WouldRefuse        int64 `json:"would_refuse"`
	WouldDelay         int64 `json:"would_delay"`
	Outgoing           int64 `json:"outgoing"`
	OutgoingRecipients int64 `json:"outgoing_recipients"`
	OutgoingBytes      int64 `json:"outgoing_bytes"`
	OutgoingRefused    int64 `json:"outgoing_refused"`
}

// CountsOf returns the counts of a row, which may be nil.
func CountsOf(row *stats.Row) counts {
	if row == nil {
		return counts{}
	}
	n := &row.Counts
	return counts{
		Incoming:  n[stats.Delivered] + n[stats.Marked] + n[stats.Held],
		Delivered: n[stats.Delivered], Marked: n[stats.Marked], Held: n[stats.Held], Refused: n[stats.Refused],
		Recipients: n[stats.Recipients], Bytes: n[stats.Bytes], Deferred: n[stats.Deferred],
		Released: n[stats.Released], ReportedSpam: n[stats.ReportedSpam], ReportedHam: n[stats.ReportedHam],
		WouldMark: n[stats.WouldMark], WouldDivert: n[stats.WouldDivert], WouldHold: n[stats.WouldHold],
		WouldDefer: n[stats.WouldDefer], WouldRefuse: n[stats.WouldRefuse], WouldDelay: n[stats.WouldDelay],
		Outgoing: n[stats.Sent], OutgoingRecipients: n[stats.SentRecipients], OutgoingBytes: n[stats.SentBytes], OutgoingRefused: n[stats.SentRefused],
	}
}

// A coverage says whether counts may be too low, and why.
type coverage struct {
	Zone       string    `json:"zone"` // of days and months
	Since      time.Time `json:"counted_since"`
	Durable    bool      `json:"durable"` // there are stores
	Incomplete bool      `json:"incomplete"`
	Silent     []string  `json:"silent"` // pods and stores that did not answer
	Lost       bool      `json:"lost"`   // stored counts are missing or do not open

	Late bool `json:"-"` // counting began after the period did
}

// coverageOf returns that of a result for a period that begins at a time. Without stores nobody knows what
// stopped pods have counted.
func (c *Pages) coverageOf(r *stats.Result, begin time.Time) coverage {
	v := coverage{Zone: "UTC", Since: r.Since.UTC(), Durable: c.backend.Counter().Durable(), Silent: append([]string{}, r.Silent...), Lost: r.Lost, Late: r.Since.After(begin)}
	v.Incomplete = v.Late || v.Lost || len(v.Silent) > 0 || !v.Durable
	return v
}

// A subject is the tenant that a page of counts is about.
type subject struct {
	Tenant *string `json:"tenant"` // nil: all

	Any bool `json:"-"` // the visitor may name any of several tenants
}

// row returns the name of the subject's row.
func (s *subject) row() string {
	if s.Tenant == nil {
		return stats.All
	}
	return *s.Tenant
}

// subjectOf returns the tenant that a request names, or else all that the visitor may see, or his first.
// Whoever is admin of all tenants may also name one that was deleted.
func (c *Pages) subjectOf(q *web.Call) (s subject, err error) {
	if c.backend.Counter() == nil {
		return s, web.ErrNotFound
	}
	asked := strings.TrimSpace(q.URL.Query().Get("tenant"))
	if tenant, ok := c.rights.TenantInScope(q); ok && asked == "" {
		asked = policy.TenantOwner + tenant
	}
	name := strings.TrimPrefix(asked, policy.TenantOwner) // "tenant:" is the mail without a tenant
	if q.Who.All || q.Who.Everywhere >= web.Admin {
		named, _ := c.backend.CountTenants()
		s.Any = named > 0
		if asked != "" {
			s.Tenant = &name
		}
		if name == stats.All {
			return s, web.ErrNoTenant
		}
		return s, nil
	}
	own := slices.DeleteFunc(slices.Sorted(maps.Keys(q.Who.Tenants)), func(name string) bool { return q.Who.Tenants[name] < web.Admin })
	if asked == "" && len(own) > 0 {
		name = own[0]
	}
	if !slices.Contains(own, name) {
		return s, web.ErrNoTenant
	}
	s.Tenant = &name
	return s, nil
}

// checkSubject returns web.ErrNoTenant for a name of which nothing is known, as zeros would hide a typing mistake.
func (c *Pages) checkSubject(s *subject, r *stats.Result) error {
	if _, known := c.setup.Resolver.Tenant(s.row()); known || s.Tenant == nil || r.Lost || len(r.Silent) > 0 {
		return nil
	}
	for _, t := range r.Tables {
		if t[s.row()] != nil {
			return nil
		}
	}
	return web.ErrNoTenant
}

// An Overview has the counts of the last days, or of a calendar month.
type Overview struct {
	subject
	Days   []dayCounts  `json:"days"` // the oldest first; none for a month whose days are no longer kept
	Total  counts       `json:"total"`
	Effect stats.Effect `json:"effect"`
	// Stopped has the rules that refused or held the most, Shadow those that would have without shadow mode.
	Stopped []stopper `json:"stopped"`
	Shadow  []stopper `json:"shadow"`
	// SenderFirst and SenderUnproven are the messages of Total.Incoming that have these findings.
	SenderFirst    int64 `json:"sender_first"`
	SenderUnproven int64 `json:"sender_unproven"`
	// LLM is nil where no language model is or was in use.
	LLM *modelCounts `json:"llm,omitempty"`
	coverage

	period `json:"-"`
	Saved  *web.Note `json:"-"`
}

type dayCounts struct {
	Day string `json:"day"`
	counts

	effect stats.Effect
}

type stopper struct {
	Rule     string `json:"rule"`
	Meaning  string `json:"meaning"`
	Messages int64  `json:"messages"`
}

// IsFiltering reports whether the rule's messages count as stopped.
func (s stopper) IsFiltering() bool { return stats.IsFiltering(s.Rule) }

func (c *Pages) showOverview(q *web.Call) (any, error) {
	s, err := c.subjectOf(q)
	if err != nil {
		return nil, err
	}
	p, err := readPeriod(q.URL.Query(), c.setup.Now().UTC())
	if err != nil {
		return nil, err
	}
	// A month is added up from its days while they are kept: they have the rules, and earlier releases leave their kinds alone.
	days := p.listDays()
	periods := days
	if len(days) == 0 {
		periods = []string{p.Begin.Format(stats.MonthLayout)}
	}
	found := c.backend.Counter().Read(q.Context(), periods, stats.Selection{Tenant: s.row()})
	if err := c.checkSubject(&s, &found); err != nil {
		return nil, err
	}
	page := &Overview{subject: s, period: p, Days: []dayCounts{}}
	for _, day := range days {
		row := stats.Sum(s.row(), found.Tables[day])
		page.Days = append(page.Days, dayCounts{day, CountsOf(row), row.Effect()})
	}
	total := stats.Sum(s.row(), slices.Collect(maps.Values(found.Tables))...)
	page.Total, page.Effect, page.coverage = CountsOf(total), total.Effect(), c.coverageOf(&found, p.Begin)
	if len(days) == 0 {
		total.Rules = nil // too few are left for a ranking
	}
	page.SenderFirst, page.SenderUnproven = total.Counts[stats.FromNew], total.Counts[stats.FromUnproven]
	page.LLM = c.countModel(&s, &total.Counts)
	page.Stopped = c.rankRules(total, func(s stats.Stops) int64 { return s.Refused + s.Held })
	page.Shadow = c.rankRules(total, func(s stats.Stops) int64 { return s.Would })
	return page, nil
}

// verdictMeanings explain the verdicts that stand in place of a rule if none has decided.
var verdictMeanings = map[string]string{
	"refused_by_server": "Your mail server did not accept it, mostly as there is no such mailbox.",
	"rejected":          "Rejected without a rule, such as for a wrong command.",
}

// rankRules returns the rules with the most messages.
func (c *Pages) rankRules(row *stats.Row, messages func(stats.Stops) int64) []stopper {
	all := []stopper{}
	for rule, s := range row.Rules {
		if n := messages(s); n > 0 {
			all = append(all, stopper{Rule: rule, Messages: n})
		}
	}
	slices.SortFunc(all, func(a, b stopper) int {
		return cmp.Or(cmp.Compare(b.Messages, a.Messages), cmp.Compare(a.Rule, b.Rule))
	})
	all = all[:min(len(all), maxStoppers)]
	for i := range all {
		all[i].Meaning = cmp.Or(verdictMeanings[all[i].Rule], c.setup.Meaning(all[i].Rule))
	}
	return all
}

// modelCounts say what a language model has done.
type modelCounts struct {
	Requests int64 `json:"requests"`
	Tags     int64 `json:"tags"`
	WouldTag int64 `json:"would_tag"`
	NotSpam  int64 `json:"not_spam"`
}

// countModel returns nil if a subject has no such counts, and none of its mail can go to a model.
func (c *Pages) countModel(s *subject, n *stats.Counts) *modelCounts {
	// An undo may be of a report before the period.
	m := &modelCounts{n[stats.ModelRequests], n[stats.ModelTags], n[stats.ModelWouldTag], max(0, n[stats.ModelHam]-n[stats.ModelHamUndone])}
	if *m != (modelCounts{}) || s.Tenant == nil && c.backend.HasModel() {
		return m
	}
	if use := c.backend.FindModelUse(s.row()); use != nil && (use.On || len(use.OnFor) > 0) {
		return m
	}
	return nil
}

// switchSummary turns the weekly summary for a tenant's admins on or off.
func (c *Pages) switchSummary(q *web.Call) (any, error) {
	var in struct {
		On *bool `json:"on"`
	}
	if on := q.Form("on"); on == "true" || on == "false" {
		in.On = new(on == "true")
	}
	if err := q.Input(&in); err != nil {
		return nil, err
	}
	if in.On == nil {
		return nil, web.BadInput("on", "This must be true or false.")
	}
	change := settings.Change{Owner: q.PathValue("owner"), Kind: backend.SummaryKind}
	if *in.On {
		change.Value = "yes"
	}
	if err := c.gate.Save(q, []settings.Change{change}); err != nil {
		return nil, err
	}
	if q.JSON {
		return in, nil
	}
	q.URL.RawQuery = "tenant=" + url.QueryEscape(change.Owner)
	page, err := c.showOverview(q)
	if err == nil {
		page.(*Overview).Saved = c.gate.Saved(q, web.Note{Head: c.gate.SavedFor(q, change.Owner)})
	}
	return page, err
}

// A summarySwitch is the form that turns a tenant's summary on or off.
type summarySwitch struct {
	Path string
	IsOn bool
}

// SummarySwitch returns nil if the reader may not use it.
func (v *view) SummarySwitch(tenant string) *summarySwitch {
	owner := policy.TenantOwner + tenant
	if v.pages.rights.Over(v.Call.Who, owner) < web.Admin {
		return nil
	}
	return &summarySwitch{"/summary/" + url.PathEscape(owner), len(v.pages.Book.Of(owner, backend.SummaryKind)) > 0}
}

// LastHour returns the counts of Status for the page's tenant, as its staff cannot open that page.
func (v *view) LastHour(o *Overview) []problem.Count {
	hour := v.pages.backend.LastHour()
	if o.Tenant == nil {
		return hour.List("")
	}
	return hour.Tenants[*o.Tenant].List(o.Typed())
}

// LacksScanner reports whether a tile is that of malware, at a site without a virus scanner. Its 0 would be a false all-clear.
func (v *view) LacksScanner(tile stats.Line) bool {
	return tile.Title == stats.KindTitles[stats.Malware] && !v.pages.backend.HasVirusScanner()
}
