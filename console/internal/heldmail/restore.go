package heldmail

import (
	"errors"
	"net/http"
	"strconv"
	"time"

	"sluice/console/internal/web"
	"sluice/quarantine"
)

// A restoreOrder says which copies to send to their mailbox again.
type restoreOrder struct {
	Rcpt     string   `json:"rcpt"`
	IDs      []string `json:"ids"`
	Since    string   `json:"since"`
	Until    string   `json:"until"`
	Attached bool     `json:"attached"`
	Next     string   `json:"next"`
}

// A restorePage shows how far a restoration has got. Its form carries all that the next step needs, so
// that any pod can do it.
type restorePage struct {
	quarantine.Restored // the counts include earlier steps
	Order               restoreOrder
	Stopped             *web.Failure // why this step has sent nothing; nil: it has
}

// restoreCopies sends copies to their mailbox, up to quarantine.MaxRestore a call.
func (c *Pages) restoreCopies(q *web.Call) (any, error) {
	in := restoreOrder{q.Form("rcpt"), q.PostForm["id"], q.Form("since"), q.Form("until"), q.Form("attached") != "", q.Form("next")}
	if err := errors.Join(c.needVault(), q.Input(&in)); err != nil {
		return nil, err
	}
	r, err := c.restorationOf(q, in)
	if err != nil {
		return nil, err
	}
	q.AllowTime(deliveryTime)
	done, err := c.MailFor(q.Who).restore(q, r)
	if q.JSON {
		return done, err
	}
	carried := func(name string) int { n, _ := strconv.Atoi(q.Form(name)); return max(n, 0) }
	page := &restorePage{Restored: done, Order: in}
	page.Order.Rcpt = r.Mailbox
	if err != nil {
		page.Stopped = c.log.FailureOf(err)
		if page.Stopped.Status != http.StatusServiceUnavailable {
			return nil, page.Stopped
		}
		page.Next, page.Left, err = in.Next, carried("left"), page.Stopped
	}
	page.Restored.Restored += carried("restored")
	page.Failed += carried("failed")
	return page, err
}

// restorationOf checks an order.
func (c *Pages) restorationOf(q *web.Call, in restoreOrder) (r quarantine.Restoration, err error) {
	r = quarantine.Restoration{IDs: in.IDs, Attached: in.Attached, Next: in.Next}
	if r.Mailbox, err = c.ForWhom(q, in.Rcpt); err != nil {
		return r, err
	}
	if c.rights.Over(q.Who, r.Mailbox) == web.Nobody {
		return r, web.ErrNotFound
	}
	switch period := in.Since != "" || in.Until != ""; {
	case period && len(in.IDs) > 0:
		return r, web.BadInput("ids", "Name either messages or a period, not both.")
	case !period && len(in.IDs) == 0:
		return r, web.BadInput("ids", "Choose the messages to restore, or a period.")
	case len(in.IDs) > web.MaxRows:
		return r, ErrManyMessages
	}
	if minute, err := time.Parse(wallClock, in.Until); err == nil && !q.JSON { // a person means that minute too
		in.Until = minute.Add(time.Minute).Format(wallClock)
	}
	r.Since, r.Until, err = c.PeriodOf(q.Who, in.Since, in.Until)
	return r, err
}

// Tried and Total are the numbers of copies for the progress bar.
func (p *restorePage) Tried() int { return p.Restored.Restored + p.Failed }
func (p *restorePage) Total() int { return p.Tried() + p.Left }

// Headline says how far the restoration has got.
func (p *restorePage) Headline() string {
	switch {
	case p.Stopped != nil:
		return "Restoring has stopped"
	case p.Next != "":
		return "Restoring is not finished yet"
	case p.Total() == 0:
		return "There are no copies of this period"
	case p.Restored.Restored == 0:
		return "Nothing was restored"
	}
	return web.CountMessages(p.Restored.Restored) + " restored"
}
