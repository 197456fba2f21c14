package console

import (
	"cmp"
	"net/http"
	"slices"
	"strings"
	"time"

	"sluice/internal/ui/backend"
	"sluice/policy"
	"sluice/quarantine"
	"sluice/settings"
	"sluice/stream/wire"
)

// maxAccessed is how much of a search's words a record has: 100 characters.
const maxAccessed = 100

// recordAccess tells a mailbox's user that the visitor has been at his mail. The caller goes on only
// if that is saved. The same visitor at the same thing leaves one record a day.
func (c *Console) recordAccess(q *call, mailbox, kind, name string) error {
	name = cmp.Or(wire.OneLine(name, maxAccessed), "?") // the words may all be invisible
	recorded := func(r settings.Record) bool { return r.Who == q.who.name && (r.Name == name || r.Value == name) }
	if slices.ContainsFunc(c.Book.Of(mailbox, kind), recorded) {
		c.logAccess(q, mailbox, kind, name)
		return nil
	}
	if err := c.save(q, []settings.Change{{Owner: mailbox, Kind: kind, Name: name, Value: "yes"}}); err != nil {
		if c.failureOf(err).Status == http.StatusServiceUnavailable {
			return errNotRecorded
		}
		return err
	}
	c.logAccess(q, mailbox, kind, name)
	return nil
}

// isOwn reports whether the mail that is filed under an address is that of p. Under an alias of his it is another's.
func (c *Console) isOwn(p *person, address string) bool {
	return c.owns(p, address) && c.Site.Mailbox(address) == address
}

var errNotRecorded = &failure{
	Status: http.StatusServiceUnavailable,
	Text:   "Access to somebody else’s mail has to be recorded, and no store has confirmed that. Try again in a minute.",
}

// A signInLink signs its holder in as the user of a mailbox.
type signInLink struct {
	Link    string    `json:"link"`
	Expires time.Time `json:"expires"`
}

// makeSignInLink returns a link for somebody whom mail cannot reach, or for a provider's portal.
func (c *Console) makeSignInLink(q *call) (any, error) {
	var in struct {
		For string `json:"for"`
	}
	if err := q.input(&in); err != nil {
		return nil, err
	}
	address, err := c.mailbox(in.For)
	if err != nil {
		return nil, badInput("for", "This is not a mail address.")
	}
	record := settings.Change{Owner: address, Kind: settings.SignIn, Name: address, Value: "yes"}
	if _, ours := c.tenantOf(address); !ours {
		if c.personAt(address).highest() <= user {
			return nil, badInput("for", "No route takes mail for this address, and it has no role here.")
		}
		record.Owner = policy.Everybody
	}
	if err := c.save(q, []settings.Change{record}); err != nil {
		return nil, err
	}
	link := c.URL + "/login/" + c.seal(signInPurpose, pass{Mailbox: address, Way: byPortal}, signInLife)
	return signInLink{link, c.Now().Add(signInLife).Truncate(time.Second)}, nil
}

// accessed returns what a record of access is about. If the mailbox has too many, that is not its name.
func (c change) accessed() string {
	if c.After != "yes" {
		return c.After
	}
	return c.Name
}

// MessagePath returns the path of the stored message that a record of access is about, that of a rejection, or "".
func (c change) MessagePath() string {
	if c.Kind == backend.RejectionKind {
		return c.rejectionPath()
	}
	if c.Kind != settings.Read && c.Kind != settings.Download && c.Kind != settings.Restore || !isMailbox(c.Owner) {
		return ""
	}
	for _, s := range []*shelf{heldShelf, copyShelf, waitingShelf} {
		if strings.HasPrefix(c.accessed(), string(s.kind)+"_") { // as the vault's ids begin
			return s.Link(quarantine.Held{ID: c.accessed(), Rcpt: c.Owner})
		}
	}
	return ""
}
