package vault

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"sluice/cluster/store"
)

const (
	// nextStoreAfter is how long a read waits for a silent store before it asks the next one too: 250 ms.
	nextStoreAfter = 250 * time.Millisecond
	// busyRounds is how often it waits that long while the store answers other reads: 8. A search keeps a store
	// busy, and asking all stores would only triple the work.
	busyRounds = 8
)

// A wanted object is read by fetch.
type wanted struct {
	path  string
	first int       // so many octets; 0: all
	has   storeMask // stores that are known to have it
	// nextAfter replaces nextStoreAfter, unless it is 0.
	nextAfter time.Duration
	// accept returns an error for a copy that is of no use. Then it gets another store's.
	accept func(data []byte) error
}

// A fetched is one store's answer.
type fetched struct {
	store int
	data  []byte
	err   error
}

// fetch passes an object to accept, from the first store that returns a usable copy. Without one, it returns
// accept's error, or ErrTooFew if a store that has failed may have one, or else ErrNone.
func (v *Vault) fetch(ctx context.Context, w wanted) error {
	reads, cancel := context.WithTimeout(ctx, requestTime)
	defer cancel()
	answers := make(chan fetched, len(v.stores)) // room for all: a late one can still exit
	order := v.orderStores(w.has)
	var errs []error
	var refusal error
	var unusable storeMask
	for asked, answered, locked := 0, 0, 0; answered < len(order) && locked < v.need; {
		var last *member // nil if no other store is left to ask
		if asked < len(order) {
			i := order[asked]
			v.spawn(func() { answers <- v.readFrom(reads, i, w) })
			asked++
			if asked < len(order) {
				last = v.stores[i]
			}
		}
		a, ok := awaitAnswer(answers, last, cmp.Or(w.nextAfter, nextStoreAfter))
		if !ok {
			continue
		}
		answered++
		if a.err != nil {
			if !errors.Is(a.err, store.ErrNone) {
				errs = append(errs, make([]error, len(order)-len(errs))...)
				errs[a.store] = a.err
			}
			continue
		}
		err := w.accept(a.data)
		if err == nil {
			v.noteDamage(w.path, unusable, true)
			return nil
		}
		unusable |= maskOf(a.store)
		if !errors.Is(err, ErrDamaged) {
			locked++ // if most stores say so, it is not one damaged copy
		}
		if refusal == nil || errors.Is(refusal, ErrDamaged) {
			refusal = err
		}
	}
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case refusal != nil:
		if errors.Is(refusal, ErrDamaged) {
			v.noteDamage(w.path, unusable, false)
		}
		return refusal
	case errs != nil:
		return v.explainFailures(errs)
	}
	return ErrNone
}

// awaitAnswer returns the next answer, or false if the store that was asked last takes too long.
func awaitAnswer(answers <-chan fetched, last *member, nextAfter time.Duration) (fetched, bool) {
	if last == nil {
		return <-answers, true
	}
	for range busyRounds {
		before := last.reads.Load()
		select {
		case a := <-answers:
			return a, true
		case <-time.After(nextAfter):
		}
		if last.reads.Load() == before {
			last.lagging.Store(true)
			break
		}
	}
	return fetched{}, false
}

func (v *Vault) readFrom(ctx context.Context, i int, w wanted) fetched {
	s, a := v.stores[i], fetched{store: i}
	if w.first > 0 {
		a.data, a.err = store.GetFirst(ctx, s.Store, w.path, w.first)
	} else {
		a.data, a.err = s.Get(ctx, w.path)
	}
	if a.err == nil || errors.Is(a.err, store.ErrNone) {
		s.reads.Add(1)
		s.lagging.Store(false)
	} else if ctx.Err() == nil {
		s.lagging.Store(true)
	}
	return a
}

// orderStores returns all stores, those first from which an answer is likeliest.
func (v *Vault) orderStores(has storeMask) []int {
	order, rank := make([]int, len(v.stores)), make([]int, len(v.stores))
	for i, s := range v.stores {
		order[i] = i
		if !has.has(i) {
			rank[i]++
		}
		if s.lagging.Load() {
			rank[i] += 2
		}
	}
	slices.SortStableFunc(order, func(a, b int) int { return rank[a] - rank[b] })
	return order
}
