package settings

import (
	"bytes"
	"encoding/json"
	"iter"
	"slices"

	"sluice/policy"
)

// People are the part of a Book that answers about single mailboxes and their holders. They implement policy.People,
// tenure.Ledger and factor.Ledger.
type People struct{ *Book }

// People returns those of b.
func (b *Book) People() People { return People{b} }

// Of returns what a mailbox's own lists say about a sender, and its sensitivity. It reads the
// mailbox's records: 20 entries take some microseconds.
func (p People) Of(to policy.Mailbox, o policy.Origin) (decided policy.Personal) {
	records, joined := p.recordsOf(to), p.listJoined(to)
	if r, _ := records.next(); r.raw == nil && joined == nil {
		return decided
	}
	var space [2 * policy.AddressSpace]byte
	sought := policy.SeekOrigin(o, space[:0]) // alone in its statement, which saves a copy on the stack
	decided.Sensitivity = p.compare(records, 0, &sought)
	p.compareJoined(joined, &sought)
	decided.Listing, decided.Awaits = sought.Listing(), sought.Awaits()
	return decided
}

// Compare is for policy.Snapshot.FindEntry.
func (p People) Compare(to policy.Mailbox, sought *policy.OriginSought) {
	p.compare(p.recordsOf(to), 0, sought)
	p.compareJoined(p.listJoined(to), sought)
}

func (p People) compareJoined(joined []joinedOwner, sought *policy.OriginSought) {
	for _, j := range joined {
		p.compare(recordsOf(&p.memory, j.address), j.since, sought)
	}
}

// compare gives sought the entries among a mailbox's records from a time on. It returns the sensitivity, whose record follows them.
func (p People) compare(records packed, since int64, sought *policy.OriginSought) (sensitivity float64) {
	now := p.now().UnixMicro()
	for r, rest := records.next(); r.raw != nil && r.kind <= sensitivityNumber; r, rest = rest.next() {
		switch {
		case !r.holds(now), r.version.time < since:
		case r.kind == allowNumber:
			sought.Allow(r.name)
		case r.kind == blockNumber:
			sought.Block(r.name)
		default:
			sensitivity = policy.Sensitivity(r.value).Factor()
		}
	}
	return sensitivity
}

// OwnersNear yields at least those owners with records that are below a tenant or a domain, in any order. It may
// repeat one. It is for package remedy.
func (p People) OwnersNear(above string) iter.Seq[string] {
	if some := p.ownersWithin([]string{above}); some != nil {
		return slices.Values(some)
	}
	return func(yield func(string) bool) {
		for i := range p.memory {
			for owner := range p.memory.shard(i) {
				if !yield(owner) {
					return
				}
			}
		}
	}
}

// Chosen implements policy.People.
func (p People) Chosen(m policy.Mailbox) (sensitivity policy.Sensitivity, digest *policy.Digest) {
	now := p.now().UnixMicro()
	for r, rest := p.recordsOf(m).next(); r.raw != nil && r.kind <= digestNumber; r, rest = rest.next() {
		switch {
		case !r.holds(now):
		case r.kind == sensitivityNumber:
			sensitivity = policy.Sensitivity(r.value)
		case r.kind == digestNumber:
			digest = digestIn(r)
		}
	}
	return sensitivity, digest
}

// digestIn returns the value of a record of the kind Digest, or nil if this version cannot read it.
func digestIn(r record) *policy.Digest {
	var d Digests
	if json.Unmarshal(r.value, &d) != nil {
		return nil
	}
	return (*policy.Digest)(&d)
}

// ReleasedDespite implements policy.People. The value of a release names the rules that were known.
func (p People) ReleasedDespite(to policy.Mailbox, hold, rule string) bool {
	now := p.now().UnixMicro()
	for r, rest := p.recordsOf(to).next(); r.raw != nil && r.kind <= releaseNumber && hold != ""; r, rest = rest.next() {
		if r.kind == releaseNumber && bytes.HasPrefix(r.name, []byte(hold)) && bytes.Contains(r.value, []byte(rule)) && r.holds(now) {
			return true
		}
	}
	return false
}

func (p People) recordsOf(m policy.Mailbox) packed {
	var space [policy.AddressSpace]byte
	return recordsOf(&p.memory, m.AppendAddress(space[:0]))
}

// person returns the owner under which a mailbox's settings are stored: aliases are resolved, and
// ann+shop@ becomes ann@. Other owners are returned as they are.
func (b *Book) person(owner string) string {
	m, err := policy.ParseMailbox(owner)
	if err != nil {
		return owner
	}
	inForce := b.inForce.Load()
	if inForce == nil {
		inForce = &policy.Snapshot{}
	}
	return string(inForce.Person(m).AppendAddress(nil))
}
