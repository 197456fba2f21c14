package cluster

import (
	"encoding/binary"
	"math/bits"
	"net/netip"
	"time"
)

const (
	// knownLife is how long an unused entry is kept: 36 days, so that the sender of a monthly
	// newsletter stays known.
	knownLife = 36 * 24 * time.Hour
	// renewAfter is the age from which a use renews an entry on all pods: a quarter of its life.
	// Earlier uses send nothing.
	renewAfter = knownLife / 4
	// transitTime is more than any record takes to arrive: 1 minute. Arriving entries are made
	// that much older; otherwise each snapshot would make them slightly younger.
	transitTime = moment(time.Minute / tick)
)

// Passed records that a client in net retried a greylisted triplet, with mail from domain, as good
// senders do. From now on the triplet is known. The net is known once it has retried 5 triplets of
// 3 domains, and the domain once 5 triplets were retried from 3 nets. An invalid net or empty
// domain is skipped.
func (p *Peer) Passed(triplet []byte, net netip.Prefix, domain string) {
	p.learn(triplet, 0)
	from := net.Masked().String()
	if net.IsValid() {
		p.learn([]byte(from), seenFrom(p.hash(triplet), p.hash([]byte(domain))))
	}
	if domain != "" {
		p.learn([]byte(domain), seenFrom(p.hash(triplet), p.hash([]byte(from))))
	}
}

// Known reports whether a triplet, a net (as its String) or a domain is known; see Passed. Each
// call counts as use. Anybody can claim to be a domain, so ask for a domain only if SPF passes.
func (p *Peer) Known(subject []byte) bool { return p.use(subject, p.recall(subject)) }

// use reports whether a subject's entry is trusted, and renews it if that is due.
func (p *Peer) use(subject []byte, r recalled) bool {
	if !r.ok || !r.what.trusted() {
		return false
	}
	if r.age >= renewAfter {
		p.learn(subject, r.what|usedAgain)
	}
	return true
}

// A recalled is a subject's entry, if there is one (ok), and how long ago it was last renewed.
type recalled struct {
	what seen
	age  time.Duration
	ok   bool

	isUnread bool // Redis has not answered, so there may be one
}

func (p *Peer) recall(subject []byte) recalled {
	if p.engine != nil {
		return engineOf(p).known(p.secrets.redisKeys(knownKind, subject))[0]
	}
	now := p.clock.moment()
	for i, s := range p.tableSecrets() {
		if k, ok := p.tables.known.get(now, s.subject(knownKind, subject)); ok {
			if i > 0 {
				p.learn(subject, k.seen) // store it under the first secret
			}
			return recalled{what: k.seen, age: now.since(k.last), ok: true}
		}
	}
	return recalled{}
}

// learn adds bits to the entry of a subject, and tells other pods if that changes or renews it.
func (p *Peer) learn(subject []byte, what seen) {
	if p.engine != nil {
		engineOf(p).learn(p.secrets.redisKeys(knownKind, subject)[0], what)
		return
	}
	now := p.clock.moment()
	key := p.secrets[0].subject(knownKind, subject)
	old, ok := p.tables.known.get(now, key)
	if ok && now.since(old.last) < renewAfter && old.seen|what == old.seen {
		return
	}
	k := known{now, what}
	p.tables.known.update(now, key, func(v *known) { *v = v.merge(k) })
	p.publish(p.tables.known.encode(nil, key, k, now))
}

// hash returns the number that chooses a text's bit (see seen).
func (p *Peer) hash(text []byte) uint64 {
	s := p.secrets[0].subject(knownKind, text)
	return binary.BigEndian.Uint64(s[:])
}

// known is the entry of a triplet that was retried, or of a net or domain with such triplets.
type known struct {
	last moment
	seen seen
}

// seen has the facts of an entry as bits, so that OR merges two entries. Each triplet sets one
// bit, chosen by its hash, and so does each domain (in the entry of a domain: each net). So there
// are at least as many triplets as triplet bits.
type seen uint32

const (
	tripletBits = 19 // bits 0 to 18
	domainBits  = 12 // bits 19 to 30

	usedAgain seen = 1 << 31 // renewed at least once

	// A net is trusted after 5 triplets of 3 domains. A spammer who retries has many triplets, but
	// seldom many domains from one net.
	trustedTriplets = 5
	trustedDomains  = 3
)

// seenFrom returns the bits for one triplet and one domain, given by their hashes.
func seenFrom(triplet, domain uint64) seen {
	return 1<<(triplet%tripletBits) | 1<<(tripletBits+domain%domainBits)
}

func (s seen) triplets() int { return bits.OnesCount32(uint32(s & (1<<tripletBits - 1))) }
func (s seen) domains() int {
	return bits.OnesCount32(uint32(s >> tripletBits & (1<<domainBits - 1)))
}

// trusted reports whether the subject need not be greylisted. The entry of a triplet has no bits,
// and is always trusted.
func (s seen) trusted() bool {
	isTriplet := s&^usedAgain == 0
	return isTriplet || s.triplets() >= trustedTriplets && s.domains() >= trustedDomains
}

// priority implements entry. Entries that were used only once are evicted before all others, and
// older entries before younger ones.
func (k known) priority(now moment) uint32 {
	if k.last == 0 || now.since(k.last) >= knownLife {
		return 0
	}
	if k.seen&usedAgain != 0 || k.seen.triplets() > 1 {
		return uint32(k.last) | 1<<31 // moments reach this bit after 6 years
	}
	return uint32(k.last)
}

// merge returns the later moment, with the bits of both.
func (k known) merge(other known) known {
	return known{max(k.last, other.last), k.seen | other.seen}
}

// A knownTable holds the known triplets, nets and domains.
//
//	record: subject, bits u32, age u32 in ticks
type knownTable struct {
	*table[subject, known]
}

const knownRecord = len(subject{}) + 8

func (knownTable) encode(b []byte, key subject, k known, now moment) []byte {
	b = append(appendRecord(b, knownKind, knownRecord), key[:]...)
	b = binary.BigEndian.AppendUint32(b, uint32(k.seen))
	return binary.BigEndian.AppendUint32(b, uint32(ticks(now.since(k.last))))
}

func (t knownTable) merge(body []byte, a arrival) error {
	if len(body) != knownRecord {
		return errRefused
	}
	rest := body[len(subject{}):]
	age := binary.BigEndian.Uint32(rest[4:])
	if age >= uint32(ticks(knownLife)) {
		return errRefused
	}
	k := known{a.written - moment(age) - transitTime, seen(binary.BigEndian.Uint32(rest))}
	if k.priority(a.now) > 0 {
		t.update(a.now, subject(body[:len(subject{})]), func(v *known) { *v = v.merge(k) })
	}
	return nil
}

func (t knownTable) dump(b []byte, shard int, now moment) []byte {
	t.each(shard, now, func(key subject, k *known) { b = t.encode(b, key, *k, now) })
	return b
}
