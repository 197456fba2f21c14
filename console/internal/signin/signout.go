package signin

import "sluice/console/internal/web"

// A signOutPage asks whose sessions and links to end, and says whose were.
type signOutPage struct {
	For   string       `json:"for"`
	Saved *web.Note    `json:"-"`
	Wrong *web.Failure `json:"-"`
}

func (c *Pages) askSignOut(*web.Call) (any, error) { return new(signOutPage), nil }

// signOutEverywhere ends the sessions and links of a person.
func (c *Pages) signOutEverywhere(q *web.Call) (any, error) {
	page := &signOutPage{For: q.Form("for")}
	if err := q.Input(page); err != nil {
		return nil, err
	}
	mailbox, err := c.rights.Mailbox(page.For)
	if err != nil {
		err = web.BadInput("for", "This is not a mail address.")
	} else if err = c.rights.PermitSignOut(q.Who, mailbox); err == nil {
		err = c.gate.SignOut(q, mailbox)
	}
	if err != nil {
		page.Wrong = c.log.FailureOf(err)
		return page, page.Wrong
	}
	if mailbox == q.Who.Mailbox && !q.JSON {
		return c.signOut(q)
	}
	return &signOutPage{For: mailbox, Saved: c.gate.Saved(q, web.Note{Head: "Sessions and links of " + web.Plain(mailbox) + " ended"})}, nil
}
