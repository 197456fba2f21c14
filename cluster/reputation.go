package cluster

import (
	"encoding/binary"
	"math"
	"time"

	"sluice/cluster/decay"
)

const (
	// minCount is the sum of counts below which an entry is dropped: 0.01, to which one message decays
	// in 46 days.
	minCount = 0.01
	// maxCount bounds a count: 10⁹ messages. A record with more is refused.
	maxCount = 1e9
	// forgottenLife is how long a call of Forget is remembered, so that no pod that was away restores
	// the counts: 36 days.
	forgottenLife = 36 * 24 * time.Hour
)

// Count adds to the counts of a subject, such as an address, a net or a domain: good messages,
// bad ones, and attempts to reach unknown recipients. Counts halve in 7 days. Other pods have
// them within a second.
func (p *Peer) Count(subject []byte, good, bad, unknown float32) {
	change := counts{good: good, bad: bad, unknown: unknown}
	if !change.valid() {
		return
	}
	if p.engine != nil {
		engineOf(p).write(queueCount(p.secrets.redisKeys(reputationKind, subject)[0], change))
		return
	}
	now, key := p.clock.moment(), p.secrets[0].subject(reputationKind, subject)
	p.tables.reputation.update(now, key, func(v *counts) { *v = v.add(change, now) })
	p.tables.changes.add(reputationKind, nil)
	if p.ring.enabled() {
		p.pending.add(key, change)
	}
}

// Reputation returns a subject's counts on all pods, or zeros if there are none.
func (p *Peer) Reputation(subject []byte) (good, bad, unknown float32) {
	if p.engine != nil {
		c := engineOf(p).reputation(p.secrets.redisKeys(reputationKind, subject))[0]
		return c[0], c[1], c[2]
	}
	now := p.clock.moment()
	for _, s := range p.tableSecrets() { // counts are stored under the secret that was then the first
		c, _ := p.tables.reputation.get(now, s.subject(reputationKind, subject))
		c = c.decayed(now)
		good, bad, unknown = good+c.good, bad+c.bad, unknown+c.unknown
	}
	return good, bad, unknown
}

// Forget resets the counts of a subject on all pods.
func (p *Peer) Forget(subject []byte) {
	if p.engine != nil {
		engineOf(p).remove(p.secrets.redisKeys(reputationKind, subject))
		return
	}
	p.pending.flush() // otherwise earlier counts would follow the reset
	now := p.clock.moment()
	for _, s := range p.tableSecrets() {
		key, forget := s.subject(reputationKind, subject), counts{forgotten: 1}
		p.tables.reputation.update(now, key, func(v *counts) {
			*v = v.add(forget, now)
			forget.forgotten = v.forgotten
		})
		p.publish(p.tables.reputation.encode(nil, key, forget))
	}
}

// counts are the counts of a subject at a moment. They decay from then on.
type counts struct {
	at                 moment
	good, bad, unknown float32
	forgotten          uint32 // how often the subject was forgotten
}

// decayed returns what is left of c at now.
func (c counts) decayed(now moment) counts {
	left := float32(decay.Left(now.since(c.at)))
	return counts{now, c.good * left, c.bad * left, c.unknown * left, c.forgotten}
}

// priority implements entry. The entry with the lowest counts is evicted first.
func (c counts) priority(now moment) uint32 {
	if c.at == 0 {
		return 0
	}
	d := c.decayed(now)
	if sum := d.good + d.bad + d.unknown; sum >= minCount {
		return math.Float32bits(sum) // these bits sort as the numbers do
	}
	if c.forgotten > 0 && now.since(c.at) < forgottenLife {
		return 1
	}
	return 0
}

// add returns c with a change added. If the change is a Forget, it resets c first.
func (c counts) add(change counts, now moment) counts {
	c = c.decayed(now)
	if change.forgotten > 0 {
		c = counts{at: now, forgotten: max(c.forgotten+1, change.forgotten)}
	}
	c.good = min(c.good+change.good, maxCount)
	c.bad = min(c.bad+change.bad, maxCount)
	c.unknown = min(c.unknown+change.unknown, maxCount)
	return c
}

// merge returns the greater value of each count: both sides may have counted the same messages,
// so a sum would be too much. The side that has forgotten the subject more often wins.
func (c counts) merge(other counts, now moment) counts {
	c, other = c.decayed(now), other.decayed(now)
	switch {
	case c.forgotten > other.forgotten:
		return c
	case c.forgotten < other.forgotten:
		return other
	}
	c.good, c.bad, c.unknown = max(c.good, other.good), max(c.bad, other.bad), max(c.unknown, other.unknown)
	return c
}

// valid reports whether all counts are in bounds. NaN is not.
func (c counts) valid() bool {
	for _, n := range [...]float32{c.good, c.bad, c.unknown} {
		if !(n >= 0 && n <= maxCount) {
			return false
		}
	}
	return true
}

// A reputation is the table of counts.
//
//	record: subject, forgotten u32, good f32, bad f32, unknown f32
//
// In a change, the counts are to be added; in a snapshot, they are the sums.
type reputation struct {
	*table[subject, counts]
}

const reputationRecord = len(subject{}) + 16

func (reputation) encode(b []byte, key subject, c counts) []byte {
	b = append(appendRecord(b, reputationKind, reputationRecord), key[:]...)
	b = binary.BigEndian.AppendUint32(b, c.forgotten)
	for _, n := range [...]float32{c.good, c.bad, c.unknown} {
		b = binary.BigEndian.AppendUint32(b, math.Float32bits(n))
	}
	return b
}

// readCounts parses the body of a record, whose counts are those at a moment.
func readCounts(body []byte, at moment) (subject, counts, error) {
	if len(body) != reputationRecord {
		return subject{}, counts{}, errRefused
	}
	rest := body[len(subject{}):]
	number := func(at int) float32 { return math.Float32frombits(binary.BigEndian.Uint32(rest[at:])) }
	c := counts{at, number(4), number(8), number(12), binary.BigEndian.Uint32(rest)}
	if !c.valid() {
		return subject{}, counts{}, errRefused
	}
	return subject(body[:len(subject{})]), c, nil
}

func (r reputation) merge(body []byte, a arrival) error {
	key, c, err := readCounts(body, a.now)
	if err != nil {
		return err
	}
	r.update(a.now, key, func(v *counts) {
		if a.snapshot {
			*v = v.merge(c, a.now)
		} else {
			*v = v.add(c, a.now)
		}
	})
	return nil
}

func (r reputation) dump(b []byte, shard int, now moment) []byte {
	r.each(shard, now, func(key subject, c *counts) { b = r.encode(b, key, c.decayed(now)) })
	return b
}
