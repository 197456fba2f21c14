package console

import (
	"cmp"
	"net/http"
	"slices"

	"sluice/settings"
	"sluice/stream/wire"
)

// maxAccessed is how much of a search's words a record has: 100 characters.
const maxAccessed = 100

// recordAccess tells a mailbox's user that the visitor has been at his mail. The caller goes on only
// if that is saved. The same visitor at the same thing leaves one record a day.
func (c *changeGate) recordAccess(q *call, mailbox, kind, name string) error {
	name = cmp.Or(wire.OneLine(name, maxAccessed), "?") // the words may all be invisible
	recorded := func(r settings.Record) bool { return r.Who == q.who.name && (r.Name == name || r.Value == name) }
	if slices.ContainsFunc(c.conf.Book.Of(mailbox, kind), recorded) {
		c.log.logAccess(q, mailbox, kind, name)
		return nil
	}
	if err := c.save(q, []settings.Change{{Owner: mailbox, Kind: kind, Name: name, Value: "yes"}}); err != nil {
		if c.log.failureOf(err).Status == http.StatusServiceUnavailable {
			return errNotRecorded
		}
		return err
	}
	c.log.logAccess(q, mailbox, kind, name)
	return nil
}

var errNotRecorded = &failure{
	Status: http.StatusServiceUnavailable,
	Text:   "Access to somebody else’s mail has to be recorded, and no store has confirmed that. Try again in a minute.",
}
