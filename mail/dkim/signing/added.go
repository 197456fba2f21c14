package signing

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"

	"sluice/mail/dkim"
)

// An Added is a key that a domain has got at run time. Text is for ParseKey.
type Added struct{ Selector, Text string }

const (
	// cachedDomains is the number of domains whose added keys are kept parsed: 4,096, about 20 MiB with one key each.
	cachedDomains = 4096
	// waitingInterval is the time between look-ups while an added key waits for its record: 5 minutes.
	waitingInterval = 5 * time.Minute
)

// An addedSet is all keys of a domain that has added ones.
type addedSet struct {
	from []Added
	keys []*Key // those of the configuration come first

	looking sync.Mutex
	due     atomic.Int64 // of the next look-up, in Unix nanoseconds; 0: there has been none
}

// Follow gives r the policy in force, and the keys that were added to each domain, the oldest first. There may be
// too many of those to watch, so they are parsed and looked up when mail needs them. Call it before r is used.
func (r *Keyring) Follow(holderOf func(domain string) (tenant string, ours bool), added func(domain string) []Added) {
	r.holderOf, r.added = holderOf, added
	r.parsed, _ = lru.New[string, *addedSet](cachedDomains) // fails only without a size
}

// findAdded returns nil for a domain without added keys.
func (r *Keyring) findAdded(domain string) *addedSet {
	if r.added == nil {
		return nil
	}
	from := r.added(domain)
	if len(from) == 0 {
		return nil
	}
	if set, is := r.parsed.Get(domain); is && slices.Equal(set.from, from) {
		return set
	}
	set := &addedSet{from: from, keys: slices.Clone(r.byDomain[domain])}
	for _, a := range from {
		if k, err := ParseKey(domain, a.Selector, []byte(a.Text)); err == nil { // it was checked when it was added
			set.keys = append(set.keys, k)
		}
	}
	r.parsed.Add(domain, set)
	return set
}

// look asks the DNS for the keys, if the choice among them depends on it and the last answers are old. One message
// waits for that, and others only for the first answers.
func (s *addedSet) look(ctx context.Context, connect func() Resolver) {
	isDue := func() bool { return time.Now().UnixNano() >= s.due.Load() }
	switch {
	case !isDue() || len(choose(s.keys)) == len(s.keys):
		return
	case s.due.Load() == 0:
		s.looking.Lock()
	case !s.looking.TryLock():
		return
	}
	defer s.looking.Unlock()
	if !isDue() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, firstLookWait)
	defer cancel()
	resolver := connect()
	defer resolver.Close()
	var running sync.WaitGroup
	var failed atomic.Bool
	for _, k := range s.keys {
		running.Go(func() {
			if result := k.Confirm(resolver.LookupTXT(ctx, k.Name())); result.Status == dkim.TempError {
				failed.Store(true)
			} else {
				k.seen.Store(&result)
			}
		})
	}
	running.Wait()
	wait := lookInterval
	if failed.Load() {
		wait = retryInterval
	} else if !s.keys[len(s.keys)-1].isConfirmed() {
		wait = waitingInterval
	}
	s.due.Store(time.Now().Add(wait).UnixNano())
}
