package mail

import (
	"net/http"
	"slices"
	"time"

	"sluice/config/settings"
	"sluice/console/internal/heldmail"
	"sluice/console/internal/reports"
	"sluice/console/internal/web"
	"sluice/policy"
	"sluice/tracking"
	"sluice/tracking/remedy"
)

// A review judges many messages, or puts their senders on a list. Each message has the checks of its own story.
type review struct {
	Results []reviewed `json:"results"` // in the order of the request
	// AfterBlock is for all blocks of the request together.
	AfterBlock *web.AfterBlock `json:"after_block,omitempty"`

	reviewRequest `json:"-"`
	owners        []string // of the lists that were changed, for people; "": everybody
}

type reviewRequest struct {
	IDs []string `json:"ids"`
	Do  string   `json:"do"` // spam, ham, right, allow or block
	// Domain makes list entries for the recipients' domains.
	Domain bool `json:"domain"`
	// Reach makes a block, or in a form an allow entry, hold for more than the recipients: reachTenant or reachAll.
	Reach string `json:"reach"`
	// MailingList makes them for the mailing lists of posts, instead of their authors.
	MailingList bool `json:"mailing_list"`
	reports.Reporting

	spares bool // a block skips what explainSkip names
}

// A reviewed is the result for one message: Error, or else what was done.
type reviewed struct {
	ID      string                `json:"id"`
	Report  *reports.ReportResult `json:"report,omitempty"`
	Allowed []Remedy              `json:"allowed,omitempty"`
	Blocked []Remedy              `json:"blocked,omitempty"`
	// Removed are the allow entries for the same sender with a network, which a block has replaced.
	Removed []Remedy `json:"removed,omitempty"`
	// Narrowed means that the visitor may not block as widely as Reach asks.
	Narrowed bool   `json:"narrowed,omitempty"`
	Error    string `json:"error,omitempty"`

	row      *tableRow // nil: it was not found
	isTooOld bool      // to be reported, so it was only reviewed
	isSpared bool      // Error says why its sender is not blocked
}

// reviewTime is how long a review of the most messages, web.MaxRows, may take to answer: 5 minutes.
const reviewTime = 5 * time.Minute

var (
	errNoAllowEntry = &web.Failure{Status: http.StatusConflict, Text: "No entry that you may add would allow this sender."}
	errNoBlockEntry = &web.Failure{Status: http.StatusConflict, Text: "No entry that you may add would block this sender alone."}
	errForgedFrom   = &web.Failure{Status: http.StatusConflict, Text: errNoBlockEntry.Text + " " + sayForged}
	errAllowUseless = &web.Failure{Status: http.StatusConflict, Text: "A rule stops this message, whoever sends it."}
)

// reviewMail is the review for programs.
func (c *Pages) reviewMail(q *web.Call) (any, error) {
	var in reviewRequest
	if err := q.Input(&in); err != nil {
		return nil, err
	}
	return c.review(q, in)
}

func (c *Pages) review(q *web.Call, in reviewRequest) (*review, error) {
	act, err := c.chooseReview(q, in)
	if err != nil {
		return nil, err
	}
	r, err := c.reviewEach(q, in, act)
	if err != nil {
		return nil, err
	}
	c.saveEntries(q, r.Results)
	var blocks []web.MailBlock
	for _, one := range r.Results {
		for _, added := range slices.Concat(one.Allowed, one.Blocked) {
			r.owners = append(r.owners, c.nameOwner(added.Owner))
			if added.List == settings.Block {
				blocks = append(blocks, web.MailBlock{Owner: added.Owner, Entry: added.Entry, Mail: one.row.outcome})
			}
		}
	}
	r.owners, r.AfterBlock = web.Union(r.owners, nil), c.gate.CheckMailBlocks(q, blocks)
	return r, nil
}

// reviewEach calls act for each row that a request names.
func (c *Pages) reviewEach(q *web.Call, in reviewRequest, act func(*tableRow, *reviewed) error) (*review, error) {
	if len(in.IDs) > web.MaxRows {
		return nil, heldmail.ErrManyMessages
	}
	q.AllowTime(reviewTime)
	r := &review{Results: []reviewed{}, reviewRequest: in}
	var down *web.Failure
	for i, id := range in.IDs {
		if slices.Contains(in.IDs[:i], id) {
			continue
		}
		one, failed := reviewed{ID: web.Plain(id)}, down
		if down == nil {
			var err error
			if one.row, err = c.findRow(q, id); err == nil {
				err = act(one.row, &one)
				c.addJudgement(q.Who, one.row)
			}
			if err != nil {
				failed = c.log.FailureOf(err)
			}
		}
		if failed != nil {
			one.Error = failed.Text
			if failed.Status == http.StatusServiceUnavailable {
				down = failed // each of the others would wait as long, for the same answer
			}
		}
		r.Results = append(r.Results, one)
	}
	return r, nil
}

