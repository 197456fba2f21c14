package greylist

import (
	"context"
	"slices"
	"time"

	"sluice/filter"
	"sluice/policy"
)

// A remoteMemory is a Memory whose look-ups may take a round trip, and that can make many in one.
type remoteMemory interface {
	IsRemote() bool
	// MaybeKnownEach takes a subject that it cannot look up for known, so that a fault makes no known sender wait.
	MaybeKnownEach(subjects [][]byte) []bool
	FirstSeenEach(ctx context.Context, triplets [][]byte) []time.Duration
}

// prefetched is a Memory with the answers for one group of recipients.
type prefetched struct {
	Memory
	remote remoteMemory
	known  map[string]bool
	ages   map[string]time.Duration
}

func (p *prefetched) Known(subject []byte) bool { return p.known[string(subject)] }

func (p *prefetched) FirstSeen(ctx context.Context, triplet []byte) (time.Duration, bool) {
	if age, fetched := p.ages[string(triplet)]; fetched {
		return age, age > 0
	}
	return p.Memory.FirstSeen(ctx, triplet)
}

// prefetchKnown returns a Memory that has read at once whether the sender and his triplets are known.
// A Memory that is not remote is returned as it is.
func (m Module) prefetchKnown(from sender, to []filter.Waiting) Memory {
	remote, is := m.Memory.(remoteMemory)
	if !is || !remote.IsRemote() {
		return m.Memory
	}
	var subjects [][]byte
	if from.net.IsValid() {
		subjects = append(subjects, []byte(from.net.String()))
	}
	if from.confirmed {
		subjects = append(subjects, []byte(from.domain))
	}
	for _, one := range to {
		subjects = append(subjects, from.triplets(one.To)...)
	}
	p := &prefetched{Memory: m.Memory, remote: remote, known: map[string]bool{}}
	for i, known := range remote.MaybeKnownEach(subjects) {
		p.known[string(subjects[i])] = known
	}
	return p
}

// prefetchAges records at once the triplets of all recipients whose mail may have to wait.
func (m Module) prefetchAges(ctx context.Context, from sender, to []filter.Waiting, expected []bool) {
	p, is := m.Memory.(*prefetched)
	if !is {
		return
	}
	var all [][]byte
	for i, one := range to {
		if triplets := from.triplets(one.To); m.mayWait(one, expected != nil && expected[i], triplets) {
			all = append(all, triplets...)
		}
	}
	p.ages = map[string]time.Duration{}
	for i, age := range p.remote.FirstSeenEach(ctx, all) {
		p.ages[string(all[i])] = age
	}
}

// mayWait reports whether the mail for a recipient has to wait, unless it has come before.
func (m Module) mayWait(to filter.Waiting, expected bool, triplets [][]byte) bool {
	early := to.Why == policy.GreylistAll && m.Memory.Remembers() < young
	return !early && !expected && !slices.ContainsFunc(triplets, m.Memory.Known)
}
