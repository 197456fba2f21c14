package console

import (
	"bufio"
	"io"
	"net/http"

	"sluice/console/internal/web"
	"sluice/quarantine"
	"sluice/settings"
)

var (
	errNotHeld      = &web.Failure{Status: http.StatusNotFound, Text: "This message is no longer held.", About: "link"}
	errMaybeHeld    = &web.Failure{Status: http.StatusServiceUnavailable, Text: "This message cannot be looked up right now, and nothing was changed. Try again later."}
	errManyMessages = web.BadInput("ids", "Name at most 1,000 messages.")
)

// namedMessage returns the message that a request's path and its parameter rcpt name. kind says what for.
func (c *heldmailPages) namedMessage(q *web.Call, kind string) (s *shelf, held quarantine.Held, err error) {
	if s, err = c.shelfOf(q); err != nil {
		return nil, held, err
	}
	rcpt, err := c.forWhom(q, q.URL.Query().Get("rcpt"))
	if err == nil {
		held, err = c.heldFor(q.Who).getFrom(q.Context(), s, rcpt, q.PathValue("id"))
	}
	if err == web.ErrNotFound {
		c.log.RefusedAccess(q, rcpt, kind)
	}
	return s, held, err
}

// forWhom returns the mailbox that a request about held mail names, or the visitor's own if it
// names none.
func (c *heldmailPages) forWhom(q *web.Call, rcpt string) (string, error) {
	if rcpt == "" && q.Who.Mailbox != "" {
		return q.Who.Mailbox, nil
	}
	mailbox, err := c.rights.Mailbox(rcpt)
	if err != nil {
		return "", web.BadInput("rcpt", "Name the mailbox that the message is for.")
	}
	return mailbox, nil
}

// downloadMessage returns a stored message as a file.
func (c *heldmailPages) downloadMessage(q *web.Call) (any, error) {
	_, held, err := c.namedMessage(q, settings.Download)
	if err != nil {
		return nil, err
	}
	message, err := c.heldFor(q.Who).download(q, held)
	if err != nil {
		return nil, err
	}
	checked := bufio.NewReader(message)
	if _, err := checked.Peek(1); err != nil && err != io.EOF { // while there can still be an error page
		return nil, vaultError(err)
	}
	return web.Download{Message: checked, Size: held.Size, Time: held.Time}, nil
}
