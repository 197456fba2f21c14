package console

import (
	"slices"

	"sluice/quarantine"
	"sluice/settings"
)

// A link in a digest works without a sign-in, because whoever has it can read the mailbox anyway.
// It shows and releases only the messages of that digest.

// A releasePage is the page of /q/….
type releasePage struct {
	quarantine.Link
	decided
	// Press makes app.js press the button. It is set if a person has opened the link, on a device
	// that has released a message for this mailbox before.
	Press  bool
	Undone bool // the sender of Held was removed from the mailbox's lists again
	// HeldAgain means that Held is no longer deleted either.
	HeldAgain bool
}

// askRelease shows a held message and a button. It changes nothing, as programs that scan mail
// open every link.
func (c *Console) askRelease(q *call) (any, error) {
	link, err := c.openLink(q)
	if err != nil {
		return nil, err
	}
	page := &releasePage{Link: link}
	page.Press = q.Method == "GET" && q.Header.Get("Sec-Purpose") == "" && !q.URL.Query().Has("language") && link.Held.State == quarantine.Waiting &&
		!c.asks(holderOf(link), link.Held) && slices.Contains(c.knownDevice(q.Request), link.Mailbox)
	return page, nil
}

// holderOf returns the person for whom a link was made: the mailbox's user. He has no other rights
// here, because a link can be passed on.
func holderOf(l quarantine.Link) *person {
	return &person{name: l.Mailbox, mailbox: l.Mailbox, byLink: true}
}

func (c *Console) openLink(q *call) (quarantine.Link, error) {
	return c.heldFor(nil).open(q.Context(), q.PathValue("link"))
}

func (c *Console) doRelease(q *call) (any, error) {
	link, err := c.openLink(q)
	if err != nil {
		return nil, c.notSaved(err)
	}
	q.who = holderOf(link)
	if of := q.form("undo"); of != "" {
		return c.unlist(q, link, of)
	}
	held, act := link.Held, "release"
	o := quarantine.Options{Allow: q.form("allow") != ""}
	if q.form("block") != "" {
		act, o = "delete", quarantine.Options{Block: true}
	}
	if other := q.form("id"); other != "" { // another message of the same digest
		held, _ = link.Find(other)
	}
	if held.ID == "" && link.Unknown {
		return nil, c.notSaved(errMaybeHeld)
	}
	if held.ID == "" {
		return nil, errNotHeld
	}
	_, answer, err := c.treat(q, link.Mailbox, held.ID, act, o)
	if err != nil {
		return nil, err
	}
	if !o.Block { // or a look at the link after Undo would release the message
		c.rememberDevice(q.w, q.Request, link.Mailbox)
	}
	// Again, as other messages may have been released since. The decision is saved even if this fails.
	if again, err := c.openLink(q); err == nil {
		link = again
	} else {
		link.Others = nil
	}
	link.Held, link.Others = held, slices.DeleteFunc(link.Others, func(h quarantine.Held) bool { return h.ID == held.ID })
	return &releasePage{Link: link, decided: decided{&answer, act, held.IsStored(), held.Stopped}}, nil
}

// unlist removes a message's sender from the mailbox's lists. A message that was deleted by blocking
// its sender is held again.
func (c *Console) unlist(q *call, link quarantine.Link, id string) (any, error) {
	held, ok := link.FindDecided(id)
	if !ok && link.Unknown {
		return nil, c.notSaved(errMaybeHeld)
	}
	if !ok {
		return nil, errNotHeld
	}
	allow, block := c.heldFor(q.who).entries(held)
	changes := listChanges(link.Mailbox, listing{}, listing{linesOf(allow), linesOf(block)})
	blocked := slices.ContainsFunc(c.Book.Of(link.Mailbox, settings.Block), func(r settings.Record) bool { return r.Name == block })
	if blocked {
		changes = append(changes, settings.Change{Owner: link.Mailbox, Kind: settings.Delete, Name: held.ID})
	}
	if err := c.save(q, changes); err != nil {
		return nil, err
	}
	link.Held = held
	return &releasePage{Link: link, Undone: true, HeldAgain: blocked}, nil
}
