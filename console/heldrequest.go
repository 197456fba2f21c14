package console

import (
	"bufio"
	"io"
	"net/http"

	"sluice/quarantine"
	"sluice/settings"
)

var (
	errNotHeld      = &failure{Status: http.StatusNotFound, Text: "This message is no longer held.", About: "link"}
	errMaybeHeld    = &failure{Status: http.StatusServiceUnavailable, Text: "This message cannot be looked up right now, and nothing was changed. Try again later."}
	errManyMessages = badInput("ids", "Name at most 1,000 messages.")
)

// namedMessage returns the message that a request's path and its parameter rcpt name. kind says what for.
func (c *heldmailPages) namedMessage(q *call, kind string) (s *shelf, held quarantine.Held, err error) {
	if s, err = c.shelfOf(q); err != nil {
		return nil, held, err
	}
	rcpt, err := c.forWhom(q, q.URL.Query().Get("rcpt"))
	if err == nil {
		held, err = c.heldFor(q.who).getFrom(q.Context(), s, rcpt, q.PathValue("id"))
	}
	if err == errNotFound {
		c.log.logRefusedAccess(q, rcpt, kind)
	}
	return s, held, err
}

// forWhom returns the mailbox that a request about held mail names, or the visitor's own if it
// names none.
func (c *heldmailPages) forWhom(q *call, rcpt string) (string, error) {
	if rcpt == "" && q.who.mailbox != "" {
		return q.who.mailbox, nil
	}
	mailbox, err := c.rights.mailbox(rcpt)
	if err != nil {
		return "", badInput("rcpt", "Name the mailbox that the message is for.")
	}
	return mailbox, nil
}

// downloadMessage returns a stored message as a file.
func (c *heldmailPages) downloadMessage(q *call) (any, error) {
	_, held, err := c.namedMessage(q, settings.Download)
	if err != nil {
		return nil, err
	}
	message, err := c.heldFor(q.who).download(q, held)
	if err != nil {
		return nil, err
	}
	checked := bufio.NewReader(message)
	if _, err := checked.Peek(1); err != nil && err != io.EOF { // while there can still be an error page
		return nil, vaultError(err)
	}
	return download{message: checked, size: held.Size, time: held.Time}, nil
}
