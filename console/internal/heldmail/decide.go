package heldmail

import (
	"errors"
	"net/http"
	"slices"

	"sluice/config/settings"
	"sluice/console/internal/web"
	"sluice/policy/catalog"
	"sluice/quarantine"
	"sluice/tracking/explain"
)

// Treat carries out the visitor's decision about a held message, which it returns. A person who may
// not release the message asks staff to do so instead. The error may be ErrUnwarned.
func (c *Pages) Treat(q *web.Call, rcpt, id, act string, o quarantine.Options) (quarantine.Held, quarantine.Answer, error) {
	if act != settings.Ask && act != settings.Release && act != settings.Delete {
		return quarantine.Held{}, quarantine.Answer{}, web.ErrNotFound
	}
	mail := c.MailFor(q.Who)
	held, err := mail.Get(q.Context(), rcpt, id)
	if err != nil {
		return held, quarantine.Answer{}, c.NotSaved(err)
	}
	if act == settings.Release && !held.IsStray() && !c.rights.May(q.Who, held.Rcpt, web.ReleaseRight) {
		act = settings.Ask
	}
	if !q.JSON {
		o.DespiteVirus = q.Form("despite_virus") != ""
	}
	if act == settings.Release && c.lacksWarning(q, held, o) {
		told := &web.Failure{Status: http.StatusConflict, Text: held.Reason + " Open the message if you still want it."}
		return held, quarantine.Answer{}, errors.Join(ErrUnwarned, told)
	}
	isForgiven := held.HasLateVirus && o.DespiteVirus
	answer, err := mail.decide(q, held, act, o)
	if answer.Failed { // a virus scanner may hold it now
		if now, err := mail.Get(q.Context(), rcpt, held.ID); err == nil {
			held = now
		}
	}
	isStoppedByVirus := answer.Failed && held.HasLateVirus && !isForgiven
	if isStoppedByVirus && q.JSON && !c.Asks(q.Who, held) { // a page has a button for it
		answer.Reply += " That was found after it arrived. If you still want it, release it again with despite_virus, or with the command's --despite-virus."
	}
	return held, answer, err
}

var errNoSuchCopy = &web.Failure{
	Status: http.StatusNotFound,
	Text:   "Nothing was deleted, as this mailbox has no copy with that id. The id is in the URL of the copy’s page in the console.",
}

// DeleteCopy deletes a mailbox's copy of a message, which it returns. Only admins and operators may: copies are there to
// undo what a user, or the thief of a password, has deleted.
func (c *Pages) DeleteCopy(q *web.Call, rcpt, id string) (held quarantine.Held, answer quarantine.Answer, err error) {
	if err := c.needVault(); err != nil {
		return held, answer, err
	}
	mail := c.MailFor(q.Who)
	switch held, err = mail.getFrom(q.Context(), CopyShelf, rcpt, id); {
	case errors.Is(err, errNotStored), errors.Is(err, web.ErrNotFound):
		err = errNoSuchCopy
	case err != nil:
	case !mail.Administers(held.Rcpt):
		err = web.ErrForbidden
	case held.IsStray(): // no mailbox can have the record of the deletion
		err = mail.recordUse(q, held, settings.Erase)
	}
	if err != nil {
		return held, answer, c.NotSaved(err)
	}
	held.State = quarantine.Released // like such a message, it has been delivered
	answer, err = mail.decide(q, held, settings.Delete, quarantine.Options{})
	return held, answer, err
}

// ErrUnwarned means that a message was not released, as its page had no warning.
var ErrUnwarned = errors.New("the page has not warned of the message")

// IsFlagged reports whether a virus scanner holds a message.
func IsFlagged(h quarantine.Held) bool {
	return h.ByRule && catalog.Find(h.Rule).IsIn(catalog.Antivirus)
}

// NameWarning returns the field warned for a page that shows a message's reason, or "" if that warns of nothing.
// A warning of phishing does not stand for one of a virus, nor the other way round.
func NameWarning(h quarantine.Held) (name string) {
	if h.Phishing {
		name = h.ID
	}
	if IsFlagged(h) {
		name += h.Rule + h.ID
	}
	return name
}

// lacksWarning reports whether a form would release a virus, or a copy of what staff have reported, without having warned of
// it: its page is older than that news, or is a list that could not look the message up. Programs get the warning as a
// field, and only a late virus holds them up.
func (c *Pages) lacksWarning(q *web.Call, h quarantine.Held, o quarantine.Options) bool {
	if q.JSON || h.State == quarantine.Released || c.Asks(q.Who, h) {
		return false
	}
	if h.HasLateVirus && !o.DespiteVirus { // only the message's own button says that
		return true
	}
	isWarned := slices.Contains(q.PostForm["warned"], NameWarning(h)) || q.URL.Query().Get("warned") == NameWarning(h)
	return !isWarned && (IsFlagged(h) || explain.WarnsOfReport(h.Reason))
}

// NotSaved returns what to tell somebody whose decision was not saved, because the message could not
// be looked up.
func (c *Pages) NotSaved(err error) error {
	f := c.log.FailureOf(err)
	if f.Status != http.StatusServiceUnavailable {
		return f
	}
	return &web.Failure{Status: f.Status, Text: "Not saved. " + f.Text}
}

// A Decided is a decision about a held message, and its result.
type Decided struct {
	Answer     *quarantine.Answer `json:"-"` // nil: nothing yet
	Act        string             `json:"-"`
	WasStored  bool               `json:"-"` // the message is in the vault
	HasStopped bool               `json:"-"` // its sender seems to have given up
}

// IsRefused reports whether a message from the vault was to be delivered, and is still held.
func (d Decided) IsRefused() bool {
	return d.Answer != nil && d.Answer.Failed
}

// Done returns the decision as a headline.
func (d Decided) Done() string {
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
	case a.State == quarantine.Released && d.WasStored:
		return "The message is delivered"
	case a.State == quarantine.Released && d.HasStopped:
		return "Released, but it may never arrive"
	case a.State == quarantine.Released:
		return "The message is on its way"
	}
	return "Somebody has to forward it"
}
