package cluster

import (
	"context"
	"time"
)

// With Redis each look-up costs a round trip. The methods in this file make many in one.

// IsRemote reports whether look-ups go to Redis. If not, the methods that end in Each save nothing.
func (p *Peer) IsRemote() bool { return p.engine != nil }

// GetEach is Get for the register of kinds[i] and keys[i], for each i. One without a value gives nil.
func (p *Peer) GetEach(kinds []byte, keys [][16]byte) [][]byte {
	if p.engine != nil {
		return engineOf(p).getEach(kinds, keys)
	}
	values := make([][]byte, len(keys))
	for i, key := range keys {
		if value, ok := p.Get(kinds[i], key); ok {
			values[i] = value
		}
	}
	return values
}

// KnownEach is Known for each subject.
func (p *Peer) KnownEach(subjects [][]byte) []bool { return p.knownEach(subjects, false) }

// MaybeKnownEach is KnownEach, but also true for a subject about which Redis does not answer.
func (p *Peer) MaybeKnownEach(subjects [][]byte) []bool { return p.knownEach(subjects, true) }

func (p *Peer) knownEach(subjects [][]byte, ifUnread bool) []bool {
	known := make([]bool, len(subjects))
	if p.engine == nil {
		for i, s := range subjects {
			known[i] = p.Known(s)
		}
		return known
	}
	for i, r := range engineOf(p).known(p.secrets.redisKeysOfEach(knownKind, subjects)...) {
		known[i] = p.use(subjects[i], r) || r.isUnread && ifUnread
	}
	return known
}

// FirstSeenEach is FirstSeen for each triplet, and returns their ages.
func (p *Peer) FirstSeenEach(ctx context.Context, triplets [][]byte) []time.Duration {
	ages := make([]time.Duration, len(triplets))
	if p.engine == nil {
		for i, t := range triplets {
			ages[i], _ = p.FirstSeen(ctx, t)
		}
		return ages
	}
	for i, s := range engineOf(p).firstSeen(ctx, p.secrets.redisKeysOfEach(greylistKind, triplets)...) {
		ages[i] = s.age
	}
	return ages
}

// ReputationEach is Reputation for each subject: good, bad and unknown.
func (p *Peer) ReputationEach(subjects [][]byte) [][3]float32 {
	if p.engine != nil {
		return engineOf(p).reputation(p.secrets.redisKeysOfEach(reputationKind, subjects)...)
	}
	all := make([][3]float32, len(subjects))
	for i, s := range subjects {
		all[i][0], all[i][1], all[i][2] = p.Reputation(s)
	}
	return all
}

func (all secrets) redisKeysOfEach(k kind, texts [][]byte) [][]string {
	keys := make([][]string, len(texts))
	for i, text := range texts {
		keys[i] = all.redisKeys(k, text)
	}
	return keys
}
