package correspondents

import (
	"hash/maphash"
	"sync"
	"time"
)

// How many different senders can become known in a day, at one pod. A person writes to a dozen domains, and a stolen
// account to thousands. The numbers are judgement.
const (
	mostOfMailbox = 50
	mostOfTenant  = 2000    // a thief may make up reverse-paths
	mostOfPod     = 100_000 // bounds the memory to about 8 MiB
)

// A Quota counts the senders that mailboxes have made known today. It should outlive reloads. The zero Quota is ready.
type Quota struct {
	mu      sync.Mutex // guards all
	seed    maphash.Seed
	day     int64
	granted map[uint64]struct{} // mailbox and name
	counts  map[uint64]int      // by mailbox, and by tenant
}

// take reports whether a mailbox may make a name known. The same name counts once.
func (q *Quota) take(tenant, mailbox, name string) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if today := dayOf(time.Now()); today != q.day {
		q.seed, q.day, q.granted, q.counts = maphash.MakeSeed(), today, map[uint64]struct{}{}, map[uint64]int{}
	}
	hash := func(texts ...string) uint64 {
		var all [3]string
		copy(all[:], texts)
		return maphash.Comparable(q.seed, all)
	}
	pair, ofMailbox, ofTenant := hash(tenant, mailbox, name), hash(tenant, mailbox), hash(tenant)
	if _, again := q.granted[pair]; again {
		return true
	}
	if q.counts[ofMailbox] >= mostOfMailbox || q.counts[ofTenant] >= mostOfTenant || len(q.granted) >= mostOfPod {
		return false
	}
	q.granted[pair] = struct{}{}
	q.counts[ofMailbox]++
	q.counts[ofTenant]++
	return true
}
