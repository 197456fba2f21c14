package settings

import (
	"context"
	"time"
)

// Two pods that have not heard of each other's change can give one domain to two tenants. The later
// record wins. Until the pods agreed, the other tenant could change the domain's settings, and got
// mail for it. So the winner's claim is made anew: that removes all below the domain, and moves the
// time from which its mail is his.

// contestAuthor is the author of these changes.
const contestAuthor = "Sluice"

// contestEvery is the pause before contested domains are settled: about 1 s, in which one pod can do
// it for all.
const contestEvery = time.Second

// noteContest has a domain settled if it is contested. p has its new records.
func (b *Book) noteContest(owner string, p packed) {
	if len(p.ofKind(domainNumber)) == 0 || !b.isContested(owner) {
		return
	}
	b.queueContest(owner)
}

func (b *Book) queueContest(domain string) {
	b.mu.Lock()
	b.contested = append(b.contested, domain)
	b.mu.Unlock()
	select {
	case b.contest <- struct{}{}:
	default: // settling is due already
	}
}

// isContested reports whether a domain's record has replaced one of another tenant that still exists.
func (b *Book) isContested(domain string) bool {
	latest, before := b.single(domain, domainNumber)
	if len(latest.value) == 0 || len(before.value) == 0 || string(latest.value) == string(before.value) {
		return false
	}
	_, deleted := b.Barred(string(before.value))
	return !deleted
}

// settleContests settles contested domains until ctx ends.
func (b *Book) settleContests(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-b.contest:
		}
		if !sleep(ctx, around(contestEvery)) {
			return
		}
		b.mu.Lock()
		domains := b.contested
		b.contested = nil
		b.mu.Unlock()
		for _, domain := range domains {
			// A pod that lacks records may lack the very one that has settled it.
			if b.Ready() != nil || b.Incomplete() || b.settle(ctx, domain) != nil {
				b.queueContest(domain)
			}
		}
	}
}

// settle repeats the claim of a contested domain.
func (b *Book) settle(ctx context.Context, domain string) error {
	defer b.claims.lock([]Change{{Owner: domain, Kind: Domain}})()
	if !b.isContested(domain) {
		return nil
	}
	r, _ := b.single(domain, domainNumber)
	claim := checked{Change: Change{Owner: domain, Kind: Domain, Value: string(r.value)}, kind: kindNumbered(domainNumber), replaces: r.version.time}
	cleared, claims := b.clearBelow([]checked{claim})
	return b.write(ctx, contestAuthor, cleared, claims)
}
