package settings

import (
	"context"
	"maps"
	"slices"
	"time"

	"sluice/internal/pace"
	"sluice/policy"
)

// Two pods that have not heard of each other's change can give one domain to two tenants.
//
// Each Put sends its claim before it looks for another, so one of the two sees both. If that is the
// later one, it gives the domain back. The earlier one waits for that, and has lost if it does not come.
// So one caller gets a *Conflict.
//
// If the pods were cut off from each other, both calls have succeeded, and the later record wins.
// Meanwhile the other tenant could change the domain's settings. So the winner's claim is made anew,
// which removes all records below the domain. Those that are older than this claim, but reach a pod
// only after it, are removed when they come.

// contestAuthor is the author of the claims that end a contest.
const contestAuthor = "Sluice, after two claims at once"

// yieldTime is how long the earlier claim waits for the later one to give way: 2 s.
const yieldTime = 2 * tellTime

// checkKept returns a *Conflict if a domain that was just saved is not its tenant's.
func (b *Book) checkKept(ctx context.Context, changes []checked) (err error) {
	var waited time.Duration
	for _, c := range changes {
		if c.kind.number != domainNumber || c.Value == "" {
			continue
		}
		// Each step decides by one reading, as the other claim can arrive between two.
		latest, before := b.single(c.Owner, domainNumber)
		if b.isContest(latest, before) && string(latest.value) == c.Value {
			_ = b.reclaim(ctx, c.Owner, string(before.value)) // if that is not saved, this claim stands
			latest, before = b.single(c.Owner, domainNumber)
		}
		for ; b.isContest(latest, before) && waited < yieldTime; waited += tellAgain {
			time.Sleep(tellAgain)
			latest, before = b.single(c.Owner, domainNumber)
		}
		if tenant, _, ok := b.readClaim(latest); !ok {
			err = &Conflict{c.index, c.Owner + " or its tenant was removed at the same moment", true}
		} else if tenant != c.Value {
			err = &Conflict{c.index, c.Owner + " belongs to another tenant, which claimed it at the same moment; all else was saved", true}
		}
	}
	return err
}

// contestEvery is the least pause before a contested domain is settled: about 1 s, in which the later claim can give
// way, or one pod can do it for all.
const contestEvery = time.Second

// noteContest has an owner's domain settled if it is contested, or may have records from before the end
// of a contest. p has the owner's new records.
func (b *Book) noteContest(owner string, p packed) {
	if len(p.ofKind(domainNumber)) > 0 && b.isContested(owner) {
		b.queueContest(owner)
		return
	}
	end := b.findContestEnd(owner)
	for r, rest := p.next(); end > 0 && r.raw != nil; r, rest = rest.next() {
		if len(r.value) > 0 && r.version.time <= end { // also the claim itself, for the records that are here already
			b.queueContest(policy.DomainOf(owner))
			return
		}
	}
}

// findContestEnd returns the time of the claim in force for an owner's domain if that has ended a contest, or 0.
func (b *Book) findContestEnd(owner string) int64 {
	if r, _ := b.single(policy.DomainOf(owner), domainNumber); string(r.who) == contestAuthor {
		return r.version.time
	}
	return 0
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

func (b *Book) isContested(domain string) bool { return b.isContest(b.single(domain, domainNumber)) }

// isContest reports whether a domain's record has replaced one of another tenant that still exists.
func (b *Book) isContest(latest, before record) bool {
	if len(latest.value) == 0 || len(before.value) == 0 || string(latest.value) == string(before.value) || string(latest.who) == contestAuthor ||
		string(latest.who) == fileAuthor {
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
		b.mu.Lock()
		domains := b.contested
		b.contested = nil
		b.mu.Unlock()
		if !pace.Sleep(ctx, pace.Jitter(contestEvery)) {
			return
		}
		slices.Sort(domains)
		for _, domain := range slices.Compact(domains) {
			// A pod that lacks records may lack the very one that has settled it.
			if b.Ready() != nil || b.Incomplete() || b.settle(ctx, domain) != nil {
				b.queueContest(domain)
			}
		}
	}
}

// settle repeats the claim of a contested domain, or removes what that has missed.
func (b *Book) settle(ctx context.Context, domain string) error {
	defer b.claims.lock([]Change{{Owner: domain, Kind: Domain}})()
	latest, before := b.single(domain, domainNumber)
	if !b.isContest(latest, before) {
		return b.clearMissed(ctx, domain)
	}
	return b.reclaim(ctx, domain, string(latest.value))
}

// clearMissed removes the records below a domain that are older than the end of its contest.
func (b *Book) clearMissed(ctx context.Context, domain string) error {
	end := b.findContestEnd(domain)
	if end == 0 {
		return nil
	}
	s := b.newClearing()
	s.keepsFactors = true
	s.clearDomain(domain)
	maps.DeleteFunc(s.changes, func(_ recordKey, c checked) bool { return c.replaces >= end })
	if len(s.changes) == 0 {
		return nil
	}
	_, err := b.write(ctx, Author{Name: contestAuthor}, slices.SortedFunc(maps.Values(s.changes), checked.compare), nil)
	return err
}

// reclaim gives a domain to a tenant, without the records below it. The caller has its lock.
func (b *Book) reclaim(ctx context.Context, domain, tenant string) error {
	r, _ := b.single(domain, domainNumber)
	claim := checked{Change: Change{Owner: domain, Kind: Domain, Value: tenant}, kind: kindNumbered(domainNumber), replaces: r.version.time}
	cleared, claims := b.clearBelow([]checked{claim}, false)
	_, err := b.write(ctx, Author{Name: contestAuthor}, cleared, claims)
	return err
}
