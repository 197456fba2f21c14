package cluster

import (
	"context"
	"encoding/binary"
	"time"

	"sluice/internal/pace"
)

// greylistLife is how long a triplet is remembered after it was first seen: 36 h. A sender
// retries within hours (RFC 5321 section 4.5.4.1).
const greylistLife = 36 * time.Hour

// FirstSeen returns how long ago any pod first saw the triplet, and whether one did.
//
// If none did, FirstSeen records the triplet and waits until the other pods know it, for 250 ms
// at most or until ctx ends: the sender may retry at any of them, and this pod may be gone by
// then.
//
// If there is no room for a new triplet, it counts as seen 36 hours ago. So a flood can switch
// greylisting off, but cannot delay good mail for ever.
//
// triplet may have any form, but must be the same text on all pods. Only its hash is kept.
func (p *Peer) FirstSeen(ctx context.Context, triplet []byte) (age time.Duration, known bool) {
	if p.engine != nil {
		s := engineOf(p).firstSeen(ctx, p.secrets.redisKeys(greylistKind, triplet))[0]
		return s.age, s.known
	}
	now := p.clock.moment()
	key := p.secrets[0].subject(greylistKind, triplet)
	if f, ok := p.tables.greylist.get(now, key); ok {
		return now.since(f.at), true
	}
	var f firstSeen
	for _, older := range p.tableSecrets()[1:] {
		found, _ := p.tables.greylist.get(now, older.subject(greylistKind, triplet))
		f = f.merge(found)
	}
	known = f.at != 0
	f = f.merge(firstSeen{now})
	if !p.tables.greylist.update(now, key, func(v *firstSeen) { *v = v.merge(f) }) {
		refused[greylistKind].Inc()
		return greylistLife, true
	}
	number := p.publish(p.tables.greylist.encode(nil, key, f, now))
	if !known {
		p.awaitOthers(ctx, number, pace.Limit(confirmTime), false)
	}
	return now.since(f.at), known
}

// firstSeen is the moment at which a pod first saw a triplet.
type firstSeen struct{ at moment }

// priority implements entry. No triplet is evicted for a new one: in a flood, good senders would
// have to start over again and again.
func (f firstSeen) priority(now moment) uint32 {
	if f.at == 0 || now.since(f.at) >= greylistLife {
		return 0
	}
	return neverEvicted
}

// merge returns the earlier of two sightings. The zero value is no sighting.
func (f firstSeen) merge(other firstSeen) firstSeen {
	if f.at == 0 || other.at != 0 && other.at < f.at {
		return other
	}
	return f
}

// A greylist is the table of triplets.
//
//	record: subject, age u32 in ticks
type greylist struct {
	*table[subject, firstSeen]
}

const greylistRecord = len(subject{}) + 4

func (greylist) encode(b []byte, key subject, f firstSeen, now moment) []byte {
	b = append(appendRecord(b, greylistKind, greylistRecord), key[:]...)
	return binary.BigEndian.AppendUint32(b, uint32(ticks(now.since(f.at))))
}

// merge implements replicated. An age is rounded so that a triplet never gets older on the way:
// merge keeps the earliest sighting, so the error would grow with each snapshot. A triplet of
// age 0 is not rounded: retries may be allowed after 1 s, on all pods alike.
func (g greylist) merge(body []byte, a arrival) error {
	if len(body) != greylistRecord {
		return errRefused
	}
	age := binary.BigEndian.Uint32(body[len(subject{}):])
	if age >= uint32(ticks(greylistLife)) {
		return errRefused
	}
	f := firstSeen{a.written - moment(age)}
	if age > 0 {
		f.at++
	}
	if f.priority(a.now) > 0 && !g.update(a.now, subject(body[:len(subject{})]), func(v *firstSeen) { *v = v.merge(f) }) {
		refused[greylistKind].Inc()
	}
	return nil
}

func (g greylist) dump(b []byte, shard int, now moment) []byte {
	g.each(shard, now, func(key subject, f *firstSeen) { b = g.encode(b, key, *f, now) })
	return b
}
