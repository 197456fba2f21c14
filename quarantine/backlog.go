package quarantine

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"sluice/quarantine/vault"
)

const (
	oneDay = 24 * time.Hour
	// backlogLasts is how long after its last look a pod lets the vault's surveys add to its backlog: 2 days.
	backlogLasts = 2 * oneDay
)

// A backlog says where the vault may have entries that no digest has listed, so that a round need not list all. A
// place leaves it only when a list has shown that the logbook has all its entries. It is kept in memory alone: a pod's
// first look walks the whole shelf.
type backlog struct {
	isReady atomic.Bool              // a round has fetched the logbook
	asked   chan time.Time           // of another pod: findings are needed that are not older
	found   atomic.Pointer[findings] // by the last look; nil: none

	looking chan struct{} // has room for one look at a time, and guards looked
	looked  time.Time     // up to when arrivals have been added

	mu    sync.Mutex      // guards boxes
	boxes map[string]*box // by vault.Entry.Box
}

// A box is the backlog of one address.
type box struct {
	address string      // "": no card has been read
	days    []time.Time // for each day, the time of its oldest entry that may be unlisted
}

func (x *box) add(at time.Time) {
	i := slices.IndexFunc(x.days, func(t time.Time) bool { return t.Truncate(oneDay).Equal(at.Truncate(oneDay)) })
	if i < 0 {
		x.days = append(x.days, at)
	} else if at.Before(x.days[i]) {
		x.days[i] = at
	}
}

func (b *backlog) add(name, address string, at time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.boxes == nil {
		b.boxes = map[string]*box{}
	}
	if b.boxes[name] == nil {
		b.boxes[name] = new(box)
	}
	b.boxes[name].add(at)
	if address != "" {
		b.boxes[name].address = address
	}
}

// takeAll empties the backlog. So what a survey adds during a look is not removed by it.
func (b *backlog) takeAll() (all map[string]*box) {
	b.mu.Lock()
	defer b.mu.Unlock()
	all, b.boxes = b.boxes, nil
	return all
}

// An unlisted is a held entry that was not delivered when it was last seen.
type unlisted struct {
	ID      string    `json:"id"`
	Box     string    `json:"box"`
	Time    time.Time `json:"time"`
	Expires time.Time `json:"expires,omitzero"`

	mailbox string // only in findings
}

func appendUnsent(all []unlisted, e *vault.Entry) []unlisted {
	if !e.Sent.IsZero() {
		return all
	}
	return append(all, unlisted{ID: e.ID, Box: e.Box, Time: e.Time, Expires: e.Expires})
}

// dropKnown removes the entries that the logbook has as listed or passed over, or that are older than it can tell.
func (d *Desk) dropKnown(all []unlisted) []unlisted {
	if len(all) == 0 {
		return nil
	}
	known, oldest := make(map[uint64]bool, len(all)), d.oldestStored(d.Now())
	for i := range all {
		known[keyOfEntry(all[i].ID)], known[keyOfPassed(all[i].ID)] = false, false
	}
	d.logbook.mark(known)
	return slices.DeleteFunc(all, func(u unlisted) bool {
		return known[keyOfEntry(u.ID)] || known[keyOfPassed(u.ID)] || u.Time.Before(oldest)
	})
}

// addToBacklog adds the places of those entries that no digest has listed.
func (d *Desk) addToBacklog(entries []vault.Entry) {
	var all []unlisted
	for i := range entries {
		all = appendUnsent(all, &entries[i])
	}
	for _, u := range d.dropKnown(all) {
		d.backlog.add(u.Box, "", u.Time)
	}
}

// addSurveyed adds entries that a survey of the vault has met, if this pod makes looks. Only these remove anything.
func (d *Desk) addSurveyed(entries []vault.Entry) {
	if f := d.backlog.found.Load(); f != nil && d.Now().Sub(f.time) <= backlogLasts {
		d.addToBacklog(entries)
	}
}

// addArrivals adds what was held since the last look.
func (d *Desk) addArrivals(ctx context.Context, now time.Time) error {
	b, shelves := &d.backlog, d.Vault.Shelves
	entries := shelves.Walk(ctx, vault.Query{Shelf: vault.Held, Scope: vault.OfAll(), Since: d.oldestStored(now)})
	if !b.looked.IsZero() && !now.Before(b.looked) {
		entries = shelves.Arrivals(ctx, b.looked)
	}
	if err := vault.InBatches(entries, d.addToBacklog); err != nil {
		return err
	}
	b.looked = now
	return nil
}

