package console

import (
	"errors"
	"net/http"
	"net/url"
	"strings"
	"time"

	"sluice/console/internal/web"
	"sluice/internal/vault"
	"sluice/quarantine"
	"sluice/tracking"
)

// A shelf is one of the three lists of messages. They share their handlers and templates.
type shelf struct {
	Path string
	Name string // in the navigation
	All  string // the link from a message back to the list
	kind vault.Shelf
}

var (
	heldShelf    = &shelf{"/quarantine", "Held", "All held mail", vault.Held}
	copyShelf    = &shelf{"/copies", "Copies", "All copies", vault.Copy}
	waitingShelf = &shelf{"/waiting", "Queue", "All waiting mail", vault.Waiting}
)

func (s *shelf) IsHeld() bool   { return s == heldShelf }
func (s *shelf) IsCopies() bool { return s == copyShelf }

// shelfOf returns the shelf that a request's path names.
func (c *heldmailPages) shelfOf(q *web.Call) (*shelf, error) {
	first, _, _ := strings.Cut(strings.TrimPrefix(q.URL.Path, web.APIPath)[1:], "/")
	for _, s := range []*shelf{copyShelf, waitingShelf} {
		if s.Path == "/"+first {
			return s, c.needVault()
		}
	}
	return heldShelf, nil
}

// needVault returns an error if there is no vault.
func (c *heldmailPages) needVault() error {
	if !c.setup.HasVault() {
		return errNoVault
	}
	return nil
}

// messagePath returns the path of a message's page, or of something below it.
func (s *shelf) messagePath(h quarantine.Held, below string) string {
	return s.Path + "/" + url.PathEscape(h.ID) + below + "?rcpt=" + url.QueryEscape(h.Rcpt)
}

// isOn reports whether mail comes onto a shelf for an owner.
func (c *heldmailPages) isOn(s *shelf, owner string) bool {
	if c.needVault() != nil {
		return false
	}
	return s == copyShelf && c.site.KeepsCopies(owner) || s == waitingShelf && c.site.Spools(owner)
}

// isOnFor reports whether mail that p may see comes onto a shelf.
func (c *heldmailPages) isOnFor(s *shelf, p *web.Person) bool {
	for _, owner := range c.rights.OwnersOf(p) {
		if c.isOn(s, owner) {
			return true
		}
	}
	return false
}

// wallClock is how a browser sends a time that somebody has chosen.
const wallClock = "2006-01-02T15:04"

// periodOf parses since and until, either of which may be empty. Times without a zone are the visitor's.
func (c *heldmailPages) periodOf(p *web.Person, since, until string) (from, to time.Time, err error) {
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
func (s *shelf) Link(h quarantine.Held) string { return s.messagePath(h, "") }
