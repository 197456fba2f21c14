package quarantine

import (
	"context"
	"errors"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"sluice/quarantine/vault"
)

// readersAtOnce is the number of mailboxes whose cards a round reads at the same time: 32.
const readersAtOnce = 32

// longestHold returns how long mail can be held. The logbook and the links of digests last as long.
func (d *Desk) longestHold() time.Duration {
	if d.Vault == nil {
		return listed
	}
	return max(listed, d.Vault.Shelves.Keep(vault.Held))
}

// storedReach returns how far back digests look in the vault: as far as the logbook knows what they have listed.
func (d *Desk) storedReach() time.Duration { return d.longestHold() - pageOpen }

// oldestStored returns the time of the oldest entry that a round may list.
func (d *Desk) oldestStored(now time.Time) time.Time {
	return later(now.Add(-d.storedReach()), d.logbook.forgottenUntil())
}

// lookInVault adds the held entries that a search asks for to a look. If stores fail, the look is not whole.
func (d *Desk) lookInVault(ctx context.Context, s *search, l *look) {
	r := &cardReader{Desk: d, search: s, look: l, unwanted: map[string]bool{}}
	if err := vault.InBatches(s.stored, func(batch []vault.Entry) { r.read(ctx, batch) }); err != nil || r.failed {
		l.silent = append(l.silent, "the vault")
	}
}

// A cardReader turns entries into rows, and reads as few cards as it can.
type cardReader struct {
	*Desk
	search *search

	mu       sync.Mutex // guards the rest, and calls of search.wants
	look     *look
	unwanted map[string]bool // by Entry.Box
	failed   bool
}

// read adds the rows of a batch of entries.
func (r *cardReader) read(ctx context.Context, batch []vault.Entry) {
	var running errgroup.Group
	running.SetLimit(readersAtOnce)
	boxes := map[string]chan struct{}{} // closed when the box's first card has told whose it is
	for i := range batch {
		told, follows := boxes[batch[i].Box]
		if !follows {
			told = make(chan struct{})
			boxes[batch[i].Box] = told
		}
		running.Go(func() error {
			if follows {
				<-told
			} else {
				defer close(told)
			}
			r.readOne(ctx, batch[i])
			return nil
		})
	}
	_ = running.Wait() // none returns an error
}

func (r *cardReader) readOne(ctx context.Context, e vault.Entry) {
	r.mu.Lock()
	skip := r.unwanted[e.Box] || r.failed
	r.mu.Unlock()
	if skip {
		return
	}
	e, err := r.Vault.Shelves.Load(ctx, e)
	sketch := sketchText(e.Card.Text)
	r.mu.Lock()
	defer r.mu.Unlock()
	if err != nil {
		r.failed = r.failed || !isUnreadable(err)
		return
	}
	h, ok := r.stored(e)
	card := &h.entry.Card
	h.sketch, card.Text, card.Findings, card.Attachments = sketch, "", nil, nil // a round may have many rows
	switch {
	case !ok: // the box may also have the mail of its present holder
	case r.search.wants != nil && !r.search.wants(h.Rcpt):
		r.unwanted[e.Box] = true
	case r.isHeld(&h):
		r.look.held = append(r.look.held, h)
	default:
		r.look.hidden = append(r.look.hidden, h)
	}
}

// isUnreadable reports whether an error concerns only some entries. /status reports those that do not open; they must
// not delay all digests.
func isUnreadable(err error) bool {
	return errors.Is(err, vault.ErrNone) || errors.Is(err, vault.ErrDamaged) || errors.Is(err, vault.ErrKeyMissing)
}

// isOpenForVault reports whether a digest that is no longer open is sent even so, with mail in the vault alone.
// Its sender does not try again, so a digest that may not have been sent must not count as sent.
func (r *round) isOpenForVault(due time.Time) bool {
	return r.Vault != nil && !due.IsZero() && r.now.Before(r.lateUntil)
}
