package mail

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"sluice/console/internal/heldmail"
	"sluice/console/internal/web"
	"sluice/internal/ui/account"
	"sluice/internal/ui/remedy"
	"sluice/policy"
	"sluice/quarantine"
	"sluice/tracking"
)

// A panel is what staff need to judge one message. It has nothing of the text, so that opening it needs no record.
type panel struct {
	*tableRow // nil: Wrong says why
	Wrong     *web.Failure
	Story     *story
	Entries   []quarantine.Held // what is held of it

	Others  []*tableRow // the sender's latest other mail
	IsAlone bool        // there is none in the last closeDays

	Place          int    // among the page's rows, from 1; 0: it is not there
	Previous, Next string // keys of its neighbours
}

const (
	// mostOthers is how many other messages of the sender a panel lists, and othersTime how long it looks for them.
	mostOthers = 3
	othersTime = time.Second
)

// openPanel adds the message that a table's URL names. A review begins with its first open row.
func (c *Pages) openPanel(q *web.Call, t *table) {
	key := t.Field("open")
	if i := slices.IndexFunc(t.Rows, func(r *tableRow) bool { return r.Judged == nil }); key == "" && t.IsReview() && i >= 0 {
		key = t.Rows[i].Key
	}
	if key == "" {
		return
	}
	row, err := c.findRow(q, key)
	if err != nil {
		if f := c.log.FailureOf(err); t.Note == nil || f.Status != http.StatusNotFound { // else it was just deleted
			t.Panel = &panel{Wrong: f}
		}
		return
	}
	p := c.makePanel(q, row)
	c.addEntries(q, p)
	if p.Place = 1 + slices.IndexFunc(t.Rows, func(r *tableRow) bool { return r.Key == row.Key }); p.Place > 1 {
		p.Previous = t.Rows[p.Place-2].Key
	}
	if p.Place < len(t.Rows) {
		p.Next = t.Rows[p.Place].Key
	}
	t.Panel = p
}

// addEntries adds what is held of a panel's message.
func (c *Pages) addEntries(q *web.Call, p *panel) {
	var err error
	if p.Entries, err = c.findEntries(q, p.tableRow); err != nil {
		p.Wrong = c.log.FailureOf(err)
	}
	if i := slices.IndexFunc(p.Entries, func(h quarantine.Held) bool { return account.WarnsOfReport(h.Reason) }); i >= 0 {
		p.Reason, p.Doubt, p.Phishing = strings.TrimSuffix(p.Entries[i].Reason, "."), "", true // the history is older than the report
	}
}

// HeldPanelOf returns what the buttons for held mail need on the full page, or nil if the reader has no table.
func (v *view) HeldPanelOf(s *story) *panel {
	if !wantsTable(v.Call) {
		return nil
	}
	p := s.asPanel()
	v.pages.addEntries(v.Call, p)
	return p
}

func (s *story) asPanel() *panel {
	return &panel{tableRow: &tableRow{Message: s.Message, Key: s.ID}, Story: s}
}

func (c *Pages) makePanel(q *web.Call, row *tableRow) *panel {
	p, sender := &panel{tableRow: row}, row.nameSender()
	p.Story = c.tellStory(q, row.outcome)
	if sender == "" {
		return p
	}
	ctx, cancel := context.WithTimeout(q.Context(), othersTime)
	defer cancel()
	found, err := c.Mail.Search(ctx, tracking.Query{Owners: c.rights.OwnersOf(q.Who), From: sender, Since: c.setup.Now().AddDate(0, 0, -closeDays), Limit: 20})
	seen := map[string]bool{row.ID: true, row.outcome.Hold: row.outcome.Hold != ""}
	for _, a := range p.Story.course.all {
		seen[a.ID] = true
	}
	for i := range found.Mail {
		if o := &found.Mail[i]; len(p.Others) < mostOthers && !seen[o.ID] && !seen[o.Hold] && o.Ending() != tracking.Waiting && !o.Relay.Forwarded {
			seen[cmp.Or(o.Hold, o.ID)], p.Others = true, append(p.Others, &tableRow{Message: MessageOf(o), Key: o.ID})
		}
	}
	p.IsAlone = err == nil && len(p.Others) == 0 && found.Next == "" && !slices.ContainsFunc(found.Pods, func(p tracking.Pod) bool { return !p.OK })
	return p
}

// nameSender returns what a search finds the mail of a row's sender by, or "".
func (r *tableRow) nameSender() string {
	if r.held == nil && r.outcome.IsHashed() {
		return policy.DomainOf(r.Sender())
	}
	return r.Sender()
}

// OthersPath returns the path of the list of that mail, or "".
func (r *tableRow) OthersPath() string {
	if r.Sender() == "" {
		return ""
	}
	return "/mail?from=" + url.QueryEscape(r.nameSender())
}

// OpenKey returns the key of the message in the panel, or "".
func (t *table) OpenKey() string {
	if t.Panel == nil || t.Panel.tableRow == nil {
		return ""
	}
	return t.Panel.Key
}

// Entry returns one held entry of the message, if possible one that waits for a decision, or nil.
func (p *panel) Entry() *quarantine.Held {
	if len(p.Entries) == 0 {
		return nil
	}
	return &p.Entries[max(0, slices.IndexFunc(p.Entries, func(h quarantine.Held) bool { return h.State != quarantine.Released }))]
}

// Waits reports whether the message can still be delivered from the quarantine.
func (p *panel) Waits() bool {
	e := p.Entry()
	return e != nil && e.State != quarantine.Released && (e.IsStored() || e.Where == quarantine.AtSender)
}

// Title returns the subject. The quarantine has it even if the history has none.
func (p *panel) Title() string {
	if e := p.Entry(); e != nil {
		return cmp.Or(p.Subject, e.Subject)
	}
	return p.Subject
}

// EntryPath returns the path of the page of Entry, which shows its text to those who may read it.
func (p *panel) EntryPath() string { return heldmail.HeldShelf.Link(*p.Entry()) }

// IsInHistory reports whether the message has a story.
func (p *panel) IsInHistory() bool { return p.held == nil || p.outcome.Pod != "" }

// An authResult is one line about the authentication of a message.
type authResult struct{ Method, Result, Domain, Class string }

// Authentication returns the results of SPF, DKIM and DMARC that are known.
func (s *story) Authentication() (all []authResult) {
	o := s.Outcome
	classes := map[string]string{"pass": "pass", "fail": "bad", "softfail": "soon", "permerror": "soon"}
	for _, r := range []authResult{{"SPF", o.Auth.SPF, remedy.SPFDomain(o), ""}, {"DKIM", o.Auth.DKIM, o.Auth.DKIMDomain, ""}, {"DMARC", o.Auth.DMARC, policy.DomainOf(o.Author), ""}} {
		if r.Class, r.Domain = classes[r.Result], web.Plain(r.Domain); r.Result != "" {
			all = append(all, r)
		}
	}
	return all
}

// With returns the view for a template that several pages share.
func (v *view) With(data any) *view {
	part := *v.View
	part.Data = data
	return &view{&part, v.pages}
}

// MayDeleteRows reports whether the reader may delete the held mail of at least one row.
func (v *view) MayDeleteRows(rows []*tableRow) bool {
	return slices.ContainsFunc(rows, func(r *tableRow) bool { return r.held != nil && v.MayDelete(r.held.Rcpt) })
}

// WarnedID returns the name of the row's warning of its held message, or "". A form that delivers has to name it.
func (r *tableRow) WarnedID() string {
	if r.held == nil {
		return ""
	}
	return heldmail.NameWarning(*r.held)
}
