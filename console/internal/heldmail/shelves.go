package heldmail

import (
	"bufio"
	"errors"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"sluice/config/settings"
	"sluice/console/internal/web"
	"sluice/quarantine"
	"sluice/quarantine/vault"
	"sluice/tracking"
)

// A Shelf is one of the three lists of messages. They share their handlers and templates.
type Shelf struct {
	Path string
	Name string // in the navigation
	All  string // the link from a message back to the list
	Kind vault.Shelf
}

var (
	HeldShelf    = &Shelf{"/quarantine", "Held", "All held mail", vault.Held}
	CopyShelf    = &Shelf{"/copies", "Copies", "All copies", vault.Copy}
	WaitingShelf = &Shelf{"/waiting", "Queue", "All waiting mail", vault.Waiting}
)

func (s *Shelf) IsHeld() bool   { return s == HeldShelf }
func (s *Shelf) IsCopies() bool { return s == CopyShelf }

// ShelfOf returns the shelf that a request's path names.
func (c *Pages) ShelfOf(q *web.Call) (*Shelf, error) {
	first, _, _ := strings.Cut(strings.TrimPrefix(q.URL.Path, web.APIPath)[1:], "/")
	for _, s := range []*Shelf{CopyShelf, WaitingShelf} {
		if s.Path == "/"+first {
			return s, c.needVault()
		}
	}
	return HeldShelf, nil
}

// needVault returns an error if there is no vault.
func (c *Pages) needVault() error {
	if !c.setup.HasVault() {
		return errNoVault
	}
	return nil
}

// MessagePath returns the path of a message's page, or of something below it.
func (s *Shelf) MessagePath(h quarantine.Held, below string) string {
	return s.Path + "/" + url.PathEscape(h.ID) + below + "?rcpt=" + url.QueryEscape(h.Rcpt)
}

// IsOn reports whether mail comes onto a shelf for an owner.
func (c *Pages) IsOn(s *Shelf, owner string) bool {
	if c.needVault() != nil {
		return false
	}
	return s == CopyShelf && c.backend.KeepsCopies(owner) || s == WaitingShelf && c.backend.Spools(owner)
}

// IsOnFor reports whether mail that p may see comes onto a shelf.
func (c *Pages) IsOnFor(s *Shelf, p *web.Person) bool {
	for _, owner := range c.rights.OwnersOf(p) {
		if c.IsOn(s, owner) {
			return true
		}
	}
	return false
}

// wallClock is how a browser sends a time that somebody has chosen.
const wallClock = "2006-01-02T15:04"

// PeriodOf parses since and until, either of which may be empty. Times without a zone are the visitor's.
func (c *Pages) PeriodOf(p *web.Person, since, until string) (from, to time.Time, err error) {
	now, fields := c.rights.NowFor(p), url.Values{}
	for name, text := range map[string]string{"since": since, "until": until} {
		if t, err := time.ParseInLocation(wallClock, text, now.Location()); err == nil {
			text = t.Format(time.RFC3339)
		}
		fields.Set(name, text)
	}
	read, err := tracking.ReadQuery(fields, now)
	if wrong, ok := errors.AsType[*tracking.FieldError](err); ok {
		return from, to, web.BadInput(wrong.Field, tracking.Sentence(wrong.Problem))
	}
	if !read.Until.IsZero() && !read.Until.After(read.Since) {
		return from, to, web.BadInput("until", "The end must be later than the beginning.")
	}
	return read.Since, read.Until, err
}

// deliveryTime is how long a request that delivers mail may take: 15 minutes, as long as the vault's claims.
const deliveryTime = 15 * time.Minute

var (
	errNoVault    = &web.Failure{Status: http.StatusNotFound, Text: "No mail is stored here, as there is no vault."}
	errNotStored  = &web.Failure{Status: http.StatusNotFound, Text: "This message is not here any more."}
	errSound      = &web.Failure{Status: http.StatusConflict, Text: "Nothing was dropped, as this message can be opened."}
	errMaybeSound = &web.Failure{Status: http.StatusServiceUnavailable, Text: "Nothing was dropped, as a store does not answer. It may have the message undamaged."}
	errNoReading  = &web.Failure{Status: http.StatusForbidden, Text: "To download a message, you must be allowed both to read it and to release it."}
)

// vaultFailures say what the vault's errors mean for people.
var vaultFailures = []struct {
	err error
	*web.Failure
}{
	{vault.ErrTooFew, &web.Failure{Status: http.StatusServiceUnavailable, Text: "Stored mail cannot be reached at present, as too few stores answer. Try again in a minute."}},
	{vault.ErrKeyMissing, &web.Failure{Status: http.StatusServiceUnavailable, Text: "This message cannot be opened until the operator adds its key to vault.key again."}},
	{vault.ErrDamaged, &web.Failure{Status: http.StatusServiceUnavailable, Text: "This message is damaged in all stores that answer. Tell the operator."}},
	{vault.ErrOtherKey, &web.Failure{Status: http.StatusConflict, Text: "Only your organisation’s own key opens this copy. Whoever has it can export the copy with “sluice vault export”."}},
	{vault.ErrMailWaits, &web.Failure{Status: http.StatusConflict, Text: "Nothing was erased, as mail is waiting for this mailbox. Try again when it has been delivered. If it is damaged, an operator has to drop it first."}},
}

// vaultError returns what to tell people about an error of the vault. Other errors stay as they are.
func vaultError(err error) error {
	for _, f := range vaultFailures {
		if errors.Is(err, f.err) {
			return f.Failure
		}
	}
	return err
}

// Link returns the path of a message's page.
func (s *Shelf) Link(h quarantine.Held) string { return s.MessagePath(h, "") }

var (
	ErrNotHeld      = &web.Failure{Status: http.StatusNotFound, Text: "This message is no longer held.", About: "link"}
	ErrMaybeHeld    = &web.Failure{Status: http.StatusServiceUnavailable, Text: "This message cannot be looked up right now, and nothing was changed. Try again later."}
	ErrManyMessages = web.BadInput("ids", "Name at most 1,000 messages.")
)

// NamedMessage returns the message that a request's path and its parameter rcpt name. kind says what for.
func (c *Pages) NamedMessage(q *web.Call, kind string) (s *Shelf, held quarantine.Held, err error) {
	if s, err = c.ShelfOf(q); err != nil {
		return nil, held, err
	}
	rcpt, err := c.ForWhom(q, q.URL.Query().Get("rcpt"))
	if err == nil {
		held, err = c.MailFor(q.Who).getFrom(q.Context(), s, rcpt, q.PathValue("id"))
	}
	if err == web.ErrNotFound {
		c.log.RefusedAccess(q, rcpt, kind)
	}
	return s, held, err
}

// ForWhom returns the mailbox that a request about held mail names, or the visitor's own if it
// names none.
func (c *Pages) ForWhom(q *web.Call, rcpt string) (string, error) {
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
func (c *Pages) downloadMessage(q *web.Call) (any, error) {
	_, held, err := c.NamedMessage(q, settings.Download)
	if err != nil {
		return nil, err
	}
	message, err := c.MailFor(q.Who).download(q, held)
	if err != nil {
		return nil, err
	}
	checked := bufio.NewReader(message)
	if _, err := checked.Peek(1); err != nil && err != io.EOF { // while there can still be an error page
		return nil, vaultError(err)
	}
	return web.Download{Message: checked, Size: held.Size, Time: held.Time}, nil
}
