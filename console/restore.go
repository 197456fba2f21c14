package console

import (
	"errors"
	"net/http"
	"strconv"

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
	Stopped             *failure // why this step has sent nothing; nil: it has
}

// restoreCopies sends copies to their mailbox, up to quarantine.MaxRestore a call.
func (c *heldmailPages) restoreCopies(q *call) (any, error) {
	in := restoreOrder{q.form("rcpt"), q.PostForm["id"], q.form("since"), q.form("until"), q.form("attached") != "", q.form("next")}
	if err := errors.Join(c.needVault(), q.input(&in)); err != nil {
		return nil, err
	}
	r, err := c.restorationOf(q, in)
	if err != nil {
		return nil, err
	}
	q.allowTime(deliveryTime)
	done, err := c.heldFor(q.who).restore(q, r)
	if q.json {
		return done, err
	}
	carried := func(name string) int { n, _ := strconv.Atoi(q.form(name)); return max(n, 0) }
	page := &restorePage{Restored: done, Order: in}
	page.Order.Rcpt = r.Mailbox
	if err != nil {
		if page.Stopped = c.log.failureOf(err); page.Stopped.Status != http.StatusServiceUnavailable {
			return nil, page.Stopped
		}
		page.Next, page.Left, err = in.Next, carried("left"), page.Stopped
	}
	page.Restored.Restored += carried("restored")
	page.Failed += carried("failed")
	return page, err
}

// restorationOf checks an order.
func (c *heldmailPages) restorationOf(q *call, in restoreOrder) (r quarantine.Restoration, err error) {
	r = quarantine.Restoration{IDs: in.IDs, Attached: in.Attached, Next: in.Next}
	if r.Mailbox, err = c.forWhom(q, in.Rcpt); err != nil {
		return r, err
	}
	if c.rights.over(q.who, r.Mailbox) == nobody {
		return r, errNotFound
	}
	switch period := in.Since != "" || in.Until != ""; {
	case period && len(in.IDs) > 0:
		return r, badInput("ids", "Name either messages or a period, not both.")
	case !period && len(in.IDs) == 0:
		return r, badInput("ids", "Choose the messages to restore, or a period.")
	case len(in.IDs) > maxRows:
		return r, errManyMessages
	}
	r.Since, r.Until, err = c.periodOf(q.who, in.Since, in.Until)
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
	return countMessages(p.Restored.Restored) + " restored"
}