// findings are the unlisted entries whose digests were due at a look. They never change.
type findings struct {
	time      time.Time
	hasFailed bool // entries may be missing
	boxes     int  // of the backlog
	entries   []unlisted
}

// searchBacklog returns findings that are not older than since. It looks anew unless the last ones will do.
func (d *Desk) searchBacklog(ctx context.Context, since time.Time) (_ *findings, isNew bool) {
	b := &d.backlog
	b.looking <- struct{}{} // the other look ends with ctx, too
	defer func() { <-b.looking }()
	now := d.Now()
	if f := b.found.Load(); f.areFresh(since, now) && !f.hasFailed {
		return f, false
	}
	f := &findings{time: now, hasFailed: d.addArrivals(ctx, now) != nil}
	boxes := b.takeAll()
	listing, ctx := errgroup.WithContext(ctx)
	listing.SetLimit(readersAtOnce)
	var mu sync.Mutex // guards f.entries
	for name, x := range boxes {
		listing.Go(func() error {
			found, err := d.listBox(ctx, name, x, now)
			mu.Lock()
			defer mu.Unlock()
			f.entries = append(f.entries, found...)
			return err
		})
	}
	f.hasFailed, f.boxes = listing.Wait() != nil || f.hasFailed, len(boxes)
	for name, x := range boxes {
		for _, at := range x.days {
			b.add(name, x.address, at)
		}
	}
	f.entries = d.dropKnown(f.entries)
	for _, u := range f.entries {
		b.add(u.Box, boxes[u.Box].address, u.Time)
	}
	f.entries = slices.DeleteFunc(f.entries, func(u unlisted) bool { return u.mailbox == "" })
	b.found.Store(f)
	return f, true
}

// areFresh reports whether the findings are from between two times.
func (f *findings) areFresh(since, now time.Time) bool {
	return f != nil && !f.time.Before(since) && !f.time.After(now)
}

// A dayStep is what a look does with a day in a box.
type dayStep int

const (
	keepDay dayStep = iota // it stays for a later look
	takeDay                // its entries are listed
	dropDay                // the logbook can no longer tell whether they were in a digest
)

// chooseStep decides about a day, by the time of its oldest entry that may be unlisted. due is the time of the mailbox's
// last digest. After a failure nothing more is asked of the stores.
func chooseStep(since, oldest, due time.Time, hasFailed bool) dayStep {
	switch {
	case since.Before(oldest.Truncate(oneDay)):
		return dropDay
	case hasFailed || since.After(due):
		return keepDay
	}
	return takeDay
}

// listBox removes from a box the days whose digest is due or that are too old, and returns their entries. Only those
// that are due have a mailbox.
func (d *Desk) listBox(ctx context.Context, name string, x *box, now time.Time) (all []unlisted, err error) {
	var kept []time.Time
	mailbox, due := d.findDue(x, now)
	for _, since := range x.days {
		switch chooseStep(correctDate(since, due, d.Now()), d.oldestStored(now), due, err != nil) {
		case keepDay:
			kept = append(kept, since)
		case takeDay:
			var day []unlisted
			if day, err = d.listDay(ctx, name, x, since); err != nil {
				kept = append(kept, since)
			}
			all = append(all, day...)
			mailbox, due = d.findDue(x, now)
		}
	}
	x.days = kept
	for i := range all {
		if !correctDate(all[i].Time, due, d.Now()).After(due) {
			all[i].mailbox = mailbox
		}
	}
	if isUnreadable(err) {
		err = nil
	}
	return all, err
}

// findDue returns the mailbox of a box, and the time of its last digest. Until a card has told whose the box is, each
// day may be due.
func (d *Desk) findDue(x *box, now time.Time) (mailbox string, due time.Time) {
	if x.address == "" {
		return "", now
	}
	mailbox = d.Site.Mailbox(x.address)
	plan := d.Site.Plan(mailbox)
	return mailbox, plan.last(now)
}

// listDay returns the entries of a box from a time to the end of its day. It reads cards until one tells the box's address.
func (d *Desk) listDay(ctx context.Context, name string, x *box, since time.Time) (all []unlisted, _ error) {
	for e, err := range d.Vault.Shelves.WalkBox(ctx, name, since) {
		if err != nil {
			return nil, err
		}
		if x.address == "" {
			if opened, err := d.Vault.Shelves.Load(ctx, e); err == nil {
				x.address = opened.Card.Mailbox
			} else if !isUnreadable(err) {
				return nil, err
			}
		}
		all = appendUnsent(all, &e)
	}
	return all, nil
}
