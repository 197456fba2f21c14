package quarantine

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"sluice/cluster/shard"
	"sluice/cluster/store"
	"sluice/cluster/store/sealed"
)

// Objects never change. So a page that has grown is stored under a new name, and then its shorter copy
// is deleted.

const (
	// pagePrefix begins the names of pages: told/1/BEGUN-ID-LENGTH.
	pagePrefix = "told/1/"
	pageName   = pagePrefix + "%08x-%016x-%04x"
	// maxDeletions is the largest number of replaced pages that are being deleted while a round goes on: 8.
	maxDeletions = 8
)

func (d *Desk) objects() sealed.Objects { return sealed.Objects{Stores: d.Stores, Keys: d.Keys} }

func (p *page) name() string { return fmt.Sprintf(pageName, p.begun.Unix(), p.id, len(p.keys)) }

// An object is a copy of a page in the stores, as far as its name says.
type object struct {
	name   string
	begun  int64
	id     uint64
	length int
}

// A listing is the last time that a pod has had all pages from the stores and from its crew. The zero value: never.
type listing struct {
	time time.Time
	crew shard.Pods
}

// narrowListing lets the round list only the pages that can have grown since the last listing. An older one that a pod
// stores late also comes from that pod, unless it is silent or has left. Once a day the first pod lists all, to delete.
func (r *round) narrowListing(pods survey) {
	last, isFirst := r.listing, slices.Index(r.crew, r.pod) == 0
	r.listing, r.pagesAfter = listing{}, ""
	if slices.Equal(last.crew, r.crew) && !pods.silent && !r.now.Before(last.time) &&
		(!isFirst || last.time.Truncate(oneDay).Equal(r.now.Truncate(oneDay))) {
		r.pagesAfter = (&page{begun: last.time.Add(-pageOpen - again)}).name() // with a margin for clocks and slow stores
	}
}

// listPages returns the longest copy of each page that is still needed, and the names of all other
// copies. After an error it returns those of the stores that answered.
func (d *Desk) listPages(ctx context.Context, now time.Time) (needed []object, stale []string, err error) {
	names, err := d.objects().List(ctx, pagePrefix, d.pagesAfter)
	for _, name := range slices.Backward(names) { // the newest page first, and its longest copy first
		o := object{name: name}
		if _, err := fmt.Sscanf(name, pageName, &o.begun, &o.id, &o.length); err != nil {
			continue // not ours
		}
		if len(needed) > 0 && (needed[len(needed)-1].id == o.id || now.Sub(time.Unix(o.begun, 0)) > d.longestHold()) {
			stale = append(stale, name)
		} else {
			needed = append(needed, o)
		}
	}
	return needed, stale, err
}

// fetchFromStores gets the pages that the stores have, and deletes those that nobody needs. whole is
// false if there may be further pages. The error means that a page could not be read, or none at all.
func (d *Desk) fetchFromStores(ctx context.Context, now time.Time) (whole bool, err error) {
	needed, stale, silent := d.listPages(ctx, now)
	have := d.logbook.lengths()
	if n := len(store.Failed(silent)); n > 0 && n == len(d.Stores.Stores()) && len(have) == 0 {
		return false, fmt.Errorf("read what earlier digests have listed: %w", silent)
	}
	var unread []string
	for _, o := range needed {
		if n, has := have[o.id]; has && n >= o.length {
			d.logbook.setStored(o.id, o.name)
		} else {
			unread = append(unread, o.name)
		}
	}
	missed, err := d.objects().Fetch(ctx, unread, func(i int, content []byte) error {
		p, err := readPage(content)
		if err != nil || p.name() != unread[i] {
			return errPage
		}
		d.logbook.merge(p)
		d.logbook.setStored(p.id, unread[i])
		return nil
	})
	for _, name := range missed.Names() { // waiting for it would stop all digests until it expires
		d.Log.Warn("a record of earlier digests is damaged, or no console.secret opens it: some messages may be listed again", "object", name)
	}
	if err != nil && !errors.Is(err, store.ErrNone) {
		return false, fmt.Errorf("read what earlier digests have listed: %w", err)
	}
	// A page has vanished if a pod that did not answer has stored a longer copy meanwhile.
	whole = silent == nil && err == nil
	if whole {
		_ = d.objects().Delete(ctx, stale...) // the next round tries again
	}
	return whole, nil
}

// sendToStores writes those of the pages that the stores lack. One store is enough.
func (r *round) sendToStores(ctx context.Context, pages []page) error {
	if len(r.Stores.Stores()) == 0 {
		return nil
	}
	for _, p := range pages {
		name := p.name()
		if name <= p.stored {
			continue
		}
		if err := r.objects().Put(ctx, name, p.append(nil), 1); err != nil {
			return fmt.Errorf("store what digests have listed: %w", err)
		}
		r.logbook.setStored(p.id, name)
		// No digest waits for this. What stays behind is deleted before the next round.
		if p.stored != "" && r.deletions.Load() < maxDeletions {
			r.deletions.Add(1)
			r.deleting.Go(func() {
				defer r.deletions.Add(-1)
				_ = r.objects().Delete(ctx, p.stored)
			})
		}
	}
	return nil
}
