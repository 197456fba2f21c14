package console

import (
	"net/http"
	"time"

	"sluice/console/internal/web"
	"sluice/policy"
	"sluice/tracking"
)

var errForgotten = &web.Failure{Status: http.StatusNotFound, Text: "We know nothing about this message.", About: "message"}

// A senderPage explains to a sender why his message was not accepted. Anybody who has the id in the
// bounce can read it. So it contains no other recipients, and nothing that helps to get spam
// through.
type senderPage struct {
	ID      string
	Time    time.Time
	Title   string // of the tenant that the message was for
	Contact string // an address or page for questions; "": none
	Waiting bool   // his server will try again
	Why     string
	// Some recipients of outgoing mail may have it, and its sender is one of the tenant's own people.
	Outgoing bool
	Helps    []tracking.Help

	tenant string
}

// Reader returns the owner whose brand and time zone the page has.
func (p *senderPage) Reader() string { return policy.TenantOwner + p.tenant }

// maxSenderPages is the largest number of these pages that are made at once; further requests wait.
// Each page asks all pods, and anybody can request one.
const maxSenderPages = 4

// explainRefusal serves the page that our refusals link to.
func (c *mailPages) explainRefusal(q *web.Call) (any, error) {
	select {
	case c.senderPages <- struct{}{}:
		defer func() { <-c.senderPages }()
	case <-q.Context().Done():
		return nil, q.Context().Err()
	}
	o, err := c.findForSender(q.Context(), q.PathValue("id"))
	if err != nil {
		return nil, err
	}
	end := o.Ending()
	if end != tracking.Refused && end != tracking.Waiting && end != tracking.Held {
		return nil, errForgotten
	}
	t := c.setup.Tenant(o.Tenant)
	page := &senderPage{ID: o.ID, Time: o.Time, Title: web.TitleOf(t), Contact: t.Contact, Waiting: end != tracking.Refused}
	page.Outgoing, page.tenant = o.IsOutgoing(), o.Tenant
	page.Why, page.Helps = tellSender(o)
	return page, nil
}
