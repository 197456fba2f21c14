package console

import "strings"

// A note is shown at the top of a page and says what has just happened.
type note struct {
	Class      string // "bad", "soon", "waiting" or "refused"; "": success
	Head, Text string
	Undo       *undoing // the change of lists that undoes it; nil: it cannot be undone
}

// An undoing reverses a change of lists.
type undoing struct {
	Owner       string
	Add, Remove listing
}

// Path returns the path of the lists to restore.
func (u *undoing) Path() string { return ownerPath("/lists", u.Owner) }

// saved returns the note for a change. It adds a warning if there is no store to keep the change.
func (c *changeGate) saved(q *call, n note) *note {
	switch {
	case c.conf.Site.Durable():
	case q.who.all:
		n.Text = strings.TrimSpace(n.Text + " This lasts until all pods have stopped. To keep it longer, name a folder or a bucket under stores.")
	default:
		n.Text = strings.TrimSpace(n.Text + " This lasts until the mail filter is restarted.")
	}
	return &n
}
