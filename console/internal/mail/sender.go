package mail

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"sluice/console/internal/web"
	"sluice/mail/sessionid"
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
	Waiting bool   // his server will try again, unless Taken
	Taken   bool   // his server got 250, but the message was quarantined or spooled
	Why     string
	// Some recipients of outgoing mail may have it, and its sender is one of the tenant's own people.
	Outgoing bool
	Helps    []tracking.Help

	tenant string
}

// Reader returns the owner whose brand and time zone the page has.
func (p *senderPage) Reader() string { return policy.TenantOwner + p.tenant }

// Organisation implements what View.House looks for, as Reader names no domain.
func (p *senderPage) Organisation() string { return p.Title }

// nameOrganisation returns in whose name a message's sender is answered.
func (c *Pages) nameOrganisation(o *tracking.Outcome) string {
	address := ""
	if o.IsOutgoing() {
		address = o.From
	} else if len(o.To) > 0 {
		address = o.To[0].Address
	}
	return c.setup.NameOrganisation(c.setup.Tenant(o.Tenant), address)
}

// maxSenderPages is the largest number of these pages that are made at once; further requests wait.
// Each page asks all pods, and anybody can request one.
const maxSenderPages = 4

// explainRefusal serves the page that our refusals link to.
func (c *Pages) explainRefusal(q *web.Call) (any, error) {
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
	page := &senderPage{ID: o.ID, Time: o.Time, Title: c.nameOrganisation(o), Contact: t.Contact, Waiting: end != tracking.Refused}
	page.Outgoing, page.tenant = o.IsOutgoing(), o.Tenant
	page.Taken = (o.Verdict == "quarantined" || o.Verdict == spooled) && o.Code < 400 || page.Waiting && o.Arrival() != ""
	page.Why, page.Helps = tellSender(o)
	if page.Taken && end == tracking.Waiting {
		page.Why, page.Helps = "It has waited for the recipient’s mail server.", nil
	}
	return page, nil
}

// findForSender returns the outcome of a message for anybody who has its id. If there is none, the error
// says whether that is certain.
func (c *Pages) findForSender(ctx context.Context, id string) (*tracking.Outcome, error) {
	o, pods := c.Mail.Recent(ctx, id)
	if o != nil {
		return o, nil
	}
	o, err := c.findStored(ctx, id)
	if o == nil && err == nil {
		err = errForgotten
		if hasSilent(pods) {
			err = errNotNow
		}
	}
	return o, err
}

func hasSilent(pods []tracking.Pod) bool {
	return slices.ContainsFunc(pods, func(p tracking.Pod) bool { return !p.OK })
}

const (
	// oldestBounce is the age up to which findStored looks for a message: 180 days. An id names one time in 182.
	oldestBounce = 180 * 24 * time.Hour
	// sessionReach is how long after the beginning of its session findStored looks for a message: 2 hours.
	sessionReach = 2 * time.Hour
	// MostMisses is how often in a minute strangers can have the stores read in vain: 20 times. Stores may cost money.
	MostMisses = 20
)

// A strangerSearch bounds what strangers make the stores do. They search one at a time, which leaves room for staff.
type strangerSearch struct {
	mu     sync.Mutex // is held during a search
	minute time.Time
	misses int
}

// findStored looks for a message in the stores, but only at the time that its id names. Both results may be nil.
func (c *Pages) findStored(ctx context.Context, id string) (*tracking.Outcome, error) {
	session, ok := sessionid.Parse(id)
	if !ok || !strings.Contains(id, ".") || !c.backend.Durable() {
		return nil, nil
	}
	s, now := c.strangers, c.setup.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	if minute := now.Truncate(time.Minute); !minute.Equal(s.minute) {
		s.minute, s.misses = minute, 0
	}
	if s.misses == MostMisses {
		return nil, errNotNow
	}
	for began := range sessionid.Times(session, now.Add(-oldestBounce), now) {
		found, err := c.Mail.Search(ctx, tracking.Query{Owners: []string{policy.Everybody}, IDs: []string{id}, Since: began, Until: began.Add(sessionReach), Limit: 1})
		if len(found.Mail) > 0 && found.Mail[0].ID == id {
			return &found.Mail[0], nil
		}
		s.misses++
		if err != nil || found.Unfinished || hasSilent(found.Pods) {
			return nil, errNotNow
		}
	}
	return nil, nil
}

// errNotNow is for strangers, who know nothing of pods and stores.
var errNotNow = &web.Failure{Status: http.StatusServiceUnavailable, Text: "This message cannot be looked up right now. Try again in a minute."}
