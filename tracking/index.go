package tracking

import (
	"context"
	"errors"
	mathrand "math/rand/v2"
	"slices"

	"sluice/cluster/store"
)

// Pods of version 1 store held mail only among all other mail. A tidier copies it into heldMail, and marks
// their objects as indexed. Until then, a search for held mail reads these objects itself.

const (
	// indexDays is the number of days whose objects are indexed: 17, as held mail is listed for 15.
	indexDays = 17
	// indexAtOnce is the number of objects that a pod indexes before it looks which ones others have done: 64.
	indexAtOnce = 64
)

// index indexes the objects of version 1 that the store has for a day.
func (t *tidier) index(ctx context.Context, day int64) error {
	in := folder{heldMail, day}
	done := map[string]bool{} // so that this ends even if the store does not list what it has confirmed
	for {
		_, old, errs := listWithOld(ctx, t.own, in)
		old = slices.DeleteFunc(old, func(o object) bool { return t.damaged[o.name] || done[o.name] })
		if err := errors.Join(errs[:]...); err != nil || len(old) == 0 {
			return err
		}
		mathrand.Shuffle(len(old), func(i, j int) { old[i], old[j] = old[j], old[i] }) // so that pods share the work
		for _, o := range old[:min(len(old), indexAtOnce)] {
			if err := t.indexObject(ctx, in, &o); err != nil {
				return err
			}
			done[o.name] = true
		}
		t.archive.dropListing(in)
		t.touch(in)
	}
}

func (t *tidier) indexObject(ctx context.Context, in folder, o *object) error {
	s, err := t.get(ctx, o)
	if isDamaged(err) || errors.Is(err, store.ErrNone) {
		return nil
	}
	if err != nil {
		return err
	}
	s = extractHeld(&s, o.serial)
	if s.count > 0 {
		if err := t.own.Put(ctx, in.nameWhole(&s), s.octets, 1); err != nil {
			return err
		}
	}
	return t.own.Put(ctx, in.name(classIndexed, o.first, o.last, o.serial), nil, 1)
}
