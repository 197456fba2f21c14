package console

import (
	"net/http"

	"sluice/console/internal/web"
	"sluice/quarantine"
	"sluice/settings"
	"sluice/tracking"
)

// treat carries out the visitor's decision about a held message, which it returns. A person who may
// not release the message asks staff to do so instead.
func (c *heldmailPages) treat(q *web.Call, rcpt, id, act string, o quarantine.Options) (quarantine.Held, quarantine.Answer, error) {
	if act != settings.Ask && act != settings.Release && act != settings.Delete {
		return quarantine.Held{}, quarantine.Answer{}, web.ErrNotFound
	}
	mail := c.heldFor(q.Who)
	held, err := mail.get(q.Context(), rcpt, id)
	if err != nil {
		return held, quarantine.Answer{}, c.notSaved(err)
	}
	if act == settings.Release && !held.IsStray() && !c.rights.May(q.Who, held.Rcpt, web.ReleaseRight) {
		act = settings.Ask
	}
	answer, err := mail.decide(q, held, act, o)
	return held, answer, err
}

// notSaved returns what to tell somebody whose decision was not saved, because the message could not
// be looked up.
func (c *heldmailPages) notSaved(err error) error {
	f := c.log.FailureOf(err)
	if f.Status != http.StatusServiceUnavailable {
		return f
	}
	return &web.Failure{Status: f.Status, Text: "Not saved. " + f.Text}
}

// A decided is a decision about a held message, and its result.
type decided struct {
	Answer  *quarantine.Answer `json:"-"` // nil: nothing yet
	Act     string             `json:"-"`
	stored  bool               // the message is in the vault
	stopped bool               // its sender seems to have given up
}

// IsRefused reports whether a message from the vault was to be delivered, and is still held.
func (d decided) IsRefused() bool {
	return d.Answer != nil && d.Answer.Failed
}

// Done returns the decision as a headline.
func (d decided) Done() string {
	switch a := d.Answer; {
	case d.Act == "delete" && a.Entry != "", d.Act == settings.Block:
		return "Its sender is blocked"
	case d.Act == settings.Allow:
		return "Its sender is allowed"
	case d.Act == "delete":
		return "The message is deleted"
	case a.Failed:
		return "The message was not delivered"
	case a.State == quarantine.Asked:
		return "You have asked for this message"
	case a.State == quarantine.Released && d.stored:
		return "The message is delivered"
	case a.State == quarantine.Released && d.stopped:
		return "Released, but it may never arrive"
	case a.State == quarantine.Released:
		return "The message is on its way"
	}
	return "Somebody has to forward it"
}

// Flow returns the ending that the picture on the page shows for the message.
func (d decided) Flow() tracking.Ending {
	switch a := d.Answer; {
	case a == nil || a.Failed || a.State == quarantine.Asked, d.Act == settings.Allow && a.State == quarantine.Waiting:
		return tracking.Held
	case d.Act == "delete":
		return tracking.Refused
	case a.State == quarantine.Released && !d.stopped:
		return tracking.Delivered
	}
	return tracking.Waiting
}
