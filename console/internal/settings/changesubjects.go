package settings

import (
	"context"
	"strings"
	"sync"

	"sluice/config/settings"
	"sluice/console/backend"
	"sluice/console/internal/heldmail"
	"sluice/console/internal/web"
	"sluice/internal/pace"
)

// mostLookups is how many look-ups of subjects one request runs at a time: 8.
const mostLookups = 8

// A reference names the message that a change is about: by its id in the history, or for a mailbox by its id on a shelf
// of the vault, or by the key under which its sender holds it.
type reference struct {
	id, mailbox string
	shelf       *heldmail.Shelf
}

// findMessage returns the zero reference if the change is about no message.
func (c change) findMessage() reference {
	switch c.Kind {
	case backend.RejectionKind:
		if strings.Contains(c.Name, ".") {
			return reference{id: c.Name}
		}
	case backend.AppealKind:
		if c.After == "" {
			return reference{id: c.Before}
		}
		return reference{id: c.After}
	case settings.Release, settings.Ask, settings.Delete:
		return reference{c.Name, c.Owner, findShelf(c.Name)}
	case settings.Read, settings.Download, settings.Restore:
		if s := findShelf(c.accessed()); s != nil && web.IsMailbox(c.Owner) {
			return reference{c.accessed(), c.Owner, s}
		}
	}
	return reference{}
}

// findShelf returns the shelf with whose name an id of the vault begins, or nil.
func findShelf(id string) *heldmail.Shelf {
	for _, s := range []*heldmail.Shelf{heldmail.HeldShelf, heldmail.CopyShelf, heldmail.WaitingShelf} {
		if strings.HasPrefix(id, string(s.Kind)+"_") {
			return s
		}
	}
	return nil
}

// addSubjects gives changes the subjects that p would see in the lists of mail. It reports whether none may be missing.
func (c *Pages) addSubjects(ctx context.Context, p *web.Person, changes []change) (whole bool) {
	ctx, cancel := context.WithTimeout(ctx, pace.Limit(web.SubjectTime))
	defer cancel()
	ids := map[reference][]string{} // what one look-up finds, by what they have in common
	for _, change := range changes {
		if r := change.findMessage(); r.shelf != nil {
			ids[r] = nil
		} else if r.id != "" {
			ids[reference{mailbox: r.mailbox}] = append(ids[reference{mailbox: r.mailbox}], r.id)
		}
	}
	var running sync.WaitGroup
	var mu sync.Mutex
	subjects, places := map[reference]string{}, make(chan struct{}, mostLookups)
	whole = true
	for r := range ids {
		places <- struct{}{}
		running.Go(func() {
			defer func() { <-places }()
			found, ok := c.lookUp(ctx, p, r, ids[r])
			mu.Lock()
			defer mu.Unlock()
			for id, subject := range found {
				subjects[reference{id, r.mailbox, r.shelf}] = subject
			}
			whole = whole && ok
		})
	}
	running.Wait()
	for i := range changes {
		changes[i].Subject = subjects[changes[i].findMessage()]
	}
	return whole
}

// lookUp returns the subject of a message of the vault, or those of some others, by id.
func (c *Pages) lookUp(ctx context.Context, p *web.Person, r reference, ids []string) (subjects map[string]string, whole bool) {
	switch {
	case ctx.Err() != nil:
		return nil, false
	case r.shelf != nil:
		subject, known := c.held.MailFor(p).FindSubject(ctx, r.shelf, r.mailbox, r.id)
		return map[string]string{r.id: subject}, known
	case r.mailbox != "":
		return c.rights.FindHeldSubjects(ctx, p, r.mailbox, ids)
	}
	return c.rights.FindSubjects(ctx, p, ids)
}
