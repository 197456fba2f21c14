package llm

import (
	"hash/maphash"
	"sync"
	"time"
)

const day = 24 * time.Hour

// senderWeight bounds a sender's share: it gets a request while 4 times its own are fewer than those that are left.
// So the first flood takes a fifth of the day, later ones less, and a new sender gets the very last request.
const senderWeight = 4

// A budget counts the requests of one day in UTC.
//
// Half of them are reserved for the tenants in equal parts, and the other half goes to whoever comes first.
type budget struct {
	mu       sync.Mutex // guards the rest
	today    time.Time
	used     int
	beyond   int // of used, those that exceed their tenant's reserve
	seed     maphash.Seed
	bySender map[uint64]int
	byTenant map[string]int
}

// turn begins a new day if it is time. The caller holds mu.
func (b *budget) turn() {
	if today := time.Now().Truncate(day); !today.Equal(b.today) {
		b.today, b.used, b.beyond, b.seed = today, 0, 0, maphash.MakeSeed()
		b.bySender, b.byTenant = map[uint64]int{}, map[string]int{}
	}
}

// left returns how many of perDay requests are left today.
func (b *budget) left(perDay int) int {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.turn()
	return max(0, perDay-b.used)
}

// check returns why no request can be made for q, or "". A question without a Sender is our own, and has no share.
func (b *budget) check(perDay int, q *Question) Cause { return b.take(perDay, q, 0) }

// charge is check, and counts the request if it can be made.
func (b *budget) charge(perDay int, q *Question) Cause { return b.take(perDay, q, 1) }

func (b *budget) take(perDay int, q *Question, n int) Cause {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.turn()
	if b.used >= perDay {
		return spent
	}
	if q.Sender != "" {
		parties, sender := q.Tenants+1, maphash.String(b.seed, q.Sender) // domains without a tenant are one more
		reserve := max(1, perDay/2/parties)
		isBeyond := b.byTenant[q.Tenant] >= reserve
		if senderWeight*b.bySender[sender] >= perDay-b.used || isBeyond && b.beyond >= perDay-min(reserve*parties, perDay/2) {
			return shareSpent
		}
		if n == 0 {
			return ""
		}
		b.bySender[sender]++
		b.byTenant[q.Tenant]++
		if isBeyond {
			b.beyond++
		}
	}
	b.used += n
	return ""
}
