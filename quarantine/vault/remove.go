package vault

import (
	"cmp"
	"context"
	"errors"
	"iter"

	"golang.org/x/sync/errgroup"
)

// removalsAtOnce is how many entries Erase removes at a time: 32.
const removalsAtOnce = 32

// Erased counts the entries that Erase has removed.
type Erased struct {
	Held   int `json:"held"`
	Copies int `json:"copies"`
}

// Remove deletes an entry, which needs no card. Without an error no store can bring it back. Its pieces are left
// to care, and nobody can read them once their last entry is gone. An entry that no longer exists is no error.
func (v *Vault) Remove(ctx context.Context, e Entry) error {
	n, err := parseID(e.ID)
	if err != nil {
		return err
	}
	g := group{name: n}
	if e.Shelf == Held && e.Expires.IsZero() {
		g.marks = []mark{{kind: markKeep}}
	}
	return v.removeGroup(ctx, &g)
}

func (v *Vault) removeGroup(ctx context.Context, g *group) error {
	if err := v.putMark(ctx, g.name, markGone); err != nil {
		return err
	}
	v.noteEnd(g)
	_ = v.startDelete(g.path, nil).wait(ctx) // the mark hides what remains, and care removes it
	return nil
}

// AllowExpiry ends Card.NeverExpires. The entry then stays for Settings.Held.
func (v *Vault) AllowExpiry(ctx context.Context, e Entry) error {
	n, err := parseID(e.ID)
	if err == nil {
		err = v.putMark(ctx, n, markLapse)
	}
	if err == nil && n.shelf == Held && e.Expires.IsZero() {
		v.noteKept(-1)
	}
	return err
}

// Erase removes all entries for some addresses or tenants, also those that have expired and that care has not removed yet.
// While mail waits for them it returns ErrMailWaits. After another error it can be called again.
func (v *Vault) Erase(ctx context.Context, s Scope) (Erased, error) {
	return v.EraseSome(ctx, s, Choice{Sure: s})
}

// EraseSome is Erase for the entries that c selects.
func (v *Vault) EraseSome(ctx context.Context, s Scope, c Choice) (Erased, error) {
	if s.anyAddress && s.anyTenant {
		return Erased{}, errors.New("only the mail of single addresses or tenants can be erased")
	}
	ring, now := v.ring.Load(), v.now()
	sel := ring.hashScope(s)
	chosen := func(ctx context.Context, shelf Shelf, isMeant func(group) bool) iter.Seq2[group, error] {
		return choose(ctx, v, c, v.scanSelection(ctx, shelf, sel, isMeant), func(g group) Entry { return g.describe(ring, now) })
	}
	waits := func(g group) bool { return g.shelf == Waiting && g.isLive(ring, now) }
	for _, err := range chosen(ctx, Waiting, waits) {
		return Erased{}, cmp.Or(err, ErrMailWaits)
	}
	isRemovable := func(g group) bool { return g.has != 0 && !waits(g) } // what waits has come just now, and had a 250
	counts := map[Shelf]int{}
	removals, ctx := errgroup.WithContext(ctx)
	removals.SetLimit(removalsAtOnce)
	for _, shelf := range shelves {
		for g, err := range chosen(ctx, shelf, isRemovable) {
			if err != nil {
				return Erased{}, cmp.Or(removals.Wait(), err)
			}
			if g.isLive(ring, now) {
				counts[shelf]++
			}
			removals.Go(func() error { return v.removeGroup(ctx, &g) })
		}
	}
	if err := removals.Wait(); err != nil {
		return Erased{}, err
	}
	return Erased{Held: counts[Held], Copies: counts[Copy]}, nil
}

// scanSelection yields the groups of a selection that are meant, whatever their time and their marks.
func (v *Vault) scanSelection(ctx context.Context, shelf Shelf, sel selection, isMeant func(group) bool) iter.Seq2[group, error] {
	return func(yield func(group, error) bool) {
		l := v.newLister()
		days, err := l.findAllDays(ctx, shelf)
		if err != nil {
			yield(group{}, err)
			return
		}
		for _, day := range days {
			for _, prefix := range sel.prefixes {
				for g, err := range l.scanGroups(ctx, shelf.dayPrefix(day)+prefix, "", nil) {
					if (err != nil || sel.covers(g.name) && isMeant(g)) && !yield(g, err) || err != nil {
						return
					}
				}
			}
		}
	}
}