// chooseReview returns what a request does to each message, if the visitor may do that.
func (c *Pages) chooseReview(q *web.Call, in reviewRequest) (func(*tableRow, *reviewed) error, error) {
	switch {
	case in.Reach != "" && (in.Do != settings.Block && q.JSON || in.Domain || in.Reach != reachTenant && in.Reach != reachAll):
		return nil, errReach
	case (in.Do == settings.Allow || in.Do == settings.Block) && !in.Undo:
		return func(row *tableRow, to *reviewed) error { return c.putOnList(q, in, row, to) }, nil
	case in.Do != "spam" && in.Do != "ham" && in.Do != verdictRight:
		return nil, web.BadInput("do", "This must be spam, ham, right, allow or block. Only spam, ham and right can have undo.")
	case !c.setup.TakesReports():
		return nil, reports.ErrNoReports
	}
	_, err := c.reports.BeginReport(q, in.Reporting, "spam", "")
	if (in.Gentle || !q.JSON || in.Do == verdictRight) && in.Mailbox == "" && c.reports.MayReport(q.Who) {
		err = nil // staff report for the tenant of each message
	}
	return func(row *tableRow, to *reviewed) error {
		if in.Do == verdictRight || !q.JSON && row.MayJudge && c.keepsReviews() {
			return c.judge(q, in, row, to)
		}
		done, err := c.reports.ReportMail(q, in.Reporting, in.Do, row.outcome)
		if err == nil {
			to.Report = &done
		}
		return err
	}, err
}

// chooseEntries returns the entries that allow or block the sender of a message for its recipients. If their lists would
// not count, they are for their domains.
func (c *Pages) chooseEntries(p *web.Person, in reviewRequest, row *tableRow) ([]Remedy, error) {
	all, none := c.proposeEntries(p, in.Do, row, in.MailingList)
	if in.Do == settings.Allow && in.Reach != "" && len(all) > 0 {
		all, none = c.widenAllows(p, all, in.Reach, row.outcome)
	}
	if in.Domain {
		all = slices.DeleteFunc(all, func(r Remedy) bool { return web.IsMailbox(r.Owner) })
	}
	if len(all) == 0 {
		return nil, none
	}
	narrowest := web.IsMailbox(all[0].Owner)
	return slices.DeleteFunc(all, func(r Remedy) bool { return web.IsMailbox(r.Owner) != narrowest }), nil
}

// putOnList notes the entries of chooseEntries, for saveEntries.
func (c *Pages) putOnList(q *web.Call, in reviewRequest, row *tableRow, to *reviewed) error {
	all, err := c.chooseEntries(q.Who, in, row)
	if err != nil {
		to.isSpared = in.spares && err == errForgedFrom
		return err
	}
	if in.spares {
		if why := c.explainSkip(row, all[0].Entry, c.reports.FindCustomers(q, row.outcome)); why != "" {
			to.isSpared = true
			return web.Conflict("", why+web.Plain(all[0].Entry)+".")
		}
	}
	if in.Do == settings.Block {
		c.planBlocks(q.Who, all, in.Reach, to)
	} else {
		to.Allowed = all
	}
	return nil
}

// proposeEntries returns the entries for a row's sender that p may add to a list, and what to say if there is none.
// With ofList the sender is the row's mailing list.
func (c *Pages) proposeEntries(p *web.Person, list string, row *tableRow, ofList bool) (_ []Remedy, none error) {
	o := row.outcome
	allow, block := c.entriesFor(p, o), o.Origin().BlockEntry(c.backend.IsShared)
	if row.held != nil {
		_, block = c.held.MailFor(p).Entries(*row.held)
		if row.held.IsStray() {
			allow = nil
		}
	}
	if ofList {
		o = new(*o)
		o.Author = "" // the others' posts are meant too, so this author may stay blocked
		allow, block = []string{row.MailingList}, row.MailingList
	}
	switch {
	case list == settings.Block && block == "" && o.Proof == policy.Forged:
		return nil, errForgedFrom
	case list == settings.Block:
		return c.offer(p, o, list, block), errNoBlockEntry
	case o.Rule == "" && o.Ending() != tracking.Delivered:
		return nil, errAllowUseless
	case remedy.IsStopped(o) && slices.ContainsFunc(c.backend.Adviser().Cases(o), func(one remedy.Case) bool { return len(one.Obstacles()) > 0 }):
		return c.offer(p, o, list, allow...), errAllowUseless
	}
	return c.offer(p, o, list, allow...), errNoAllowEntry
}

// MayReport reports whether the reader can report messages.
func (v *view) MayReport() bool { return v.pages.reports.MayReport(v.Call.Who) }
