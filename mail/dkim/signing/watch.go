package signing

import (
	"context"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"blitiri.com.ar/go/spf"
	"golang.org/x/sync/errgroup"

	"sluice/mail/dkim"
)

// A Resolver is a *dns.Resolver.
type Resolver interface {
	spf.DNSResolver
	Close()
}

const (
	// lookInterval is the time between two rounds of look-ups: 1 hour, so a new key needs no reload.
	lookInterval = time.Hour
	// retryInterval is that time after a look-up has failed: 1 minute.
	retryInterval = time.Minute
	// lookupsAtOnce is the number of names that are asked for at the same time: 16.
	lookupsAtOnce = 16
)

// Succeed puts r in force after old, which is nil at the start. Keys that both have stay confirmed
// until the DNS says otherwise. Call it once, before r is used.
func (r *Keyring) Succeed(old *Keyring) {
	r.since = time.Now()
	if old == nil || old == r {
		return
	}
	for _, k := range r.keys {
		for _, o := range old.byDomain[k.Domain] {
			if o.Selector == k.Selector && o.Record == k.Record {
				k.seen.Store(o.seen.Load())
				k.used.Store(o.used.Load())
			}
		}
	}
	old.next = r
	close(old.replaced)
}

// Watch asks the DNS for the keys of r, and of each Keyring that succeeds it, until ctx ends.
func (r *Keyring) Watch(ctx context.Context, log *slog.Logger) {
	for first := true; ctx.Err() == nil; {
		before := r.findSigning()
		wait := lookInterval
		if !r.lookAfresh(ctx) {
			wait = retryInterval
		} else if slices.ContainsFunc(r.Faults(), func(f Fault) bool { return f.Signs }) {
			wait = waitingInterval
		}
		r.logChoice(log, before, first)
		if first {
			close(r.looked)
		}
		first = false
		select {
		case <-ctx.Done():
		case <-r.replaced:
			r, first = r.next, true
		case <-time.After(wait):
		}
	}
}

// lookAfresh is look with a Resolver of its own.
func (r *Keyring) lookAfresh(ctx context.Context) bool {
	if len(r.keys) == 0 {
		return true
	}
	resolver := r.connect()
	defer resolver.Close()
	return r.look(ctx, resolver)
}

// look asks for all keys, and reports whether the DNS has answered for each. A key keeps its state
// while the DNS fails.
func (r *Keyring) look(ctx context.Context, resolver Resolver) bool {
	var failed atomic.Bool
	var running errgroup.Group
	running.SetLimit(lookupsAtOnce)
	for _, k := range r.keys {
		select {
		case <-r.replaced: // the next Keyring must not wait for a DNS that fails
			continue
		default:
		}
		running.Go(func() error {
			result := k.Confirm(resolver.LookupTXT(ctx, k.Name()))
			if result.Status != dkim.TempError {
				k.seen.Store(&result)
			} else if ctx.Err() == nil {
				failed.Store(true)
				k.seen.CompareAndSwap(nil, &result)
			}
			return nil
		})
	}
	_ = running.Wait() // none fails
	return !failed.Load()
}

// findSigning returns the keys that sign now.
func (r *Keyring) findSigning() map[*Key]bool {
	all := map[*Key]bool{}
	for _, keys := range r.byDomain {
		for _, k := range choose(keys) {
			all[k] = true
		}
	}
	return all
}

// logChoice logs the keys that have begun to sign, and those that sign without a record.
func (r *Keyring) logChoice(log *slog.Logger, before map[*Key]bool, first bool) {
	now := r.findSigning()
	for _, k := range slices.DeleteFunc(slices.Clone(r.keys), func(k *Key) bool { return !now[k] }) {
		switch seen := k.seen.Load(); {
		case seen == nil:
		case seen.Status != dkim.Pass:
			log.Warn("a DKIM key signs, but the DNS does not confirm it", "key", k.Name(), "problem", seen.Reason)
		case first || !before[k]:
			log.Info("a DKIM key signs", "key", k.Name())
		}
	}
}
